//! The error of a failed git command.

use thiserror::Error;

use crate::spec::failure::Failure;

/// Why a git command failed. The text contains no secrets, because the output of git is redacted.
#[derive(Error, Clone, Debug, PartialEq, Eq)]
#[error("{}{}", .failure.sentence_for(.detail), if .detail.is_empty() { String::new() } else { format!(" ({detail})") })]
pub struct GitError {
    /// The category.
    pub(crate) failure: Failure,
    /// The error message of git or the operating system, redacted and shortened.
    pub(crate) detail: String,
}

impl GitError {
    pub(super) fn new(failure: Failure, detail: impl Into<String>) -> Self {
        Self { failure, detail: detail.into() }
    }

    /// An I/O error of our own files.
    pub(super) fn io(error: &std::io::Error) -> Self {
        let full = matches!(error.kind(), std::io::ErrorKind::StorageFull | std::io::ErrorKind::QuotaExceeded);
        Self::new(if full { Failure::DiskFull } else { Failure::GitFailed }, error.to_string())
    }
}

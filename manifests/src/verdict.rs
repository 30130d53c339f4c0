//! The findings about a folder, and the verdict that follows from them (folders.md F20).

mod message;
mod reason;

use std::fmt;

pub use reason::{Reason, Severity};

use crate::path::FolderPath;

/// One finding. It is displayed as `path[#document]: what is wrong; what to change`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Finding {
    /// The file or directory it is about.
    pub path: FolderPath,
    /// The document in that file, from 1. `None` if the finding is about the whole file.
    pub document: Option<u32>,
    /// The kind of problem.
    pub reason: Reason,
    /// What is wrong, in lower case.
    pub what: String,
    /// What to change, in the imperative; empty for a note that needs nothing.
    pub remedy: String,
}

/// Splits the text of an error, such as `the file is a symlink; replace it`, into what is wrong and the remedy.
pub(crate) fn what_and_remedy<'t>(text: &'t str, other_remedy: &'t str) -> (&'t str, &'t str) {
    text.split_once("; ").unwrap_or((text, other_remedy))
}

impl Finding {
    /// A finding about a file or directory.
    pub fn new(path: &FolderPath, reason: Reason, what: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { path: path.clone(), document: None, reason, what: what.into(), remedy: remedy.into() }
    }

    /// This finding, for one document of the file.
    #[must_use]
    pub(crate) fn in_document(mut self, document: u32) -> Self {
        self.document = Some(document);
        self
    }

    /// Whether it makes the folder invalid.
    pub fn refuses(&self) -> bool {
        self.reason.severity() == Severity::Refusal
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.path)?;
        if let Some(document) = self.document {
            write!(f, "#{document}")?;
        }
        write!(f, ": {}", message::shown(&self.what))?;
        if self.remedy.is_empty() { Ok(()) } else { write!(f, "; {}", message::shown(&self.remedy)) }
    }
}

/// The status and reason of the condition `RepositoryValid`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Validity {
    /// The folder is valid. Files can be written.
    True,
    /// The folder is not valid. Nothing is written, deleted or committed.
    False(Reason),
    /// The folder was not evaluated yet.
    Unknown,
}

/// All findings of a folder, the ones that make it invalid first.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verdict {
    findings: Vec<Finding>,
    judged: bool,
}

impl Verdict {
    /// The verdict while a folder is being scanned.
    pub fn unknown() -> Self {
        Self { findings: Vec::new(), judged: false }
    }

    /// Creates the verdict from its findings. Refusals come first. Each group is sorted by path, document and reason,
    /// so that the order is stable.
    pub fn new(mut findings: Vec<Finding>) -> Self {
        findings.sort_by(|a, b| b.refuses().cmp(&a.refuses()).then_with(|| a.cmp(b)));
        findings.dedup();
        Self { findings, judged: true }
    }

    /// Moves some refusals before the others.
    pub(crate) fn with_refusals_first(mut self, comes_first: impl Fn(&Finding) -> bool) -> Self {
        let count = self.refusals().len();
        self.findings[..count].sort_by_key(|finding| !comes_first(finding));
        self
    }

    /// Every finding: refusals, warnings and notes.
    pub fn findings(&self) -> &[Finding] {
        &self.findings
    }

    /// The findings that make the folder invalid.
    pub fn refusals(&self) -> &[Finding] {
        let count = self.findings.iter().take_while(|finding| finding.refuses()).count();
        &self.findings[..count]
    }

    /// The condition.
    pub fn validity(&self) -> Validity {
        match self.refusals().first() {
            _ if !self.judged => Validity::Unknown,
            None => Validity::True,
            Some(first) => Validity::False(first.reason),
        }
    }

    /// Whether the folder is valid.
    pub fn is_valid(&self) -> bool {
        self.validity() == Validity::True
    }

    /// The message of the condition: the first refusal and the number of others. Its length is limited.
    pub fn message(&self) -> String {
        message::summary(self.judged, self.refusals())
    }
}

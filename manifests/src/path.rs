//! Paths inside a folder: relative, normalized, and never outside of it.

use std::{fmt, sync::Arc};

/// The longest supported path, in bytes.
pub(crate) const MAX_PATH_BYTES: usize = 1024;

/// The path of a file or a directory in a folder, such as `a/b.yaml`. The folder itself has the empty path.
///
/// No component is empty, `.` or `..`, so the path never leads out of the folder. Symlinks are handled by the source.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FolderPath(Arc<str>);

/// Why a string is not a path in a folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PathError {
    /// It begins with `/`.
    #[error("the path is absolute")]
    Absolute,
    /// It leads out of the folder with `..`.
    #[error("the path leads out of the folder")]
    Outside,
    /// It contains a control character or a backslash, or is longer than `MAX_PATH_BYTES`.
    #[error("the path is too long, or contains a backslash or a control character")]
    Invalid,
}

impl FolderPath {
    /// The folder itself.
    pub fn root() -> Self {
        Self(Arc::from(""))
    }

    /// Parses a path relative to the folder. `.` and `..` are resolved.
    ///
    /// # Errors
    /// [`PathError`] if the path is invalid or leads out of the folder.
    pub fn new(text: &str) -> Result<Self, PathError> {
        Self::root().join(text)
    }

    /// Resolves a path that is written in a file of the directory `self`, without looking at the file system.
    ///
    /// # Errors
    /// [`PathError`] if the path is invalid or leads out of the folder.
    pub(crate) fn join(&self, text: &str) -> Result<Self, PathError> {
        if text.starts_with('/') {
            return Err(PathError::Absolute);
        }
        if text.chars().any(|c| c == '\\' || c.is_control()) {
            return Err(PathError::Invalid);
        }
        let mut parts: Vec<&str> = self.components().collect();
        for part in text.split('/') {
            match part {
                "" | "." => {}
                ".." => {
                    parts.pop().ok_or(PathError::Outside)?;
                }
                part => parts.push(part),
            }
        }
        let joined = parts.join("/");
        if joined.len() > MAX_PATH_BYTES { Err(PathError::Invalid) } else { Ok(Self(joined.into())) }
    }

    /// The path of the entry `name` in the directory `self`.
    ///
    /// # Errors
    /// [`PathError::Invalid`] if the name is not a single valid component.
    pub(crate) fn child(&self, name: &str) -> Result<Self, PathError> {
        match name {
            "" | "." | ".." => Err(PathError::Invalid),
            name if name.contains('/') => Err(PathError::Invalid),
            name => self.join(name),
        }
    }

    /// The path as a string, `""` for the folder itself.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether this is the folder itself.
    pub fn is_root(&self) -> bool {
        self.0.is_empty()
    }

    /// The components, from the top.
    pub fn components(&self) -> impl DoubleEndedIterator<Item = &str> {
        self.0.split('/').filter(|part| !part.is_empty())
    }

    /// The last component, `""` for the folder itself.
    pub fn name(&self) -> &str {
        self.0.rsplit('/').next().unwrap_or_default()
    }

    /// The directory that contains this path. The folder is its own parent.
    #[must_use]
    pub fn parent(&self) -> Self {
        self.0.rsplit_once('/').map_or_else(Self::root, |(parent, _)| Self(parent.into()))
    }

    /// Whether `self` is `directory` or lies below it.
    pub fn is_within(&self, directory: &Self) -> bool {
        directory.is_root()
            || self.0.strip_prefix(&*directory.0).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// `self` relative to the directory `from`, or `None` if it is not inside `from`.
    pub fn below(&self, from: &Self) -> Option<&str> {
        if from.is_root() {
            return Some(&self.0);
        }
        self.0.strip_prefix(&*from.0)?.strip_prefix('/')
    }
}

impl fmt::Display for FolderPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.is_root() { "." } else { &self.0 })
    }
}

impl fmt::Debug for FolderPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

#[cfg(test)]
mod tests {
    use super::{FolderPath, PathError};

    #[test]
    fn dots_are_resolved_and_cannot_lead_out_of_the_folder() {
        let dir = FolderPath::new("apps/web").unwrap();
        assert_eq!(dir.join("../base/./x.yaml").unwrap().as_str(), "apps/base/x.yaml");
        assert_eq!(dir.join("../..").unwrap(), FolderPath::root());
        assert_eq!(dir.join("../../.."), Err(PathError::Outside));
        assert_eq!(dir.join("a/../../../../b"), Err(PathError::Outside));
        assert_eq!(dir.join("/etc/passwd"), Err(PathError::Absolute));
        assert_eq!(dir.join("a\\b"), Err(PathError::Invalid));
        assert_eq!(dir.join("a\0b"), Err(PathError::Invalid));
        assert_eq!(dir.child("a/b"), Err(PathError::Invalid));
    }

    #[test]
    fn a_directory_contains_whole_components_only() {
        let dir = FolderPath::new("apps/web").unwrap();
        assert!(FolderPath::new("apps/web/x").unwrap().is_within(&dir));
        assert!(!FolderPath::new("apps/website").unwrap().is_within(&dir));
        assert_eq!(FolderPath::new("apps/web/a/x").unwrap().below(&dir), Some("a/x"));
        assert_eq!(FolderPath::new("apps/website/x").unwrap().below(&dir), None);
    }
}

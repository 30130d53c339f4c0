//! Reads kustomization files with an allow-list of keys (folders.md F10, F11). They provide context, and are not
//! managed themselves.

mod entry;
mod inert;
mod keys;
mod parse;

use std::sync::Arc;

pub(crate) use entry::{EntryError, resolve};
pub(crate) use parse::parse;

use crate::{path::FolderPath, record::Fault};

/// The file names of a kustomization, in the order in which kustomize tries them.
pub const FILE_NAMES: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// The supported content of a kustomization.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Kustomization {
    /// The namespace that it assigns.
    pub(crate) namespace: Option<Arc<str>>,
    /// The entries of `resources` as written.
    pub(crate) resources: Vec<String>,
    /// The entries of `bases` as written; kustomize reads them after `resources`.
    pub(crate) bases: Vec<String>,
    /// Whether `resources` is a list, so that a line can be added to it.
    pub(crate) has_resources_list: bool,
    /// Unsupported keys that have a value.
    pub(crate) unsupported: Vec<String>,
}

/// A kustomization file of the folder.
#[derive(Debug)]
pub struct KustomizationRecord {
    /// The file.
    pub path: FolderPath,
    /// Its bytes.
    pub bytes: Arc<[u8]>,
    /// Its content, or why it cannot be used.
    pub parsed: Result<Kustomization, Vec<Fault>>,
}

/// Whether a kustomization can have this key, in this spelling.
pub(crate) fn is_key(key: &str) -> bool {
    keys::meaning(key).is_some()
}

impl KustomizationRecord {
    /// Reads a kustomization file.
    pub(crate) fn new(path: FolderPath, bytes: Arc<[u8]>) -> Self {
        let parsed = parse(&bytes);
        Self { path, bytes, parsed }
    }

    /// The directory that the entries are relative to.
    pub(crate) fn directory(&self) -> FolderPath {
        self.path.parent()
    }

    /// Whether it uses only supported keys.
    pub(crate) fn is_supported(&self) -> bool {
        self.parsed.as_ref().is_ok_and(|parsed| parsed.unsupported.is_empty())
    }
}

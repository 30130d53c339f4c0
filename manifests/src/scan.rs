//! Reads a folder: selects the relevant files (folders.md F09) and keeps a record of each.

mod ignores;
mod walk;

use std::{
    collections::{BTreeMap, HashSet},
    sync::Arc,
};

use ignores::Ignores;
pub use walk::scan;

use crate::{
    kustomization::KustomizationRecord,
    path::FolderPath,
    record::{FileRecord, Interner},
    source::EntryKind,
    verdict::Finding,
};

/// A scanned folder: its relevant files, their content, and the read errors.
///
/// It does not determine namespaces, which depend on the kinds of the cluster ([`crate::judge()`]). Clones share the
/// records.
#[derive(Debug, Clone, Default)]
pub struct Tree {
    /// Every path that was listed or requested, to resolve the entries of kustomizations.
    pub(crate) listing: BTreeMap<FolderPath, EntryKind>,
    /// The YAML files that are not kustomizations.
    pub(crate) files: BTreeMap<FolderPath, Arc<FileRecord>>,
    /// The kustomizations by directory. More than one in a directory is an error.
    pub(crate) kustomizations: BTreeMap<FolderPath, Vec<Arc<KustomizationRecord>>>,
    /// The directories that were scanned completely, which excludes most charts and ignored directories.
    walked: HashSet<FolderPath>,
    /// The `.sourceignore` patterns that apply in each directory with its own `.sourceignore`.
    ignores: BTreeMap<FolderPath, Ignores>,
    /// The read errors.
    pub(crate) findings: Vec<Finding>,
}

impl Tree {
    /// The files that are not kustomizations.
    pub fn files(&self) -> impl Iterator<Item = &Arc<FileRecord>> {
        self.files.values()
    }

    /// The bytes of a file, which can be a kustomization.
    pub(crate) fn bytes_of(&self, path: &FolderPath) -> Option<Arc<[u8]>> {
        if let Some(file) = self.files.get(path) {
            return Some(file.bytes.clone());
        }
        let records = self.kustomizations.get(&path.parent())?;
        records.iter().find(|record| record.path == *path).map(|record| record.bytes.clone())
    }

    /// The kinds that CRDs in the folder define.
    pub fn definitions(&self) -> impl Iterator<Item = &crate::record::Definition> {
        let documents = self.files.values().flat_map(|file| file.documents());
        documents.filter_map(|document| document.extra()?.defines.as_ref())
    }

    /// The total size of all files, in bytes.
    pub fn bytes(&self) -> usize {
        let files: usize = self.files.values().map(|file| file.bytes.len()).sum();
        let kustomizations: usize = self.kustomizations.values().flatten().map(|file| file.bytes.len()).sum();
        files + kustomizations
    }

    /// The tree after `changes`: new bytes, or `None` for a deleted file. Unchanged files are shared.
    #[must_use]
    pub(crate) fn with(&self, changes: impl IntoIterator<Item = (FolderPath, Option<Arc<[u8]>>)>) -> Self {
        let mut tree = self.clone();
        let mut interner = Interner::default();
        for (path, bytes) in changes {
            let is_kustomization = crate::kustomization::FILE_NAMES.contains(&path.name());
            let directory = path.parent();
            if is_kustomization && let Some(records) = tree.kustomizations.get_mut(&directory) {
                records.retain(|record| record.path != path);
                if records.is_empty() {
                    tree.kustomizations.remove(&directory);
                }
            }

            let Some(bytes) = bytes else {
                tree.files.remove(&path);
                tree.listing.remove(&path);
                continue;
            };

            tree.list(&path);
            if is_kustomization {
                let record = Arc::new(KustomizationRecord::new(path, bytes));
                tree.kustomizations.entry(directory).or_default().push(record);
            } else {
                let record = FileRecord::read(path.clone(), bytes, &mut interner);
                tree.files.insert(path, Arc::new(record));
            }
        }
        tree
    }

    /// Whether a scan would read a new file at this path.
    pub(crate) fn would_scan(&self, path: &FolderPath) -> bool {
        let mut ignores = Ignores::default();
        let mut at = FolderPath::root();
        for part in path.components() {
            if let Some(nearer) = self.ignores.get(&at) {
                ignores = nearer.clone();
            }
            let is_unread = match self.listing.get(&at) {
                Some(EntryKind::Directory) => !self.walked.contains(&at),
                Some(_) => true,
                // The root is not listed anywhere. Other unlisted directories are new.
                None => at.is_root() && !self.walked.contains(&at),
            };

            let Ok(next) = at.child(part) else { return false };
            let is_file = next == *path;
            if is_unread || ignores.ignores(&next, !is_file) || (!is_file && part.starts_with('.')) {
                return false;
            }
            at = next;
        }
        walk::is_yaml(path.name())
    }

    /// Adds a file and the directories above it to the listing.
    fn list(&mut self, path: &FolderPath) {
        self.listing.insert(path.clone(), EntryKind::File);
        let mut above = path.parent();
        while !above.is_root() {
            let previous_kind = self.listing.insert(above.clone(), EntryKind::Directory);
            if previous_kind.is_none() {
                self.walked.insert(above.clone());
            }
            above = above.parent();
        }
    }
}

//! Walks through the directories of a folder, and reads its manifests and kustomizations within the limits.

use std::sync::Arc;

use super::{
    Tree,
    ignores::{self, Ignores},
};
use crate::{
    kustomization::{FILE_NAMES, KustomizationRecord, resolve},
    limits::Limits,
    path::FolderPath,
    record::{FileRecord, Interner},
    source::{Entry, EntryKind, Source, SourceError},
    verdict::{Finding, Reason, what_and_remedy},
};

/// The directories of a Helm chart whose files only Helm reads.
const CHART_DIRECTORIES: [&str; 3] = ["charts", "crds", "templates"];

/// Scans a folder. It never fails: read errors become findings.
pub fn scan(source: &dyn Source, limits: &Limits) -> Tree {
    let mut walk = DirectoryWalk {
        source,
        limits,
        tree: Tree::default(),
        interner: Interner::default(),
        bytes: 0,
        is_full: false,
    };
    let mut pending = vec![(FolderPath::root(), 0, Ignores::default())];
    while let Some((directory, depth, ignores)) = pending.pop() {
        walk.directory(&directory, depth, ignores, &mut pending);
    }
    walk.follow_entries();
    walk.tree
}

struct DirectoryWalk<'s> {
    source: &'s dyn Source,
    limits: &'s Limits,
    tree: Tree,
    interner: Interner,
    bytes: u64,
    /// A limit for the whole folder is exceeded, and nothing more is read.
    is_full: bool,
}

impl DirectoryWalk<'_> {
    fn report(&mut self, finding: Finding) {
        self.tree.findings.push(finding);
    }

    fn report_unreadable(&mut self, path: &FolderPath, error: &SourceError) {
        let reason = match error {
            SourceError::TooLarge { .. } => Reason::TooLarge,
            SourceError::Symlink => Reason::Symlink,
            _ => Reason::Unreadable,
        };
        let text = error.to_string();
        let (what, remedy) = what_and_remedy(&text, "");
        self.report(Finding::new(path, reason, what, remedy));
    }

    fn stop_at_limit(&mut self, path: &FolderPath, what: String) {
        self.is_full = true;
        self.report(Finding::new(
            path,
            Reason::TooLarge,
            what,
            "choose a smaller path for the target, or exclude directories with .sourceignore",
        ));
    }

    /// Reads a directory. Of a Helm chart that is also a kustomization, it skips what only Helm reads. All other charts
    /// are skipped as a whole.
    fn directory(
        &mut self,
        directory: &FolderPath,
        depth: usize,
        mut ignores: Ignores,
        pending: &mut Vec<(FolderPath, usize, Ignores)>,
    ) {
        if self.is_full {
            return;
        }
        if depth > self.limits.depth {
            return self.stop_at_limit(
                directory,
                format!("directories are nested more than {} levels deep", self.limits.depth),
            );
        }

        let mut entries = match self.source.list(directory) {
            Ok(entries) => entries,
            Err(error) => return self.report_unreadable(directory, &error),
        };
        entries.sort_by(|a, b| a.name.cmp(&b.name));

        let has_file = |names: &[&str]| {
            entries.iter().any(|entry| names.contains(&&*entry.name) && entry.kind != EntryKind::Directory)
        };
        let is_chart = has_file(&["Chart.yaml"]);
        if is_chart && !has_file(&FILE_NAMES) {
            let what = "this directory is a Helm chart, so its files are not read";
            return self.report(Finding::new(directory, Reason::Note, what, ""));
        }

        if entries.iter().any(|entry| entry.name == ignores::FILE_NAME && entry.kind == EntryKind::File) {
            ignores = self.ignores(directory, &ignores);
            self.tree.ignores.insert(directory.clone(), ignores.clone());
        }

        self.tree.walked.insert(directory.clone());
        for entry in entries {
            if is_chart && CHART_DIRECTORIES.contains(&&*entry.name) {
                self.tree.listing.extend(directory.child(&entry.name).map(|path| (path, entry.kind)));
            } else {
                self.entry(directory, &entry, depth, &ignores, pending);
            }
        }
    }

    fn entry(
        &mut self,
        directory: &FolderPath,
        entry: &Entry,
        depth: usize,
        ignores: &Ignores,
        pending: &mut Vec<(FolderPath, usize, Ignores)>,
    ) {
        if self.is_full {
            return;
        }

        let Ok(path) = directory.child(&entry.name) else {
            let error = SourceError::Name { shown: entry.name.escape_debug().to_string() };
            return self.report_unreadable(directory, &error);
        };
        if self.tree.listing.len() >= self.limits.entries {
            return self.stop_at_limit(
                &path,
                format!("the folder has more than {} files and directories", self.limits.entries),
            );
        }
        self.tree.listing.insert(path.clone(), entry.kind);

        let is_directory = entry.kind == EntryKind::Directory;
        if ignores.ignores(&path, is_directory) {
            return;
        }
        match entry.kind {
            EntryKind::Directory if !entry.name.starts_with('.') => pending.push((path, depth + 1, ignores.clone())),
            EntryKind::File if FILE_NAMES.contains(&&*entry.name) => self.kustomization(path),
            // kustomize and Flux would follow the symlink, so it cannot be ignored.
            EntryKind::Symlink if FILE_NAMES.contains(&&*entry.name) || entry.name == ignores::FILE_NAME => {
                self.report_unreadable(&path, &SourceError::Symlink);
            }
            EntryKind::File if is_yaml(&entry.name) => self.file(path),
            _ => {}
        }
    }

    fn ignores(&mut self, directory: &FolderPath, above: &Ignores) -> Ignores {
        let Ok(path) = directory.child(ignores::FILE_NAME) else { return above.clone() };
        let Some(bytes) = self.read(&path) else { return above.clone() };
        let remedy = "write one pattern per line, as in .gitignore";
        let read = match std::str::from_utf8(&bytes) {
            Ok(text) => above.with(directory, text).map_err(|line| format!("{line:?} is not a valid pattern")),
            Err(_) => Err("it is not UTF-8".to_owned()),
        };
        read.unwrap_or_else(|what| {
            self.report(Finding::new(&path, Reason::Unreadable, what, remedy));
            above.clone()
        })
    }

    fn read(&mut self, path: &FolderPath) -> Option<Arc<[u8]>> {
        if self.is_full {
            return None;
        }
        match self.source.read(path, self.limits.file_bytes) {
            Ok(bytes) => {
                self.bytes += bytes.len() as u64;
                if self.bytes > self.limits.total_bytes {
                    self.stop_at_limit(
                        path,
                        format!("the folder has more than {} bytes of manifests", self.limits.total_bytes),
                    );
                    return None;
                }
                Some(bytes.into())
            }
            Err(error) => {
                self.report_unreadable(path, &error);
                None
            }
        }
    }

    fn file(&mut self, path: FolderPath) {
        if let Some(bytes) = self.read(&path) {
            let record = FileRecord::read(path.clone(), bytes, &mut self.interner);
            self.tree.files.insert(path, Arc::new(record));
        }
    }

    fn kustomization(&mut self, path: FolderPath) {
        if let Some(bytes) = self.read(&path) {
            let directory = path.parent();
            let record = Arc::new(KustomizationRecord::new(path, bytes));
            self.tree.kustomizations.entry(directory).or_default().push(record);
        }
    }

    /// Reads what kustomizations list but the scan skipped: files with other names, hidden directories and ignored
    /// paths.
    fn follow_entries(&mut self) {
        let mut pending: Vec<FolderPath> = self.tree.kustomizations.keys().cloned().collect();
        while let Some(directory) = pending.pop() {
            let records = self.tree.kustomizations.get(&directory).cloned().unwrap_or_default();
            let parsed = records.iter().filter_map(|record| record.parsed.as_ref().ok());
            let entries = parsed.flat_map(|parsed| parsed.resources.iter().chain(&parsed.bases));
            for path in entries.filter_map(|entry| resolve(&directory, entry).ok()) {
                match self.kind(&path) {
                    Some(EntryKind::File) if !self.is_read(&path) => self.file(path),
                    Some(EntryKind::Directory) => self.enter(&path, &mut pending),
                    _ => {}
                }
            }
        }
    }

    fn is_read(&self, path: &FolderPath) -> bool {
        self.tree.files.contains_key(path) || FILE_NAMES.contains(&path.name())
    }

    /// The type of a path that a kustomization lists, if it exists.
    fn kind(&mut self, path: &FolderPath) -> Option<EntryKind> {
        if path.is_root() {
            return Some(EntryKind::Directory);
        }
        if let Some(kind) = self.tree.listing.get(path) {
            return Some(*kind);
        }
        if self.tree.walked.contains(&path.parent()) || self.is_full {
            return None;
        }

        match self.source.kind(path) {
            Ok(None) => None,
            Ok(Some(kind)) => {
                self.tree.listing.insert(path.clone(), kind);
                Some(kind)
            }
            Err(error) => {
                self.report_unreadable(path, &error);
                None
            }
        }
    }

    /// Reads the kustomization of a directory that the scan skipped.
    fn enter(&mut self, directory: &FolderPath, pending: &mut Vec<FolderPath>) {
        if self.tree.walked.contains(directory) || self.tree.kustomizations.contains_key(directory) {
            return;
        }
        for name in FILE_NAMES {
            let Ok(path) = directory.child(name) else { continue };
            match self.kind(&path) {
                Some(EntryKind::File) => self.kustomization(path),
                Some(EntryKind::Symlink) => self.report_unreadable(&path, &SourceError::Symlink),
                _ => {}
            }
        }
        if self.tree.kustomizations.contains_key(directory) {
            pending.push(directory.clone());
        }
    }
}

pub(super) fn is_yaml(name: &str) -> bool {
    let Some((_, extension)) = name.rsplit_once('.') else { return false };
    extension.eq_ignore_ascii_case("yaml") || extension.eq_ignore_ascii_case("yml")
}

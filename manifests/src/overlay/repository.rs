//! The kustomizations of a repository, and the files that each application uses.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::{
    Files,
    inspect::{Inspected, inspect},
};
use crate::{
    kustomization::FILE_NAMES,
    limits::Limits,
    path::FolderPath,
    source::{EntryKind, Source, SourceError},
    verdict::{Finding, Reason, what_and_remedy},
};

/// The kustomizations of a repository, by directory.
#[derive(Debug, Default)]
pub struct Repository {
    listing: HashMap<FolderPath, EntryKind>,
    kustomizations: BTreeMap<FolderPath, ScannedKustomization>,
    /// The kustomizations that use each one.
    parents: HashMap<FolderPath, Vec<FolderPath>>,
}

/// One kustomization.
#[derive(Debug, Default)]
struct ScannedKustomization {
    is_component: bool,
    /// The files that it uses, itself included.
    files: Vec<FolderPath>,
    /// The directories that it uses.
    directories: Vec<FolderPath>,
    hidden: Vec<String>,
    /// Why kustomize must not or cannot render it.
    fault: Option<String>,
}

/// A kustomization with everything that it uses.
#[derive(Debug, Clone)]
pub(crate) struct Application {
    pub(crate) directory: FolderPath,
    pub(crate) files: BTreeSet<FolderPath>,
    /// What kustomize may not load.
    pub(crate) hidden: Vec<Finding>,
    /// Its objects before any edit, if the patches for all other objects are left out. They are not determined again,
    /// because an object that an edit deletes would then look like one from a remote base.
    pub(super) local: Option<Local>,
}

/// The objects that the files of an application define.
#[derive(Debug, Clone)]
pub(super) struct Local {
    /// Kind and name, as they are written.
    pub(super) objects: BTreeSet<(String, String)>,
    pub(super) has_affixes: bool,
}

impl Application {
    /// One without files.
    pub(super) fn new(directory: &FolderPath) -> Self {
        Self { directory: directory.clone(), files: BTreeSet::new(), hidden: Vec::new(), local: None }
    }

    /// Its files that can be edited: those below its own directory.
    pub(crate) fn editable(&self) -> impl Iterator<Item = &FolderPath> {
        self.files.iter().filter(|file| file.is_within(&self.directory))
    }
}

impl Repository {
    /// Reads all kustomizations.
    ///
    /// # Errors
    /// If a directory cannot be listed, or if there are too many files.
    pub fn scan(source: &dyn Source, limits: &Limits) -> Result<Self, SourceError> {
        let mut repository = Self::default();
        let kustomization_files = repository.list_files(source, limits)?;

        for path in kustomization_files {
            let directory = path.parent();
            let inspected = source.read(&path, limits.file_bytes).map_err(|error| error.to_string());
            let scanned = match inspected.and_then(|bytes| inspect(&directory, &bytes)) {
                Ok(inspected) => repository.resolve_paths(path, inspected),
                Err(fault) => {
                    ScannedKustomization { files: vec![path], fault: Some(fault), ..ScannedKustomization::default() }
                }
            };

            for used in &scanned.directories {
                repository.parents.entry(used.clone()).or_default().push(directory.clone());
            }
            repository.kustomizations.insert(directory, scanned);
        }
        Ok(repository)
    }

    /// Fills the listing, and returns the paths of the kustomization files.
    fn list_files(&mut self, source: &dyn Source, limits: &Limits) -> Result<Vec<FolderPath>, SourceError> {
        let mut kustomization_files = Vec::new();
        let mut pending = vec![FolderPath::root()];
        while let Some(directory) = pending.pop() {
            for entry in source.list(&directory)? {
                let Ok(path) = directory.child(&entry.name) else { continue };
                match entry.kind {
                    EntryKind::Directory if entry.name != ".git" => pending.push(path.clone()),
                    EntryKind::File if FILE_NAMES.contains(&&*entry.name) => kustomization_files.push(path.clone()),
                    _ => {}
                }
                self.listing.insert(path, entry.kind);
            }

            if self.listing.len() > limits.entries {
                let what = format!("the repository has more than {} files; use a smaller one", limits.entries);
                return Err(SourceError::Io(what));
            }
        }
        Ok(kustomization_files)
    }

    fn resolve_paths(&self, path: FolderPath, inspected: Inspected) -> ScannedKustomization {
        let directory = path.parent();
        let kind = |path: &FolderPath| if path.is_root() { Some(EntryKind::Directory) } else { self.kind(path) };
        let mut scanned = ScannedKustomization {
            hidden: inspected.hidden,
            fault: inspected.fault,
            ..ScannedKustomization::default()
        };
        scanned.is_component = inspected.value.get("kind").is_some_and(|kind| kind == "Component");

        for entry in inspected.entries {
            let problem = match directory.join(&entry).ok().map(|path| (kind(&path), path)) {
                Some((Some(EntryKind::Directory), path)) => {
                    scanned.directories.push(path);
                    continue;
                }
                Some((Some(EntryKind::File), _)) => continue,
                Some((Some(EntryKind::Symlink), _)) => "is a symlink, and symlinks are not followed; replace it",
                _ => "does not exist in this repository; add it, or remove the entry",
            };
            scanned.fault.get_or_insert_with(|| format!("the entry {entry:?} {problem}"));
        }

        let files = inspected.paths.iter().filter_map(|path| directory.join(path).ok());
        scanned.files = files.filter(|path| self.kind(path) == Some(EntryKind::File)).collect();
        scanned.files.push(path);
        scanned
    }

    fn kind(&self, path: &FolderPath) -> Option<EntryKind> {
        self.listing.get(path).copied()
    }

    /// The directories of all applications: kustomizations that no other one uses, and that are no Component.
    pub fn applications(&self) -> impl Iterator<Item = &FolderPath> {
        let kustomizations = self.kustomizations.iter().filter(|(_, scanned)| !scanned.is_component);
        kustomizations.map(|(directory, _)| directory).filter(|directory| !self.parents.contains_key(*directory))
    }

    /// Everything that the kustomization in `directory` uses.
    ///
    /// # Errors
    /// Why kustomize cannot render it, with the place.
    pub(super) fn application(&self, directory: &FolderPath) -> Result<Application, Finding> {
        let mut application = Application::new(directory);
        let mut pending = vec![directory];
        let mut visited = BTreeSet::new();
        while let Some(directory) = pending.pop() {
            let is_first_visit = visited.insert(directory);
            if !is_first_visit {
                continue;
            }

            let refuse = |path: &FolderPath, text: &str| {
                let (what, remedy) = what_and_remedy(text, "correct it");
                Finding::new(path, Reason::RenderFailed, what, remedy)
            };
            let Some(scanned) = self.kustomizations.get(directory) else {
                return Err(refuse(directory, "the directory has no kustomization; add one"));
            };
            let file = scanned.files.last().unwrap_or(directory);
            if let Some(fault) = &scanned.fault {
                return Err(refuse(file, fault));
            }

            application.hidden.extend(scanned.hidden.iter().map(|what| {
                let what = format!("{what} needs a network or another program, so its objects are not written back");
                Finding::new(file, Reason::NotManaged, what, "")
            }));
            application.files.extend(scanned.files.iter().cloned());
            pending.extend(&scanned.directories);
        }
        Ok(application)
    }

    /// The other applications that use one of these files.
    pub(super) fn users(&self, files: &BTreeSet<FolderPath>, except: &FolderPath) -> BTreeSet<FolderPath> {
        let uses_a_file = |scanned: &ScannedKustomization| scanned.files.iter().any(|file| files.contains(file));
        let mut pending: Vec<&FolderPath> = self
            .kustomizations
            .iter()
            .filter(|(_, scanned)| uses_a_file(scanned))
            .map(|(directory, _)| directory)
            .collect();

        let mut visited = BTreeSet::new();
        let mut users = BTreeSet::new();
        while let Some(directory) = pending.pop() {
            let is_first_visit = visited.insert(directory);
            if !is_first_visit {
                continue;
            }
            match self.parents.get(directory) {
                Some(parents) => pending.extend(parents),
                None if directory == except || self.kustomizations[directory].is_component => {}
                None => {
                    users.insert(directory.clone());
                }
            }
        }
        users
    }

    /// Everything in a directory, at any depth.
    pub(super) fn below(&self, directory: &FolderPath) -> impl Iterator<Item = (FolderPath, EntryKind)> {
        self.listing.iter().filter(|(path, _)| path.is_within(directory)).map(|(path, kind)| (path.clone(), *kind))
    }

    /// Whether the directory has a kustomization.
    pub(crate) fn has(&self, directory: &FolderPath) -> bool {
        self.kustomizations.contains_key(directory)
    }
}

/// Reads the contents of files.
///
/// # Errors
/// The first file that cannot be read, and why.
pub(super) fn read<'p>(
    source: &dyn Source,
    limits: &Limits,
    paths: impl Iterator<Item = &'p FolderPath>,
) -> Result<Files, Finding> {
    let mut files = Files::new();
    let mut total = 0;
    for path in paths {
        let bytes = source.read(path, limits.file_bytes).map_err(|error| {
            let text = error.to_string();
            let (what, remedy) = what_and_remedy(&text, "make it readable");
            Finding::new(path, Reason::Unreadable, what, remedy)
        })?;
        total += bytes.len() as u64;
        if total > limits.total_bytes {
            let what = format!("the overlay uses more than {} bytes", limits.total_bytes);
            return Err(Finding::new(path, Reason::TooLarge, what, "choose a smaller overlay"));
        }
        files.insert(path.clone(), bytes.into());
    }
    Ok(files)
}

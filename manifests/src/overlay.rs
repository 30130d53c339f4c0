//! Overlays: kustomizations that use files outside of their own directory, patches, images and other keys, and so can
//! only be rendered by kustomize itself (folders.md F70 to F76).
//!
//! [`Repository`] finds the applications of a repository and the files that they use. An [`Overlay`] is one of them,
//! with the objects that [`Kustomize`] renders for it. [`crate::judge::or_overlay`] turns it into a folder, and
//! [`crate::plan`] edits its files: it proposes an edit, renders, and compares.
//!
//! An **application** is a kustomization with everything that it uses. The **neighbours** of an overlay are the other
//! applications that use its editable files, so an edit can affect them.

mod inspect;
mod patching;
mod program;
mod render;
mod repository;
mod unrendered;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde_json::Value;

pub(crate) use inspect::REFUSED;
pub use patching::PatchingKustomizations;
pub use program::Kustomize;
pub(crate) use render::{Objects, Rendered, identity};
pub(crate) use repository::Application;
pub use repository::Repository;

use crate::{
    edit,
    kustomization::FILE_NAMES,
    limits::Limits,
    path::FolderPath,
    record::{FileRecord, Interner},
    scan::Tree,
    source::{EntryKind, Source},
    verdict::{Finding, Reason, what_and_remedy},
    yaml::{self, Reader},
};

/// The files of a repository by path, as far as they are needed.
pub(crate) type Files = BTreeMap<FolderPath, Arc<[u8]>>;

/// The overlay in the directory of a target.
#[derive(Debug, Clone)]
pub struct Overlay {
    /// The contents of all files that it or its neighbours use.
    pub(crate) files: Files,
    pub(crate) own: Arc<Application>,
    /// Other applications that use some of its editable files, or why they cannot be rendered.
    pub(crate) neighbours: Arc<Vec<Result<Application, Finding>>>,
    /// Its objects.
    pub(crate) objects: Arc<Objects>,
    /// What else is in its directory: directories, and files that are not in `files`.
    unused: Arc<BTreeMap<FolderPath, EntryKind>>,
    kustomize: Arc<Kustomize>,
}

impl Overlay {
    /// Reads and renders the overlay in `directory`.
    ///
    /// # Errors
    /// Why kustomize cannot render it.
    pub fn read(
        source: &dyn Source,
        limits: &Limits,
        repository: &Repository,
        directory: &FolderPath,
        kustomize: Arc<Kustomize>,
    ) -> Result<Self, Finding> {
        let own = repository.application(directory)?;
        let users = repository.users(&own.editable().cloned().collect(), directory);
        let overlay = Self::load(source, limits, repository, own, &users, kustomize)?;
        let objects = overlay.render(&overlay.own).map_err(|error| {
            let remedy = match overlay.own.hidden.first() {
                Some(Finding { path, what, .. }) => format!(
                    "if `kustomize build` works in this directory, copy into the repository what is left out here ({path}: {what})"
                ),
                None => "run `kustomize build` in this directory, and correct what it reports".to_owned(),
            };
            let (what, remedy) = what_and_remedy(&error, &remedy);
            Finding::new(directory, Reason::RenderFailed, what, remedy)
        })?;
        Ok(Self { objects: Arc::new(objects), ..overlay })
    }

    /// The applications outside of a plain folder that use its files, as the neighbours of an overlay without objects.
    pub(crate) fn around(
        source: &dyn Source,
        limits: &Limits,
        repository: &Repository,
        directory: &FolderPath,
        kustomize: Arc<Kustomize>,
    ) -> Result<Self, Finding> {
        let mut users = repository.users(&repository.below(directory).map(|(path, _)| path).collect(), directory);
        users.retain(|user| !user.is_within(directory));
        Self::load(source, limits, repository, Application::new(directory), &users, kustomize)
    }

    /// Reads the files, and renders nothing.
    fn load(
        source: &dyn Source,
        limits: &Limits,
        repository: &Repository,
        own: Application,
        users: &BTreeSet<FolderPath>,
        kustomize: Arc<Kustomize>,
    ) -> Result<Self, Finding> {
        let neighbours: Vec<_> = users.iter().map(|user| repository.application(user)).collect();
        let others = neighbours.iter().flatten().flat_map(|neighbour| &neighbour.files);
        let paths: BTreeSet<&FolderPath> = own.files.iter().chain(others).collect();
        let files = repository::read(source, limits, paths.into_iter())?;
        let unused = Arc::new(repository.below(&own.directory).filter(|(path, _)| !files.contains_key(path)).collect());
        let own = Arc::new(own);
        let objects = Arc::default();
        let overlay = Self { files, own, neighbours: Arc::default(), unused, objects, kustomize };
        let with_local = |application| Application { local: overlay.local_objects(&application), ..application };
        let own = Arc::new(with_local(Application::clone(&overlay.own)));
        let neighbours = Arc::new(neighbours.into_iter().map(|neighbour| neighbour.map(with_local)).collect());
        Ok(Self { own, neighbours, ..overlay })
    }

    /// Its directory in the repository. Only files below it are edited.
    pub(crate) fn directory(&self) -> &FolderPath {
        &self.own.directory
    }

    /// The contents of a file, if it is text.
    pub(crate) fn text(&self, file: &FolderPath) -> Option<&str> {
        std::str::from_utf8(self.files.get(file)?).ok()
    }

    /// The readable documents of a file.
    pub(crate) fn documents(&self, file: &FolderPath) -> Vec<Value> {
        let file = self.files.get(file).and_then(|bytes| yaml::parse(bytes).ok());
        let documents = file.iter().flat_map(|file| &file.documents);
        documents.filter_map(|document| document.to_value(Reader::Kustomize).ok()).collect()
    }

    /// Whether a new file can have this path: nothing is there, and only directories are above it.
    pub(crate) fn is_free(&self, file: &FolderPath) -> bool {
        let others = self.unused.iter().filter(|(_, kind)| **kind != EntryKind::Directory).map(|(path, _)| path);
        !self.unused.contains_key(file)
            && !others.chain(self.files.keys()).any(|path| file == path || file.is_within(path))
    }

    /// Its objects as documents, in the files that they come from.
    pub fn tree(&self) -> Tree {
        let mut texts: BTreeMap<FolderPath, String> = BTreeMap::new();
        let mut objects: Vec<&Rendered> = self.objects.values().collect();
        objects.sort_by_key(|object| object.position);
        for object in objects {
            let generated = || self.directory().child(FILE_NAMES[0]).unwrap_or_else(|_| FolderPath::root());
            let text = texts.entry(object.origin.clone().unwrap_or_else(generated)).or_default();
            if !text.is_empty() {
                text.push_str("---\n");
            }
            text.push_str(&edit::new_file(&object.value));
        }
        let mut tree = Tree::default();
        let mut interner = Interner::default();
        for (path, text) in texts {
            let record = FileRecord::read(path.clone(), text.into_bytes().into(), &mut interner);
            tree.files.insert(path, Arc::new(record));
        }
        tree
    }

    /// Renders an application with the files as they are in this overlay.
    pub(crate) fn render(&self, application: &Application) -> Result<Objects, String> {
        let replaced = self.without_patches_of_unrendered(application);
        let files = self.files.iter().filter(|(path, _)| application.files.contains(*path));
        self.kustomize
            .render(files.map(|(path, bytes)| (path, replaced.get(path).unwrap_or(bytes))), &application.directory)
    }

    /// The overlay with changed, new and (with `None`) deleted files. Its objects are those from before.
    pub(crate) fn with(&self, changes: &BTreeMap<FolderPath, Option<Arc<[u8]>>>) -> Self {
        let mut after = self.clone();
        for (path, bytes) in changes {
            let Some(bytes) = bytes else {
                after.files.remove(path);
                continue;
            };
            if after.files.insert(path.clone(), bytes.clone()).is_none() {
                Arc::make_mut(&mut after.own).files.insert(path.clone());
                for neighbour in Arc::make_mut(&mut after.neighbours).iter_mut().flatten() {
                    neighbour.files.insert(path.clone());
                }
            }
        }
        after
    }
}

use std::{
    collections::{BTreeMap, HashSet},
    sync::Arc,
};

use serde_json::Value;

use super::{Policy, Refusal};
use crate::{
    folder::{Folder, Options},
    identity::LiveId,
    kinds::Kinds,
    path::FolderPath,
    verdict::Finding,
};

/// The inputs of planning.
pub(super) struct Inputs<'i> {
    pub(super) folder: &'i Folder,
    pub(super) kinds: &'i dyn Kinds,
    pub(super) options: &'i Options,
    pub(super) policy: Policy,
    /// The objects in whose documents nothing replaces a `${NAME}`.
    pub(super) literal: &'i HashSet<LiveId>,
}

/// The result of planning so far.
#[derive(Default)]
pub(super) struct Draft {
    /// New bytes, or `None` for a deleted file.
    pub(super) files: BTreeMap<FolderPath, Option<Arc<[u8]>>>,
    /// For each kustomization that has got a new entry, the further ones that it does not list yet.
    pub(super) unlisted: BTreeMap<FolderPath, Vec<String>>,
    /// The objects that the written files must render to.
    pub(super) puts: BTreeMap<LiveId, Value>,
    /// The objects that must not exist afterwards.
    pub(super) deletes: Vec<LiveId>,
    pub(super) kept: Vec<(usize, Refusal)>,
    pub(super) notes: Vec<Finding>,
}

impl Draft {
    /// The bytes of a file, with the changes so far.
    pub(super) fn current(&self, folder: &Folder, path: &FolderPath) -> Option<Arc<[u8]>> {
        match self.files.get(path) {
            Some(changed) => changed.clone(),
            None => folder.tree().bytes_of(path),
        }
    }
}

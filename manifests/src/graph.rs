//! The kustomizations of a folder and the files that they include (folders.md F12-F14).

mod build;
mod contexts;
mod order;

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

use crate::{kustomization::KustomizationRecord, path::FolderPath, verdict::Finding};

/// The index of a kustomization in its graph.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeId(pub(crate) u32);

/// What an entry of a kustomization refers to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Edge {
    /// A file of manifests.
    File(FolderPath),
    /// The kustomization of a directory.
    Kustomization(NodeId),
}

/// A kustomization and what it includes.
#[derive(Debug)]
pub struct Node {
    /// The file.
    pub record: Arc<KustomizationRecord>,
    /// Its directory.
    pub directory: FolderPath,
    /// What it lists, in kustomize's order: `resources`, then `bases`.
    pub edges: Vec<Edge>,
    /// The kustomizations that list it.
    pub parents: Vec<NodeId>,
    /// Whether it uses only supported keys and is the only kustomization in its directory.
    pub is_supported: bool,
    /// What the kustomizations above it, and it itself, do to the files that it lists.
    pub context: Context,
}

impl Node {
    /// The namespace that it assigns.
    pub fn namespace(&self) -> Option<&Arc<str>> {
        self.record.parsed.as_ref().ok()?.namespace.as_ref()
    }
}

/// What the kustomizations above a file do to it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Context {
    /// The distinct namespaces that are assigned to it, each with the outermost kustomization that assigns it. There
    /// are at most four, which is enough for a message.
    pub(crate) namespaces: Vec<(Arc<str>, NodeId)>,
    /// An unsupported kustomization above it, if any. What that one does to the file is unknown.
    pub(crate) unsupported: Option<NodeId>,
    /// The number of paths through kustomizations that lead to it.
    pub(crate) paths: u64,
    /// Up to two kustomizations through which different paths lead to it.
    pub(crate) forks: Vec<NodeId>,
}

/// A file that kustomizations list.
#[derive(Debug, Clone, Default)]
pub(crate) struct Reached {
    /// The kustomizations that list it.
    pub named_by: Vec<NodeId>,
    /// What they do to it together.
    pub context: Context,
}

/// The kustomizations of a folder. Entries that would form a cycle are removed and reported.
#[derive(Debug, Default)]
pub struct Graph {
    pub(crate) nodes: Vec<Node>,
    pub(crate) by_directory: HashMap<FolderPath, NodeId>,
    /// Kustomizations that no other one lists, by directory.
    pub(crate) roots: Vec<NodeId>,
    /// Every file that a kustomization lists.
    pub(crate) reached: BTreeMap<FolderPath, Reached>,
    /// Problems with the entries.
    pub(crate) findings: Vec<Finding>,
}

impl Graph {
    /// A kustomization.
    pub fn node(&self, id: NodeId) -> &Node {
        &self.nodes[id.0 as usize]
    }

    /// The kustomizations that no other one in the folder lists, by path.
    pub fn roots(&self) -> &[NodeId] {
        &self.roots
    }

    /// The context of a file, or `None` if no kustomization lists it.
    pub(crate) fn reached(&self, file: &FolderPath) -> Option<&Reached> {
        self.reached.get(file)
    }

    /// The path of a kustomization file.
    pub(crate) fn path(&self, id: NodeId) -> &FolderPath {
        &self.node(id).record.path
    }

    /// The kustomization in `directory`, or in the nearest directory above it.
    pub fn nearest(&self, directory: &FolderPath) -> Option<NodeId> {
        let mut directory = directory.clone();
        loop {
            if let Some(id) = self.by_directory.get(&directory) {
                return Some(*id);
            }
            if directory.is_root() {
                return None;
            }
            directory = directory.parent();
        }
    }
}

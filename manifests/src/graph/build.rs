//! Builds the graph: a node for each kustomization, and an edge for each entry of its `resources` and `bases`.

use std::{collections::HashSet, sync::Arc};

use super::{Edge, Graph, Node, NodeId};
use crate::{
    kustomization::{FILE_NAMES, KustomizationRecord, resolve},
    path::FolderPath,
    scan::Tree,
    source::EntryKind,
    verdict::{Finding, Reason},
};

impl Graph {
    /// Builds the graph from the entries of every kustomization in the tree.
    pub(crate) fn build(tree: &Tree) -> Self {
        let mut graph = Self::default();
        for (directory, records) in &tree.kustomizations {
            graph.add(directory, records);
        }
        for index in 0..graph.nodes.len() {
            let edges = graph.follow(index, tree);
            graph.nodes[index].edges = edges;
        }
        graph.drop_cycles();
        graph.compute_contexts();
        graph
    }

    fn add(&mut self, directory: &FolderPath, records: &[Arc<KustomizationRecord>]) {
        let [first, others @ ..] = records else { return };
        if let Some(second) = others.first() {
            let what =
                format!("the directory also has a {}, and kustomize accepts only one of them", second.path.name());
            self.report(&first.path, Reason::InvalidKustomization, what, "keep one of them");
        }

        match &first.parsed {
            Ok(parsed) => {
                for key in &parsed.unsupported {
                    let what = format!("{key} changes manifests in a way that cannot be written back");
                    let remedy = format!("remove {key}, or keep this directory out of the target's path");
                    self.report(&first.path, Reason::UnsupportedKustomization, what, remedy);
                }
                if !parsed.bases.is_empty() {
                    self.report(&first.path, Reason::Note, "bases is deprecated", "list the directories in resources");
                }
            }
            Err(faults) => {
                for fault in faults {
                    self.report(&first.path, fault.reason, fault.what.clone(), fault.remedy.clone());
                }
            }
        }

        let id = NodeId(u32::try_from(self.nodes.len()).unwrap_or(u32::MAX));
        self.by_directory.insert(directory.clone(), id);
        self.nodes.push(Node {
            record: first.clone(),
            directory: directory.clone(),
            edges: Vec::new(),
            parents: Vec::new(),
            is_supported: others.is_empty() && first.is_supported(),
            context: super::Context::default(),
        });
    }

    pub(super) fn report(
        &mut self,
        path: &FolderPath,
        reason: Reason,
        what: impl Into<String>,
        remedy: impl Into<String>,
    ) {
        self.findings.push(Finding::new(path, reason, what, remedy));
    }

    /// Resolves the entries of one kustomization.
    fn follow(&mut self, index: usize, tree: &Tree) -> Vec<Edge> {
        let record = self.nodes[index].record.clone();
        let Ok(parsed) = &record.parsed else { return Vec::new() };

        let mut seen_paths = HashSet::new();
        let mut edges = Vec::new();
        let resources = parsed.resources.iter().map(|entry| ("resources", entry));
        let bases = parsed.bases.iter().map(|entry| ("bases", entry));
        for (key, entry) in resources.chain(bases) {
            let mut refuse = |what: &str, remedy: &str| {
                self.findings.push(Finding::new(
                    &record.path,
                    Reason::InvalidEntry,
                    format!("the entry {entry:?} of {key} {what}"),
                    remedy,
                ));
            };

            let path = match resolve(&record.directory(), entry) {
                Ok(path) => path,
                Err(error) => {
                    refuse(&error.to_string(), error.remedy());
                    continue;
                }
            };

            let is_new_path = seen_paths.insert(path.clone());
            if !is_new_path {
                refuse("refers to the same path as another entry", "keep one of them");
                continue;
            }
            edges.extend(self.edge(&record, key, entry, path, tree));
        }
        edges
    }

    /// Resolves one entry. Returns `None` if it is invalid.
    fn edge(
        &mut self,
        record: &KustomizationRecord,
        key: &str,
        entry: &str,
        path: FolderPath,
        tree: &Tree,
    ) -> Option<Edge> {
        let kind = if path.is_root() { Some(EntryKind::Directory) } else { tree.listing.get(&path).copied() };
        let mut refuse = |what: &str, remedy: &str| {
            let reason = if kind == Some(EntryKind::Symlink) { Reason::Symlink } else { Reason::InvalidEntry };
            self.findings.push(Finding::new(
                &record.path,
                reason,
                format!("the entry {entry:?} of {key} {what}"),
                remedy,
            ));
        };

        match kind {
            None => refuse("refers to a path that does not exist", "add the file, or remove the entry"),
            Some(EntryKind::Symlink) => {
                refuse("refers to a symlink, and symlinks are not followed", "replace it with the file itself");
            }
            Some(EntryKind::Other) => refuse("refers to neither a file nor a directory", "use a file or a directory"),
            Some(EntryKind::File) if FILE_NAMES.contains(&path.name()) => {
                refuse("refers to a kustomization file", "use its directory instead");
            }
            Some(EntryKind::File) => {
                if !path.is_within(&record.directory()) {
                    refuse(
                        "refers to a file outside the kustomization's directory, which kustomize does not allow",
                        "add a kustomization to that directory, and list the directory",
                    );
                } else if key == "bases" {
                    refuse("refers to a file", "list it in resources");
                }
                return Some(Edge::File(path));
            }
            Some(EntryKind::Directory) => {
                let has_dots_in_name = entry.split('/').any(|part| part.contains("..") && part != "..");
                match self.by_directory.get(&path).copied() {
                    _ if has_dots_in_name => {
                        refuse("has `..` inside a name, which kustomize does not allow", "rename the directory");
                    }
                    None => refuse("refers to a directory without a kustomization", "add a kustomization.yaml to it"),
                    Some(id) => return Some(Edge::Kustomization(id)),
                }
            }
        }
        None
    }
}

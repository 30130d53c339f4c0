//! A scanned folder with its verdict, its documents and their live objects.

use std::{collections::HashMap, sync::Arc};

use serde_json::Value;

use crate::{
    graph::{Graph, NodeId},
    identity::{Diagnostic, Identity, LiveId, NamespaceSource},
    overlay::Overlay,
    path::FolderPath,
    record::{DocumentRecord, FileRecord},
    render::{Rendered, Supplied, render},
    scan::Tree,
    verdict::{Finding, Verdict},
    yaml::{self, Document, Reader, ValueError},
};

/// The settings of a target that affect its folder.
#[derive(Debug, Clone, Default)]
pub struct Options {
    /// The namespace from `spec.namespaceContext: {type: Fixed}`, for documents that get no other namespace.
    pub fixed: Option<Arc<str>>,
    /// The rules that are bound to the target (F36).
    pub rules: Vec<BoundRule>,
    /// The path of the folder in its repository, to resolve the paths in Flux and Argo CD objects.
    pub location: Option<FolderPath>,
}

/// A rule that selects live objects for the target.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BoundRule {
    /// Its name, for messages.
    pub name: String,
    /// The namespaces that it selects, or `None` for a cluster rule.
    pub namespaces: Option<Vec<Arc<str>>>,
}

/// A document and its place in the folder.
#[derive(Debug, Clone)]
pub struct Placed {
    /// Its file.
    pub file: Arc<FileRecord>,
    /// Its index among the documents of the file.
    pub(crate) position: usize,
    /// The live object that it describes. `None` if there is none, or if it cannot be determined.
    pub live: Option<LiveId>,
    /// Where its namespace comes from.
    pub source: NamespaceSource,
    /// The problem with its identity, if there is one.
    pub diagnostic: Option<Diagnostic>,
    /// The kustomization that lists its file, if there is one.
    pub named_by: Option<NodeId>,
}

impl Placed {
    /// What the scan recorded about it.
    pub fn record(&self) -> &DocumentRecord {
        &self.file.documents()[self.position]
    }

    /// `path#document`, for messages.
    pub fn title(&self) -> String {
        format!("{}#{}", self.file.path, self.record().number)
    }

    /// The identity as written (F01), or `None` for a document without a name.
    pub fn raw(&self) -> Option<Identity> {
        let record = self.record();
        Some(Identity {
            api_version: record.api_version.clone(),
            kind: record.kind.clone(),
            namespace: record.namespace.clone(),
            name: record.name.clone()?,
        })
    }

    /// The identity with the namespace from its context. `None` if the document has no live object.
    pub fn effective(&self) -> Option<Identity> {
        let live = self.live.as_ref()?;
        Some(Identity { namespace: live.namespace.clone(), ..self.raw()? })
    }
}

/// A scanned folder with its verdict.
#[derive(Debug, Clone)]
pub struct Folder {
    pub(crate) tree: Tree,
    pub(crate) graph: Arc<Graph>,
    pub(crate) documents: Vec<Placed>,
    /// The range of each file's documents in `documents`.
    pub(crate) ranges: Arc<HashMap<FolderPath, std::ops::Range<usize>>>,
    pub(crate) by_live: Arc<HashMap<LiveId, usize>>,
    /// Documents that kustomize omits, by the identity that they would have (F18).
    pub(crate) locals: Arc<HashMap<LiveId, usize>>,
    /// The output of kustomize for each root.
    pub(crate) renders: Arc<Vec<Rendered>>,
    /// The position of each document in `renders`, if a kustomization includes it.
    pub(crate) in_render: Arc<Vec<Option<(usize, usize)>>>,
    pub(crate) verdict: Arc<Verdict>,
    /// Whether a kind is unknown because discovery is not ready.
    pub(crate) is_provisional: bool,
    /// The overlay whose objects the documents are, if kustomize rendered them (F70).
    pub(crate) overlay: Option<Arc<Overlay>>,
    /// For a plain folder, the other applications of the repository that use it (F34).
    pub(crate) users: Option<Arc<Users>>,
}

/// The applications outside of a plain folder that use it.
#[derive(Debug, Clone)]
pub(crate) struct Users {
    /// They are the neighbours of an overlay without objects. An error says why they are unknown.
    pub(crate) applications: Result<Overlay, Finding>,
    /// Whether one of them has patches, replacements or components (F82).
    pub(crate) is_patched: bool,
}

impl Folder {
    /// Whether both folders share one evaluation, so that they differ only in the bytes of their files.
    pub(crate) fn shares_judgement(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.by_live, &other.by_live)
    }

    /// The verdict.
    pub fn verdict(&self) -> &Verdict {
        &self.verdict
    }

    /// The folder with the refusal of [`crate::overlay::PatchingKustomizations`], unless it has refusals of its own.
    #[must_use]
    pub fn refused_for(self, finding: Option<Finding>) -> Self {
        let Some(finding) = finding else { return self };
        if !self.verdict.refusals().is_empty() {
            return self;
        }
        let findings = [self.verdict.findings(), &[finding]].concat();
        // This verdict does not depend on discovery, so an earlier one must not stand in for it.
        Self { verdict: Arc::new(Verdict::new(findings)), is_provisional: false, ..self }
    }

    /// Whether its documents are the objects that kustomize renders for an overlay.
    pub fn is_overlay(&self) -> bool {
        self.overlay.is_some()
    }

    /// The bytes of a file that can be written.
    pub fn bytes_of(&self, path: &FolderPath) -> Option<Arc<[u8]>> {
        match &self.overlay {
            Some(overlay) => overlay.files.get(&overlay.directory().join(path.as_str()).ok()?).cloned(),
            None => self.tree.bytes_of(path),
        }
    }

    /// The scanned files.
    pub fn tree(&self) -> &Tree {
        &self.tree
    }

    /// The kustomizations and what they include.
    pub fn graph(&self) -> &Graph {
        &self.graph
    }

    /// Every document that contains an object, by path and number.
    pub fn documents(&self) -> &[Placed] {
        &self.documents
    }

    /// The document that describes this live object.
    pub fn find(&self, live: &LiveId) -> Option<&Placed> {
        self.by_live.get(live).map(|index| &self.documents[*index])
    }

    /// The objects whose documents are in the files that new objects get, although the kustomization above those files
    /// does not list them (F35). Each comes with its file and the file of that kustomization.
    pub fn unbuilt(&self) -> impl Iterator<Item = (&LiveId, &FolderPath, &FolderPath)> {
        let unlisted = self.documents.iter().filter(|placed| placed.named_by.is_none() && self.overlay.is_none());
        unlisted.filter_map(|placed| {
            let file = &placed.file.path;
            let kustomization = self.graph.path(self.graph.nearest(&file.parent())?);
            let live = placed.live.as_ref()?;
            (live.default_file(FolderPath::root()).as_ref() == Ok(file)).then_some((live, file, kustomization))
        })
    }

    /// The output of kustomize for each kustomization that no other one includes.
    pub fn renders(&self) -> &[Rendered] {
        &self.renders
    }

    /// The fields that the context of a document sets: its kustomizations, or the target's namespace context.
    pub(crate) fn supplied(&self, index: usize) -> Supplied {
        let rendered = self.in_render[index].map(|(render, position)| &self.renders[render].documents[position]);
        let mut supplied = rendered.map(|rendered| rendered.supplied.clone()).unwrap_or_default();
        let document = &self.documents[index];
        if document.source == NamespaceSource::Fixed {
            supplied.namespace = document.live.as_ref().and_then(|live| live.namespace.clone());
        }
        supplied
    }

    /// The reader of a document: kustomize if a kustomization includes it, otherwise the Kubernetes decoder (F38).
    pub(crate) fn reader(&self, index: usize) -> Reader {
        if self.documents[index].named_by.is_some() { Reader::Kustomize } else { Reader::Kubernetes }
    }

    /// The objects of a file with the fields from their context, by index in [`Folder::documents`].
    ///
    /// # Errors
    /// The index of a document that its reader refuses, and why. A valid folder has none.
    pub fn values(&self, file: &FolderPath) -> Result<Vec<(usize, Value)>, (usize, ValueError)> {
        let range = self.ranges.get(file).cloned().unwrap_or_default();
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let Some(first) = self.documents.get(range.start) else { return Ok(Vec::new()) };
        let Ok(parsed) = yaml::parse(&first.file.bytes) else { return Ok(Vec::new()) };
        let mut values = Vec::with_capacity(range.len());
        for index in range {
            let number = self.documents[index].record().number as usize;
            let Some(document) = parsed.documents.get(number - 1) else { continue };
            let value = self.value(index, document).map_err(|error| (index, error))?;
            values.push((index, value));
        }
        Ok(values)
    }

    /// The value of one parsed document with the fields from its context.
    pub(crate) fn value(&self, index: usize, document: &Document<'_>) -> Result<Value, ValueError> {
        let supplied = self.supplied(index);
        match self.reader(index) {
            Reader::Kustomize => render(document, &supplied),
            Reader::Kubernetes => {
                let mut value = document.to_value(Reader::Kubernetes)?;
                supplied.apply(&mut value);
                Ok(value)
            }
        }
    }

    /// The verdict to publish after `previous`. If kinds are unknown because discovery is down, the previous verdict is
    /// kept (F23).
    pub fn settled(&self, previous: &Verdict) -> Verdict {
        let keeps = self.is_provisional && previous.validity() != crate::verdict::Validity::Unknown;
        if keeps { previous.clone() } else { Verdict::clone(&self.verdict) }
    }
}

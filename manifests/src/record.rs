//! What is kept of a parsed file (folders.md F05-F07). It is enough to evaluate the folder and to predict the output of
//! kustomize without parsing again.

mod document;
mod extraction;
mod file;
mod portability;
mod references;
mod special;
pub(crate) mod text;

use std::{collections::HashSet, sync::Arc};

pub(crate) use file::parse;

use crate::{field_path::FieldPath, path::FolderPath, verdict::Reason};

/// One file. The folders before and after an edit share the records of unchanged files.
#[derive(Debug)]
pub struct FileRecord {
    /// Its path.
    pub path: FolderPath,
    /// Its bytes.
    pub bytes: Arc<[u8]>,
    /// Its content.
    pub content: FileContent,
}

/// The content of a file.
#[derive(Debug, PartialEq, Eq)]
pub enum FileContent {
    /// No document has apiVersion and kind. The file belongs to another tool, and is ignored unless a kustomization
    /// lists it.
    Foreign,
    /// Objects and empty documents.
    Objects(Vec<DocumentRecord>),
    /// The file cannot be used, wherever it is.
    Faulty(Vec<Fault>),
}

/// Where a fault is reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum When {
    /// Everywhere.
    Always,
    /// If a kustomization includes the document (F19).
    InGraph,
    /// If no kustomization includes the document.
    OutsideGraph,
    /// If a kustomization assigns a namespace to the document (F17).
    UnderNamespace,
}

/// A problem with a document or a file, independent of its place in the folder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    /// Where it is reported.
    pub(crate) when: When,
    /// The document, from 1; `None` for the whole file.
    pub(crate) document: Option<u32>,
    /// The kind of problem.
    pub(crate) reason: Reason,
    /// What is wrong.
    pub(crate) what: String,
    /// What to change.
    pub(crate) remedy: String,
}

/// A document with content.
#[derive(Debug, PartialEq, Eq)]
pub struct DocumentRecord {
    /// Its number in the file, from 1, counting empty documents.
    pub number: u32,
    /// apiVersion as written.
    pub api_version: Arc<str>,
    /// The API group of `api_version`.
    pub group: Arc<str>,
    /// kind as written.
    pub kind: Arc<str>,
    /// metadata.name as written; `None` with `generateName`, and in documents with faults.
    pub name: Option<Arc<str>>,
    /// metadata.namespace as written; `None` where it is absent, null or empty (F05).
    pub namespace: Option<Arc<str>>,
    /// Whether kustomize omits it from its output (F18).
    pub is_local: bool,
    /// Properties that few documents have.
    pub extra: Option<Box<Extra>>,
}

/// Properties that few documents have.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Extra {
    /// Whether its values are encrypted.
    pub(crate) is_encrypted: bool,
    /// The problems of the document.
    pub(crate) faults: Vec<Fault>,
    /// Fields besides `metadata.namespace` that kustomize sets to the assigned namespace (F17).
    pub(crate) supplied: Vec<FieldPath>,
    /// References to other objects, in the order in which kustomize resolves them (F17).
    pub(crate) references: Vec<Reference>,
    /// Fields that contain `${NAME}` (F42).
    pub(crate) substituted: Vec<String>,
    /// The kind that a `CustomResourceDefinition` defines.
    pub(crate) defines: Option<Definition>,
    /// What a Flux Kustomization or an Argo CD Application applies (F24).
    pub(crate) applies: Option<Applier>,
}

/// A mapping with the name of another object. kustomize sets the namespace of that object in it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Reference {
    /// The path of the mapping.
    pub at: FieldPath,
    /// The index of its rule in the table of field specifications, which contains the kinds that it can refer to.
    pub rule: usize,
    /// The name in the mapping.
    pub name: Arc<str>,
    /// The namespace in the mapping. Empty if the field exists but has no value.
    pub namespace: Option<Arc<str>>,
    /// The kind in the mapping, if any.
    pub kind: Option<Arc<str>>,
}

/// A kind that a CRD in the folder defines.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Definition {
    /// The API group.
    pub group: String,
    /// The kind.
    pub kind: String,
    /// The resource.
    pub resource: String,
    /// Whether the kind is namespaced.
    pub scope: crate::kinds::Scope,
}

/// An object that makes Flux or Argo CD apply directories.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Applier {
    /// Its type, for messages.
    pub what: &'static str,
    /// The directories that it applies, as written, relative to the root of the repository.
    pub paths: Vec<String>,
    /// The field that sets a namespace for all objects, and that namespace.
    pub namespace: Option<(&'static str, String)>,
    /// Fields that change the manifests before they are applied.
    pub changes: Vec<&'static str>,
    /// Fields that substitute variables.
    pub substitutes: Vec<&'static str>,
}

impl FileRecord {
    /// The documents that contain an object.
    pub(crate) fn documents(&self) -> &[DocumentRecord] {
        if let FileContent::Objects(documents) = &self.content { documents } else { &[] }
    }
}

impl DocumentRecord {
    /// The properties that few documents have, if this one has any.
    pub(crate) fn extra(&self) -> Option<&Extra> {
        self.extra.as_deref()
    }

    /// Whether its values are encrypted.
    pub(crate) fn is_encrypted(&self) -> bool {
        self.extra().is_some_and(|extra| extra.is_encrypted)
    }

    /// `Kind name`, for messages.
    pub(crate) fn title(&self) -> String {
        format!("{} {}", self.kind, self.name.as_deref().unwrap_or("without a name"))
    }
}

/// Stores equal strings once. Thousands of documents share a few apiVersions, kinds and namespaces.
#[derive(Debug, Default)]
pub(crate) struct Interner(HashSet<Arc<str>>);

impl Interner {
    /// The shared copy of `text`.
    pub fn intern(&mut self, text: &str) -> Arc<str> {
        if let Some(known) = self.0.get(text) {
            return known.clone();
        }
        let text: Arc<str> = text.into();
        self.0.insert(text.clone());
        text
    }
}

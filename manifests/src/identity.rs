//! Which live object a document describes (folders.md F01-F04, F08).

use std::{fmt, sync::Arc};

use crate::path::FolderPath;

/// The identity of an object as a document writes it, or with the namespace from its context.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Identity {
    /// apiVersion.
    pub api_version: Arc<str>,
    /// kind.
    pub kind: Arc<str>,
    /// metadata.namespace, if it is set.
    pub namespace: Option<Arc<str>>,
    /// metadata.name.
    pub name: Arc<str>,
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} ", self.api_version, self.kind)?;
        if let Some(namespace) = &self.namespace {
            write!(f, "{namespace}/")?;
        }
        f.write_str(&self.name)
    }
}

/// Where the namespace of a document comes from (F02). Changes to the document are written accordingly.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NamespaceSource {
    /// It is written in the document, or the kind is cluster-scoped.
    Explicit,
    /// This kustomization assigns it.
    Kustomize(FolderPath),
    /// It comes from the target's `spec.namespaceContext`.
    Fixed,
    /// Nothing assigns one, or several kustomizations assign different ones.
    None,
    /// The kind is unknown, so it is not known whether the document needs a namespace (F03).
    Unresolved,
}

impl NamespaceSource {
    /// The source as a string.
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::Explicit => "Explicit",
            Self::Kustomize(_) => "Kustomize",
            Self::Fixed => "Fixed",
            Self::None => "None",
            Self::Unresolved => "Unresolved",
        }
    }
}

/// A problem with the identity of a document (F08).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Diagnostic {
    /// Several namespaces are assigned to it.
    AmbiguousNamespace,
    /// The cluster does not have its kind.
    UnresolvedMapping,
    /// It is cluster-scoped but has a namespace.
    ScopeMismatch,
}

impl Diagnostic {
    /// The diagnostic as it is reported.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::AmbiguousNamespace => "ambiguous-namespace",
            Self::UnresolvedMapping => "unresolved-mapping",
            Self::ScopeMismatch => "scope-mismatch",
        }
    }
}

/// A live object, independent of the API version in which it is written (F04).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LiveId {
    /// The API group.
    pub group: Arc<str>,
    /// The resource, or the kind if the resource is unknown.
    pub resource: Arc<str>,
    /// The namespace, if the object has one.
    pub namespace: Option<Arc<str>>,
    /// The name.
    pub name: Arc<str>,
}

/// The longest component of a new path, in bytes. File systems allow 255.
const MAX_COMPONENT: usize = 240;

/// A part of an identity that cannot be the name of a file or directory.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct UnusablePart {
    /// The directory that it would be in.
    pub(crate) directory: FolderPath,
    pub(crate) part: String,
}

impl LiveId {
    /// The file that a new document of this object gets below `directory`, such as `shop/apps/deployments/web.yaml`
    /// (F35).
    pub(crate) fn default_file(&self, directory: FolderPath) -> Result<FolderPath, UnusablePart> {
        let group = if self.group.is_empty() { "core" } else { &self.group };
        let file = format!("{}.yaml", self.name);
        let namespace = self.namespace.as_deref().unwrap_or("_cluster");

        let mut path = directory;
        for part in [namespace, group, &*self.resource, &*file] {
            let is_unusable = part.starts_with('.') || part.contains(['/', '\\', '%']) || part.len() > MAX_COMPONENT;
            let next = if is_unusable { None } else { path.child(part).ok() };
            path = next.ok_or_else(|| UnusablePart { directory: path.clone(), part: part.to_owned() })?;
        }
        Ok(path)
    }
}

impl fmt::Display for LiveId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.resource)?;
        if !self.group.is_empty() {
            write!(f, ".{}", self.group)?;
        }
        match &self.namespace {
            Some(namespace) => write!(f, " {namespace}/{}", self.name),
            None => write!(f, " {}", self.name),
        }
    }
}

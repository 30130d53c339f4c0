//! What the messages to a worker contain: targets, changes of live objects, and resyncs.

pub(crate) mod batch;
pub(crate) mod window;

use std::{collections::HashSet, fmt, sync::Arc, time::Duration};

use nsclass_manifests::{folder::BoundRule, identity::LiveId, path::FolderPath, plan::Policy};
use serde_json::Value;
use thiserror::Error;

use crate::spec::{
    credentials::Credentials,
    message::MessageTemplate,
    person::Person,
    url::RepositoryUrl,
    world::{Selection, StreamId},
};

/// The name of a namespaced object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObjectKey {
    /// The namespace.
    pub namespace: Arc<str>,
    /// The name.
    pub name: Arc<str>,
}

/// The name of a `GitTarget`.
pub type TargetKey = ObjectKey;

/// One branch of the repository of a `GitProvider`. Each has its own worker.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RepositoryKey {
    /// The `GitProvider`.
    pub provider: ObjectKey,
    /// The branch, without `refs/heads/`.
    pub branch: Arc<str>,
}

/// How to access the repository of a `GitProvider`, and how to commit to it.
#[derive(Clone, Debug, PartialEq)]
pub struct Remote {
    /// The address.
    pub url: RepositoryUrl,
    /// The credentials from the `Secret`.
    pub credentials: Credentials,
    /// Whether the first push creates a missing branch (folders.md F56).
    pub creates_branches: bool,
    /// How long a window stays open after its last change (F51).
    pub window: Duration,
    /// The committer, who is also the author if no other author is known (F52).
    pub committer: Person,
    /// The template for commit messages, if not the default (F59).
    pub message: Option<MessageTemplate>,
}

/// When documents are deleted from the folder.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Prune {
    /// Never.
    Never,
    /// When their object is deleted, if it had the annotation that asks for that.
    #[default]
    OnEvent,
    /// After any deletion, and when a resync shows that their object does not exist (F50).
    Always,
}

/// A valid `GitTarget`, with everything that its worker needs.
#[derive(Clone, Debug, PartialEq)]
pub struct Target {
    /// Its name.
    pub key: TargetKey,
    /// Its `metadata.generation`, for `observedGeneration` in reports.
    pub generation: i64,
    /// The path of the folder in the repository.
    pub path: FolderPath,
    /// When documents are deleted.
    pub prune: Prune,
    /// How files are written (F35).
    pub policy: Policy,
    /// Whether the folder can be an overlay (F70).
    pub overlays: bool,
    /// The namespace from `namespaceContext` (F36).
    pub fixed: Option<Arc<str>>,
    /// The rules that refer to this target (F36).
    pub rules: Vec<BoundRule>,
}

/// A change of one live object.
#[derive(Clone, Debug)]
pub struct Change {
    /// The target to write it to.
    pub target: TargetKey,
    /// The object.
    pub id: LiveId,
    /// The kind of change.
    pub what: What,
    /// The `metadata.uid` of the object.
    pub uid: Arc<str>,
    /// The `metadata.resourceVersion` after the change, as reported by the watch.
    pub resource_version: Arc<str>,
}

/// The kind of a change.
#[derive(Clone, Debug)]
pub enum What {
    /// The object was created or updated. The value has no fields that the server or controllers wrote (F37).
    Put(Arc<Value>),
    /// The object was deleted, or the rule no longer selects it.
    Delete,
    /// The object exists, but cannot be written.
    Refuse(Unfit),
}

impl What {
    /// Whether the object was deleted, but still exists, for example because it has finalizers.
    pub(crate) fn is_terminating(&self) -> bool {
        matches!(self, Self::Put(object) if object["metadata"]["deletionTimestamp"].is_string())
    }

    /// Whether the object is gone or terminating.
    pub(crate) fn is_deletion(&self) -> bool {
        matches!(self, Self::Delete) || self.is_terminating()
    }
}

/// The maximum memory in bytes for the objects of one [`Resync`] or one change.
pub(crate) const MAX_LISTED: usize = 16 << 20;

/// Why an object cannot be written to any folder.
#[derive(Error, Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unfit {
    /// The objects need too much memory.
    #[error(
        "the objects of this kind in this namespace need more than {} MiB of memory together, which is the limit; make them smaller, or select \
         fewer in the rule",
        MAX_LISTED >> 20
    )]
    Large,
    /// The object is not valid JSON for us.
    #[error("it contains a number that is out of range or text that is not valid UTF-8; correct the object")]
    Unreadable,
    /// A key [cannot be parsed correctly](nsclass_shared::json::is_private_key).
    #[error("one of its keys begins with $serde_json::private::, which the operator cannot read; rename the key")]
    Key,
}

impl Unfit {
    /// A short name for logs and summaries.
    pub(crate) fn category(self) -> &'static str {
        match self {
            Self::Large => "size",
            Self::Unreadable => "unreadable",
            Self::Key => "key",
        }
    }
}

/// All objects that a target should contain, from a complete list or after the bookmark that ends the initial events
/// (F50).
#[derive(Clone, Debug)]
pub struct Resync {
    /// The target to write them to.
    pub target: TargetKey,
    /// The objects, without the fields that the server or controllers wrote (F37).
    pub objects: Vec<(LiveId, Arc<Value>)>,
    /// Objects that exist but that no rule selects. Their documents are neither changed nor deleted.
    pub unselected: Vec<LiveId>,
    /// Objects that exist but cannot be written. Their documents are kept unchanged.
    pub refused: Vec<(LiveId, Unfit)>,
    /// The kinds and namespaces for which `objects` is complete. Only their documents may be deleted.
    pub streamed: Vec<Streamed>,
    /// Where and how they were listed, if that is known.
    pub basis: Option<Arc<Basis>>,
}

/// Where and how the objects of a [`Resync`] were listed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Basis {
    pub(crate) namespace_uid: Option<String>,
    pub(crate) selection: Selection,
}

impl Basis {
    /// A text that changes with the selectors.
    pub(crate) fn selectors(&self) -> String {
        self.selection.0.iter().map(ToString::to_string).collect::<Vec<_>>().join(";")
    }
}

/// The objects of one kind in one namespace, or of one cluster-scoped kind.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Streamed {
    /// The API group.
    pub group: Arc<str>,
    /// The resource.
    pub resource: Arc<str>,
    /// The namespace.
    pub namespace: Option<Arc<str>>,
}

impl fmt::Display for ObjectKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

impl fmt::Display for RepositoryKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} branch {}", self.provider, self.branch)
    }
}

impl Resync {
    /// Whether the object would be listed here if it existed.
    pub(crate) fn covers(&self, id: &LiveId) -> bool {
        self.streamed.iter().any(|streamed| streamed.covers(id))
    }

    /// All objects that exist, whether they are written or not.
    pub(crate) fn existing(&self) -> HashSet<&LiveId> {
        let refused = self.refused.iter().map(|(id, _)| id);
        self.objects.iter().map(|(id, _)| id).chain(&self.unselected).chain(refused).collect()
    }
}

impl Streamed {
    pub(crate) fn of(id: &StreamId) -> Self {
        Self {
            group: id.kind.group.as_str().into(),
            resource: id.kind.resource.as_str().into(),
            namespace: id.namespace.as_deref().map(Into::into),
        }
    }

    /// What covers this object.
    pub(crate) fn around(id: &LiveId) -> Self {
        Self { group: id.group.clone(), resource: id.resource.clone(), namespace: id.namespace.clone() }
    }

    /// Whether the object has this kind and namespace.
    pub(crate) fn covers(&self, id: &LiveId) -> bool {
        self.group == id.group && self.resource == id.resource && self.namespace == id.namespace
    }
}

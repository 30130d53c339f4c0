//! The state that the index and its snapshots store for each namespace.

use std::sync::Arc;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use kube::core::PartialObjectMeta;

use super::Direction;

/// The metadata of a namespace, as the watch delivers it.
pub type WatchedNamespace = PartialObjectMeta<Namespace>;

/// The stored state of a namespace.
#[derive(Clone, Debug)]
pub struct Entry {
    pub(super) namespace: Arc<WatchedNamespace>,
    /// The resourceVersion as a number.
    pub(super) revision: u64,
    pub(super) in_scope: bool,
    pub(super) last_flip: Option<LastFlip>,
}

/// When a namespace last entered or left the scope, as far as this process knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LastFlip {
    /// The direction.
    pub direction: Direction,
    /// When the change was published, by the clock of this process.
    pub at: Timestamp,
}

impl Entry {
    /// The last known metadata.
    pub fn namespace(&self) -> &Arc<WatchedNamespace> {
        &self.namespace
    }

    /// The UID of the namespace.
    pub fn uid(&self) -> &str {
        self.namespace.metadata.uid.as_deref().unwrap_or_default()
    }

    /// Whether the rule selects the namespace.
    pub fn is_in_scope(&self) -> bool {
        self.in_scope
    }

    /// When the namespace last entered or left the scope.
    pub fn last_flip(&self) -> Option<LastFlip> {
        self.last_flip
    }
}

/// `metadata.resourceVersion` as a number, or 0 if it is not a number. The version increases within a kind in every API
/// server with etcd, which Kubernetes guarantees since 1.35 (KEP-5504).
pub(super) fn revision(namespace: &WatchedNamespace) -> u64 {
    namespace.metadata.resource_version.as_deref().and_then(|version| version.parse().ok()).unwrap_or(0)
}

/// `metadata.name`.
pub(super) fn name(namespace: &WatchedNamespace) -> &str {
    namespace.metadata.name.as_deref().unwrap_or_default()
}

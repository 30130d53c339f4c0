//! The kinds of the cluster and their scope. They are always looked up, never guessed from a path (folders.md F03).

mod builtin;
mod table;

use std::sync::Arc;

pub use table::{KindTable, TableError};

/// Whether Kubernetes itself defines the kind.
pub(crate) fn is_builtin(group: &str, kind: &str) -> bool {
    builtin::BUILTIN.iter().any(|known| (known.0, known.1) == (group, kind))
}

/// Whether a kind is namespaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Scope {
    /// Objects of the kind belong to a namespace.
    Namespaced,
    /// Objects of the kind are cluster-scoped.
    Cluster,
}

/// What the API server reports about a kind.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KindInfo {
    /// The name of the resource in URLs, such as `deployments`.
    pub resource: Arc<str>,
    /// Whether the kind is namespaced.
    pub scope: Scope,
}

/// Looks up kinds. The version does not matter, because a kind of a group is the same resource in every version.
pub trait Kinds {
    /// The kind, or `None` if it is unknown.
    fn find(&self, group: &str, kind: &str) -> Option<&KindInfo>;

    /// Whether all kinds of the cluster are known. While this is false (discovery failed or has not finished), an
    /// unknown kind is not reported as a problem.
    fn is_ready(&self) -> bool;
}

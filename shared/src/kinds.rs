//! Whether a kind is served, and whether it is namespaced. The caller provides this, so that the rules need no API
//! server.

use crate::identity::Gvk;

/// The scope of a kind, or why it is unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Scope {
    /// The kind is namespaced.
    Namespaced,
    /// The kind is cluster-scoped.
    ClusterScoped,
    /// The API server does not serve the kind. This changes when its CRD is installed.
    NotServed,
    /// The kind belongs to an aggregated API whose server does not respond.
    Unreachable,
    /// Discovery has not looked for the kind yet.
    Unknown,
}

impl Scope {
    /// Whether the API server is known to serve the kind.
    pub fn is_served(self) -> bool {
        matches!(self, Self::Namespaced | Self::ClusterScoped)
    }
}

/// Looks up kinds by discovery.
///
/// A result can be outdated: a kind that was [`Scope::NotServed`] can be served a moment later.
///
/// Manifests name a kind by its [`Gvk`], rules by its [`GroupResource`](crate::identity::GroupResource).
pub trait Kinds<K = Gvk> {
    /// The scope of this kind.
    fn scope(&self, kind: &K) -> Scope;

    /// Whether the API server is known to refuse this range of addresses in the network policy of this kind and name.
    fn refuses_range(&self, _kind: &K, _name: &str, _range: &str) -> bool {
        false
    }
}

impl<K, F: Fn(&K) -> Scope> Kinds<K> for F {
    fn scope(&self, kind: &K) -> Scope {
        self(kind)
    }
}

//! The rule that selects the managed namespaces.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use super::{Selector, Verdict};

/// Selects the managed namespaces. The operator's own namespace is always managed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScopeRule {
    operator_namespace: String,
    pick: Pick,
}

/// The namespaces that the configuration selects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Pick {
    /// All namespaces (scope.md S01). They are in scope even if they are unknown.
    Every,
    /// Namespaces with these names.
    Named(BTreeSet<String>),
    /// Namespaces with matching labels.
    Selected(Selector),
}

impl ScopeRule {
    /// A rule for an operator in this namespace. An empty selector becomes [`Pick::Every`].
    pub fn new(operator_namespace: impl Into<String>, pick: Pick) -> Self {
        let pick = match pick {
            Pick::Selected(selector) if selector.is_everything() => Pick::Every,
            pick => pick,
        };
        Self { operator_namespace: operator_namespace.into(), pick }
    }

    /// The namespace of the operator.
    pub fn operator_namespace(&self) -> &str {
        &self.operator_namespace
    }

    /// The namespaces that the configuration selects.
    pub fn pick(&self) -> &Pick {
        &self.pick
    }

    /// Whether the namespace is in scope without being observed: the operator's namespace, the empty namespace of
    /// cluster-scoped objects (S04), and all namespaces with [`Pick::Every`].
    pub(crate) fn is_always_in_scope(&self, namespace: &str) -> bool {
        namespace.is_empty() || namespace == self.operator_namespace || self.pick == Pick::Every
    }

    /// The verdict for a namespace with these labels. Never `Unknown`.
    pub fn judge(&self, namespace: &str, labels: &BTreeMap<String, String>) -> Verdict {
        if self.is_in_scope(namespace, labels) { Verdict::InScope } else { Verdict::OutOfScope }
    }

    /// Whether a namespace with these labels is in scope.
    pub(super) fn is_in_scope(&self, namespace: &str, labels: &BTreeMap<String, String>) -> bool {
        if self.is_always_in_scope(namespace) {
            return true;
        }
        match &self.pick {
            Pick::Every => true,
            Pick::Named(names) => names.contains(namespace),
            Pick::Selected(selector) => selector.matches(labels),
        }
    }
}

impl fmt::Display for ScopeRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.pick {
            Pick::Every => f.write_str("every namespace"),
            Pick::Named(names) => {
                write!(f, "namespaces {}", names.iter().map(String::as_str).collect::<Vec<_>>().join(","))
            }
            Pick::Selected(selector) => write!(f, "namespaces with {selector}"),
        }
    }
}

//! The identity of objects, independent of the API version.
//!
//! Two manifests with the same [`ObjectIdentity`] are the same object in the API server, so it does not include the
//! version (class.md C17). [`Gvk`] includes it, for requests and messages.

mod gvk;
pub mod rank;

use std::{cmp::Ordering, fmt};

pub use gvk::{GroupKind, GroupResource, Gvk, is_built_in};

use crate::text;

/// The API group of RBAC objects.
pub const RBAC_GROUP: &str = "rbac.authorization.k8s.io";

/// An object in the cluster, by group, kind, namespace and name.
#[derive(Debug, Clone, Eq, Hash)]
#[allow(clippy::derived_hash_with_manual_eq, reason = "equal as field by field, only sooner")]
pub struct ObjectIdentity {
    /// API group. Empty for the core group.
    pub group: String,
    /// Kind, spelled as in manifests (`NetworkPolicy`).
    pub kind: String,
    /// Namespace. `None` for cluster-scoped objects.
    pub namespace: Option<String>,
    /// `metadata.name`.
    pub name: String,
}

impl PartialEq for ObjectIdentity {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
            && self.kind == other.kind
            && self.namespace == other.namespace
            && text::same(&self.group, &other.group)
    }
}

impl PartialOrd for ObjectIdentity {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// By group, then kind, namespace and name.
impl Ord for ObjectIdentity {
    fn cmp(&self, other: &Self) -> Ordering {
        let groups = text::order(&self.group, &other.group).then_with(|| self.kind.cmp(&other.kind));
        groups.then_with(|| self.namespace.cmp(&other.namespace)).then_with(|| self.name.cmp(&other.name))
    }
}

impl ObjectIdentity {
    /// The identity of an object of this kind.
    pub fn new(kind: &GroupKind, namespace: Option<&str>, name: &str) -> Self {
        Self {
            group: kind.group.clone(),
            kind: kind.kind.clone(),
            namespace: namespace.map(str::to_owned),
            name: name.to_owned(),
        }
    }

    /// The identity of a namespace.
    pub fn of_namespace(name: &str) -> Self {
        Self { group: String::new(), kind: "Namespace".into(), namespace: None, name: name.to_owned() }
    }

    /// `Kind name`, for messages. An unusual name is quoted, with escapes for control characters.
    pub fn readable(&self) -> String {
        let Self { kind, name, .. } = self;
        if text::is_plain_name(name) { format!("{kind} {name}") } else { format!("{kind} {name:?}") }
    }

    /// Its namespace, if it has another one than `home`.
    pub fn elsewhere(&self, home: &str) -> Option<&str> {
        self.namespace.as_deref().filter(|namespace| *namespace != home)
    }

    /// Whether the two differ only in their namespace.
    pub fn is_namesake_of(&self, other: &Self) -> bool {
        (&self.name, &self.kind, &self.group) == (&other.name, &other.kind, &other.group)
            && self.namespace != other.namespace
    }

    /// What follows its name in a message about the namespace `home`: nothing, or its own namespace.
    pub fn place(&self, home: &str) -> String {
        self.elsewhere(home).map(|namespace| format!(" in namespace {namespace}")).unwrap_or_default()
    }

    /// Group and kind.
    pub fn group_kind(&self) -> GroupKind {
        GroupKind { group: self.group.clone(), kind: self.kind.clone() }
    }
}

/// The value of the annotation `nsclass.io/object`: `<group>/<Kind>/<namespace>/<name>`. Parts can be empty.
///
/// No part can contain a slash, so the text is unique.
impl fmt::Display for ObjectIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let namespace = self.namespace.as_deref().unwrap_or_default();
        write!(f, "{}/{}/{}/{}", self.group, self.kind, namespace, self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn identity(api_version: &str, kind: &str, namespace: Option<&str>, name: &str) -> ObjectIdentity {
        ObjectIdentity::new(&Gvk::parse(api_version, kind).unwrap().group_kind(), namespace, name)
    }

    #[test]
    fn the_text_of_an_identity_keeps_empty_parts_empty() {
        assert_eq!(identity("v1", "ConfigMap", Some("blue"), "about").to_string(), "/ConfigMap/blue/about");
        assert_eq!(
            identity("rbac.authorization.k8s.io/v1", "ClusterRole", None, "blue:reader").to_string(),
            "rbac.authorization.k8s.io/ClusterRole//blue:reader"
        );
    }

    #[test]
    fn c17_the_version_is_not_part_of_the_identity() {
        assert_eq!(
            identity("autoscaling/v1", "HorizontalPodAutoscaler", Some("blue"), "web"),
            identity("autoscaling/v2", "HorizontalPodAutoscaler", Some("blue"), "web")
        );
    }
}

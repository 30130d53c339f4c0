//! Group, version and kind, as read from `apiVersion` and `kind` of a manifest.

use std::{cmp::Ordering, fmt};

use thiserror::Error;

use crate::{
    manifest::Manifest,
    text,
    validity::{is_dns_label, is_dns_subdomain, is_kind},
};

/// A kind without its version.
#[derive(Debug, Clone, Eq, Hash)]
#[allow(clippy::derived_hash_with_manual_eq, reason = "equal as field by field, only sooner")]
pub struct GroupKind {
    /// API group. Empty for the core group.
    pub group: String,
    /// Kind, spelled as in manifests.
    pub kind: String,
}

impl PartialEq for GroupKind {
    fn eq(&self, other: &Self) -> bool {
        self.kind == other.kind && text::same(&self.group, &other.group)
    }
}

impl PartialOrd for GroupKind {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for GroupKind {
    fn cmp(&self, other: &Self) -> Ordering {
        text::order(&self.group, &other.group).then_with(|| self.kind.cmp(&other.kind))
    }
}

impl GroupKind {
    /// Whether this is the given kind of the given group.
    pub fn is(&self, group: &str, kind: &str) -> bool {
        self.kind == kind && text::same(&self.group, group)
    }

    /// Whether it is `StatefulSet` of the group `apps`.
    pub fn is_stateful_set(&self) -> bool {
        self.is("apps", "StatefulSet")
    }

    /// Whether such an object holds data, or can own volume claims, which would be deleted with it (class.md C37).
    pub fn holds_or_owns_data(&self) -> bool {
        self.holds_data() || self.is_volume() || self.is_stateful_set()
    }

    /// A `PersistentVolume` can stand for data too. Stored classes have it beside `immutable: Recreate`, which
    /// [`Self::holds_data`] would make invalid.
    pub(crate) fn is_volume(&self) -> bool {
        self.is("", "PersistentVolume")
    }

    pub(crate) fn is_role_binding(&self) -> bool {
        self.group == "rbac.authorization.k8s.io" && self.kind.ends_with("RoleBinding")
    }

    /// Whether deleting such an object loses what a manifest cannot restore: data, or other objects (class.md C48).
    pub fn holds_data(&self) -> bool {
        matches!(
            (self.group.as_str(), self.kind.as_str()),
            ("", "PersistentVolumeClaim" | "Namespace") | ("apiextensions.k8s.io", "CustomResourceDefinition")
        )
    }
}

/// The groups of Kubernetes itself that end in `.k8s.io`. Others with that ending, such as the Gateway API, are custom.
const BUILT_IN_GROUPS: [&str; 17] = [
    "admissionregistration",
    "apiextensions",
    "apiregistration",
    "authentication",
    "authorization",
    "certificates",
    "coordination",
    "discovery",
    "events",
    "flowcontrol.apiserver",
    "internal.apiserver",
    "networking",
    "node",
    "rbac.authorization",
    "resource",
    "scheduling",
    "storage",
];

/// Whether a group belongs to Kubernetes itself. The group of a CRD always has a dot.
pub fn is_built_in(group: &str) -> bool {
    !group.contains('.') || group.strip_suffix(".k8s.io").is_some_and(|name| BUILT_IN_GROUPS.contains(&name))
}

/// `apps/Deployment`; `ConfigMap` in the core group.
impl fmt::Display for GroupKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.group.is_empty() { f.write_str(&self.kind) } else { write!(f, "{}/{}", self.group, self.kind) }
    }
}

/// A kind as RBAC names it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GroupResource {
    /// API group; empty for the core group.
    pub group: String,
    /// In the plural.
    pub resource: String,
}

impl fmt::Display for GroupResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.group.is_empty() { f.write_str(&self.resource) } else { write!(f, "{}.{}", self.resource, self.group) }
    }
}

/// A kind in a certain version.
#[derive(Debug, Clone, Eq, Hash)]
#[allow(clippy::derived_hash_with_manual_eq, reason = "equal as field by field, only sooner")]
pub struct Gvk {
    /// API group. Empty for the core group.
    pub group: String,
    /// Version within the group (`v1`).
    pub version: String,
    /// Kind, spelled as in manifests.
    pub kind: String,
}

impl PartialEq for Gvk {
    fn eq(&self, other: &Self) -> bool {
        self.kind == other.kind && self.version == other.version && text::same(&self.group, &other.group)
    }
}

impl PartialOrd for Gvk {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// By group, then version, then kind.
impl Ord for Gvk {
    fn cmp(&self, other: &Self) -> Ordering {
        let versions = || self.version.cmp(&other.version);
        text::order(&self.group, &other.group).then_with(versions).then_with(|| self.kind.cmp(&other.kind))
    }
}

impl Gvk {
    /// Parses `apiVersion` and `kind` of a manifest.
    ///
    /// # Errors
    /// When a part is empty or contains an invalid character. Templates are invalid too, because the kinds of a class
    /// must be known before it is rendered (class.md C23).
    pub(crate) fn parse(api_version: &str, kind: &str) -> Result<Self, GvkError> {
        let (group, version) = match api_version.split_once('/') {
            Some(("", _)) => return Err(GvkError::ApiVersion(api_version.to_owned())),
            Some(parts) => parts,
            None => ("", api_version),
        };
        if !is_dns_subdomain(group) && !group.is_empty() || !is_dns_label(version) {
            return Err(GvkError::ApiVersion(api_version.to_owned()));
        }
        if !is_kind(kind) {
            return Err(GvkError::Kind(kind.to_owned()));
        }
        Ok(Self { group: group.to_owned(), version: version.to_owned(), kind: kind.to_owned() })
    }

    /// [`Gvk::parse`] on the `apiVersion` and `kind` of a manifest.
    ///
    /// # Errors
    /// As [`Gvk::parse`], and when a field is missing or not a string.
    pub fn of_manifest(manifest: &dyn Manifest) -> Result<Self, GvkError> {
        let field = |name: &'static str| manifest.text(&[name]).ok_or(GvkError::Missing(name));
        Self::parse(field("apiVersion")?, field("kind")?)
    }

    /// The `apiVersion` of a manifest of this kind.
    pub fn api_version(&self) -> String {
        if self.group.is_empty() { self.version.clone() } else { format!("{}/{}", self.group, self.version) }
    }

    /// The same text as `Display`, but faster.
    pub(crate) fn to_text(&self) -> String {
        let slash = if self.group.is_empty() { "" } else { "/" };
        [&self.group, slash, &self.version, "/", &self.kind].concat()
    }

    /// Group and kind.
    pub fn group_kind(&self) -> GroupKind {
        GroupKind { group: self.group.clone(), kind: self.kind.clone() }
    }
}

/// `apps/v1/Deployment`; `v1/ConfigMap` in the core group.
impl fmt::Display for Gvk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_text())
    }
}

/// `apiVersion` and `kind` are not valid.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum GvkError {
    /// The field is missing or not a string.
    #[error("{0} is missing or not a string")]
    Missing(&'static str),
    /// Neither `version` nor `group/version`.
    #[error("apiVersion {0:?} is not valid; write version or group/version")]
    ApiVersion(String),
    /// Not a valid name of a kind.
    #[error("kind {0:?} is not a valid name of a kind")]
    Kind(String),
}

impl GvkError {
    /// The invalid field.
    pub fn field(&self) -> &'static str {
        match self {
            Self::Missing(field) => field,
            Self::ApiVersion(_) => "apiVersion",
            Self::Kind(_) => "kind",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_kind_is_read_with_and_without_a_group() {
        let core = Gvk::parse("v1", "ConfigMap").unwrap();
        assert_eq!((core.group.as_str(), core.to_string()), ("", "v1/ConfigMap".to_owned()));
        let apps = Gvk::parse("apps/v1", "Deployment").unwrap();
        assert_eq!(apps.to_string(), "apps/v1/Deployment");
        assert_eq!(apps.api_version(), "apps/v1");
        assert_eq!(apps.group_kind().to_string(), "apps/Deployment");
    }

    #[test]
    fn an_invalid_kind_is_refused() {
        for (api_version, kind) in [
            ("", "ConfigMap"),
            ("/v1", "ConfigMap"),
            ("apps/", "Deployment"),
            ("apps/v1/x", "Deployment"),
            ("Apps/v1", "Deployment"),
            ("apps/{{ .Class.Name }}", "Deployment"),
            ("v1", ""),
            ("v1", "Config Map"),
            ("v1", "{{ .Class.Name }}"),
        ] {
            assert!(Gvk::parse(api_version, kind).is_err(), "{api_version:?} {kind:?}");
        }
    }

    #[test]
    fn a_missing_or_mistyped_field_is_named() {
        assert_eq!(Gvk::of_manifest(&json!({ "kind": "Pod" })), Err(GvkError::Missing("apiVersion")));
        assert_eq!(Gvk::of_manifest(&json!({ "apiVersion": "v1", "kind": 3 })), Err(GvkError::Missing("kind")));
        assert_eq!(Gvk::of_manifest(&json!("v1")).unwrap_err().field(), "apiVersion");
    }
}

//! Compares a live role binding with its manifest.

use nsclass_shared::identity::{GroupKind, ObjectIdentity, RBAC_GROUP};
use serde_json::Value;

/// Whether it is a `RoleBinding` or a `ClusterRoleBinding`.
pub fn is_role_binding(object: &ObjectIdentity) -> bool {
    object.group == RBAC_GROUP && object.kind.ends_with("RoleBinding")
}

/// Whether the manifest names another role than the live object.
pub(crate) fn has_other_role(live: &Value, manifest: &Value) -> bool {
    let names =
        [live, manifest].map(|binding| binding["roleRef"]["kind"].as_str().zip(binding["roleRef"]["name"].as_str()));
    matches!(names, [Some(has), Some(wanted)] if has != wanted)
}

/// The name of the `ClusterRole` that a role binding gives.
pub fn cluster_role_of(binding: &Value) -> Option<&str> {
    if binding["roleRef"]["kind"] == "ClusterRole" { binding["roleRef"]["name"].as_str() } else { None }
}

/// The role that a role binding gives.
pub(crate) fn role_of(binding: &Value) -> ObjectIdentity {
    let kind = GroupKind { group: RBAC_GROUP.to_owned(), kind: text(&binding["roleRef"]["kind"]).to_owned() };
    let namespace = if kind.kind == "Role" { binding["metadata"]["namespace"].as_str() } else { None };
    ObjectIdentity::new(&kind, namespace, text(&binding["roleRef"]["name"]))
}

pub(crate) fn subjects(binding: &Value) -> &[Value] {
    binding["subjects"].as_array().map_or(&[], Vec::as_slice)
}

/// Whether a manifest names this subject, in any spelling.
pub(crate) fn names(manifest: &Value, subject: &Value) -> bool {
    let home = |account: &Value| {
        let named = account["namespace"].as_str().filter(|namespace| !namespace.is_empty());
        named.unwrap_or(text(&manifest["metadata"]["namespace"])).to_owned()
    };
    subjects(manifest).iter().any(|listed| {
        listed["name"] == subject["name"]
            && text(&listed["kind"]).eq_ignore_ascii_case(text(&subject["kind"]))
            && (subject["kind"] != "ServiceAccount" || home(listed) == home(subject))
    })
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

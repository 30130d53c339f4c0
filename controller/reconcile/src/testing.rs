//! Helpers for the unit tests of this crate.

use nsclass_shared::{identity::Gvk, kinds::Scope};
use serde_json::{Value, json};

/// A cluster in which only a namespace is not namespaced.
pub(crate) fn scope(gvk: &Gvk) -> Scope {
    if gvk.kind == "Namespace" { Scope::ClusterScoped } else { Scope::Namespaced }
}

/// A manifest that has these fields beside its kind and name.
pub(crate) fn manifest(api_version: &str, kind: &str, name: &str, mut fields: Value) -> Value {
    fields["apiVersion"] = api_version.into();
    fields["kind"] = kind.into();
    fields["metadata"]["name"] = name.into();
    fields
}

/// A `RoleBinding` of the role `edit` to this group.
pub(crate) fn role_binding(group: &str) -> Value {
    let rbac = "rbac.authorization.k8s.io";
    let fields = json!({
        "roleRef": { "apiGroup": rbac, "kind": "ClusterRole", "name": "edit" },
        "subjects": [{ "apiGroup": rbac, "kind": "Group", "name": group }],
    });
    manifest("rbac.authorization.k8s.io/v1", "RoleBinding", "team", fields)
}

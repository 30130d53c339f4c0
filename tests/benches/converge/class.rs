//! The class of the benchmark: five objects as a platform team would use them.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use kube::api::{ApiResource, GroupVersionKind};
use nsclass_reconcile::{live::marks::Owner, namespace::Rendering, object::Desired};
use nsclass_shared::{
    class::{
        check::policy::Policy,
        parse::{CompiledClass, guarded::GuardedKeys, variables::Variables},
    },
    identity::Gvk,
    kinds::Scope,
};
use serde_json::{Value, json};

/// Objects that the class gives to each namespace.
pub(crate) const OBJECTS: usize = 5;

/// The content of the items.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Revision {
    /// A label of all items.
    pub(crate) all: u32,
    /// A value that only the `ConfigMap` has.
    pub(crate) one: u32,
}

impl From<u32> for Revision {
    fn from(all: u32) -> Self {
        Self { all, one: 0 }
    }
}

/// The items in one revision.
pub(crate) fn items(Revision { all, one }: Revision) -> Vec<Value> {
    let metadata = |name: &str| json!({ "name": name, "labels": { "revision": format!("r{all}") } });
    let rbac = "rbac.authorization.k8s.io/v1";
    vec![
        json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata("default-deny"),
            "spec": { "podSelector": {}, "policyTypes": ["Ingress", "Egress"] },
        }),
        json!({
            "apiVersion": "v1", "kind": "LimitRange", "metadata": metadata("defaults"),
            "spec": { "limits": [{ "type": "Container", "default": { "memory": "512Mi" }, "defaultRequest": { "cpu": "100m" } }] },
        }),
        json!({
            "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata("about"),
            "data": { "edit": one.to_string(), "namespace": "{{ .Namespace.Name }}", "team": "{{ .Namespace.Labels.team | default \"none\" }}" },
        }),
        json!({
            "apiVersion": rbac, "kind": "Role", "metadata": metadata("reader"),
            "rules": [{ "apiGroups": [""], "resources": ["pods", "events"], "verbs": ["get", "list", "watch"] }],
        }),
        json!({
            "apiVersion": rbac, "kind": "RoleBinding", "metadata": metadata("reader"),
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "reader" },
            "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "readers-of-{{ .Namespace.Name }}" }],
        }),
    ]
}

/// The objects that the controller renders for a namespace, with marks.
pub(crate) fn rendered(class: &str, items: &[Value], namespace: &str, uid: &str) -> Result<Vec<Desired>> {
    let empty = BTreeMap::new();
    let compiled = CompiledClass::compile(class, items);
    let kinds = |_: &Gvk| Scope::Namespaced;
    let variables = Variables::live(namespace, uid, &empty, &empty, class);
    let rendered = compiled.render_under(&Policy::default(), &variables, None, &kinds, &GuardedKeys::default());
    ensure!(rendered.withheld.is_empty() && rendered.faults.is_empty(), "{rendered:?}");
    let mut rendering = Rendering::default();
    rendering.add(rendered, &Policy::default(), &Owner { class, namespace, uid });
    Ok(rendering.desired)
}

/// The API resource of an object.
pub(crate) fn resource(desired: &Desired) -> ApiResource {
    let gvk = GroupVersionKind::gvk(&desired.identity.group, &desired.version, &desired.identity.kind);
    ApiResource::from_gvk_with_plural(&gvk, &plural(&gvk.kind))
}

/// The resource of a kind of the class.
pub(crate) fn plural(kind: &str) -> String {
    match kind {
        "NetworkPolicy" => "networkpolicies".to_owned(),
        kind => format!("{}s", kind.to_lowercase()),
    }
}

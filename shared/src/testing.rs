//! Helpers for the unit tests of this crate.

use std::collections::BTreeMap;

use kube::core::{ObjectMeta, PartialObjectMetaExt};
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::{
    class::{
        check::policy::Policy,
        finding::{Finding, sentences},
        parse::{CompiledClass, guarded::GuardedKeys, variables::Variables},
        render::RenderedItems,
    },
    identity::Gvk,
    kinds::Scope,
    scope::WatchedNamespace,
};

/// A namespace as a watch delivers it.
pub(crate) fn seen(name: &str, uid: &str, revision: u64, labels: &BTreeMap<String, String>) -> WatchedNamespace {
    let metadata = ObjectMeta {
        name: Some(name.into()),
        uid: Some(uid.into()),
        resource_version: Some(revision.to_string()),
        labels: Some(labels.clone()),
        ..ObjectMeta::default()
    };
    metadata.into_response_partial()
}

pub(crate) const RBAC: &str = "rbac.authorization.k8s.io/v1";

/// A cluster in which most kinds are namespaced. It does not serve the group `example.com`.
pub(crate) fn scope(gvk: &Gvk) -> Scope {
    match (gvk.group.as_str(), gvk.kind.as_str()) {
        ("example.com", _) => Scope::NotServed,
        (_, "ClusterRole" | "ClusterRoleBinding" | "Namespace" | "Node") => Scope::ClusterScoped,
        _ => Scope::Namespaced,
    }
}

/// The namespace `blue` (UID `u-1`), with labels and annotations.
#[derive(Default)]
pub(crate) struct Blue {
    pub(crate) labels: BTreeMap<String, String>,
    pub(crate) annotations: BTreeMap<String, String>,
}

impl Blue {
    pub(crate) fn labelled<const N: usize>(labels: [(&str, &str); N]) -> Self {
        let labels = labels.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
        Self { labels, annotations: BTreeMap::new() }
    }

    pub(crate) fn annotated<const N: usize>(annotations: [(&str, &str); N]) -> Self {
        Self { annotations: Self::labelled(annotations).labels, labels: BTreeMap::new() }
    }

    pub(crate) fn variables(&self) -> Variables<'_> {
        Variables::live("blue", "u-1", &self.labels, &self.annotations, "standard")
    }

    /// Renders the class `standard` with these items, or returns all findings.
    pub(crate) fn render(&self, items: &[Value]) -> Result<RenderedItems, Vec<Finding>> {
        let class = CompiledClass::compile("standard", items);
        let rendered = class.render_under(&Policy::default(), &self.variables(), None, &scope, &GuardedKeys::default());
        let withheld = rendered.withheld.iter().flat_map(|withheld| &withheld.findings);
        let findings: Vec<Finding> = rendered.faults.iter().chain(withheld).cloned().collect();
        if findings.is_empty() { Ok(rendered) } else { Err(findings) }
    }

    /// Why the items cannot be rendered, one finding on each line.
    pub(crate) fn refusal(&self, items: &[Value]) -> String {
        lines(&self.render(items).expect_err("the class is refused"))
    }

    /// The object of a class with only this item.
    pub(crate) fn object(&self, item: Value) -> Value {
        self.render(&[item]).expect("the class renders").objects.remove(0).manifest
    }
}

/// The findings about the class `standard` with the default policy.
pub(crate) fn validate(items: &[Value]) -> Vec<Finding> {
    CompiledClass::compile("standard", items).validate(&Policy::default(), &scope, &GuardedKeys::default())
}

/// The same findings, one on each line, with severity and reason.
pub(crate) fn verdict(items: &[Value]) -> String {
    lines(&validate(items))
}

fn lines(findings: &[Finding]) -> String {
    let line = |finding: &Finding| {
        format!("{:?} {}: {}", finding.severity, finding.reason, sentences(std::slice::from_ref(finding)))
    };
    findings.iter().map(line).collect::<Vec<_>>().join("\n")
}

/// A `ConfigMap` of this name and data.
pub(crate) fn config_map(name: &str, data: Value) -> Value {
    let mut manifest = manifest("v1", "ConfigMap", name, json!({}));
    manifest["data"] = data;
    manifest
}

/// A manifest with these additional fields.
pub(crate) fn manifest(api_version: &str, kind: &str, name: &str, fields: Value) -> Value {
    let mut manifest = json!({ "apiVersion": api_version, "kind": kind, "metadata": { "name": name } });
    extend(&mut manifest, fields);
    manifest
}

/// The `ConfigMap` `about` with these additional metadata fields.
pub(crate) fn with_metadata(fields: Value) -> Value {
    let mut manifest = config_map("about", json!({}));
    extend(&mut manifest["metadata"], fields);
    manifest
}

/// Adds fields to a map.
pub(crate) fn extend(map: &mut Value, fields: Value) {
    match (map, fields) {
        (Value::Object(map), Value::Object(fields)) => map.extend(fields),
        (map, fields) => panic!("{map} and {fields} are no maps"),
    }
}

/// A `RoleBinding` of the role `edit` to these subjects.
pub(crate) fn role_binding(subjects: Value) -> Value {
    let role = json!({ "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit" });
    let mut manifest = manifest(RBAC, "RoleBinding", "team", json!({ "roleRef": role }));
    manifest["subjects"] = subjects;
    manifest
}

/// A group as subject.
pub(crate) fn group(name: &str) -> Value {
    json!({ "apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": name })
}

/// Any JSON value of moderate size. It can contain templates, and keys that `serde_json` reserves.
pub(crate) fn json_value() -> impl Strategy<Value = Value> {
    let key = prop_oneof![8 => "[a-z]{1,6}", 1 => r"\$serde_json::private::(RawValue|Number)"];
    let leaf = prop_oneof![
        Just(json!(null)),
        any::<bool>().prop_map(|b| json!(b)),
        any::<i64>().prop_map(|n| json!(n)),
        "[a-z{}. |\"<\\\\]{0,12}".prop_map(|text| json!(text)),
    ];
    leaf.prop_recursive(4, 24, 4, move |inner| {
        prop_oneof![
            proptest::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
            proptest::collection::btree_map(key.clone(), inner, 0..4).prop_map(|map| json!(map)),
        ]
    })
}

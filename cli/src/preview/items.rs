//! Finds the items of changed classes that can never be applied, whether or not a namespace has them
//! (admission.md A19).

use std::collections::BTreeMap;

use kube::{Client, api::DynamicObject};
use nsclass_runtime::{SchemaReader, sentence};
use nsclass_shared::{
    class::{
        CompiledClass, CompiledItem, ReadClass, finding::Finding, guarded::GuardedKeys, schema::Schemas, value_rules,
    },
    identity::{Gvk, is_built_in},
    kinds::{Kinds, Scope},
};
use serde::Serialize;

use super::{keys::wrong_default_levels, roles::KnownRoles};

/// A mistake in a new or changed item.
#[derive(Debug, Serialize)]
pub(crate) struct BlockedItem {
    pub(crate) class: String,
    /// The path of the field in the class.
    pub(crate) path: String,
    /// The path, the item, what is wrong, and the remedy.
    pub(crate) message: String,
}

impl BlockedItem {
    pub(crate) fn new(class: &str, finding: Finding) -> Self {
        Self { class: class.to_owned(), message: finding.to_string(), path: finding.path }
    }
}

/// The mistakes that the change brings in. Those in unchanged items, and those that can become right later, are notes.
/// `new_schemas` are those of the CRDs that come with the change.
pub(crate) async fn check(
    client: &Client,
    kinds: &dyn Kinds,
    stored: &BTreeMap<String, DynamicObject>,
    changed: &BTreeMap<String, DynamicObject>,
    new_schemas: &Schemas,
    notes: &mut Vec<String>,
) -> Vec<BlockedItem> {
    let items: Vec<_> = changed.iter().flat_map(|(name, class)| items_of(name, class)).collect();
    let gvks: Vec<_> = items.iter().map(CompiledItem::gvk).collect();
    if gvks.is_empty() {
        return Vec::new();
    }
    // A kind that is not served can belong to any other built-in group.
    let is_misplaced = gvks.iter().any(|gvk| is_built_in(&gvk.group) && kinds.scope(gvk) == Scope::NotServed);
    let wanted = |group: &str| gvks.iter().any(|gvk| gvk.group == group) || (is_misplaced && is_built_in(group));
    let schemas = match SchemaReader::new(client.clone()).read(wanted).await {
        Ok(schemas) => schemas,
        Err(error) => {
            let why = sentence(error.as_ref());
            notes.push(format!("the fields of items are not checked, because the schemas cannot be read: {why}"));
            return Vec::new();
        }
    };
    check_against(|_| &schemas, kinds, stored, changed, new_schemas, notes)
}

/// As [`check`], with the schemas that are served for each kind.
pub(crate) fn check_against<'s>(
    served: impl Fn(&Gvk) -> &'s Schemas,
    kinds: &dyn Kinds,
    stored: &BTreeMap<String, DynamicObject>,
    changed: &BTreeMap<String, DynamicObject>,
    new_schemas: &Schemas,
    notes: &mut Vec<String>,
) -> Vec<BlockedItem> {
    let mut blocked = Vec::new();
    for (name, class) in changed {
        let old = stored.get(name).map(|class| items_of(name, class)).unwrap_or_default();
        for item in &items_of(name, class) {
            let schemas = served(item.gvk());
            let scope = kinds.scope(item.gvk());
            let is_changed = old.iter().all(|other| !other.is_same_as(item));
            let refusals = if is_changed { refusals(item, scope, schemas, new_schemas) } else { Vec::new() };
            for mistake in schemas.check(item, scope) {
                if refusals.iter().all(|refusal| refusal.path != mistake.path) {
                    let unless =
                        if new_schemas.has(item.gvk()) { ", unless the CRD in the files allows it" } else { "" };
                    notes.push(format!("NamespaceClass {name}: {mistake}{unless}"));
                }
            }
            blocked.extend(refusals.into_iter().map(|refusal| BlockedItem::new(name, refusal)));
        }
    }
    blocked
}

/// Why the API server refuses an item in every namespace, both today and with the CRDs of the change.
fn refusals(item: &CompiledItem<'_>, scope: Scope, served: &Schemas, new_schemas: &Schemas) -> Vec<Finding> {
    let mut refusals = served.refusals(item, scope);
    if new_schemas.has(item.gvk()) {
        let afterwards = new_schemas.refusals(item, scope);
        refusals.retain(|refusal| afterwards.iter().any(|other| other.path == refusal.path));
    }
    refusals
}

/// The wrong values that the change brings in (class.md C132), and its guardrails that read keys of tenants (C19).
/// Those that a stored class has already are notes, and so
/// are those that only some versions of Kubernetes refuse. An item that is `blocked` for its fields is skipped.
pub(crate) fn wrong_values(
    stored: &BTreeMap<String, DynamicObject>,
    changed: &BTreeMap<String, DynamicObject>,
    blocked: &[BlockedItem],
    guarded: &GuardedKeys,
    notes: &mut Vec<String>,
) -> Vec<BlockedItem> {
    let mut wrong = Vec::new();
    for (name, class) in changed {
        let read = |class: &DynamicObject| Some(ReadClass::of_value(name, class.data["spec"].clone()).ok()?.compiled);
        let Some(new) = read(class) else { continue };
        let old = stored.get(name).and_then(read);
        let mut add = |finding: Finding, is_old: bool| {
            if is_old || finding.is_note() {
                notes.push(format!("NamespaceClass {name}: {finding}"));
            } else {
                wrong.push(BlockedItem::new(name, finding));
            }
        };

        let of_old_labels = old.as_ref().map(wrong_labels).unwrap_or_default();
        for finding in wrong_labels(&new) {
            let is_old = of_old_labels.contains(&finding);
            add(finding, is_old);
        }
        for item in new.items() {
            let root = item.item_ref().root().to_string();
            if blocked.iter().any(|other| other.class == *name && other.path.starts_with(&root)) {
                continue;
            }
            let is_old = old.as_ref().is_some_and(|old| old.items().iter().any(|other| other.is_same_as(item)));
            for finding in [value_rules::check_item(item), item.check_keys_of_guardrail(guarded)].concat() {
                add(finding, is_old);
            }
        }
    }
    wrong
}

fn wrong_labels(class: &CompiledClass<'_>) -> Vec<Finding> {
    [value_rules::check_class_labels(class), wrong_default_levels(class, "example")].concat()
}

/// The role bindings of the changed classes whose role does not exist.
pub(crate) fn missing_roles(roles: &KnownRoles, changed: &BTreeMap<String, DynamicObject>) -> Vec<BlockedItem> {
    let mut blocked = Vec::new();
    for (name, class) in changed {
        let Ok(class) = ReadClass::of_value(name, class.data["spec"].clone()) else { continue };
        blocked.extend(roles.missing_in(&class.compiled).into_iter().map(|finding| BlockedItem::new(name, finding)));
    }
    blocked
}

pub(crate) fn items_of(name: &str, class: &DynamicObject) -> Vec<CompiledItem<'static>> {
    let class = ReadClass::of_value(name, class.data["spec"].clone());
    class.map(|class| class.compiled.items().to_vec()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use nsclass_shared::class::schema::Document;
    use serde_json::{Value, json};

    use super::*;

    fn routes(fields: &Value) -> Schemas {
        let schema = json!({ "type": "object", "properties": { "spec": { "type": "object", "properties": fields } } });
        let versions = json!([{ "name": "v1", "schema": { "openAPIV3Schema": schema } }]);
        let spec = json!({ "group": "example.com", "names": { "kind": "Route" }, "versions": versions });
        Schemas::from_iter([Arc::new(Document::of_definition(&json!({ "spec": spec })))])
    }

    fn refused([version, kind]: [&str; 2], spec: &Value, served: &Schemas, new_schemas: &Schemas) -> String {
        let item = json!({ "apiVersion": version, "kind": kind, "metadata": { "name": "a" }, "spec": spec });
        let spec = json!({ "inputs": { "number": { "type": "integer" } }, "resources": [item] });
        let class = ReadClass::of_value("std", spec).unwrap();
        let refusals = refusals(&class.compiled.items()[0], Scope::Namespaced, served, new_schemas);
        refusals.into_iter().map(|refusal| refusal.message).collect()
    }

    const ROUTE: [&str; 2] = ["example.com/v1", "Route"];
    const NEEDS_INT: &str = "needs | int, because the field refuses this input as text";

    #[test]
    fn c80_an_item_of_a_custom_kind_is_blocked_only_if_its_schema_refuses_it() {
        let served = routes(&json!({ "code": { "type": "integer" }, "port": { "x-kubernetes-int-or-string": true } }));
        for (spec, expected) in [
            (json!({ "codes": 1 }), "unknown field (did you mean code?)"),
            (json!({ "code": "1" }), "must be a number, not a string"),
            (json!({ "code": "{{ .Inputs.number }}" }), NEEDS_INT),
            (json!({ "code": "{{ .Namespace.Labels.code }}" }), NEEDS_INT),
            (json!({ "code": "{{ .Inputs.number | int }}" }), ""),
            (json!({ "port": "{{ .Inputs.number }}" }), ""),
        ] {
            assert_eq!(refused(ROUTE, &spec, &served, &Schemas::default()), expected, "{spec}");
        }
    }

    #[test]
    fn c80_a_crd_in_the_files_excuses_only_what_it_allows() {
        let served = routes(&json!({ "code": { "type": "integer" } }));
        let extended = routes(&json!({ "code": { "type": "integer" }, "scheme": { "type": "string" } }));
        let spec = json!({ "scheme": "https" });
        assert_eq!(refused(ROUTE, &spec, &served, &extended), "");
        assert_eq!(refused(ROUTE, &spec, &served, &served), "unknown field");
    }

    #[test]
    fn c80_a_built_in_port_is_blocked_if_it_gets_a_number_as_text() {
        for (port, expected) in [("{{ .Inputs.number }}", NEEDS_INT), ("{{ .Namespace.Labels.port }}", "")] {
            let spec = json!({ "egress": [{ "ports": [{ "port": port }] }] });
            let kind = ["networking.k8s.io/v1", "NetworkPolicy"];
            assert_eq!(refused(kind, &spec, &Schemas::compiled_in(), &Schemas::default()), expected);
        }
    }
}

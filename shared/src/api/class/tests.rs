use serde_json::{Value, json};

use super::NamespaceClass;
use crate::{api::namespace_class_crd, class::parse::ReadClass};

/// A class with every field of the spec, and no default value.
fn complete() -> Value {
    let selector = json!({
        "matchLabels": { "var.nsclass.io/tier": "dev" },
        "matchExpressions": [{ "key": "var.nsclass.io/team", "operator": "In", "values": ["blue"] }],
    });
    json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": "team" },
        "spec": {
            "includes": ["base"],
            "resources": [{ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a" }, "data": { "b": "c" } }],
            "values": { "region": "north", "cpu": 8 },
            "inputs": { "size": { "type": "integer", "default": 1, "required": true, "description": "a", "enum": [1, "2"], "min": 1, "max": "2" } },
            "namespaceMetadata": { "labels": { "a": "b" }, "annotations": { "c": "d" } },
            "namespaceSelector": selector,
            "adoption": "Adopt", "drift": "Report", "onDelete": "Orphan", "immutable": "Recreate", "optOutDelay": "5m",
            "rollout": { "canary": selector, "steps": [1, "10%"], "pause": "2m", "maxFailing": 2, "paused": true },
            "claims": { "maxTTL": "24h" },
        },
    })
}

fn assert_has_every_field(value: &Value, schema: &Value, path: &str) {
    assert!(!value.is_null(), "add {path} to the class of this test");
    for (field, schema) in schema["properties"].as_object().into_iter().flatten() {
        assert_has_every_field(&value[field], schema, &format!("{path}.{field}"));
    }
    if let Some(element) = schema.get("items") {
        assert_has_every_field(&value[0], element, path);
    }
    if let Some(entry) = schema.get("additionalProperties") {
        assert_has_every_field(value.as_object().unwrap().values().next().unwrap(), entry, path);
    }
}

#[test]
fn a_class_with_every_field_of_the_schema_is_written_back_unchanged() {
    let schema = json!(namespace_class_crd().spec.versions[0].schema);
    assert_has_every_field(&complete()["spec"], &schema["openAPIV3Schema"]["properties"]["spec"], "spec");
    let class: NamespaceClass = serde_json::from_value(complete()).unwrap();
    assert_eq!(json!(class), complete());
}

#[test]
fn the_settings_of_a_class_are_all_fields_that_are_not_compiled() {
    let compiled = ["includes", "resources", "values", "inputs", "namespaceMetadata", "namespaceSelector"];
    let mut spec = complete()["spec"].take();
    let settings = ReadClass::of_value("team", spec.clone()).unwrap().settings().clone();
    spec.as_object_mut().unwrap().retain(|field, _| !compiled.contains(&field.as_str()));
    assert_eq!(json!(settings), spec);
}

use serde_json::{Value, json};

use super::*;
use crate::class::parse::CompiledClass;

/// The mistakes in an item with these fields, one on each line. The kinds with a schema are served.
fn mistakes(schemas: &Schemas, api_version: &str, kind: &str, mut item: Value) -> String {
    item["apiVersion"] = json!(api_version);
    item["kind"] = json!(kind);
    item["metadata"]["name"] = json!("a");
    let class = CompiledClass::compile("std", &[item]);
    let item = &class.items()[0];
    let scope = if schemas.has(item.gvk()) { Scope::Namespaced } else { Scope::NotServed };
    let line = |found: &Finding| format!("{:?} {}", found.severity, found.brief().replace("spec.resources[0].", ""));
    schemas.check(item, scope).iter().map(line).collect::<Vec<_>>().join("\n")
}

fn widgets() -> Schemas {
    let spec = json!({ "type": "object", "properties": {
        "size": { "type": "integer" },
        "port": { "x-kubernetes-int-or-string": true, "anyOf": [{ "type": "integer" }, { "type": "string" }] },
        "free": { "type": "object", "x-kubernetes-preserve-unknown-fields": true, "properties": { "on": { "type": "boolean" } } },
        "open": { "type": "object", "additionalProperties": true },
        "loop": { "allOf": [{ "$ref": "#/components/schemas/Loop" }] },
    } });
    let kinds = json!([{ "group": "example.com", "version": "v2", "kind": "Widget" }]);
    let text = json!({ "components": { "schemas": {
        "Widget": { "type": "object", "properties": { "spec": spec }, "x-kubernetes-group-version-kind": kinds },
        "Loop": { "$ref": "#/components/schemas/Loop" },
    } } });
    Schemas::from_iter([Arc::new(Document::parse("example.com", "v2", text.to_string().as_bytes()).unwrap())])
}

#[test]
fn a19_unknown_fields_and_wrong_types_of_a_built_in_kind_are_errors() {
    let ingress = json!([{ "ports": [{ "port": true, "endPort": "90", "protocol": 6 }] }]);
    let spec = json!({ "podSelecter": {}, "policyTypes": "Ingress", "ingress": ingress, "colour": null });
    let found = mistakes(&Schemas::compiled_in(), "networking.k8s.io/v1", "NetworkPolicy", json!({ "spec": spec }));
    insta::assert_snapshot!(found, @r"
    Error spec.colour: unknown field
    Error spec.ingress[0].ports[0].endPort: must be a number, not a string
    Error spec.ingress[0].ports[0].port: must be a string or a number, not a boolean
    Error spec.ingress[0].ports[0].protocol: must be a string, not a number
    Error spec.podSelecter: unknown field (did you mean podSelector?)
    Error spec.policyTypes: must be a list, not a string
    ");
}

#[test]
fn a19_values_with_variables_are_not_judged() {
    let schemas = Schemas::compiled_in();
    let mut item = json!({ "spec": { "replicas": "{{ .Namespace.Labels.size | int }}" } });
    assert_eq!(mistakes(&schemas, "apps/v1", "Deployment", item.clone()), "");
    item["metadata"] = json!({ "annotations": { "nsclass.io/template": "false" } });
    assert_eq!(
        mistakes(&schemas, "apps/v1", "Deployment", item),
        "Error spec.replicas: must be a number, not a string"
    );
}

#[test]
fn a19_only_a_kind_that_can_never_be_served_is_an_error() {
    let schemas = Schemas::compiled_in();
    let kinds = [
        ("networking.k8s.io/v1", "Networkpolicy"),
        ("v1", "NetworkPolicy"),
        ("extensions/v1beta1", "ingress"),
        ("policy/v1beta1", "PodDisruptionBudget"),
        ("v1", "ConfgMap"),
    ];
    let found = kinds.map(|(api_version, kind)| mistakes(&schemas, api_version, kind, json!({})));
    insta::assert_snapshot!(found.join("\n"), @r"
    Error kind: this kind is not served (did you mean NetworkPolicy?)
    Error apiVersion: this kind is not served (did you mean networking.k8s.io/v1?)
    Error kind: this kind is not served (did you mean Ingress in networking.k8s.io/v1?)
    Warning apiVersion: this kind is not served (did you mean policy/v1?)
    Warning kind: this kind is not served (did you mean ConfigMap?)
    ");
    for api_version in ["projectcalico.org/v3", "policy.networking.k8s.io/v1"] {
        assert_eq!(mistakes(&schemas, api_version, "NetworkPolicy", json!({})), "");
    }
}

#[test]
fn a19_mistakes_in_custom_kinds_are_warnings() {
    let spec = json!({ "port": 1, "free": { "any": [1], "on": 1 }, "open": { "a": 1 }, "loop": 1, "sise": 1 });
    let kinds = [("example.com/v2", "Widget"), ("example.com/v1", "Widget"), ("example.com/v2", "widget")];
    let found = kinds.map(|(api_version, kind)| mistakes(&widgets(), api_version, kind, json!({ "spec": spec })));
    insta::assert_snapshot!(found.join("\n"), @r"
    Warning spec.free.on: must be a boolean, not a number
    Warning spec.sise: unknown field (did you mean size?)
    Warning apiVersion: this kind is not served (did you mean example.com/v2?)
    Warning kind: this kind is not served (did you mean Widget?)
    ");
}

#[test]
fn a05_an_item_with_thousands_of_unknown_fields_has_ten_findings() {
    let item: Value = (0..5_000).map(|index| (format!("field{index}"), json!(1))).collect();
    assert_eq!(mistakes(&Schemas::compiled_in(), "v1", "ConfigMap", item).lines().count(), 10);
}

#[test]
fn a19_an_integer_or_a_boolean_as_text_gets_a_warning_where_the_field_refuses_text() {
    let inputs = json!({ "n": { "type": "integer" }, "on": { "type": "boolean" }, "name": {} });
    let port = |text: &str| json!({ "egress": [{ "nsclass.io/when": ".Inputs.n", "ports": [{ "port": text }] }] });
    for (version, kind, spec, function) in [
        ("networking.k8s.io/v1", "NetworkPolicy", port("{{ .Inputs.n }}"), Some("int")),
        ("networking.k8s.io/v1", "NetworkPolicy", port("{{ .Inputs.n | int }}"), None),
        ("networking.k8s.io/v1", "NetworkPolicy", port("{{ .Inputs.name }}"), None),
        ("policy/v1", "PodDisruptionBudget", json!({ "minAvailable": "{{ .Inputs.n }}" }), Some("int")),
        ("apps/v1", "Deployment", json!({ "replicas": "{{ .Inputs.n }}" }), Some("int")),
        ("apps/v1", "Deployment", json!({ "paused": "{{ .Inputs.on }}" }), Some("bool")),
        ("v1", "ResourceQuota", json!({ "hard": { "pods": "{{ .Inputs.n }}" } }), None),
    ] {
        let item = json!({ "apiVersion": version, "kind": kind, "metadata": { "name": "a" }, "spec": spec });
        let class =
            crate::class::parse::ReadClass::of_value("std", json!({ "inputs": inputs, "resources": [item] })).unwrap();
        let found = Schemas::compiled_in().check(&class.compiled.items()[0], Scope::Namespaced);
        let found: Vec<_> = found
            .iter()
            .map(|finding| (finding.severity, finding.message.split(',').next().unwrap().to_owned()))
            .collect();
        assert_eq!(
            found,
            Vec::from_iter(function.map(|function| (Severity::Warning, format!("needs | {function}")))),
            "{item}"
        );
    }
}

#[test]
fn c134_a_field_of_a_newer_kubernetes_passes_and_a_typo_in_it_does_not() {
    let pod =
        |rule: serde_json::Value| json!({ "spec": { "containers": [{ "name": "a", "restartPolicyRules": [rule] }] } });
    let schemas = Schemas::compiled_in();
    assert_eq!(
        mistakes(&schemas, "v1", "Pod", pod(json!({ "action": "Restart", "exitCodes": { "values": [42] } }))),
        ""
    );
    assert!(
        mistakes(&schemas, "v1", "Pod", pod(json!({ "acton": "Restart" })))
            .contains("unknown field (did you mean action?)")
    );
}

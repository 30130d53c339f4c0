//! Declarations, and variables as defaults and in `namespaceMetadata`.

use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::{
    class::{
        check::policy::Policy,
        finding::sentences,
        parse::{ReadClass, compose, guarded::GuardedKeys, variables::Variables},
        rights::{Object, State, Verb, needed},
    },
    testing::scope,
};

fn class(values: &Value, data: &Value) -> ReadClass<'static> {
    let item = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a" }, "data": data });
    ReadClass::of_value("std", json!({ "values": values, "resources": [item] })).unwrap()
}

fn findings(class: &ReadClass<'_>) -> String {
    sentences(&class.validate(&Policy::default(), &scope, &GuardedKeys::default()))
}

fn data(class: &ReadClass<'_>) -> Value {
    let labels = BTreeMap::from([("zone".to_owned(), "b".to_owned())]);
    let variables = Variables::live("pay", "uid", &labels, &labels, "std");
    class.compiled.render_under(&Policy::default(), &variables, None, &scope, &GuardedKeys::default()).objects[0]
        .manifest["data"]
        .take()
}

#[test]
fn c28_values_take_functions_and_types_and_a_default_takes_a_variable() {
    for (template, expected) in [
        ("{{ .Values.region | upper }}-{{ .Namespace.Name }}", json!("NORTH-pay")),
        ("{{ .Values.cpu | int }}", json!(8)),
        ("{{ .Namespace.Labels.cpu | default .Values.cpu | int }}", json!(8)),
        ("{{ .Namespace.Labels.zone | default .Values.region }}", json!("b")),
        ("{{ .Namespace.Labels.user | default .Namespace.Name | upper }}", json!("PAY")),
    ] {
        assert_eq!(data(&class(&json!({ "region": "north", "cpu": "8" }), &json!(template))), expected);
    }
}

#[test]
fn c28_mistakes_with_values_are_named() {
    let long = json!({ "a": "x".repeat(MAX_VALUE_LENGTH) });
    for (values, data, words) in [
        (json!({ "region": "a" }), json!("{{ .Values.region }}{{ .Values.regoin }}"), "write .Values.region"),
        (json!({}), json!(r#"{{ .Values.a | default "b" }}"#), "spec.values"),
        (json!({ "a": "x" }), json!("{{ .Values.a | int }}"), "int only for"),
        (json!({ "a.b": "x" }), json!(""), "is not a valid key"),
        (long, json!("{{ .Values.a }}".repeat(300)), "use them less often"),
        (json!({}), json!({ "{{ .Namespace.Name }}": "" }), "a key keeps its braces"),
    ] {
        let said = findings(&class(&values, &data));
        assert!(said.contains(words) && said.matches("spec.resources").count() <= 1, "{said}");
    }
}

#[test]
fn c28_a_value_in_a_condition_switches_an_item() {
    let metadata =
        json!({ "name": "a", "annotations": { "nsclass.io/when": "kubernetes.io/metadata.name={{ .Values.a }}" } });
    let labels = BTreeMap::from([("kubernetes.io/metadata.name".to_owned(), "pay".to_owned())]);
    for (value, count) in [("*", 1), ("kube-none", 0)] {
        let spec = json!({ "values": { "a": value }, "resources": [{ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata }] });
        let class = ReadClass::of_value("std", spec).unwrap();
        let variables = Variables::live("pay", "uid", &labels, &labels, "std");
        let rendered =
            class.compiled.render_under(&Policy::default(), &variables, None, &scope, &GuardedKeys::default());
        assert_eq!((rendered.objects.len(), findings(&class)), (count, String::new()));
    }
}

fn with_role(values: &Value, role: &str) -> ReadClass<'static> {
    let item = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "a" },
        "roleRef": { "kind": "ClusterRole", "name": role },
    });
    let labels = json!({ "labels": { "region": "{{ .Values.region }}" } });
    ReadClass::of_value("std", json!({ "values": values, "resources": [item], "namespaceMetadata": labels })).unwrap()
}

#[test]
fn a01_c28_an_edit_of_a_value_needs_the_rights_for_what_uses_it() {
    let state = |role: &str, region: &str| {
        let class = Ok(with_role(&json!({ "role": role, "region": region }), "{{ .Values.role }}"));
        State { class, suspended: false, has_finalizer: true, owners: None, removals_until: Ok(None) }
    };
    let of_role = needed(Some(&state("view", "north")), Some(&state("cluster-admin", "north")));
    let bind = of_role.iter().find(|needed| needed.right.verb == Verb::Bind).unwrap();
    assert!(matches!(&bind.right.object, Object::Kind { name: Some(name), .. } if name == "cluster-admin"));
    let of_region = needed(Some(&state("view", "north")), Some(&state("view", "south")));
    assert_eq!(of_region.iter().map(|needed| needed.field).collect::<Vec<_>>(), ["namespaceMetadata"]);
}

#[test]
fn c19_an_expression_is_trusted_only_if_its_default_is() {
    let class = with_role(
        &json!({ "region": "a" }),
        "{{ .Namespace.Labels.var.nsclass.io/role | default .Namespace.Labels.role }}",
    );
    assert!(findings(&class).contains("not .Namespace.Labels.role"), "{}", findings(&class));
}

#[test]
fn c28_an_included_class_keeps_its_own_values_and_name() {
    let read = |name: &str, includes: &[&str]| {
        let labels = json!({ "labels": { name: "{{ .Values.a }}-{{ .Class.Name }}" } });
        let spec =
            json!({ "values": { "a": name.len().to_string() }, "includes": includes, "namespaceMetadata": labels });
        std::sync::Arc::new(ReadClass::of_value(name, spec).unwrap().compiled)
    };
    let class = compose(&read("std", &["base"]), &GuardedKeys::default(), &|name| Ok(read(name, &[])));
    let none = BTreeMap::new();
    let (metadata, _) = class.render_metadata(&Variables::live("pay", "uid", &none, &none, "std"));
    assert_eq!(json!(metadata.labels), json!({ "base": "4-base", "std": "3-std" }));
}

proptest! {
    #[test]
    fn c28_a_value_is_never_read_as_a_template(value in r#"([{}"\\ a]|\{\{ \.Values\.a }}|\{\{ \.Class\.Name }}){0,6}"#) {
        let templates = json!([
            "{{ .Values.a }}{{ .Values.a }}", "{{ .Values.a }}{x{{ .Namespace.Name }}{{ .Values.a }}{{ .Namespace.Name }}",
            "{{ .Namespace.Labels.none | default .Values.a }}",
        ]);
        let expected = json!([value.repeat(2), format!("{value}{{xpay{value}pay"), value]);
        prop_assert_eq!(data(&class(&json!({ "a": value }), &templates)), expected);
    }
}

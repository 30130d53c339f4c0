use std::sync::Arc;

use serde_json::{Value, json};

use super::*;
use crate::{
    class::{check::schema::Document, parse::ReadClass},
    identity::Gvk,
    kinds::Scope,
};

fn class(spec: Value) -> CompiledClass<'static> {
    ReadClass::of_value("std", spec).unwrap().compiled
}

fn namespaced(_: &Gvk) -> Scope {
    Scope::Namespaced
}

fn routes(fields: &Value) -> Schemas {
    let schema = json!({ "type": "object", "properties": { "spec": { "type": "object", "properties": fields } } });
    let versions = json!([{ "name": "v1", "schema": { "openAPIV3Schema": schema } }]);
    let spec = json!({ "group": "example.com", "names": { "kind": "Route" }, "versions": versions });
    Schemas::from_iter([Arc::new(Document::of_definition(&json!({ "spec": spec })))])
}

fn refused([version, kind]: [&str; 2], spec: &Value, served: &Schemas, new_schemas: &Schemas) -> String {
    let item = json!({ "apiVersion": version, "kind": kind, "metadata": { "name": "a" }, "spec": spec });
    let spec = json!({ "inputs": { "number": { "type": "integer" } }, "resources": [item] });
    let (policy, guarded) = (Policy::default(), GuardedKeys::default());
    let known =
        Known { schemas: &[served], new_schemas: Some(new_schemas), ..Known::new(&policy, &guarded, &namespaced) };
    let found = review(Reviewer::Plan, None, &class(spec), &known).into_iter();
    found.filter(|reviewed| reviewed.check == Check::Refusals).map(|reviewed| reviewed.finding.message).collect()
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

/// Each has one mistake.
fn wrong_items() -> [Value; 5] {
    let named = |version: &str, kind: &str, annotations: Value, spec: Value| json!({ "apiVersion": version, "kind": kind, "metadata": { "name": "a", "annotations": annotations }, "spec": spec });
    let pod = json!({ "spec": { "restartPolicy": "Never", "containers": [{ "name": "a", "image": "a" }] } });
    let ingress = json!([{ "ports": [{ "port": 53, "protocol": "udp" }] }]);
    [
        named("v1", "ResourceQuota", json!({}), json!({ "hard": { "count/secret": "5" } })),
        named("v1", "ResourceQuota", json!({}), json!({ "hart": { "pods": "5" } })),
        named("v1", "ResourceQuota", json!({ "nsclass.io/wait-for": "Ready" }), json!({ "hard": { "pods": "5" } })),
        named("batch/v1", "Job", json!({}), json!({ "ttlSecondsAfterFinished": 60, "template": pod })),
        named("networking.k8s.io/v1", "NetworkPolicy", json!({}), json!({ "podSelector": {}, "ingress": ingress })),
    ]
}

fn reviewed(reviewer: Reviewer, old: Option<&Value>, new: &Value) -> Vec<Reviewed> {
    let [old, new] = [old, Some(new)].map(|item| item.map(|item| class(json!({ "resources": [item] }))));
    let (policy, guarded) = (Policy::default(), GuardedKeys::default());
    let known = Known {
        schemas: &[&Schemas::compiled_in()],
        resources: Some(&["secrets".to_owned()].into()),
        ..Known::new(&policy, &guarded, &namespaced)
    };
    review(reviewer, old.as_ref(), &new.unwrap(), &known)
}

#[test]
fn c124_what_fails_validate_in_a_new_item_is_blocked_in_the_plan_once() {
    for item in wrong_items() {
        let paths = |reviewer, counts: fn(&Finding) -> bool| -> Vec<String> {
            let findings = reviewed(reviewer, None, &item).into_iter().map(|reviewed| reviewed.finding);
            findings.filter(counts).map(|finding| finding.path).collect()
        };

        let failing = paths(Reviewer::Validate, |finding| !finding.is_note());

        assert_eq!(failing.len(), 1, "{item}");
        assert_eq!(paths(Reviewer::Plan, Finding::is_error), failing, "{item}");
    }
}

#[test]
fn a06_a_mistake_in_an_unchanged_item_is_not_new_and_blocks_nothing() {
    for item in wrong_items() {
        let found = reviewed(Reviewer::Plan, Some(&item), &item);

        assert!(matches!(&found[..], [only] if !only.is_new && !only.finding.is_error()), "{found:?}");
    }
}

#[test]
fn a06_a_warning_is_new_if_only_the_settings_of_the_class_bring_it_in() {
    let [_, _, _, job, _] = wrong_items();
    let [old, new] = ["Ignore", "Repair"].map(|drift| class(json!({ "drift": drift, "resources": [job] })));
    let (policy, guarded) = (Policy::default(), GuardedKeys::default());

    let found = review(Reviewer::Plan, Some(&old), &new, &Known::new(&policy, &guarded, &namespaced));

    assert!(matches!(&found[..], [only] if only.is_new && only.finding.is_error()), "{found:?}");
}

#[test]
fn a06_the_warning_about_adoption_comes_only_with_the_edit_that_sets_it() {
    let policy = json!({ "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" }, "spec": { "podSelector": {} } });
    let [refusing, adopting] = ["Refuse", "Adopt"].map(|it| class(json!({ "adoption": it, "resources": [policy] })));
    let (policy, guarded) = (Policy::default(), GuardedKeys::default());
    let warns = |old| {
        let found = review(Reviewer::Webhook, old, &adopting, &Known::new(&policy, &guarded, &namespaced));
        found.iter().any(|reviewed| reviewed.finding.path == "spec.adoption")
    };

    assert_eq!([None, Some(&refusing), Some(&adopting)].map(warns), [true, true, false]);
}

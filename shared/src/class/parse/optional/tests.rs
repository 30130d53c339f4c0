use std::collections::BTreeMap;

use proptest::prelude::*;
use serde_json::{Value, json};

use crate::{
    class::{
        check::policy::Policy,
        finding::sentences,
        parse::{CompiledClass, ReadClass, guarded::GuardedKeys, variables::Variables},
    },
    identity::Gvk,
    kinds::Scope,
};

const WHEN: &str = "nsclass.io/when";
const MAIL: &str = ".Inputs.mail=true";
const GPUS: &str = "{{ .Inputs.gpus | optional }}";
const POLICY: [&str; 2] = ["networking.k8s.io/v1", "NetworkPolicy"];
const QUOTA: [&str; 2] = ["v1", "ResourceQuota"];
const CUSTOM: [&str; 2] = ["example.com/v1", "Gateway"];
const CILIUM: [&str; 2] = ["cilium.io/v2", "CiliumNetworkPolicy"];
const CALICO: [&str; 2] = ["projectcalico.org/v3", "NetworkPolicy"];

fn class_with(mut spec: Value) -> CompiledClass<'static> {
    spec["inputs"] = json!({
        "mail": { "type": "boolean", "default": false }, "gpus": { "type": "quantity" }, "host": {}, "peers": { "type": "list" },
    });
    ReadClass::of_value("std", spec).unwrap().compiled
}

fn class([version, kind]: [&str; 2], mut item: Value) -> CompiledClass<'static> {
    item["apiVersion"] = json!(version);
    item["kind"] = json!(kind);
    item["metadata"]["name"] = json!("a");
    class_with(json!({ "resources": [item] }))
}

fn keys(inputs: &[(&str, &str)]) -> BTreeMap<String, String> {
    inputs.iter().map(|(name, value)| (format!("var.nsclass.io/{name}"), (*value).to_owned())).collect()
}

/// The object for a namespace with these inputs, or the error.
fn render(kind: [&str; 2], item: &Value, inputs: &[(&str, &str)]) -> Result<Value, String> {
    let class = class(kind, item.clone());
    let none = BTreeMap::new();
    let keys = keys(inputs);
    let variables = Variables::live("pay", "uid", &none, &keys, "std");
    let kinds = |_: &Gvk| Scope::Namespaced;
    let mut rendered = class.render_under(&Policy::default(), &variables, None, &kinds, &GuardedKeys::default());
    rendered.objects.pop().map(|object| object.manifest).ok_or_else(|| sentences(&rendered.withheld[0].findings))
}

#[test]
fn c128_an_element_that_is_left_out_needs_none_of_its_inputs() {
    let listener = json!({ WHEN: MAIL, "host": "{{ .Inputs.host }}", "from": ["{{ .Inputs.peers | each }}"] });
    let item = json!({ "spec": { "listeners": [listener, { "name": "{{ .Namespace.Name }}" }] } });
    let listeners = |inputs: &[_]| render(CUSTOM, &item, inputs).map(|object| object["spec"]["listeners"].clone());
    assert_eq!(listeners(&[("peers", "[a")]), Ok(json!([{ "name": "pay" }])));
    let all = [("mail", "true"), ("host", "h"), ("peers", "a,b")];
    assert_eq!(listeners(&all), Ok(json!([{ "host": "h", "from": ["a", "b"] }, { "name": "pay" }])));
    assert!(listeners(&all[..1]).unwrap_err().contains("has no var.nsclass.io/host"));
    assert!(listeners(&[("mail", "yes")]).unwrap_err().contains("needs a valid var.nsclass.io/mail"));
}

#[test]
fn c128_a_list_without_its_only_element_follows_the_rules_for_empty_lists() {
    let spec = json!({ "spec": { "egress": [{ "ports": [{ WHEN: MAIL, "port": 587 }] }] } });
    assert_eq!(render(POLICY, &spec, &[]).unwrap()["spec"], json!({ "policyTypes": ["Ingress", "Egress"] }));
    let spec = json!({ "spec": { "egress": [{ WHEN: MAIL, "toEntities": ["world"] }] } });
    assert_eq!(render(CILIUM, &spec, &[]).unwrap()["spec"], json!({ "egress": [{}] }));
    let mut item = json!({ "spec": { "listeners": [{ WHEN: MAIL, "port": 587 }] } });
    assert!(render(CUSTOM, &item, &[]).unwrap_err().contains("nsclass.io/allow-empty: spec.listeners"));
    item["metadata"] = json!({ "annotations": { "nsclass.io/allow-empty": "spec.listeners" } });
    assert_eq!(render(CUSTOM, &item, &[]).unwrap()["spec"], json!({ "listeners": [] }));
}

#[test]
fn c128_an_entry_is_left_out_only_if_its_input_is_not_set() {
    let annotations = json!({ "host": "at {{ .Inputs.host | optional | upper }}" });
    let item = json!({ "metadata": { "annotations": annotations }, "spec": { "hard": { "pods": "5", "gpus": GPUS } } });
    let parts = |inputs: &[_]| {
        render(QUOTA, &item, inputs).map(|quota| json!([quota["metadata"]["annotations"], quota["spec"]["hard"]]))
    };
    assert_eq!(parts(&[]), Ok(json!([null, { "pods": "5" }])));
    assert_eq!(parts(&[("host", ""), ("gpus", "2")]), Ok(json!([{ "host": "at " }, { "pods": "5", "gpus": "2" }])));
    assert!(parts(&[("gpus", "many")]).unwrap_err().contains("needs a valid var.nsclass.io/gpus"));
}

#[test]
fn c128_an_element_of_a_limit_range_goes_with_its_last_amount() {
    let fixed = json!({ "type": "Container", "max": { "cpu": "2" } });
    let item =
        json!({ "spec": { "limits": [{ "type": "PersistentVolumeClaim", "max": { "storage": GPUS } }, fixed] } });
    assert_eq!(render(["v1", "LimitRange"], &item, &[]).unwrap()["spec"]["limits"], json!([fixed]));
}

#[test]
fn c128_a_label_of_the_namespace_can_be_optional_unless_it_is_for_pod_security() {
    let class = |key: &str| class_with(json!({ "namespaceMetadata": { "labels": { key: GPUS } } }));
    for (inputs, count) in [(keys(&[]), 0), (keys(&[("gpus", "2")]), 1)] {
        let (metadata, failed) = class("gpus").render_metadata(&Variables::live("pay", "uid", &inputs, &inputs, "std"));
        assert_eq!((metadata.labels.len(), failed.len()), (count, 0));
    }
    let faults = class("pod-security.kubernetes.io/enforce").faults(&GuardedKeys::default());
    assert!(sentences(&faults).contains("cannot be optional"), "{faults:?}");
}

#[test]
fn c128_nothing_is_left_out_where_that_could_widen_access() {
    let role = ["rbac.authorization.k8s.io/v1", "Role"];
    let element = json!([{ WHEN: MAIL }]);
    let repeated = json!([{ "nsclass.io/for-each": ".Inputs.peers", "name": "{{ .Item }}", "inner": element }]);
    for (kind, item, words) in [
        (role, json!({ "rules": element }), "a role or a role binding"),
        (role, json!({ "metadata": { "labels": { "a": GPUS } } }), "a role or a role binding"),
        (POLICY, json!({ "spec": { "podSelector": { "matchExpressions": element } } }), "a selector"),
        (
            POLICY,
            json!({ "spec": { "ingress": [{ "from": [{ "podSelector": { "matchLabels": { "a": GPUS } } }] }] } }),
            "a selector",
        ),
        (CILIUM, json!({ "spec": { "egress": [{ "toCIDRSet": [{ "except": element }] }] } }), "the exceptions"),
        (CILIUM, json!({ "spec": { "egressDeny": [{ "toPorts": element }] } }), "a rule that denies"),
        (CILIUM, json!({ "specs": element }), "a rule that denies"),
        (CALICO, json!({ "spec": { "egress": [{ WHEN: MAIL, "action": "Deny" }] } }), "a rule that denies"),
        (
            CUSTOM,
            json!({ "metadata": { "labels": { "pod-security.kubernetes.io/enforce": GPUS } } }),
            "a Pod Security label",
        ),
        (CUSTOM, json!({ "spec": { "size": GPUS } }), "optional works only in"),
        (CUSTOM, json!({ "data": { "a": "{{ .Namespace.Labels.a | optional }}" } }), "only with an input"),
        (CUSTOM, json!({ "spec": [{ WHEN: "team=a" }] }), "only on guarded keys"),
        (CUSTOM, json!({ "spec": [{ WHEN: ".Inputs.peers=a" }] }), "is a list"),
        (CUSTOM, json!({ "spec": [{ WHEN: ".Inputs.mail=true && .Inputs.host" }] }), "with a comma"),
        (CUSTOM, json!({ "spec": repeated }), "inside an element that repeats"),
    ] {
        let said = render(kind, &item, &[]).unwrap_err();
        assert!(said.contains(words), "{item}: {said}");
    }
    let allowing = json!({ "spec": { "egress": [{ WHEN: MAIL, "action": "Allow" }, { "action": "Deny" }] } });
    assert_eq!(render(CALICO, &allowing, &[]).unwrap()["spec"]["egress"], json!([{ "action": "Deny" }]));
}

proptest! {
    /// Each rule, peer and port has a condition that holds (`Some(true)`), one that does not, or none.
    #[test]
    fn c128_a_policy_has_what_is_written_without_the_elements_that_are_left_out_and_no_rule_for_everybody(
        rules in prop::collection::vec((any::<Option<bool>>(), [prop::collection::vec(any::<Option<bool>>(), 1..3), prop::collection::vec(any::<Option<bool>>(), 1..3)]), 1..4),
    ) {
        let marked = |mut element: Value, holds: Option<bool>| {
            holds.inspect(|holds| element[WHEN] = json!(format!(".Inputs.mail={holds}")));
            element
        };
        let mut written = Vec::new();
        let mut expected = Vec::new();
        for (number, (holds, lists)) in rules.into_iter().enumerate() {
            let mut rule = json!({});
            let mut kept = json!({});
            for (key, list) in ["from", "ports"].into_iter().zip(lists) {
                let element = |index: usize, name: &str| json!({ "name": format!("{name}-{number}-{index}") });
                let all = || list.iter().enumerate();
                rule[key] = all().map(|(index, holds)| marked(element(index, "{{ .Namespace.Name }}"), *holds)).collect();
                kept[key] = all().filter(|(_, holds)| **holds != Some(false)).map(|(index, _)| element(index, "pay")).collect();
            }
            written.push(marked(rule, holds));
            expected.extend(Some(kept).filter(|rule| holds != Some(false) && rule["from"][0].is_object() && rule["ports"][0].is_object()));
        }
        let rendered = render(POLICY, &json!({ "spec": { "ingress": written } }), &[("mail", "true")]).unwrap();
        prop_assert_eq!(rendered["spec"]["ingress"].as_array().cloned().unwrap_or_default(), expected);
    }
}

//! Lists of strings, and what happens when they are empty.

use std::collections::BTreeMap;

use proptest::prelude::*;

use super::*;
use crate::{
    class::{
        check::policy::Policy,
        finding::sentences,
        parse::{CompiledClass, guarded::GuardedKeys, variables::Variables},
    },
    identity::Gvk,
    kinds::Scope,
};

const EACH: &str = "{{ .Namespace.Annotations.var.nsclass.io/list | each }}";
const CUSTOM: [&str; 2] = ["example.com/v1", "Project"];
const POLICY: [&str; 2] = ["networking.k8s.io/v1", "NetworkPolicy"];

/// The object for a namespace with this list, or the error.
fn render([version, kind]: [&str; 2], mut item: Value, list: &str) -> Result<Value, String> {
    item["apiVersion"] = json!(version);
    item["kind"] = json!(kind);
    item["metadata"]["name"] = json!("a");
    let none = BTreeMap::new();
    let keys = BTreeMap::from([("var.nsclass.io/list".to_owned(), list.to_owned())]);
    let class = CompiledClass::compile("std", &[item]);
    let variables = Variables::live("pay", "uid", &none, &keys, "std");
    let mut rendered =
        class.render_under(&Policy::default(), &variables, None, &|_: &Gvk| Scope::Namespaced, &GuardedKeys::default());
    rendered
        .objects
        .pop()
        .map(|object| object.manifest)
        .ok_or_else(|| format!("{} {:?}", sentences(class.findings()), rendered.withheld))
}

#[test]
fn c27_a_peer_goes_with_its_last_value_and_a_rule_with_its_last_peer() {
    let peer = |operator: &str| json!({ "podSelector": { "matchExpressions": [{ "key": "a", "operator": operator, "values": [EACH] }] } });
    let fixed = json!({ "podSelector": { "matchLabels": { "b": "c" } } });
    let spec = json!({ "ingress": [{ "from": [peer("In"), fixed] }], "egress": [{ "to": [peer("In"), peer("In")] }] });
    let expected = json!({ "ingress": [{ "from": [fixed] }], "policyTypes": ["Ingress", "Egress"] });
    assert_eq!(render(POLICY, json!({ "spec": spec }), "").unwrap()["spec"], expected);
    // These lists restrict.
    let block = json!({ "ipBlock": { "cidr": "127.0.0.0/8", "except": [EACH] } });
    for spec in
        [peer("In"), json!({ "ingress": [{ "from": [peer("NotIn")] }] }), json!({ "egress": [{ "to": [block] }] })]
    {
        let said = render(POLICY, json!({ "spec": spec }), "").unwrap_err();
        assert!(said.contains("its old elements are still in effect"), "{said}");
    }
}

#[test]
fn c27_only_the_named_lists_of_a_custom_kind_can_be_empty() {
    let item = |allowed: &str| {
        let marked = json!({ "nsclass.io/for-each": "var.nsclass.io/list", "name": "{{ .Item }}" });
        json!({ "metadata": { "annotations": { "nsclass.io/allow-empty": allowed } }, "spec": { "a": [EACH], "b": [marked] } })
    };
    assert_eq!(render(CUSTOM, item("spec.a, spec.b"), "").unwrap()["spec"], json!({ "a": [], "b": [] }));
    for (kind, item, words) in [
        (CUSTOM, item("spec.a"), "nsclass.io/allow-empty: spec.b"),
        (CUSTOM, item("spec.c"), "is not a list with each"),
        (POLICY, item("spec.a"), "only a custom kind"),
        (CUSTOM, json!({ "spec": EACH }), "an element of a list"),
        (CUSTOM, json!({ "spec": ["{{ .Namespace.Labels.list | each }}"] }), "only from a guarded key"),
    ] {
        let said = render(kind, item, "").unwrap_err();
        assert!(said.contains(words), "{said}");
    }
}

#[test]
fn c27_a_rule_of_cilium_admits_nobody_without_its_last_peer_and_still_denies() {
    let cilium = ["cilium.io/v2", "CiliumNetworkPolicy"];
    let peer = json!({ "nsclass.io/for-each": "var.nsclass.io/list", "matchLabels": { "a": "{{ .Item }}" } });
    let rule = json!({ "nsclass.io/for-each": "var.nsclass.io/list", "toCIDR": ["{{ .Item }}"] });
    let ports = json!([{ "ports": [{ "port": "80" }] }]);
    let spec = json!({ "ingress": [{ "fromEndpoints": [peer], "toPorts": ports }], "egress": [rule] });
    let closed = json!({ "ingress": [{ "fromEndpoints": [] }], "egress": [{}] });
    assert_eq!(render(cilium, json!({ "spec": spec }), "").unwrap()["spec"], closed);
    assert_eq!(render(cilium, json!({ "specs": [spec] }), "").unwrap()["specs"][0], closed);
    assert_eq!(render(cilium, json!({ "spec": spec }), "b").unwrap()["spec"]["ingress"][0]["toPorts"], ports);
    let selecting = |all: Value| json!({ "ingress": [{ "fromEndpoints": [{ "matchExpressions": all }] }] });
    let with = |operator: &str| selecting(json!([{ "key": "a", "operator": operator, "values": [EACH] }]));
    let nobody = selecting(json!([{ "key": "a", "operator": "Exists" }, { "key": "a", "operator": "DoesNotExist" }]));
    assert_eq!(render(cilium, json!({ "spec": with("In") }), "").unwrap()["spec"], nobody);
    // These lists restrict.
    for spec in [
        with("NotIn"),
        json!({ "ingressDeny": [{ "fromEndpoints": [peer] }] }),
        json!({ "egressDeny": [rule] }),
        json!({ "ingress": [{ "fromRequires": [peer] }] }),
        json!({ "egress": [{ "toPorts": [peer] }] }),
        json!({ "egress": [{ "toCIDRSet": [{ "cidr": "127.0.0.0/8", "except": [EACH] }] }] }),
    ] {
        let said = render(cilium, json!({ "spec": spec }), "").unwrap_err();
        assert!(said.contains("its old elements are still in effect"), "{said}");
    }
}

proptest! {
    #[test]
    fn c27_a_role_allows_exactly_the_names_in_its_list(names in prop::collection::btree_set("[a-c]{1,2}", 0..4)) {
        let rules = json!([{ "verbs": [EACH], "resourceNames": [format!("x-{EACH}")] }, { "resourceNames": ["fixed", EACH] }]);
        let role = render(["rbac.authorization.k8s.io/v1", "Role"], json!({ "rules": rules }), &json!(names).to_string());
        let prefixed: Value = names.iter().map(|name| format!("x-{name}")).collect();
        let first = (!names.is_empty()).then(|| json!({ "verbs": names, "resourceNames": prefixed }));
        let second = json!({ "resourceNames": std::iter::once("fixed".to_owned()).chain(names).collect::<Value>() });
        prop_assert_eq!(&role.unwrap()["rules"], &first.into_iter().chain([second]).collect::<Value>());
    }
}

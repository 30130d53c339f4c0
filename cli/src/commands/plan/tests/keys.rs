//! Bad values, slips and emptied lists in a plan.

use super::*;

fn shop(key: &str, value: &str) -> WatchedNamespace {
    namespace("shop", &json!({ "nsclass.io/name": "team", format!("var.nsclass.io/{key}"): value }))
}

fn set_key(key: &str, value: &str) -> Edit {
    Edit { namespaces: [("shop".to_owned(), shop(key, value))].into(), ..Edit::default() }
}

fn quota(memory: &str) -> Value {
    guardrail("ResourceQuota", "compute", &json!({ "hard": { "memory": memory } }))
}

#[test]
fn c121_a_bad_value_blocks_its_namespace_and_is_named_once_with_its_key() {
    let label = "{{ .Namespace.Labels.var.nsclass.io/size }}";
    for (spec, good) in [
        (json!({ "resources": [quota(label)] }), "16Gi"),
        (json!({ "inputs": { "size": { "type": "quantity" } }, "resources": [quota("{{ .Inputs.size }}")] }), "16Gi"),
        (json!({ "namespaceMetadata": { "labels": { POD_SECURITY_LABEL: label } } }), "baseline"),
    ] {
        let cluster = Cluster::settled(&[class("team", &spec)], vec![shop("size", good)]);
        let effects = cluster.plan(&set_key("size", "16GB"));
        let said = text(&effects);
        assert!(effects.groups[0].effect.is_blocked() && said.contains("the label var.nsclass.io/size"), "{said}");
        assert_eq!(said.matches("16GB").count(), 1, "{said}");
    }
}

#[test]
fn c123_a_slip_is_named_and_a_changed_default_is_a_change() {
    let team = |default: Value| {
        class(
            "team",
            &json!({ "inputs": { "memory": { "default": default } }, "resources": [quota("{{ .Inputs.memory }}")] }),
        )
    };
    let cluster = Cluster::settled(&[team(json!(8))], vec![shop("other", "x")]);
    let slip = "in shop, class team does not read var.nsclass.io/memroy; did you mean var.nsclass.io/memory?";
    assert_eq!(cluster.plan(&set_key("memroy", "2")).notes, [slip]);
    assert!(!cluster.plan(&edit(team(json!("8")))).has_changes());
    assert!(text(&cluster.plan(&edit(team(json!(9))))).contains("+    memory: \"9\""));
}

#[test]
fn c86_a_list_that_an_edit_of_the_class_empties_is_a_removal() {
    let team = |key: &str| {
        let each = format!("{{{{ .Namespace.Labels.var.nsclass.io/{key} | each }}}}");
        let mut gadget = guardrail("Gadget", "a", &json!({ "groups": [each] }));
        gadget["apiVersion"] = json!("example.com/v1");
        gadget["metadata"]["annotations"] = json!({ "nsclass.io/allow-empty": "spec.groups" });
        let port = json!({ "nsclass.io/for-each": format!("var.nsclass.io/{key}"), "port": "{{ .Item }}" });
        let rules = json!([{ "ports": [port] }, { "ports": [{ "port": 53 }] }]);
        class("team", &json!({ "resources": [gadget, guardrail("NetworkPolicy", "b", &json!({ "egress": rules }))] }))
    };
    let cluster = Cluster::settled(&[team("groups")], vec![shop("groups", "devs")]);
    let removals = |edit: Edit| summary::other_removals(&cluster.plan(&edit)).collect::<Vec<_>>();
    assert_eq!(
        removals(edit(team("grops"))),
        [
            "all elements of spec.egress.ports of networking.k8s.io/v1/NetworkPolicy b in shop",
            "all elements of spec.groups of example.com/v1/Gadget a in shop"
        ]
    );
    assert!(removals(set_key("groups", "")).is_empty(), "the namespace empties its own list");
    assert!(
        removals(Edit { changed: [team("teams")].into(), ..set_key("teams", "ops") }).is_empty(),
        "the key is renamed in both"
    );
}

#[test]
fn c123_a_plan_names_a_key_that_is_no_longer_read_and_a_bad_value_that_stays() {
    let team = |name: &str| {
        let item = quota(&format!("{{{{ .Inputs.{name} }}}}"));
        class("team", &json!({ "inputs": { name: { "type": "quantity", "default": 1 } }, "resources": [item] }))
    };
    let cluster = Cluster::settled(&[team("size")], vec![shop("size", "2")]);
    let note = "in shop, class team no longer reads the key var.nsclass.io/size";
    assert_eq!(cluster.plan(&edit(team("memory"))).notes, [note]);
    assert!(cluster.plan(&Edit { changed: [team("memory")].into(), ..set_key("memory", "2") }).notes.is_empty());

    let said = text(&Cluster::settled(&[team("size")], vec![shop("size", "2GB")]).plan(&set_key("size", "2GB")));
    assert!(said.contains(r#"in shop, a bad value stays: the label var.nsclass.io/size cannot be "2GB""#), "{said}");
}

#[test]
fn c123_an_input_is_no_typo_of_another_one() {
    let team = |default: &str| {
        let grant = |input: &str| {
            let subject =
                json!({ "nsclass.io/for-each": format!(".Inputs.{input}"), "kind": "Group", "name": "{{ .Item }}" });
            json!({
                "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": input },
                "roleRef": { "kind": "ClusterRole", "name": input }, "subjects": [subject],
            })
        };
        let inputs = json!({ "readers": { "type": "list", "default": [default] }, "leaders": { "type": "list" } });
        class("team", &json!({ "inputs": inputs, "resources": [grant("readers"), grant("leaders")] }))
    };
    for (key, is_offered) in [("leaders", false), ("reader", true), ("owners", false)] {
        let notes = Cluster::settled(&[team("a")], vec![shop(key, "g")]).plan(&edit(team("b"))).notes;
        let offer = format!("the key var.nsclass.io/readers; did you mean var.nsclass.io/{key}?");
        assert_eq!(notes.iter().any(|note| note.contains(&offer)), is_offered, "{notes:?}");
    }
}

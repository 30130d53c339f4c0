//! What a plan says about changes that wait, or that do not.

use super::*;

#[test]
fn c80_a_removal_that_an_absent_kind_holds_back_is_named() {
    let absent = json!({ "apiVersion": "example.com/v1", "kind": "Absent", "metadata": { "name": "a" } });
    let cluster =
        Cluster::settled(&[team(53, &[absent.clone(), map("of-{{ .Namespace.Name }}", &json!({}))])], teams(2));
    let report = cluster.plan(&edit(team(53, &[absent])));
    let kept = "ConfigMap of-{{ .Namespace.Name }} leaves its class in 2 namespaces (ns-0, ns-1), but is kept for now, because it may be \
                replaced by an item of an unknown kind";
    assert_eq!(summary::other_removals(&report).collect::<Vec<_>>(), [kept]);
}

#[test]
fn c70_c78_a_class_that_skips_a_rollout_and_a_rollout_without_a_canary_are_named() {
    let base = |value: &str| {
        let mut item = map("a", &json!({ "v": value }));
        item["metadata"]["annotations"] = json!({ "nsclass.io/wait-for": "Ready" });
        class("base", &json!({ "resources": [item], "rollout": { "canary": {} } }))
    };
    let cluster = Cluster::settled(&[base("1"), class("team", &json!({ "includes": ["base"] }))], teams(2));
    assert_eq!(
        cluster.plan(&edit(base("2"))).notes,
        [
            "NamespaceClass team skips the rollout of base: its namespaces get the change at once. Give it a spec.rollout of its own",
            "nsclass.io/wait-for cannot halt the rollout of NamespaceClass base, because none of its namespaces is a canary",
        ]
    );
}

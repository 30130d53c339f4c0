//! What a plan says about changes that wait, or that do not.

use super::*;

#[test]
fn c80_a_removal_that_an_absent_kind_holds_back_is_named() {
    let absent = json!({ "apiVersion": "example.com/v1", "kind": "Absent", "metadata": { "name": "a" } });
    let cluster =
        Cluster::settled(&[team(53, &[absent.clone(), map("of-{{ .Namespace.Name }}", &json!({}))])], teams(2));
    let effects = cluster.plan(&edit(team(53, &[absent])));
    let kept = "ConfigMap of-{{ .Namespace.Name }} leaves its class in 2 namespaces (ns-0, ns-1), but is kept for now, because it may be \
                replaced by an item of an unknown kind";
    assert_eq!(summary::other_removals(&effects).collect::<Vec<_>>(), [kept]);
}

#[test]
fn c70_c78_an_inherited_rollout_and_a_rollout_without_a_canary_are_named() {
    let base = |value: &str| {
        let mut item = map("a", &json!({ "v": value }));
        item["metadata"]["annotations"] = json!({ "nsclass.io/wait-for": "Ready" });
        class("base", &json!({ "resources": [item], "rollout": { "canary": {} } }))
    };
    let cluster = Cluster::settled(&[base("1"), class("team", &json!({ "includes": ["base"] }))], teams(2));
    assert_eq!(
        cluster.plan(&edit(base("2"))).notes,
        [
            "a rollout delivers the change of NamespaceClass team to 2 namespaces all at once. The spec.rollout of NamespaceClass base applies",
            "nsclass.io/wait-for cannot halt the rollout of NamespaceClass base, because none of its namespaces is a canary",
        ]
    );
}

#[test]
fn c78_an_awaited_item_that_no_canary_has_is_named() {
    let team = |value: &str, only_in: &str| {
        let mut item = map("a", &json!({ "v": value }));
        item["metadata"]["annotations"] = json!({ "nsclass.io/wait-for": "Ready", "nsclass.io/when": format!("kubernetes.io/metadata.name={only_in}") });
        let canary = json!({ "matchLabels": { "kubernetes.io/metadata.name": "ns-0" } });
        class("team", &json!({ "resources": [item], "rollout": { "canary": canary } }))
    };
    let mut namespaces = teams(2);
    for namespace in &mut namespaces {
        let name = namespace.name_any();
        namespace.labels_mut().insert("kubernetes.io/metadata.name".into(), name);
    }
    let cluster = Cluster::settled(&[team("1", "ns-1")], namespaces);
    let warning =
        "NamespaceClass team: nsclass.io/wait-for checks nothing for v1/ConfigMap a, which no canary has".to_owned();
    assert!(cluster.plan(&edit(team("2", "ns-1"))).notes.contains(&warning));
    assert!(!cluster.plan(&edit(team("2", "ns-0"))).notes.contains(&warning));
}

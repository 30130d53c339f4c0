//! What the plan says about the API server without asking it (class.md C80).

use super::*;

#[test]
fn c80_a_limit_range_is_blocked_in_the_namespaces_whose_values_make_it_invalid() {
    let with_cpu =
        |name: &str, cpu: &str| namespace(name, &json!({ "nsclass.io/name": "team", "var.nsclass.io/cpu": cpu }));
    let cluster = Cluster::settled(&[class("team", &json!({}))], vec![with_cpu("large", "8"), with_cpu("small", "1")]);
    let limits = json!([{ "type": "Container", "default": { "cpu": "{{ .Inputs.cpu }}" }, "max": { "cpu": "4" } }]);
    let range = guardrail("LimitRange", "sizes", &json!({ "limits": limits }));
    let effects = cluster.plan(&edit(class("team", &json!({ "inputs": { "cpu": {} }, "resources": [range] }))));
    let [large, small] = &effects.groups[..] else { panic!("{effects:?}") };
    assert!(large.effect.problems[0].contains("default.cpu (8) is greater than max.cpu (4)"), "{large:?}");
    assert!(large.effect.changes.is_empty(), "workloads must be judged without the LimitRange");
    assert!(!small.effect.is_blocked());
}

#[test]
fn c80_without_dry_runs_a_note_names_the_changed_objects_that_may_be_recreated() {
    let note = |immutable: &str| {
        let team = |value: &str| {
            let binding = json!({
                "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "team" },
                "roleRef": { "kind": "ClusterRole", "name": value },
            });
            let items =
                [map("changed", &json!({ "v": value })), map("same", &json!({})), map(value, &json!({})), binding];
            class("team", &json!({ "immutable": immutable, "resources": items }))
        };
        dry_runs::unchecked_recreations(&Cluster::settled(&[team("view")], teams(2)).plan(&edit(team("edit"))).groups)
    };
    assert!(note("Recreate").unwrap().ends_with("whether that happens to ConfigMap changed, add --check"));
    assert_eq!(note("Report"), None);
}

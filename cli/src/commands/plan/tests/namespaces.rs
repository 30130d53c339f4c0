//! Plans for changed namespaces, and large plans (class.md C86).

use super::*;

const ADMINS: &str = "var.nsclass.io/admins";

fn binding(name: &str, role: &str, subjects: &Value) -> Value {
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": name },
        "roleRef": { "kind": "ClusterRole", "name": role }, "subjects": subjects,
    })
}

#[test]
fn c86_a_subject_loses_only_a_role_that_no_other_binding_gives_it() {
    let each = json!([{ "nsclass.io/for-each": ADMINS, "kind": "Group", "name": "{{ .Item }}" }]);
    let resources =
        [binding("admins", "admin", &each), binding("ops", "admin", &json!([{ "kind": "Group", "name": "ops" }]))];
    let with = |admins: &str| {
        let mut namespace = namespace("pay", &json!({ "nsclass.io/name": "team" }));
        namespace.annotations_mut().insert(ADMINS.to_owned(), admins.to_owned());
        namespace
    };
    let cluster = Cluster::settled(&[class("team", &json!({ "resources": resources }))], vec![with("web,ops")]);
    let effects = cluster.plan(&Edit { namespaces: [("pay".to_owned(), with("api"))].into(), ..Edit::default() });
    let access = "Access\n\n  Group api gains ClusterRole admin in pay\n  Group web loses ClusterRole admin in pay\n\n";
    assert!(text(&effects).starts_with(access), "{}", text(&effects));
}

#[test]
fn c86_a_plan_counts_the_selected_namespaces_that_have_another_class() {
    let cluster = Cluster::settled(&[team(53, &[])], [teams(2), vec![namespace("free", &json!({}))]].concat());
    let all = class("all", &json!({ "namespaceSelector": {}, "resources": [map("a", &json!({}))] }));
    let said = text(&cluster.plan(&edit(all)));
    assert!(
        said.contains("Selected by NamespaceClass all, but with another class: 2 namespaces (ns-0, ns-1)"),
        "{said}"
    );
}

#[test]
fn c86_a_large_plan_begins_with_a_summary_and_fits_a_comment() {
    let labels =
        |index: usize| json!({ "nsclass.io/name": "team", "var.nsclass.io/team": format!("t{}", index.max(5)) });
    let namespaces = (0..30).map(|index| namespace(&format!("ns-{index}"), &labels(index))).collect();
    // Each team has an item with other keys, so that no two groups can be joined.
    let item = |team: usize, text: &str| {
        let mut item = map("about", &(0..100).map(|line| (format!("k{line}-{team}"), json!(text))).collect());
        item["metadata"]["annotations"] = json!({ "nsclass.io/when": format!("var.nsclass.io/team=t{team}") });
        item
    };
    let team =
        |text: &str| class("team", &json!({ "resources": (5..30).map(|team| item(team, text)).collect::<Vec<_>>() }));
    let effects = Cluster::settled(&[team(&"a".repeat(200))], namespaces).plan(&edit(team("b")));
    let print = |markdown, all| readable(&effects, markdown, all);
    let short = print(false, false);
    assert!(short.starts_with("Summary\n\n  ConfigMap about changes in 30 namespaces ("), "{short}");
    assert!(short.contains("\n6 namespaces: ns-0") && short.contains("Not shown: 15 groups with 15 namespaces."));
    let markdown = print(true, false);
    assert!(markdown.len() < 65_536 && markdown.contains("```diff"));
    assert!(markdown.ends_with("Total for 30 namespaces: 30 objects to change."));
    assert_eq!((print(true, true).matches("```diff").count(), effects.groups.len()), (25, 25));
    assert!(print(true, true).len() > 65_536, "the whole plan would fit too");
}

/// The plan of a change that moves the group `on-call` from the annotation of a namespace into its class.
fn moved_group(rollout: &Value) -> Effects {
    let team = |more: &[Value]| {
        let subjects =
            [&[json!({ "nsclass.io/for-each": ADMINS, "kind": "Group", "name": "{{ .Item }}" })], more].concat();
        let mut team = class("team", &json!({ "resources": [binding("admins", "admin", &json!(subjects))] }));
        if !rollout.is_null() {
            team.1.data["spec"]["rollout"] = rollout.clone();
        }
        team
    };
    let with = |admins: &str| {
        let mut namespace = namespace("pay", &json!({ "nsclass.io/name": "team" }));
        namespace.annotations_mut().insert(ADMINS.to_owned(), admins.to_owned());
        namespace
    };
    let mut cluster = Cluster::settled(&[team(&[])], vec![with("devs,on-call")]);
    let revision = cluster.bindings["pay"].status.as_ref().unwrap().revision;
    cluster.classes.get_mut("team").unwrap().data["status"] = json!({ "revision": revision });
    let moved = team(&[json!({ "kind": "Group", "name": "on-call" })]);
    with_wrong_orders(&cluster, &Edit { namespaces: [("pay".to_owned(), with("devs"))].into(), ..edit(moved) })
}

#[test]
fn c86_a_role_that_a_subject_loses_until_the_rollout_arrives_is_a_removal() {
    let effects = moved_group(&json!({ "steps": [1] }));
    let access = "Access\n\n  Group on-call loses ClusterRole admin in pay, until the rollout arrives\n\n";
    assert!(text(&effects).starts_with(access), "{}", text(&effects));
    assert_eq!(
        summary::other_removals(&effects).collect::<Vec<_>>(),
        [
            "ClusterRole admin of Group on-call in pay, until the rollout arrives. Keep the old keys of the namespaces until the rollout has finished"
        ]
    );
    assert_eq!(json!(effects.access[0])["untilRollout"], true);
}

#[test]
fn c86_a_role_that_a_subject_loses_in_the_wrong_order_is_a_removal() {
    assert_eq!(
        summary::other_removals(&moved_group(&Value::Null)).collect::<Vec<_>>(),
        [
            "ClusterRole admin of Group on-call, if the Namespaces are applied first. First apply team, in a change of its own"
        ]
    );
}

#[test]
fn c80_the_correction_of_an_object_that_was_never_created_is_shown() {
    let of_group = |name: &str| {
        class(
            "team",
            &json!({ "resources": [binding("admins", "admin", &json!([{ "kind": "Group", "name": name }]))] }),
        )
    };
    let mut cluster = Cluster::settled(&[class("team", &json!({ "resources": [] }))], teams(1));
    cluster.classes.extend([of_group("typo")]);
    assert!(!cluster.plan(&edit(of_group("typo"))).has_changes());
    let said = text(&cluster.plan(&edit(of_group("devs"))));
    assert!(
        said.contains("Group devs gains ClusterRole admin in ns-0") && said.contains("RoleBinding admins is new"),
        "{said}"
    );
}

#[test]
fn c51_c86_a_role_binding_that_a_switch_leaves_behind_is_named_with_its_subjects() {
    let mut outside = binding("outside", "admin", &json!([{ "kind": "Group", "name": "vendor" }]));
    outside["metadata"]["annotations"] = json!({ "nsclass.io/on-delete": "Orphan" });
    let classes = [
        class("team", &json!({ "resources": [outside] })),
        class("new", &json!({ "resources": [guardrail("ResourceQuota", "few", &json!({}))] })),
    ];
    let effects = Cluster::settled(&classes, teams(1))
        .plan(&Edit { labelled: Some(("ns-0".into(), "new".into())), ..Edit::default() });
    let access = "Access\n\n  Group vendor keeps ClusterRole admin in ns-0, through RoleBinding outside, which is no longer managed\n";
    assert!(text(&effects).starts_with(access), "{}", text(&effects));
}

#[test]
fn c50_c80_a_plan_says_what_the_first_roles_wait_for() {
    let quota = guardrail("ResourceQuota", "few", &json!({ "hard": { "pods": "{{ .Namespace.Labels.pods }}" } }));
    let admins = binding("admins", "admin", &json!([{ "kind": "Group", "name": "devs" }]));
    let cluster = Cluster::settled(&[class("team", &json!({}))], teams(1));
    let said = text(&cluster.plan(&edit(class("team", &json!({ "resources": [quota, admins] })))));
    let wait = "roles and role bindings wait until the namespace has ResourceQuota few, or nsclass.io/except makes that an exception";
    assert!(said.contains(wait), "{said}");
}

/// Thirty teams, of which the last has another port.
fn teams_with_inputs() -> Vec<nsclass_shared::scope::WatchedNamespace> {
    let labels = |index: usize| {
        let port = if index == 39 { "5432" } else { "8080" };
        json!({ "nsclass.io/name": "team", "var.nsclass.io/team": format!("t{index}"), "var.nsclass.io/port": port })
    };
    (10..40).map(|index| namespace(&format!("ns-{index}"), &labels(index))).collect()
}

#[test]
fn c86_an_edit_is_shown_once_with_its_differing_values_the_rarest_first() {
    let inputs = json!({ "team": { "required": true }, "port": { "default": "8080" } });
    let team = |items: &[serde_json::Value]| class("team", &json!({ "inputs": inputs, "resources": items }));
    let old = map("old", &json!({ "of": "{{ .Inputs.team }} {{ .Inputs.port }}" }));
    let subjects =
        json!([{ "kind": "Group", "name": "{{ .Inputs.team }}-devs" }, { "kind": "Group", "name": "auditors" }]);
    let viewers = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "{{ .Inputs.team }}-view" },
        "roleRef": { "kind": "ClusterRole", "name": "view" }, "subjects": subjects,
    });
    let metrics = map("metrics", &json!({ "owner": "{{ .Inputs.team }}", "port": "p{{ .Inputs.port }}", "same": "a" }));

    let cluster = Cluster::settled(&[team(std::slice::from_ref(&old))], teams_with_inputs());
    let effects = cluster.plan(&edit(team(&[old, metrics, viewers])));
    assert_eq!(effects.groups.len(), 30, "JSON keeps each group");
    insta::assert_snapshot!(readable(&effects, false, false), @r"
    Access

      30 subjects gain ClusterRole view: Group t10-devs in ns-10; Group t11-devs in ns-11; Group t12-devs in ns-12; Group t13-devs in ns-13; Group t39-devs in ns-39 (and 25 more)
      Group auditors gains ClusterRole view in 30 namespaces (ns-10, ns-11, ns-12 and 27 more)

    NamespaceClass team: 30 namespaces

    30 namespaces: ns-10, ns-11, ns-12 and 27 more
      ConfigMap metrics is new
        +data:
        +  owner: (differs)
        +  port: (differs)
        +  same: a
        port: p5432 in ns-39; port: p8080 in 29 namespaces (ns-10, ns-11, ns-12 and 26 more)
        owner: t10 in ns-10; owner: t11 in ns-11; owner: t12 in ns-12; owner: t13 in ns-13; owner: t39 in ns-39 (and 25 more)
      RoleBinding {{ .Inputs.team }}-view is new
        +roleRef:
        +  kind: ClusterRole
        +  name: view
        +subjects:
        +- kind: Group
        +  name: (differs)
        +- kind: Group
        +  name: auditors
        RoleBinding t10-view in ns-10; RoleBinding t11-view in ns-11; RoleBinding t12-view in ns-12; RoleBinding t13-view in ns-13; RoleBinding t39-view in ns-39 (and 25 more)
        name: t10-devs in ns-10; name: t11-devs in ns-11; name: t12-devs in ns-12; name: t13-devs in ns-13; name: t39-devs in ns-39 (and 25 more)

    Total for 30 namespaces: 60 objects to create.
    ");

    let all = readable(&effects, false, true);
    assert_eq!((all.matches("port: p8080").count(), all.matches("-devs gains").count()), (29, 30));
}

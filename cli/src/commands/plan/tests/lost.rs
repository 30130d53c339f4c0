//! Lost roles and levels (class.md C133). The tests of `network` cover lost traffic.

use std::collections::BTreeSet;

use nsclass_shared::names::SUSPEND_ANNOTATION;

use super::*;
use crate::commands::plan::{change::Input, verify::cluster::unreadable_inputs};

fn guarded(level: Option<&str>, groups: &[&str]) -> (String, DynamicObject) {
    let subjects: Vec<Value> = groups.iter().map(|name| json!({ "kind": "Group", "name": name })).collect();
    let binding = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": { "name": "team" },
        "roleRef": { "kind": "ClusterRole", "name": "view" }, "subjects": subjects,
    });
    let labels = BTreeMap::from_iter(level.map(|level| (POD_SECURITY_LABEL, level)));
    class("team", &json!({ "resources": [binding], "namespaceMetadata": { "labels": labels } }))
}

fn cluster() -> Cluster {
    let mut cluster = Cluster::settled(&[guarded(Some("baseline"), &["devs", "ops"])], teams(1));
    cluster.namespaces[0].labels_mut().insert(POD_SECURITY_LABEL.to_owned(), "baseline".to_owned());
    cluster
}

fn summed_up(cluster: &Cluster, level: Option<&str>, groups: &[&str]) -> Effects {
    let edit = edit(guarded(level, groups));
    let mut effects = cluster.plan(&edit);
    timing::on_resume(cluster, &edit, &environment(), &ExistingObjects::new(), &mut effects);
    effects
}

#[test]
fn c133_a_lower_level_and_a_lost_role_are_losses_and_their_opposites_are_not() {
    let lost = |level, groups: &[&str]| losses(&summed_up(&cluster(), level, groups)).join("\n");
    assert_eq!(lost(Some("restricted"), &["devs", "ops", "support"]), "");
    assert_eq!(lost(Some("baseline"), &["devs"]), "Group ops loses ClusterRole view in ns-0");
    assert_eq!(
        lost(Some("privileged"), &["devs", "ops"]),
        "ns-0: the enforced level falls from baseline to privileged"
    );
    assert_eq!(
        lost(None, &["devs", "ops"]),
        "ns-0: the enforced level falls from baseline to the default of the cluster"
    );
}

#[test]
fn c133_a_suspension_only_delays_a_loss() {
    let mut cluster = cluster();
    cluster.namespaces[0].annotations_mut().insert(SUSPEND_ANNOTATION.to_owned(), "true".to_owned());
    let effects = summed_up(&cluster, Some("privileged"), &["devs"]);
    let expected = [
        "ns-0: the enforced level falls from baseline to privileged",
        "Group ops loses ClusterRole view in ns-0, when the suspension ends",
    ];
    assert_eq!(losses(&effects), expected);
    assert!(expected.iter().all(|line| text(&effects).contains(line)), "{}", text(&effects));
}

#[test]
fn c133_a_possible_loss_under_another_instance_is_not_checked() {
    let mut cluster = cluster();
    "blue".clone_into(&mut Arc::make_mut(cluster.bindings.get_mut("ns-0").unwrap()).spec.instance);
    let has_gap = |level, groups: &[&str]| {
        matches!(failure(&summed_up(&cluster, Some(level), groups), FailOn::Losses), Some((2, _)))
    };
    assert!(has_gap("baseline", &["devs"]));
    assert!(has_gap("privileged", &["devs", "ops"]));
    assert!(!has_gap("baseline", &["devs", "ops", "support"]));
}

#[test]
fn c140_a_lost_limit_counts_under_a_suspension_and_is_not_checked_under_another_instance() {
    let limiting = |resource: &str| team(53, &[guardrail("ResourceQuota", "q", &json!({ "hard": { resource: "1" } }))]);
    let edit = edit(limiting("secrets"));
    let summed_up = |cluster: &Cluster| {
        let mut effects = cluster.plan(&edit);
        timing::on_resume(cluster, &edit, &environment(), &ExistingObjects::new(), &mut effects);
        effects
    };

    let mut suspended = Cluster::settled(&[limiting("pods")], teams(1));
    let mut of_other_instance = suspended.clone();
    suspended.namespaces[0].annotations_mut().insert(SUSPEND_ANNOTATION.to_owned(), "true".to_owned());
    assert_eq!(losses(&summed_up(&suspended)), ["ns-0: no quota limits pods any more"]);

    "blue".clone_into(&mut Arc::make_mut(of_other_instance.bindings.get_mut("ns-0").unwrap()).spec.instance);
    assert!(matches!(failure(&summed_up(&of_other_instance), FailOn::Losses), Some((2, _))));
}

#[test]
fn c141_a_role_that_is_adopted_together_with_its_binding_is_compared() {
    let group = "rbac.authorization.k8s.io";
    let objects = |verbs: &[&str]| {
        let rules = json!([{ "apiGroups": [""], "resources": ["pods"], "verbs": verbs }]);
        let role = json!({ "apiVersion": format!("{group}/v1"), "kind": "Role", "metadata": { "name": "dev" }, "rules": rules });
        let binding = json!({
            "apiVersion": format!("{group}/v1"), "kind": "RoleBinding", "metadata": { "name": "dev" },
            "roleRef": { "kind": "Role", "name": "dev" }, "subjects": [{ "kind": "Group", "name": "devs" }],
        });
        [role, binding]
    };

    let mut existing = ExistingObjects::new();
    for object in objects(&["get", "list"]) {
        let kind = object["kind"].as_str().unwrap().to_owned();
        let identity = ObjectIdentity { group: group.into(), kind, namespace: Some("ns-0".into()), name: "dev".into() };
        let live = LiveObject { uid: "theirs".into(), ..LiveObject::default() };
        existing.insert(identity, Existing { live, manifest: Some(Arc::new(object)), ..Existing::default() });
    }

    let adopting = edit(class("team", &json!({ "adoption": "Adopt", "resources": objects(&["get"]) })));
    let effects = compare(&Cluster::settled(&[], teams(1)), &adopting, &environment(), &existing).unwrap().0;
    assert_eq!(losses(&effects), ["Group devs loses list on pods in ns-0, because Role dev changes"]);
}

#[test]
fn c133_a_binding_that_cannot_be_read_is_a_gap_only_for_an_edit_of_its_class() {
    for (groups, expected) in
        [(&["devs", "ops"][..], None), (&["devs"], Some("the change is not checked, because it is damaged"))]
    {
        let mut cluster = cluster();
        cluster.bindings.clear();
        cluster.unreadable_bindings.insert("ns-0".to_owned(), "it is damaged".to_owned());
        let input = Input {
            cluster,
            edit: edit(guarded(Some("baseline"), groups)),
            environment: environment(),
            removed_keys: BTreeMap::new(),
            existing: ExistingObjects::new(),
            listed_kinds: BTreeSet::new(),
        };

        let (effects, next) = compare(&input.cluster, &input.edit, &input.environment, &input.existing).unwrap();
        let gaps = unreadable_inputs(&effects, None, &input, &next);
        let of_losses = gaps.iter().find(|gap| gap.checks.contains(&FailOn::Losses));
        assert_eq!(of_losses.map(|gap| gap.words.as_str()), expected);
    }
}

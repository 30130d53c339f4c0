//! What the plan says about canaries (class.md C80).

use nsclass_shared::api::Revision;

use super::*;

fn sized(small: u8, large: u8) -> (String, DynamicObject) {
    let quota = |pods: u8| guardrail("ResourceQuota", "compute", &json!({ "hard": { "pods": pods } }));
    let mut for_prod = quota(large);
    for_prod["metadata"]["annotations"] = json!({ "nsclass.io/when": "var.nsclass.io/env=prod" });
    let rollout = json!({ "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } } });
    class("team", &json!({ "rollout": rollout, "resources": [for_prod, quota(small)] }))
}

fn cluster() -> Cluster {
    let of_team =
        |name: &str, key: &str, value: &str| namespace(name, &json!({ "nsclass.io/name": "team", key: value }));
    let namespaces = vec![
        of_team("first", "var.nsclass.io/stage", "canary"),
        of_team("dev", "a", "b"),
        of_team("live", "var.nsclass.io/env", "prod"),
    ];
    Cluster::settled(&[sized(5, 50)], namespaces)
}

fn notes(effects: &Effects) -> String {
    effects.notes.iter().filter(|note| !note.starts_with("a rollout delivers")).cloned().collect()
}

#[test]
fn c80_an_item_that_changes_no_canary_is_named_also_beside_another_for_the_same_object() {
    let mut cluster = cluster();
    assert_eq!(notes(&cluster.plan(&edit(sized(4, 50)))), "");
    let untried = |index: u8| {
        format!(
            "no canary of NamespaceClass team tries the edit of spec.resources[{index}] (v1/ResourceQuota compute), which changes only other namespaces"
        )
    };
    assert_eq!(notes(&cluster.plan(&edit(sized(4, 40)))), untried(0));
    cluster.namespaces[0].annotations_mut().insert(EXCEPT_ANNOTATION.to_owned(), "ResourceQuota/compute".to_owned());
    cluster.settle();
    assert_eq!(notes(&cluster.plan(&edit(sized(4, 50)))), untried(1));
}

#[test]
fn c70_c80_canaries_that_have_left_the_scope_make_the_rollout_wait() {
    let config = Config::parse("scope: { namespaces: [dev, live] }").unwrap();
    let environment = Environment { settings: config.settings().unwrap(), ..environment() };
    let effects = compare(&cluster(), &edit(sized(4, 50)), &environment, &ExistingObjects::new()).unwrap().0;
    assert_eq!(
        notes(&effects),
        "the rollout of NamespaceClass team will wait for a promotion, because its canaries have left the scope: first"
    );
}

#[test]
fn c80_a_plan_says_that_it_does_not_check_a_rollout_that_goes_on() {
    let mut cluster = cluster();
    let revision = cluster.bindings["dev"].status.as_ref().unwrap().revision;
    cluster.classes.get_mut("team").unwrap().data["status"] =
        json!({ "revision": revision, "rollout": { "previous": revision } });
    assert!(notes(&cluster.plan(&edit(sized(5, 50)))).contains("rollout of NamespaceClass team is not over"));
    assert_eq!(notes(&cluster.plan(&edit(sized(4, 50)))), "");
}

#[test]
fn c80_a_plan_counts_the_namespaces_of_the_steps_that_would_happen() {
    let named = |name: &str| json!({ "matchLabels": { "var.nsclass.io/stage": name } });
    let mut namespaces = teams(11);
    namespaces[0].labels_mut().insert("var.nsclass.io/stage".to_owned(), "canary".to_owned());
    let described = |rollout: Value| {
        let team = |value: &str| {
            class("team", &json!({ "rollout": rollout, "resources": [map("a", &json!({ "v": value }))] }))
        };
        let effects = Cluster::settled(&[team("1")], namespaces.clone()).plan(&edit(team("2")));
        effects.notes[0].replace("a rollout delivers the change of NamespaceClass team ", "")
    };
    let rollouts = [
        json!({ "canary": named("canary"), "steps": [2, "10%", "50%"], "pause": "30m" }),
        json!({ "canary": named("canery"), "pause": "30m" }),
        json!({ "canary": {} }),
        json!({ "steps": [20] }),
        json!({ "canary": named("canary"), "paused": true }),
        json!({ "paused": true }),
    ];
    insta::assert_snapshot!(rollouts.map(described).join("\n"), @r"
    in steps: 1 canary namespace, then 2 more, then 3 more, then the last 5. Each step must be ready for 30m
    the rollout of NamespaceClass team will halt before any namespace gets the change, because spec.rollout.canary matches no namespace of the class. Label a canary, or run nsclass rollout promote
    to 11 namespaces all at once
    to 11 namespaces all at once
    in steps: 1 canary namespace, then the last 10. Each step must be ready for 10m. The rollout is paused, so 10 namespaces will wait until you resume it
    to 11 namespaces all at once. The rollout is paused, so 11 namespaces will wait until you resume it
    ");
}

#[test]
fn c80_a_plan_knows_a_revert_and_a_pause_that_the_file_lacks() {
    let resources = |value: &str| json!([map("a", &json!({ "v": value }))]);
    let file = |value: &str| class("team", &json!({ "rollout": { "steps": [1] }, "resources": resources(value) }));
    let stored_revision = |value: &str| {
        let spec = json!({
            "adoption": "Refuse", "drift": "Repair", "immutable": "Report", "onDelete": "Delete", "optOutDelay": "1m",
            "resources": resources(value),
        });
        Revision::of_classes([("team", Revision::of_spec(&spec))])
    };
    let mut cluster = Cluster::settled(&[file("2")], teams(3));
    let stored = &mut cluster.classes.get_mut("team").unwrap().data;
    stored["spec"]["rollout"]["paused"] = json!(true);
    stored["status"] = json!({ "revision": stored_revision("2"), "rollout": { "previous": stored_revision("1") } });

    let revert = cluster.plan(&edit(file("1"))).notes.concat();
    assert!(revert.contains("all at once") && !revert.contains("paused"), "{revert}");
    let another = cluster.plan(&edit(file("3"))).notes.concat();
    assert!(another.contains("in steps") && another.contains("The rollout is paused"), "{another}");
}

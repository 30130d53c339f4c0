//! What an applier or a controller does to an object that its folder does not say.

use std::sync::Arc;

use nsclass_shared::api::Conflicts;
use serde_json::{Value, json};

use super::{
    rules::{object, owned},
    world::{FLUX, WINDOW, World, id, manager, map},
};
use crate::change::{
    What,
    batch::{Step, Work},
};

/// A map whose keys Flux has applied at this second, except those that a person has `edited`.
fn applied(data: &Value, second: i64, edited: &[&str]) -> Value {
    let owner = |key: &String| if edited.contains(&&**key) { ("kubectl-edit", 1) } else { (FLUX, second) };
    let entry = |key: &String| manager(owner(key).0, owner(key).1, &json!({"f:data": {format!("f:{key}"): {}}}));
    let flux = manager(FLUX, second, &json!({"f:data": {".": {}}}));
    let managers: Vec<_> = data.as_object().unwrap().keys().map(entry).chain([flux]).collect();
    owned(map("m", data), &managers)
}

#[test]
fn f63_what_an_applier_has_put_in_unseen_is_never_written() {
    let document = json!({"conf": "token=none\nlevel=1", "other": "1"});
    for (key, value) in [("conf", "token=canary-value\nlevel=2"), ("conf", "new"), ("other", "canary-value")] {
        let mut world = World::new(&[map("m", &document)]);
        world.options.conflicts = Conflicts::KeepLive;
        let mut live = json!({"conf": "token=canary-value\nlevel=1", "other": "1"});
        world.put(&applied(&live, 1, &[]));
        world.restart();
        live["other"] = json!("2");
        world.put(&applied(&live, 1, &["other"]));
        let written = json!({"conf": document["conf"], "other": "2"});
        assert_eq!((&world.git["m"]["data"], &*world.conflicts()), (&written, ""));
        live[key] = json!(value);
        world.put(&applied(&live, 1, &["other", key]));
        let said = world.conflicts();
        assert_eq!(world.git["m"]["data"], written);
        assert!(
            said.contains("only the applier knows") && !said.contains("canary") && !said.contains("commit"),
            "{said}"
        );
    }
}

#[test]
fn f63_a_hidden_value_that_moves_is_not_written_even_in_part() {
    let document = json!({"dsn": "changeme"});
    for data in [json!({"dsn": "db://u:canary-word@one", "other": "db://u:canary-word@two"}), json!({"other": "plain"})]
    {
        let mut world = World::new(&[map("m", &document)]);
        world.put(&applied(&json!({"dsn": "db://u:canary-word@one"}), 1, &[]));
        world.put(&applied(&data, 1, &["other"]));
        assert!(world.git["m"]["data"] == document && !world.conflicts().is_empty(), "{}", world.git["m"]);
    }
}

#[test]
fn f50_a_time_to_live_that_ends_at_once_keeps_the_document() {
    let job = object("Release", &json!({"a": 1}));
    let ending = object("Release", &json!({"a": 1, "ttlSecondsAfterFinished": 0}));
    let mut world = World::agreed_on(std::slice::from_ref(&job));
    let steps = [What::Put(Arc::new(ending.clone())), What::Delete].map(|what| Step { id: id(&job), what, seen: None });
    world.run(&Work::Changes(steps.into()));
    assert_eq!(world.git["web"], ending);
}

#[test]
fn f63_a_commit_that_is_applied_late_hides_nothing() {
    let version = |a: &str| json!({"a": a});
    let mut world = World::new(&[map("m", &version("first-value"))]);
    world.put(&applied(&version("first-value"), 1, &[]));
    for value in ["second-value", "third-value"] {
        world.git.insert("m".into(), map("m", &version(value)));
        world.fetch();
    }
    world.put(&applied(&version("second-value"), 2, &[]));
    world.put(&applied(&version("third-value"), 3, &[]));
    world.put(&applied(&version("second-value"), 3, &["a"]));
    assert_eq!((&world.git["m"]["data"], &*world.conflicts()), (&version("second-value"), ""));
}

#[test]
fn f62_a_text_that_the_applier_leaves_as_it_is_can_be_edited() {
    let mut world = World::new(&[map("m", &json!({"run": "ls ${HOME}"}))]);
    world.put(&applied(&json!({"run": "ls ${HOME}"}), 1, &[]));
    for script in ["ls -l ${HOME}", "cd ${WORK}"] {
        world.put(&applied(&json!({"run": script}), 1, &["run"]));
        assert_eq!((&world.git["m"]["data"]["run"], &*world.conflicts()), (&json!(script), ""), "{:?}", world.refused);
    }
}

#[test]
fn f61_a_reset_cancels_an_edit_only_after_the_commit_window() {
    for (delay, expected) in [(WINDOW / 2, "2"), (WINDOW * 2, "1")] {
        let mut world = World::new(&[map("m", &json!({"a": "1"}))]);
        world.put(&applied(&json!({"a": "1"}), 1, &[]));
        let step = |object: Value, seen| Step { id: id(&object), what: What::Put(Arc::new(object)), seen: Some(seen) };
        let edit = step(applied(&json!({"a": "2"}), 1, &["a"]), world.now);
        world.run(&Work::Changes(vec![edit, step(applied(&json!({"a": "1"}), 2, &[]), world.now + delay)]));
        assert_eq!((&world.git["m"]["data"]["a"], &*world.conflicts()), (&json!(expected), ""));
    }
}

#[test]
fn f37_a_scaling_to_or_from_zero_is_a_conflict_unless_an_autoscaler_targets_the_object() {
    let deployment = |replicas: u8| object("Deployment", &json!({"paused": true, "replicas": replicas}));
    let scaled = |replicas| owned(deployment(replicas), &[manager(FLUX, 1, &json!({"f:spec": {"f:paused": {}}}))]);
    for (stated, live) in [(3, 0), (0, 3)] {
        for (autoscaled, is_conflict) in [(vec![], true), (vec![("Deployment".to_owned(), "web".to_owned())], false)] {
            let mut world = World::agreed_on(&[deployment(stated)]);
            world.options.conflicts = Conflicts::KeepLive;
            world.autoscaled = Some(autoscaled);

            world.put(&scaled(live));
            assert_eq!(world.git["web"], deployment(stated));
            assert_eq!(world.conflicts().contains("who has changed spec.replicas"), is_conflict);

            world.put(&scaled(stated));
            assert_eq!((&world.git["web"], &*world.conflicts()), (&deployment(stated), ""));
        }
    }
}

#[test]
fn f50_an_object_that_deletes_itself_keeps_its_document() {
    for (spec, stays) in [(json!({"ttlSecondsAfterFinished": 0}), true), (json!({"other": 0}), false)] {
        let job = object("Release", &spec);
        let mut world = World::agreed_on(std::slice::from_ref(&job));
        world.prune(&job);
        assert_eq!((world.git.contains_key("web"), &*world.conflicts()), (stays, ""));
    }
}

#[test]
fn f37_a_hook_of_helm_gets_no_document() {
    for (name, key, is_written) in
        [("helm", "a", false), ("terraform", "helm.sh/hook", false), ("kubectl-edit", "a", true)]
    {
        let mut hook = map("m", &json!({"password": "canary-value"}));
        hook["metadata"]["annotations"][key] = json!("pre-install");
        let mut world = World::new(&[]);
        world.put(&owned(hook, &[manager(name, 1, &json!({"f:data": {"f:password": {}}}))]));
        assert_eq!(world.git.contains_key("m"), is_written, "{name}");
    }
}

#[test]
fn f37_a_restored_object_of_an_applier_gets_no_document() {
    for (keys, key, is_written) in [
        ("labels", "kustomize.toolkit.fluxcd.io/name", false),
        ("annotations", "argocd.argoproj.io/tracking-id", false),
        ("annotations", "argocd.argoproj.io/hook", false),
        ("labels", "app", true),
    ] {
        let mut restored = map("m", &json!({"password": "canary-value"}));
        restored["metadata"][keys][key] = json!("other");
        let mut world = World::new(&[]);
        let restored = owned(restored, &[manager("kubectl-create", 1, &json!({"f:data": {"f:password": {}}}))]);
        world.put(&restored);
        assert_eq!(world.git.contains_key("m"), is_written, "{key}");
    }
}

#[test]
fn f63_an_added_label_is_not_written_and_hides_its_value_nowhere_else() {
    for (keys, stated, expected) in
        [("labels", None, "production"), ("labels", Some("changeme"), "test"), ("annotations", None, "test")]
    {
        let mut document = map("m", &json!({"mode": "test"}));
        if let Some(value) = stated {
            document["metadata"][keys]["env"] = json!(value);
        }
        let mut world = World::new(std::slice::from_ref(&document));
        for (mode, by) in [("test", FLUX), ("production", "kubectl-edit")] {
            let mut live = map("m", &json!({"mode": mode}));
            live["metadata"][keys]["env"] = json!("production");
            let added = manager(FLUX, 1, &json!({"f:metadata": {format!("f:{keys}"): {"f:env": {}}}}));
            world.put(&owned(live, &[added, manager(by, 1, &json!({"f:data": {"f:mode": {}}}))]));
        }
        document["data"]["mode"] = json!(expected);
        assert_eq!((&world.git["m"], world.conflicts().is_empty()), (&document, expected != "test"), "{keys}");
    }
}

#[test]
fn f63_what_is_added_to_the_placement_of_pods_hides_its_value_nowhere_else() {
    for (field, stated, applied, is_free) in [
        ("nodeSelector", json!({"os": "linux"}), json!({"os": "linux", "pool": "production"}), true),
        ("nodeSelector", json!({"pool": "changeme"}), json!({"pool": "production"}), false),
        ("tolerations", json!([{"value": "spot"}]), json!([{"value": "spot"}, {"value": "production"}]), true),
        ("affinity", json!({"a": "b"}), json!({"a": "b", "c": {"values": ["production"]}}), true),
        ("other", json!({"os": "linux"}), json!({"os": "linux", "pool": "production"}), false),
    ] {
        let workload = |placement: &Value, mode: &str| object("Deployment", &json!({field: placement, "mode": mode}));
        let mut world = World::new(&[workload(&stated, "test")]);
        let keys: Value =
            applied.as_object().into_iter().flatten().map(|(key, _)| (format!("f:{key}"), json!({}))).collect();
        let added = manager(FLUX, 1, &json!({"f:spec": {format!("f:{field}"): keys}}));
        for (mode, by) in [("test", FLUX), ("production", "kubectl-edit")] {
            world.put(&owned(
                workload(&applied, mode),
                &[added.clone(), manager(by, 1, &json!({"f:spec": {"f:mode": {}}}))],
            ));
        }
        let expected = workload(&stated, if is_free { "production" } else { "test" });
        assert_eq!(world.git.values().collect::<Vec<_>>(), [&expected], "{field}: {stated}");
    }
}

#[test]
fn f63_only_the_replicas_are_free_again_when_applier_and_document_agree() {
    for (field, applied, expected) in
        [("replicas", [2, 3, 2], 4), ("replicas", [2, 3, 3], 2), ("minReadySeconds", [2, 3, 2], 2)]
    {
        let deployment = |value: u8| object("Deployment", &json!({field: value}));
        let fields = json!({"f:spec": {format!("f:{field}"): {}}});
        let mut world = World::new(&[deployment(2)]);
        for (second, value) in (1..).zip(applied) {
            world.put(&owned(deployment(value), &[manager(FLUX, second, &fields)]));
            world.restart();
        }
        world.put(&owned(deployment(4), &[manager("kubectl-edit", 9, &fields)]));
        assert_eq!(
            (&world.git["web"], world.conflicts().is_empty()),
            (&deployment(expected), expected == 4),
            "{field}"
        );
    }
}

//! Only the changes of people are written.

use nsclass_shared::{api::Conflicts, names::FIELD_MANAGER};
use serde_json::{Value, json};

use super::{
    rules::{object, owned},
    world::{FLUX, World, id, manager, map},
};

fn settings(level: &str) -> Value {
    map("settings", &json!({ "level": level }))
}

fn set_by(name: &str, level: &str) -> Value {
    owned(settings(level), &[manager(name, 1, &json!({ "f:data": { "f:level": {} } }))])
}

#[test]
fn f37_only_the_commands_that_name_their_change_and_the_listed_managers_are_people() {
    let people = [
        "kubectl-edit",
        "kubectl-patch",
        "kubectl-set",
        "kubectl-label",
        "kubectl-annotate",
        "nsclass",
        "dashboard",
        "oc",
    ];
    let silent =
        [FLUX, FIELD_MANAGER, "helm", "Reloader", "kube-controller-manager", "kubectl-pipeline", "on-both-lists"];
    let reported = ["kubectl", "kubectl.exe", "kubectl-replace", "kubectl-1.34", "k9s", "sleeper", "nsclass-tests"];
    for name in people.iter().chain(&silent).chain(&reported) {
        let mut world = World::agreed_on(&[settings("info")]);
        world.options.conflicts = Conflicts::KeepLive;
        world.options.managers.people = ["dashboard", "oc", "on-both-lists", FLUX].map(String::from).into();
        world.options.managers.ignored = ["kubectl-pipeline", "on-both-lists"].map(String::from).into();

        world.put(&set_by(name, "debug"));

        assert_eq!(world.git["settings"], settings(if people.contains(name) { "debug" } else { "info" }), "{name}");
        assert_eq!(world.conflicts(), "", "{name}");
        assert_eq!(world.not_written.len(), usize::from(reported.contains(name)), "{name}");
    }
}

#[test]
fn f37_a_scaling_counts_for_kubectl_oc_and_k9s_with_any_version() {
    let clients = ["kubectl", "kubectl.exe", "kubectl1.34.3", "kubectl-v1.34.exe", "oc", "oc_4.15", "k9s", "k9s.exe"];
    let others = ["kubectl-argo-rollouts", "ocean", "k9s-", "night-scaler"];
    let deployment = |replicas: u8| object("Deployment", &json!({ "replicas": replicas }));
    for name in clients.iter().chain(&others) {
        let entry = json!({ "manager": name, "subresource": "scale", "fieldsV1": { "f:spec": { "f:replicas": {} } } });
        let mut world = World::agreed_on(&[deployment(2)]);

        world.put(&owned(deployment(5), &[entry]));

        assert_eq!(world.git["web"], deployment(if clients.contains(name) { 5 } else { 2 }), "{name}");
    }
}

#[test]
fn f37_each_object_that_a_command_has_changed_is_named() {
    let maps = |level: &str| (10..40).map(|number| map(&format!("m{number}"), &json!({ "level": level }))).collect();
    let [documents, changed]: [Vec<Value>; 2] = ["info", "debug"].map(maps);
    let applied = [manager("kubectl-client-side-apply", 1, &json!({ "f:data": { "f:level": {} } }))];
    let mut world = World::new(&documents);

    world.list_maps(&changed.into_iter().map(|live| owned(live, &applied)).collect::<Vec<_>>());

    let said = world.not_written.concat();
    assert!(documents.iter().all(|document| said.contains(&id(document).to_string())), "{said}");
}

#[test]
fn f37_an_unknown_manager_is_reported_and_its_earlier_edits_are_not_written_later() {
    let mut world = World::agreed_on(&[settings("info")]);
    world.put(&set_by("dashboard", "trace"));
    world.put(&set_by("dashboard", "trace"));
    insta::assert_snapshot!(world.not_written.join("\n"), @r#"the field manager "dashboard" has changed configmaps pay/settings, and the change is not written to Git, because it is not known as a person. If people use it, add it to spec.personManagers, and commit its earlier edits by hand. If it is a tool, add it to spec.ignoreManagers"#);

    world.options.managers.people = vec!["dashboard".into()];
    world.list_maps(&[set_by("dashboard", "trace")]);
    assert_eq!(world.git["settings"], settings("info"));

    // After the remedy, its edits are written.
    world.git.insert("settings".into(), settings("trace"));
    world.list_maps(&[set_by("dashboard", "trace")]);
    world.put(&set_by("dashboard", "warn"));
    assert_eq!(world.git["settings"], settings("warn"));
}

#[test]
fn f37_what_admission_adds_to_a_list_during_the_write_of_another_manager_is_never_committed() {
    // `args` has no keys. Write-back tells tolerations apart by their key, but Kubernetes does not.
    for (field, own, added, edit) in [
        ("args", json!("--serve"), json!("--token=canary-token"), json!("--verbose")),
        ("tolerations", json!({ "key": "spot" }), json!({ "key": "canary-token" }), json!({ "key": "gpu" })),
    ] {
        let owner = |second| manager("kubectl-edit", second, &json!({ "f:spec": { format!("f:{field}"): {} } }));
        // The label comes in the same second as the object.
        let label_write = manager("kubectl-label", 1, &json!({ "f:metadata": { "f:labels": { "f:team": {} } } }));
        let labelled = |items: Value| {
            let mut object = object("Release", &json!({ field: items }));
            object["metadata"]["labels"] = json!({ "team": "pay" });
            object
        };
        let document = object("Release", &json!({ field: [own] }));
        let mut world = World::new(std::slice::from_ref(&document));
        world.put(&owned(document, &[owner(1)]));
        world.restart();

        world.put(&owned(labelled(json!([own, added])), &[owner(1), label_write.clone()]));
        assert_eq!(world.git["web"], labelled(json!([own])), "{field}");
        assert!(world.notes.concat().contains("admission has added"), "{field}: {:?}", world.notes);

        world.put(&owned(labelled(json!([own, added, edit])), &[owner(2), label_write]));
        assert!(!world.git["web"].to_string().contains("canary"), "{field}: {}", world.git["web"]);
    }
}

#[test]
fn f37_a_list_is_written_if_its_owner_has_written_too_or_nobody_else_has() {
    let release = |args: &[&str]| object("Release", &json!({ "args": args }));
    let owner = |second| manager("kubectl-edit", second, &json!({ "f:spec": { "f:args": {} } }));
    let other = manager("kubectl-label", 2, &json!({ "f:metadata": { "f:labels": {} } }));
    for managers in [vec![owner(2), other], vec![owner(1)]] {
        let mut world = World::new(&[release(&["a"])]);
        world.put(&owned(release(&["a"]), &[owner(1)]));

        world.put(&owned(release(&["a", "b"]), &managers));

        assert_eq!(world.git["web"], release(&["a", "b"]), "{managers:?}");
    }
}

#[test]
fn f37_a_stored_state_without_the_writes_of_managers_loses_no_edit() {
    let mut world = World::new(&[settings("info")]);
    world.put(&set_by("kubectl-edit", "info"));
    world.agreed.update(&id(&settings("info")), |record| record.writes.clear());
    world.restart();

    world.list_maps(&[set_by("kubectl-edit", "debug")]);

    assert_eq!(world.git["settings"], settings("debug"));
}

#[test]
fn f37_the_edit_of_an_object_without_managed_fields_is_reported_and_not_written() {
    let empty = map("settings", &json!({}));
    for (document, live) in [(&empty, &settings("info")), (&settings("info"), &empty)] {
        let mut world = World::new(std::slice::from_ref(document));
        for version in [document, live, live] {
            world.put(&owned(version.clone(), &[]));
        }

        assert_eq!(world.git["settings"], *document);
        assert_eq!(world.not_written.len(), 1, "{:?}", world.not_written);
    }
}

#[test]
fn f39_a_secret_that_a_tool_changes_twice_in_a_second_is_not_encrypted_again() {
    for (name, is_written) in
        [("rotator", false), ("kube-controller-manager", false), ("kubectl", false), ("kubectl-edit", true)]
    {
        let secret = |password: &str| {
            let mut secret = map("db", &json!({ "password": password }));
            secret["kind"] = json!("Secret");
            secret
        };
        let live =
            |name, password| owned(secret(password), &[manager(name, 1, &json!({ "f:data": { "f:password": {} } }))]);
        let mut document = secret("ENC[1]");
        document["sops"] = json!({ "mac": "1", "nsclass": "u@1 for age1" });
        let mut world = World::new(&[document]);
        world.put(&live("rotator", "b25l"));

        world.put(&live(name, "dHdv"));

        // This world has no recipients, so a Secret that is to be written is refused.
        assert_eq!(world.refused.len(), usize::from(is_written), "{name}: {:?}", world.refused);
    }
}

#[test]
fn f37_a_new_document_lacks_the_annotations_of_tools() {
    let mut live = set_by("kubectl-create", "info");
    live["metadata"]["annotations"] = json!({ "scanned": "today" });
    let scanner = manager("scanner", 2, &json!({ "f:metadata": { "f:annotations": { ".": {}, "f:scanned": {} } } }));
    live["metadata"]["managedFields"].as_array_mut().unwrap().push(scanner);
    live["metadata"]["managedFields"][1]["operation"] = json!("Update");
    let mut world = World::new(&[]);

    world.put(&live);

    assert_eq!((&world.git["settings"], &*world.conflicts()), (&settings("info"), ""));
}

#[test]
fn f37_a_persons_edit_of_a_list_does_not_commit_what_a_controller_has_put_into_it() {
    let release = |args: &[&str]| object("Release", &json!({ "args": args }));
    let set_by = |name, args| owned(release(args), &[manager(name, 1, &json!({ "f:spec": { "f:args": {} } }))]);
    let mut world = World::agreed_on(&[release(&["serve"])]);
    world.put(&set_by("rollouts-controller", &["serve", "canary"]));

    world.put(&set_by("kubectl-edit", &["serve", "canary", "verbose"]));

    assert_eq!(world.git["web"], release(&["serve"]));
    assert!(world.conflicts().contains("spec.args"), "{}", world.conflicts());
}

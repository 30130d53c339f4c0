use nsclass_shared::api::Conflicts;
use serde_json::{Value, json};

use super::world::{FLUX, World, id, manager, map};
use crate::{
    merge::{Records, ignore::Pattern},
    store::lines,
};

/// A Deployment. `env` is like `A=1 B=2`.
fn web(image: &str, env: &str) -> Value {
    let env = env.split(' ').filter_map(|pair| pair.split_once('='));
    let env: Value = env.map(|(name, value)| json!({"name": name, "value": value})).collect();
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "pay"},
        "spec": {"template": {"spec": {"containers": [{"name": "web", "image": image, "env": env}]}}},
    })
}

/// The world after a commit and a live change.
fn merged(agreed: &Value, git: Value, live: &Value) -> World {
    let mut world = World::agreed_on(std::slice::from_ref(agreed));
    world.git.insert(id(&git).name.to_string(), git);
    world.restart();
    world.put(live);
    world
}

#[test]
fn f57_items_of_a_list_are_merged_by_name() {
    for (git, live, result) in [
        ("A=2 B=1", "A=1 B=3", "A=2 B=3"),
        ("A=1 B=1 C=1", "D=1 A=1 B=1", "D=1 A=1 B=1 C=1"),
        ("B=1", "A=1 C=1 B=1", "C=1 B=1"),
        ("A=2 B=1", "A=1", "A=2"),
        ("A=2 B=1", "B=1 A=1", "B=1 A=2"),
        ("B=1 A=1", "A=3 B=1", "B=1 A=3"),
        ("A=1 A=2 B=1", "A=1 B=1", "A=1 A=2 B=1"),
    ] {
        let world = merged(&web("web:1", "A=1 B=1"), web("web:2", git), &web("web:1", live));
        assert_eq!((&world.git["web"], &*world.conflicts()), (&web("web:2", result), ""), "{git} and {live}");
    }
}

#[test]
fn f57_a_conflict_names_the_field_and_lasts_until_both_agree() {
    let live = web("web:3", "A=2");
    let mut world = merged(&web("web:1", "A=1"), web("web:2", "A=1"), &live);
    world.restart();
    world.put(&live);
    assert_eq!(world.git["web"], web("web:2", "A=2"));
    insta::assert_snapshot!(world.conflicts(), @"1 object is in conflict. deployments.apps pay/web: Git and the live object disagree on spec.template.spec.containers[name=web].image; apply the folder, undo the live change, or commit the live value");
    world.put(&web("web:2", "A=2"));
    world.put(&web("web:4", "A=2"));
    assert_eq!((&world.git["web"], &*world.conflicts()), (&web("web:4", "A=2"), ""));
}

#[test]
fn f57_keep_live_writes_only_the_fields_in_conflict() {
    let live = web("web:3", "A=1");
    let mut world = merged(&web("web:1", "A=1"), web("web:2", "A=2"), &live);
    world.options.conflicts = Conflicts::KeepLive;
    world.put(&live);
    assert_eq!((&world.git["web"], &*world.conflicts()), (&web("web:3", "A=2"), ""));
}

#[test]
fn f57_an_item_that_one_side_removed_and_the_other_changed_is_a_conflict() {
    for (git, live) in [("B=1", "A=2 B=1"), ("A=2 B=1", "B=1")] {
        let world = merged(&web("web:1", "A=1 B=1"), web("web:1", git), &web("web:1", live));
        assert_eq!(world.git["web"], web("web:1", git));
        assert!(world.conflicts().contains("env[name=A];"), "{}", world.conflicts());
    }
}

#[test]
fn f57_without_a_state_new_objects_are_written_and_differences_are_conflicts() {
    let old = map("old", &json!({"a": "1", "b": "1"}));
    let new = map("new", &json!({"a": "1"}));
    let mut world = World::new(std::slice::from_ref(&old));
    world.list_maps(&[map("old", &json!({"a": "2", "c": "1"})), new.clone()]);
    assert_eq!((&world.git["old"], &world.git["new"]), (&old, &new));
    assert!(world.conflicts().contains("data.a, data.b, data.c;"), "{}", world.conflicts());
}

#[test]
fn f57_a_push_that_was_interrupted_is_repeated_only_if_the_branch_has_not_moved() {
    let old = web("web:1", "A=1");
    let new = web("web:2", "A=1");
    for (parent, result) in [("tip", &new), ("before the push and its revert", &old)] {
        let mut world = World::agreed_on(std::slice::from_ref(&old));
        world.agreed.records = world.agreed.before_push([&id(&old)].into_iter(), parent);
        world.restart();
        world.put(&new);
        assert_eq!((&world.git["web"], world.conflicts().is_empty()), (result, *result == new));
    }
}

#[test]
fn f57_the_state_of_10_000_objects_fits_into_api_objects_and_has_no_values() {
    let object = web("web:1", "PASSWORD=sesame");
    let record = World::agreed_on(std::slice::from_ref(&object)).agreed.records[&id(&object)].clone();
    let all: Records = (0..10_000).map(|at| (id(&map(&format!("n{at}"), &json!({}))), record.clone())).collect();
    let mut read = Records::default();
    for part in lines::encode(&Records::default(), &all, true) {
        assert!(part.len() < 1 << 20 && !part.contains("sesame") && !part.contains("PASSWORD"));
        lines::decode(&mut read, &part).unwrap();
    }
    assert!(read == all);
    let fewer = all.remove(all.keys().next().unwrap());
    assert_eq!(lines::encode(&all, &fewer, false), ["[\"\",\"configmaps\",\"pay\",\"n0\",null]\n"]);
}

#[test]
fn f37_a_default_is_stated_when_a_change_ends_it() {
    let service = |port: Value| json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web", "namespace": "pay"}, "spec": {"ports": [port]}});
    let mut world = World::new(&[service(json!({"name": "http", "port": 80}))]);
    for port in [80, 81] {
        world.put(&service(json!({"name": "http", "port": port, "targetPort": 80, "protocol": "TCP"})));
    }
    assert_eq!(world.git["web"], service(json!({"name": "http", "port": 81, "targetPort": 80})));
}

#[test]
fn f37_a_new_document_never_gets_the_replicas_of_an_autoscaler() {
    let mut world = World::new(&[]);
    for image in ["web:1", "web:2", "web:3"] {
        let mut live = web(image, "A=1");
        live["spec"]["replicas"] = json!(5);
        live["metadata"]["managedFields"] =
            json!(
                [("kube-controller-manager", "f:replicas"), ("kubectl-edit", "f:template")]
                    .map(|(name, field)| manager(name, 1, &json!({"f:spec": {field: {}}})))
            );
        world.put(&live);
        assert_eq!((&world.git["web"], &*world.conflicts()), (&web(image, "A=1"), ""));
    }
}

#[test]
fn f37_without_a_state_fields_of_an_applier_or_the_server_are_no_conflict() {
    let document = map("one", &json!({"a": "2"}));
    let mut world = World::new(std::slice::from_ref(&document));
    let mut live = map("one", &json!({"a": "1", "injected": "1"}));
    live["metadata"]["managedFields"] = json!([manager(FLUX, 1, &json!({"f:data": {"f:a": {}}}))]);
    world.list_maps(&[live]);
    assert_eq!((&world.git["one"], &*world.conflicts()), (&document, ""));
}

#[test]
fn f37_a_change_inside_of_a_default_that_an_applier_owns_is_written() {
    let mut world = World::new(&[web("web:1", "A=1")]);
    let owns = |name, fields: &Value| {
        manager(name, 1, &json!({"f:spec": {"f:template": {"f:spec": {"f:securityContext": fields}}}}))
    };
    for (context, fields) in [(json!({}), json!({})), (json!({"runAsUser": 7}), json!({"f:runAsUser": {}}))] {
        let mut live = web("web:1", "A=1");
        live["spec"]["template"]["spec"]["securityContext"] = context;
        live["metadata"]["managedFields"] =
            json!([owns("argocd-controller", &json!({})), owns("kubectl-edit", &fields)]);
        world.put(&live);
    }
    assert_eq!(world.git["web"]["spec"]["template"]["spec"]["securityContext"], json!({"runAsUser": 7}));
}

#[test]
fn f37_ignored_fields_keep_what_the_document_states() {
    let mut world = World::new(&[web("web:1", "A=1 B=1")]);
    let paths = [
        "spec.template.spec.containers[*].env[name=A]",
        "spec.template.spec.containers[name=web].image",
        r#"metadata.labels["example.com/build"]"#,
    ];
    world.options.fields = paths.map(|path| Pattern::parse(path).unwrap()).into();
    world.put(&web("web:2", "A=2 B=1"));
    let mut live = web("web:3", "B=2");
    live["metadata"]["labels"] = json!({"example.com/build": "7"});
    world.put(&live);
    assert_eq!((&world.git["web"], &*world.conflicts()), (&web("web:1", "A=1 B=2"), ""));
}

#[test]
fn f37_objects_of_controllers_classes_helm_and_appliers_get_no_document() {
    for (key, value, documents) in [
        ("ownerReferences", json!([{"controller": true}]), 0),
        ("ownerReferences", json!([{"uid": "1"}]), 1),
        ("labels", json!({"nsclass.io/managed": "true"}), 0),
        ("labels", json!({"app.kubernetes.io/managed-by": "Helm"}), 0),
        ("annotations", json!({"meta.helm.sh/release-name": "web"}), 0),
        ("managedFields", json!([manager("argocd-controller", 1, &json!({"f:data": {}}))]), 0),
    ] {
        let mut world = World::new(&[]);
        let mut live = map("one", &json!({"a": "1"}));
        live["metadata"][key] = value;
        world.put(&live);
        assert_eq!(world.git.len(), documents, "{live}");
    }
}

#[test]
fn f39_an_encrypted_document_that_a_person_changed_is_not_replaced() {
    let secret = |password: &str, writer: &str| {
        let mut secret = map("db", &json!({"password": password}));
        secret["kind"] = json!("Secret");
        secret["metadata"]["managedFields"] = json!([manager(writer, 1, &json!({"f:data": {"f:password": {}}}))]);
        secret
    };
    let mut document = secret("ENC[1]", "");
    document["sops"] = json!({"mac": "1", "nsclass": "u@1 for age1"});
    let mut world = World::new(&[document]);
    world.put(&secret("b25l", FLUX));
    world.git.get_mut("db").unwrap()["data"]["password"] = json!("ENC[2]");
    world.put(&secret("b25l", FLUX));
    assert_eq!((world.refused.len(), &*world.conflicts()), (0, ""));
    world.put(&secret("dHdv", "kubectl-edit"));
    assert!(world.refused.is_empty() && world.conflicts().contains("encrypted"), "{:?}", world.refused);
}

#[test]
fn f42_the_value_of_a_variable_is_not_written() {
    let mut world = World::new(&[web("web:1", "A=${PASSWORD} B=1")]);
    world.put(&web("web:1", "A=opens-sesame B=1"));
    world.put(&web("web:1", "A=opens-sesame B=2"));
    assert_eq!(world.git["web"], web("web:1", "A=${PASSWORD} B=2"));
    world.put(&web("web:1", "A=opens-sesame B=opens-sesame"));
    assert_eq!(
        (&world.git["web"], world.refused.len() + world.agreed.conflicts.size()),
        (&web("web:1", "A=${PASSWORD} B=2"), 1)
    );
}

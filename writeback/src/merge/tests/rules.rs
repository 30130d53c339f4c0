//! Who has made a change, what is true now, and what must stay hidden.

use std::sync::Arc;

use nsclass_shared::api::Conflicts;
use serde_json::{Value, json};

use super::world::{FLUX, World, id, manager, map};
use crate::change::{
    Prune, What,
    batch::{Step, Work},
};

pub(super) fn object(kind: &str, spec: &Value) -> Value {
    let version =
        [("Deployment", "apps/v1"), ("Release", "example.com/v1")].into_iter().find(|(known, _)| *known == kind);
    let metadata = json!({"name": "web", "namespace": "pay"});
    json!({"apiVersion": version.map_or("v1", |(_, version)| version), "kind": kind, "metadata": metadata, "spec": spec})
}

pub(super) fn pod(container: &Value) -> Value {
    let mut container = container.clone();
    container["name"] = json!("web");
    object("Deployment", &json!({"template": {"spec": {"containers": [container]}}}))
}

pub(super) fn owned(mut object: Value, managers: &[Value]) -> Value {
    object["metadata"]["managedFields"] = json!(managers);
    object
}

fn change(object: &Value, exists: bool) -> Work {
    let what = if exists { What::Put(Arc::new(object.clone())) } else { What::Delete };
    Work::Changes(vec![Step { id: id(object), what, seen: None }])
}

#[test]
fn f61_what_a_later_change_has_undone_is_dropped() {
    let version = |a: &str, b: &str, applied| {
        let fields = [(FLUX, applied, "f:c"), ("kubectl-edit", 1, "f:a"), ("kubectl-edit", 1, "f:b")];
        let managers = fields.map(|(name, time, key)| manager(name, time, &json!({"f:data": {key: {}}})));
        owned(map("m", &json!({"a": a, "b": b})), &managers)
    };
    let mut world = World::new(&[map("m", &json!({"a": "1", "b": "1"}))]);
    world.put(&version("1", "1", 1));
    world.run_before(&change(&version("2", "2", 1), true), &[change(&version("1", "2", 5), true)]);
    assert_eq!(world.git["m"]["data"], json!({"a": "1", "b": "2"}));
    assert_eq!(
        world.notes,
        ["warning: configmaps pay/m: the change of data.a is not written, because an applier has undone it"]
    );
    world.run_before(&change(&version("1", "2", 5), false), &[change(&version("1", "2", 9), true)]);
    assert!(world.notes.last().is_some_and(|note| note.ends_with("because it exists again")), "{:?}", world.notes);
    let new = map("new", &json!({}));
    world.run_before(&change(&new, true), &[change(&new, false)]);
    assert_eq!((world.git.keys().collect::<Vec<_>>(), &*world.conflicts()), (vec![&"m".to_owned()], ""));
}

#[test]
fn f37_what_no_manager_owns_is_not_written() {
    let own = json!({"f:spec": {"f:template": {"f:spec": {"f:containers": {r#"k:{"name":"web"}"#: {"f:name": {}, "f:image": {}}}}}}});
    let mut live = owned(
        pod(&json!({"image": "web:2", "env": [{"name": "KEY", "value": "x"}]})),
        &[manager("kubectl-edit", 1, &own)],
    );
    live["spec"]["template"]["spec"]["containers"]
        .as_array_mut()
        .unwrap()
        .push(json!({"name": "agent", "image": "a:1"}));
    for mut world in [World::agreed_on(&[pod(&json!({"image": "web:1"}))]), World::new(&[])] {
        for image in ["web:2", "web:3"] {
            live["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
            world.put(&live);
            assert_eq!((&world.git["web"], &*world.conflicts()), (&pod(&json!({"image": image})), ""));
        }
    }
}

#[test]
fn f37_replicas_are_written_only_if_a_person_owns_them_and_no_autoscaler_sets_them() {
    let scaled = Some(vec![("Deployment".to_owned(), "web".to_owned())]);
    for (field, autoscaled, is_written, is_reported) in [
        ("f:replicas", Some(vec![]), true, false),
        ("f:replicas", scaled.clone(), false, false),
        ("f:replicas", None, false, true),
        ("f:paused", scaled, false, false),
        ("f:paused", Some(vec![]), false, true),
    ] {
        let mut world = World::agreed_on(&[object("Deployment", &json!({"paused": true}))]);
        let managers = [manager("kubectl-edit", 1, &json!({"f:spec": {field: {}}}))];
        world.autoscaled = autoscaled;
        for _ in 0..2 {
            world.put(&owned(object("Deployment", &json!({"paused": true, "replicas": 3})), &managers));
            let found = (world.git["web"]["spec"]["replicas"] == 3, world.conflicts().contains("spec.replicas"));
            assert_eq!(found, (is_written, is_reported), "{field} {:?}", world.autoscaled);
            world.restart();
        }
    }
}

#[test]
fn f37_a_chosen_node_port_is_written_and_an_allocated_one_is_not() {
    let service = |ports: Value| object("Service", &json!({"type": "NodePort", "ports": ports}));
    let own = json!({"f:spec": {"f:type": {}, "f:ports": {r#"k:{"port":80}"#: {"f:port": {}, "f:nodePort": {}}, r#"k:{"port":81}"#: {"f:port": {}}}}});
    let live = service(json!([{"port": 80, "nodePort": 30080}, {"port": 81, "nodePort": 31234}]));
    for mut world in [World::agreed_on(&[service(json!([{"port": 80}, {"port": 81}]))]), World::new(&[])] {
        world.put(&owned(live.clone(), &[manager("kubectl-edit", 1, &own)]));
        assert_eq!(world.git["web"], service(json!([{"port": 80, "nodePort": 30080}, {"port": 81}])));
    }
}

#[test]
fn f37_empty_values_and_null_are_written_and_removed() {
    let forms = [
        json!({}),
        json!({"x": null}),
        json!({"x": []}),
        json!({"x": {}}),
        json!({"x": {"on": true}}),
        json!({"x": [1]}),
    ];
    for (old, new) in forms.iter().flat_map(|old| forms.iter().map(move |new| (old, new))) {
        let [old, new] = [old, new].map(|values| object("Release", &json!({"chart": "db", "values": values})));
        let mut world = World::agreed_on(std::slice::from_ref(&old));
        for live in [&new, &old] {
            world.put(live);
            if world.notes.pop().is_some_and(|note| note.contains("removed by hand")) {
                assert_eq!(
                    [&world.git["web"], live].map(|object| object["spec"]["values"].to_string()),
                    [r#"{"x":null}"#, "{}"]
                );
                break;
            }
            assert_eq!((&world.git["web"], &*world.conflicts()), (live, ""), "{old} {new} {:?}", world.refused);
        }
    }
}

#[test]
fn f57_a_null_in_place_of_an_appliers_structure_is_a_removal() {
    let applied = [manager(FLUX, 1, &json!({"f:spec": {"f:probe": {}}}))];
    let release = |probe: &Value| object("Release", &json!({"probe": probe}));
    let probe = json!({"on": true});
    for (conflicts, expected) in [(Conflicts::KeepGit, &probe), (Conflicts::KeepLive, &Value::Null)] {
        let mut world = World::new(&[release(&probe)]);
        world.options.conflicts = conflicts;
        world.put(&owned(release(&probe), &applied));

        world.put(&owned(release(&Value::Null), &applied));

        assert_eq!(world.git["web"], release(expected));
        assert_eq!(world.conflicts().is_empty(), expected.is_null());
    }
}

#[test]
fn f37_the_service_account_default_gets_a_document_once_it_is_changed() {
    let mut account =
        json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default", "namespace": "pay"}});
    let mut world = World::new(&[]);
    world.put(&account);
    assert!(world.git.is_empty());
    account["automountServiceAccountToken"] = json!(false);
    world.put(&owned(account.clone(), &[manager("kubectl-edit", 1, &json!({"f:automountServiceAccountToken": {}}))]));
    assert_eq!(world.git["default"], account);
}

#[test]
fn f57_a_removal_that_a_commit_explains_does_not_undo_its_revert() {
    let [both, one] = [json!({"a": "1", "b": "1"}), json!({"a": "1"})].map(|data| map("m", &data));
    let mut world = World::agreed_on(std::slice::from_ref(&both));
    world.options.conflicts = Conflicts::KeepLive;
    for document in [&one, &both] {
        world.git.insert("m".into(), document.clone());
        world.put(&both);
        world.restart();
    }
    world.put(&one);
    assert!(world.git["m"] == both && world.conflicts().contains("data.b"));
    world.put(&both);
    assert_eq!(world.conflicts(), "");
}

#[test]
fn f57_the_first_change_after_a_document_has_moved_in_is_written() {
    let applied = manager(FLUX, 1, &json!({"f:data": {"f:b": {}}}));
    let version = |a: &str| {
        owned(
            map("m", &json!({"a": a, "b": "1"})),
            &[applied.clone(), manager("kubectl-edit", 1, &json!({"f:data": {"f:a": {}}}))],
        )
    };
    let mut world = World::new(&[]);
    world.list_maps(&[version("1")]);
    assert!(world.git.is_empty());
    world.git.insert("m".into(), map("m", &json!({"a": "1", "b": "1"})));
    world.put(&version("2"));
    assert_eq!((&world.git["m"]["data"]["a"], &*world.conflicts()), (&json!("2"), ""));
}

#[test]
fn f62_a_value_is_not_written_where_a_variable_was() {
    let env = |value: &str| json!({"env": [{"name": "PW", "value": value}, {"name": "A", "value": "1"}]});
    let without = json!({"env": [{"name": "A", "value": "1"}]});
    for (hidden, then, undone, allowed) in [
        (
            env("${PW}"),
            without.clone(),
            env("canary"),
            json!({"env": [{"name": "B", "value": "2"}, {"name": "A", "value": "1"}]}),
        ),
        (env("${PW}"), env("literal"), env("canary"), env("another")),
        (
            json!({"args": ["-p=${PW}", "-h=${H}"]}),
            json!({"args": ["-h=${H}"]}),
            json!({"args": ["-p=canary", "-h=${H}"]}),
            json!({"args": ["-h=${H}"], "tty": true}),
        ),
        (
            json!({"env": [{"name": "${N}", "value": "${PW}"}]}),
            json!({}),
            json!({"env": [{"name": "n", "value": "canary"}]}),
            json!({"tty": true}),
        ),
    ] {
        let live = serde_json::from_str(&hidden.to_string().replace("${PW}", "canary").replace("${N}", "n")).unwrap();
        let mut world = World::new(&[pod(&hidden)]);
        world.options.conflicts = Conflicts::KeepLive;
        world.put(&pod(&live));
        world.git.insert("web".into(), pod(&then));
        world.put(&pod(&then));
        world.restart();
        world.put(&pod(&undone));
        let said = world.conflicts();
        assert_eq!(world.git["web"], pod(&then));
        assert!(said.contains("had a variable") && !said.contains("commit") && !said.contains("canary"), "{said}");
        world.put(&pod(&allowed));
        assert_eq!((&world.git["web"], &*world.conflicts()), (&pod(&allowed), ""));
    }
}

#[test]
fn f62_what_was_hidden_outlives_document_and_object() {
    let mut encrypted = map("m", &json!({"pw": "ENC[AES256_GCM,data:AAAA]"}));
    encrypted["sops"] = json!({"mac": "ENC[AES256_GCM,data:AAAA]"});
    for document in [map("m", &json!({"pw": "a${PW}"})), encrypted] {
        let mut world = World::new(&[document]);
        world.prune = Prune::Always;
        world.put(&map("m", &json!({"pw": "ab"})));
        world.delete(&map("m", &json!({})));
        world.restart();
        for _ in 0..2 {
            world.list_maps(&[map("m", &json!({"pw": "rotated"}))]);
            assert!(world.git.is_empty() && world.conflicts().contains("data.pw had a variable"), "{:?}", world.git);
        }
    }
}

#[test]
fn f62_a_decrypted_value_is_not_written_under_another_key() {
    let mut encrypted = map("m", &json!({"pw": "ENC[AES256_GCM,data:AAAA]"}));
    encrypted["sops"] = json!({"mac": "ENC[AES256_GCM,data:AAAA]"});
    let mut world = World::new(&[encrypted]);
    world.prune = Prune::Always;
    world.put(&map("m", &json!({"pw": "canary"})));
    world.delete(&map("m", &json!({})));

    world.put(&map("m", &json!({"previous": "canary"})));
    assert!(world.git.is_empty(), "{:?}", world.git);
    assert!(world.conflicts().contains("data.previous"), "{}", world.conflicts());
}

#[test]
fn f62_a_hidden_value_is_found_anywhere_in_its_object() {
    for is_deleted in [false, true] {
        let mut world = World::new(&[map("m", &json!({"url": "db://${PW}@${HOST}", "host": "example"}))]);
        world.put(&map("m", &json!({"url": "db://canary@example", "host": "example"})));
        let mut data = json!({"url": "db://rotated@example", "host": "example", "other": "www.example"});
        world.put(&map("m", &data));
        assert_eq!(world.git["m"]["data"]["other"], "www.example");
        if is_deleted {
            world.prune(&map("m", &data));
            data = json!({});
        }
        data["previous"] = json!("was canary.");
        world.restart();
        world.put(&map("m", &data));
        assert!(!json!(world.git).to_string().contains("canary") && world.conflicts().contains("data.previous"));
    }
}

#[test]
fn f62_a_key_with_a_variable_is_no_conflict_and_its_live_name_is_never_written() {
    for conflicts in [Conflicts::KeepGit, Conflicts::KeepLive] {
        let mut world = World::new(&[map("m", &json!({"${ENV}.conf": "one", "b": "1"}))]);
        world.options.conflicts = conflicts;
        for (value, other, is_conflict) in
            [("one", "1", false), ("one", "2", false), ("two", "2", true), ("one", "2", false)]
        {
            world.put(&map("m", &json!({"canary.conf": value, "b": other})));
            assert_eq!(world.git["m"]["data"], json!({"${ENV}.conf": "one", "b": other}));
            assert_eq!(!world.conflicts().is_empty(), is_conflict, "{}", world.conflicts());
            assert!(!world.conflicts().contains("canary"), "{}", world.conflicts());
        }
    }
}

#[test]
fn f62_the_variables_of_a_key_and_of_its_value_are_hidden_like_others() {
    let document = json!({"${ENV}.conf": "${TOKEN}"});
    let live = json!({"canary-env.conf": "canary-token"});
    for (key, value) in
        [("a", "canary-token"), ("a", "canary-env"), ("canary-env.cfg", "a"), ("canary-env.conf", "canary-2")]
    {
        let mut world = World::new(&[map("m", &document)]);
        let mut edited = live.clone();
        world.put(&map("m", &live));
        edited[key] = json!(value);
        world.put(&map("m", &edited));
        let said = world.conflicts() + &world.notes.concat();
        assert_eq!(world.git["m"]["data"], document);
        assert!(said.contains("variable") && !said.contains("canary"), "{key}: {said}");
    }
}

#[test]
fn f62_variables_are_escaped_only_where_they_are_replaced() {
    for (region, writer, is_stated, is_escaped) in [
        ("north", FLUX, false, true),
        ("north", "kubectl-edit", false, false),
        ("${REGION}", "kubectl-edit", false, false),
        ("${REGION}", "kubectl-edit", true, true),
    ] {
        let managers = [(writer, "f:region"), ("kubectl-edit", "f:script")];
        let managers = managers.map(|(name, key)| manager(name, 1, &json!({"f:data": {key: {}}})));
        let mut world = World::new(&[map("m", &json!({"region": "${REGION}"}))]);
        world.options.is_substituted = is_stated;
        world.put(&owned(map("m", &json!({"region": region})), &managers));
        for script in ["ls ${WORK} $HOME $$", "cd ${WORK} $(X)"] {
            world.put(&owned(map("m", &json!({"region": region, "script": script})), &managers));
            world.put(&map("new", &json!({"script": script})));
            let script = if is_escaped { script.replace("$$", "$$$$").replace("${", "$${") } else { script.into() };
            assert_eq!(world.git["m"]["data"], json!({"region": "${REGION}", "script": script}), "{:?}", world.refused);
            assert_eq!((&world.git["new"]["data"]["script"], &*world.conflicts()), (&json!(script), ""));
        }
    }
}

#[test]
fn f57_a_state_of_the_last_release_opens_and_learns_its_namespace() {
    let all = [map("a", &json!({})), map("b", &json!({}))];
    let mut world = World::agreed_on(&all);
    world.prune = Prune::Always;
    for (id, record) in &world.agreed.records.clone() {
        let mut stored = json!(record);
        stored.as_object_mut().unwrap().retain(|key, _| !["namespace", "selection", "includer"].contains(&&**key));
        world.agreed.records.insert_mut(id.clone(), serde_json::from_value(stored).unwrap());
    }
    world.list_maps(&all[..1]);
    world.basis.namespace_uid = Some("second".into());
    world.list_maps(&[]);
    assert!(world.git.keys().eq(["a"]) && world.conflicts().contains("its namespace was deleted"));
}

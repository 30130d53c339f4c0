//! Hidden values in other objects, and new variables.

use nsclass_shared::api::Conflicts;
use serde_json::{Value, json};

use super::{
    rules::owned,
    world::{FLUX, World, manager, map},
};

/// The map `source`, to which Flux has given this address.
fn source(address: &str) -> Value {
    owned(map("source", &json!({ "url": address })), &[manager(FLUX, 1, &json!({ "f:data": { "f:url": {} } }))])
}

fn copy(text: &str) -> Value {
    map("copy", &json!({ "text": text }))
}

#[test]
fn f62_a_hidden_value_is_written_to_no_other_object_of_the_target() {
    let long_text = format!("{} db://shop:canary-value@db", "x".repeat(20_000));
    for stated in ["db://shop:${PW}@db", "db://shop:PLACEHOLDER@db"] {
        for text in ["db://shop:canary-value@db", "-pcanary-value", &long_text] {
            for has_document in [true, false] {
                let mut world = World::agreed_on(&if has_document { vec![copy("plain")] } else { vec![] });
                world.options.conflicts = Conflicts::KeepLive;
                world.git.insert("source".into(), map("source", &json!({ "url": stated })));
                world.put(&source("db://shop:canary-value@db"));
                world.restart();
                let before = world.git.clone();

                world.put(&copy(text));
                assert_eq!(world.git, before, "{stated}");
                let said = world.conflicts();
                assert!(said.contains("pay/copy: data.text") && !said.contains("canary"), "{said}");

                world.put(&copy("another"));
                assert_eq!((&world.git["copy"], &*world.conflicts()), (&copy("another"), ""));
            }
        }
    }
}

#[test]
fn f62_a_value_is_hidden_in_the_list_that_first_shows_it() {
    let mut world = World::agreed_on(&[copy("plain")]);
    world.git.insert("source".into(), map("source", &json!({ "url": "${URL}" })));

    // The file of the copy comes first.
    world.list_maps(&[copy("canary-value"), source("canary-value")]);

    assert_eq!(world.git["copy"], copy("plain"));
}

#[test]
fn f62_a_value_that_the_folder_has_in_clear_is_not_hidden() {
    let public = map("public", &json!({ "host": "www.europe-north.example.com" }));
    let mut world = World::new(&[map("source", &json!({ "url": "${REGION}" })), public]);
    world.put(&source("europe-north"));

    world.put(&copy("europe-north"));

    assert_eq!((&world.git["copy"], &*world.conflicts()), (&copy("europe-north"), ""));
}

const SCRIPT: &str = "rm -rf ${WORKDIR}/cache";

/// A map of this applier, in which a person has set a script.
fn with_script(applier: &str, script: &str) -> Value {
    let edited_at = if script == SCRIPT { 2 } else { 1 };
    let managers = [(applier, 1, "f:name"), ("kubectl-edit", edited_at, "f:script")];
    let managers = managers.map(|(name, second, key)| manager(name, second, &json!({ "f:data": { key: {} } })));
    owned(map("job", &json!({ "name": "clean", "script": script })), &managers)
}

fn after_new_variable(applier: &str) -> World {
    let mut world = World::new(&[map("job", &json!({ "name": "clean", "script": "true" }))]);
    world.options.conflicts = Conflicts::KeepLive;
    world.put(&with_script(applier, "true"));
    world.put(&with_script(applier, SCRIPT));
    world
}

#[test]
fn f62_a_new_variable_is_a_conflict_only_in_an_object_of_flux() {
    for (applier, expected) in [(FLUX, "true"), ("argocd-controller", SCRIPT)] {
        let world = after_new_variable(applier);

        assert_eq!(world.git["job"]["data"]["script"], expected);
        assert_eq!(world.conflicts().contains("data.script has a new ${…}"), applier == FLUX);
    }
}

#[test]
fn f62_a_new_variable_is_escaped_once_the_target_says_that_flux_substitutes() {
    let mut world = after_new_variable(FLUX);

    world.options.is_substituted = true;
    world.list_maps(&[with_script(FLUX, SCRIPT)]);

    assert_eq!(world.git["job"]["data"]["script"], "rm -rf $${WORKDIR}/cache");
    assert_eq!(world.conflicts(), "");
}

#[test]
fn f62_a_new_variable_is_written_as_it_is_once_the_object_turns_substitution_off() {
    let mut world = after_new_variable(FLUX);
    let key = "kustomize.toolkit.fluxcd.io/substitute";
    let mut live = with_script(FLUX, SCRIPT);
    live["metadata"]["annotations"][key] = json!("disabled");
    let annotator =
        manager("kubectl-annotate", 2, &json!({ "f:metadata": { "f:annotations": { format!("f:{key}"): {} } } }));
    live["metadata"]["managedFields"].as_array_mut().unwrap().push(annotator);

    world.put(&live);

    assert_eq!(world.git["job"]["data"]["script"], SCRIPT);
    assert_eq!(world.git["job"]["metadata"]["annotations"][key], "disabled");
}

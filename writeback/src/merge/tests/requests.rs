//! A document is added or removed only on request.

use std::sync::Arc;

use nsclass_shared::api::Add;
use serde_json::{Value, json};

use super::{
    rules::owned,
    world::{FLUX, World, id, manager, map, with_request_to_add, with_request_to_prune},
};
use crate::{
    change::{
        Prune, Unfit, What,
        batch::{Step, Work},
    },
    merge::Origin,
};

fn settings() -> Value {
    map("settings", &json!({ "level": "info" }))
}

/// A version as a worker gets it from a watch.
fn put(object: &Value) -> What {
    let mut cleaned = Origin::cleaned(object);
    if let Some(time) = object["metadata"].get("deletionTimestamp") {
        cleaned["metadata"]["deletionTimestamp"] = time.clone();
    }
    What::Put(Arc::new(cleaned))
}

fn batch(changes: &[What]) -> Work {
    Work::Changes(changes.iter().map(|what| Step { id: id(&settings()), what: what.clone(), seen: None }).collect())
}

fn with(mut object: Value, pointer: [&str; 2], value: &str) -> Value {
    object[pointer[0]][pointer[1]] = json!(value);
    object
}

#[test]
fn f50_only_the_last_version_of_an_object_can_ask_to_remove_its_document() {
    struct Case {
        name: &'static str,
        versions: Vec<What>,
        is_removed: bool,
    }
    let annotated = with_request_to_prune(&settings());
    let terminating = |object| with(object, ["metadata", "deletionTimestamp"], "2026-01-01T00:00:00Z");
    let mut declined = settings();
    declined["metadata"]["annotations"] = json!({ "nsclass.io/prune": "false" });
    let mut capitals = settings();
    capitals["metadata"]["annotations"] = json!({ "nsclass.io/prune": "True" });
    let mut refused = settings();
    refused["apiVersion"] = json!("v2");

    let cases = [
        Case { name: "no annotation", versions: vec![], is_removed: false },
        Case { name: "annotated", versions: vec![put(&annotated)], is_removed: true },
        Case { name: "in capitals", versions: vec![put(&capitals)], is_removed: true },
        Case { name: "another value", versions: vec![put(&declined)], is_removed: false },
        Case { name: "taken back", versions: vec![put(&annotated), put(&settings())], is_removed: false },
        Case {
            name: "taken back with a refused edit",
            versions: vec![put(&annotated), put(&refused)],
            is_removed: false,
        },
        Case { name: "unreadable", versions: vec![put(&annotated), What::Refuse(Unfit::Large)], is_removed: false },
        Case {
            name: "annotated with an edit",
            versions: vec![put(&with(annotated.clone(), ["data", "level"], "debug"))],
            is_removed: true,
        },
        Case {
            name: "annotated while it terminates",
            versions: vec![put(&terminating(settings())), put(&terminating(annotated.clone()))],
            is_removed: true,
        },
    ];
    for Case { name, mut versions, is_removed } in cases {
        versions.push(What::Delete);
        for batch_size in [1, versions.len()] {
            let mut world = World::agreed_on(&[settings()]);

            for changes in versions.chunks(batch_size) {
                world.run(&batch(changes));
            }

            assert_eq!(world.git.is_empty(), is_removed, "{name}, in batches of {batch_size}");
            assert_eq!(world.conflicts(), "", "{name}");
        }
    }
}

#[test]
fn f50_a_deletion_without_a_request_is_reported_once() {
    let mut world = World::agreed_on(&[settings()]);

    world.delete(&settings());
    world.restart();
    world.list_maps(&[]);

    assert_eq!(world.git["settings"], settings());
    assert_eq!(world.not_pruned, [id(&settings())]);
}

#[test]
fn f50_a_request_outlasts_a_restart_and_is_never_committed() {
    for documents in [vec![], vec![settings()]] {
        let mut world = World::agreed_on(&documents);
        world.run(&batch(&[put(&with_request_to_prune(&settings()))]));
        assert_eq!(world.git["settings"], settings());

        world.restart();
        world.list_maps(&[]);
        assert!(world.git.is_empty());
    }
}

#[test]
fn f50_the_setting_of_the_target_outranks_the_annotation() {
    for (prune, object, is_removed) in
        [(Prune::Never, with_request_to_prune(&settings()), false), (Prune::Always, settings(), true)]
    {
        let mut world = World::new(&[settings()]);
        world.prune = prune;

        world.put(&object);
        world.delete(&object);

        assert_eq!(world.git.is_empty(), is_removed, "{prune:?}");
    }
}

/// An empty folder with the default settings.
fn default_world() -> World {
    let mut world = World::new(&[]);
    world.options.add = Add::default();
    world
}

#[test]
fn f83_only_a_hand_made_object_with_a_request_gets_a_document() {
    let by_hand = ["kubectl-create", "kubectl-client-side-apply", "kubectl", "kubectl-expose", "kubectl-edit"];
    let tools = [FLUX, "argocd-controller", "helm", "nsclass-controller", "kube-controller-manager", "replicator"];
    let mut labelled = settings();
    labelled["metadata"]["labels"] = json!({ "team": "pay" });
    let fields = json!({ "f:data": { "f:level": {} }, "f:metadata": { "f:labels": { "f:team": {} } } });

    for name in by_hand.iter().chain(&tools) {
        for (add, annotation, is_requested) in [
            (Add::OnRequest, "", false),
            (Add::OnRequest, "false", false),
            (Add::OnRequest, "TRUE", true),
            (Add::Always, "", true),
        ] {
            let mut world = default_world();
            world.options.add = add;
            let mut live = owned(labelled.clone(), &[manager(name, 1, &fields)]);
            live["metadata"]["annotations"] = json!({ "nsclass.io/add": annotation });

            world.run(&batch(&[put(&live)]));
            world.list_maps(&[live]);

            let expected = (is_requested && by_hand.contains(name)).then_some(&labelled);
            assert_eq!(world.git.get("settings"), expected, "{name}, {add:?}, {annotation:?}");
            assert_eq!((&*world.conflicts(), &world.not_written[..]), ("", &[][..]), "{name}");
        }
    }
}

#[test]
fn f83_a_request_for_the_object_of_a_tool_gets_a_warning() {
    let managers =
        [manager(FLUX, 1, &json!({ "f:data": {} })), manager("kubectl-annotate", 2, &json!({ "f:metadata": {} }))];
    let mut world = default_world();

    world.put(&owned(with_request_to_add(&settings()), &managers));

    assert!(world.git.is_empty());
    assert!(world.not_written.concat().contains("pay/settings gets no document"), "{:?}", world.not_written);
}

#[test]
fn f83_a_new_document_is_made_from_the_last_version() {
    let first = with_request_to_add(&with(settings(), ["data", "password"], "canary"));
    for (last, expected) in [(settings(), None), (with_request_to_add(&settings()), Some(settings()))] {
        let mut world = default_world();

        world.run(&batch(&[put(&first), put(&last)]));

        assert_eq!(world.git.get("settings"), expected.as_ref());
    }
}

#[test]
fn f83_a_document_that_a_commit_has_deleted_comes_back_only_for_a_new_request() {
    let annotated = with_request_to_add(&settings());
    let mut world = default_world();
    world.put(&annotated);

    world.git.clear();
    world.restart();
    world.list_maps(std::slice::from_ref(&annotated));
    assert!(world.git.is_empty());

    world.put(&settings());
    world.put(&annotated);
    assert_eq!(world.git["settings"], settings());
}

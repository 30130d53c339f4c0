//! What belongs to a class is left to the class.

use std::{collections::BTreeMap, sync::Arc};

use nsclass_shared::{
    api::Conflicts,
    class::render::exception::Exceptions,
    names::{self, EXCEPT_ANNOTATION, FIELD_MANAGER, MANAGED_LABEL, OBJECT_ANNOTATION},
};
use serde_json::{Value, json};

use super::{
    rules::owned,
    world::{World, id, manager, map},
};
use crate::{
    change::{
        Prune, What,
        batch::{Step, Work},
    },
    merge::{
        Key, Origin,
        record::{Field, ROOT},
    },
};

fn settings(level: &str) -> Value {
    map("settings", &json!({ "level": level }))
}

fn with_marks_of(name: &str, mut object: Value) -> Value {
    object["metadata"]["labels"] = json!({ MANAGED_LABEL: "true", names::OBJECT_CLASS_LABEL: "team" });
    object["metadata"]["annotations"] = json!({ OBJECT_ANNOTATION: format!("/ConfigMap/pay/{name}") });
    object
}

/// The map `settings` of a class, as a worker gets it from a watch.
fn managed(level: &str) -> Value {
    Origin::cleaned(&with_marks_of("settings", settings(level)))
}

/// One batch with these versions of `settings`. `None` is its deletion.
fn batch(versions: &[Option<Value>]) -> Work {
    let step = |version: &Option<Value>| {
        let what = version.clone().map_or(What::Delete, |object| What::Put(Arc::new(object)));
        Step { id: id(&settings("")), what, seen: None }
    };
    Work::Changes(versions.iter().map(step).collect())
}

fn class_with_exceptions(entries: &str) -> Exceptions {
    Exceptions::of(
        &BTreeMap::new(),
        &[(EXCEPT_ANNOTATION.to_owned(), entries.to_owned())].into(),
        jiff::Timestamp::UNIX_EPOCH,
    )
}

#[test]
fn f79_neither_an_edit_nor_the_deletion_of_a_managed_object_is_written() {
    for prune in [Prune::Never, Prune::OnEvent, Prune::Always] {
        let mut world = World::agreed_on(&[settings("info")]);
        world.prune = prune;
        world.options.conflicts = Conflicts::KeepLive;

        world.put(&managed("info"));
        world.put(&managed("debug"));
        world.delete(&managed("debug"));
        world.list_maps(&[]);

        assert_eq!(world.git["settings"], settings("info"));
        assert_eq!(world.conflicts(), "");
        assert_eq!(world.not_pruned, []);
        assert_eq!(world.left_to_class, [id(&settings("info"))]);
    }
}

#[test]
fn f79_a_managed_object_without_a_document_is_not_reported() {
    let mut world = World::new(&[]);
    world.list_maps(&[managed("info")]);

    assert!(world.git.is_empty());
    assert_eq!(world.left_to_class, []);
}

#[test]
fn f79_changes_that_were_queued_before_the_class_took_the_object_are_dropped() {
    let edit = Some(settings("debug"));
    let adoption = Some(managed("debug"));
    for (first, later) in [
        (vec![edit.clone(), adoption.clone()], vec![]),
        (vec![edit.clone(), adoption.clone(), None], vec![]),
        (vec![edit], vec![adoption.clone()]),
        // The class replaces an object that it cannot change.
        (vec![None], vec![adoption]),
    ] {
        let mut world = World::agreed_on(&[settings("info")]);
        world.run_before(&batch(&first), &[batch(&later)]);

        assert_eq!(world.git["settings"], settings("info"), "{first:?}, then {later:?}");
        assert_eq!(world.conflicts(), "");
    }
}

#[test]
fn f79_the_label_alone_or_copied_marks_do_not_hide_an_edit() {
    let mut with_label = settings("debug");
    with_label["metadata"]["labels"] = json!({ MANAGED_LABEL: "true" });
    let mut with_annotation = with_marks_of("settings", settings("debug"));
    with_annotation["metadata"]["labels"] = json!({ names::OBJECT_CLASS_LABEL: "team" });

    for edited in [with_label, with_annotation, with_marks_of("other", settings("debug"))] {
        let mut world = World::agreed_on(&[settings("info")]);
        world.put(&Origin::cleaned(&edited));

        assert_eq!(world.git["settings"], settings("debug"), "{edited}");
    }
}

#[test]
fn f79_an_orphaned_object_is_seen_for_the_first_time() {
    let mut world = World::agreed_on(&[settings("info")]);
    world.put(&managed("debug"));

    // Nothing is agreed, so a difference is a conflict, and no edit.
    world.put(&settings("debug"));
    assert!(world.conflicts().contains("disagree on data.level"), "{}", world.conflicts());

    // The deletion of the document is not remembered either.
    world.put(&managed("debug"));
    world.git.clear();
    world.put(&settings("debug"));
    assert_eq!(world.git["settings"], settings("debug"));
}

#[test]
fn f62_f79_a_hidden_place_outlasts_the_class() {
    let mut world = World::new(&[settings("${LEVEL}")]);
    world.put(&settings("top-secret"));
    world.put(&managed("top-secret"));
    world.git.clear();
    world.restart();

    world.put(&settings("top-secret"));

    assert!(world.git.is_empty(), "{:?}", world.git);
    assert!(world.conflicts().contains("had a variable"), "{}", world.conflicts());
}

#[test]
fn f79_an_exception_and_the_default_account_get_no_new_document() {
    let account = json!({
        "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": "default", "namespace": "pay" },
        "automountServiceAccountToken": false,
    });
    let account = owned(account, &[manager("kubectl-edit", 1, &json!({ "f:automountServiceAccountToken": {} }))]);
    let objects = [account, settings("info"), map("other", &json!({ "a": "b" }))];

    for (exceptions, documents) in
        [(None, &["default", "other", "settings"][..]), (Some(class_with_exceptions("ConfigMap/settings")), &["other"])]
    {
        let mut world = World::new(&[]);
        world.class_exceptions = exceptions;
        for object in &objects {
            world.put(object);
        }

        assert_eq!(world.git.keys().collect::<Vec<_>>(), documents);
    }
}

#[test]
fn f79_the_document_of_an_exception_is_edited_as_usual() {
    let mut world = World::agreed_on(&[settings("info")]);
    world.class_exceptions = Some(class_with_exceptions("ConfigMap/settings"));

    world.put(&settings("debug"));

    assert_eq!(world.git["settings"], settings("debug"));
}

#[test]
fn f79_a_stored_conflict_ends_and_committed_marks_stay() {
    let committed = with_marks_of("settings", settings("info"));
    let mut world = World::new(std::slice::from_ref(&committed));
    world.put(&settings("debug"));
    assert_ne!(world.conflicts(), "");

    world.restart();
    world.list_maps(&[managed("debug")]);
    assert_eq!(world.conflicts(), "");

    // The class releases the object, and a person edits it.
    world.put(&settings("info"));
    world.put(&settings("warn"));
    assert_eq!(world.git["settings"], with_marks_of("settings", settings("warn")));
}

#[test]
fn f79_an_object_that_an_earlier_release_saw_with_marks_keeps_its_document_when_it_is_gone() {
    let mut world = World::agreed_on(&[settings("info")]);
    let key = Key::new(b"key");
    let path = ["metadata", "annotations", OBJECT_ANNOTATION].iter().fold(ROOT, |path, name| key.text(path, name));
    let hash = key.value(path, Some(&json!("/ConfigMap/pay/settings")));
    // The stored record has the mark of the class, like any other annotation.
    world.agreed.update(&id(&settings("info")), |record| {
        let mut fields = record.fields.to_vec();
        fields.push(Field { path, live: hash, git: hash, shape: 0, is_equal: true });
        fields.sort_by_key(|field| field.path);
        record.fields = fields.into();
    });

    world.restart();
    world.list_maps(&[]);

    assert_eq!(world.git["settings"], settings("info"));
    assert_eq!(world.conflicts(), "");
}

#[test]
fn f37_marks_and_the_options_of_an_item_are_not_in_a_new_document() {
    let keys = [
        names::OBJECT_ANNOTATION,
        names::OWNER_UID_ANNOTATION,
        names::DRIFT_ANNOTATION,
        names::RENDERED_ANNOTATION,
        names::SOURCE_VERSION_ANNOTATION,
        names::ITEM_CLASS_ANNOTATION,
        names::ELSEWHERE_ANNOTATION,
        names::PULL_SECRETS_ANNOTATION,
        names::TEMPLATE_ANNOTATION,
        names::ON_DELETE_ANNOTATION,
        names::IMMUTABLE_ANNOTATION,
        names::EXACT_ANNOTATION,
        names::WHEN_ANNOTATION,
        names::FROM_ANNOTATION,
        names::KEYS_ANNOTATION,
        names::FOR_EACH_ANNOTATION,
        names::ALLOW_EMPTY_ANNOTATION,
    ];
    let mut live = settings("info");
    live["metadata"]["labels"] = json!({ names::OBJECT_CLASS_LABEL: "team", names::OBJECT_NAMESPACE_LABEL: "pay" });
    live["metadata"]["annotations"] = keys.into_iter().map(|key| (key, "x")).collect();

    let mut world = World::new(&[]);
    world.put(&live);

    assert_eq!(world.git["settings"], settings("info"));
}

#[test]
fn f37_a_namespace_gets_the_keys_of_a_person_and_not_those_of_its_class() {
    let namespace = |labels: Value| {
        let metadata = json!({ "name": "pay", "labels": labels });
        json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata })
    };
    let mut live = namespace(json!({ names::CLASS_LABEL: "team", "tier": "gold", names::PROTECTED_LABEL: "true" }));
    live["metadata"]["annotations"] = json!({ names::LOCKED_KEYS_ANNOTATION: "tier", "contact": "platform" });
    let of_person = json!({ "f:metadata": { "f:labels": { "f:nsclass.io/name": {} } } });
    let of_class = json!({ "f:metadata": { "f:labels": { "f:tier": {} }, "f:annotations": { "f:contact": {} } } });
    let live = owned(live, &[manager("kubectl-edit", 1, &of_person), manager(FIELD_MANAGER, 2, &of_class)]);

    let bare = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": "pay" } });
    for documents in [vec![], vec![bare]] {
        let mut world = World::agreed_on(&documents);
        world.put(&Origin::cleaned(&live));

        assert_eq!(world.git["pay"], namespace(json!({ names::CLASS_LABEL: "team" })));
        assert_eq!(world.conflicts(), "");
    }
}

#[test]
fn f50_with_prune_never_only_a_document_that_its_kustomization_lists_is_reported() {
    let objects = ["listed", "switched-off", "never-listed"].map(|name| map(name, &json!({ "a": "b" })));
    let mut world = World::new(&objects);
    world.prune = Prune::Never;
    world.kustomization = Some(json!({ "resources": ["listed.yaml", "switched-off.yaml"] }));
    world.list_maps(&objects);

    world.kustomization = Some(json!({ "resources": ["listed.yaml"] }));
    for object in &objects {
        world.delete(object);
    }

    assert_eq!(world.not_pruned, [id(&objects[0])]);
}

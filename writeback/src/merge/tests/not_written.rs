//! Edits that cannot be written get a warning.

use nsclass_shared::api::Conflicts;
use serde_json::{Value, json};

use super::{
    rules::owned,
    world::{FLUX, World, manager, map},
};

/// A map that Flux has made. These managers own its version, and have last written at these seconds.
fn live(version: &str, owners: &[(&str, i64)]) -> Value {
    let mut managers = vec![manager(FLUX, 1, &json!({ "f:data": { "f:name": {} } }))];
    managers
        .extend(owners.iter().map(|(name, second)| manager(name, *second, &json!({ "f:data": { "f:version": {} } }))));
    owned(document(version), &managers)
}

fn document(version: &str) -> Value {
    map("m", &json!({ "name": "shop", "version": version }))
}

#[test]
fn f37_an_edit_by_a_person_of_an_object_without_a_document_gets_a_warning() {
    let mut world = World::new(&[]);
    world.list_maps(&[live("v1", &[("kubectl-edit", 2)])]);
    world.put(&live("v2", &[(FLUX, 3)]));
    world.put(&live("v3", &[("kube-controller-manager", 4)]));
    assert_eq!(world.not_written, [""; 0]);
    insta::assert_snapshot!(world.agreed.coverage(&world.folder()), @"0 of 1 watched objects have a document, and 1 without. To add a hand-made object, annotate it with nsclass.io/add=true");

    world.put(&live("v4", &[("kubectl-edit", 5)]));
    world.list_maps(&[live("v4", &[("kubectl-edit", 5)])]);
    assert!(matches!(&world.not_written[..], [only] if only.contains("spec.path")), "{:?}", world.not_written);
    assert!(world.git.is_empty());

    world.git.insert("m".to_owned(), document("v4"));
    assert_eq!(world.agreed.coverage(&world.folder()), "1 of 1 watched objects have a document");
}

#[test]
fn f57_a_rollback_that_was_not_seen_gets_one_warning_and_changes_nothing() {
    for (before, after, warnings) in [
        ((FLUX, 2), &[("kubectl-edit", 9)][..], 1),
        (("kubectl-edit", 2), &[("kubectl", 9)], 1),
        // The release is not applied yet.
        ((FLUX, 2), &[(FLUX, 2)], 0),
        ((FLUX, 2), &[(FLUX, 2), ("kubectl-edit", 9)], 0),
        (("kubectl-edit", 2), &[("kubectl-edit", 2)], 0),
    ] {
        let mut world = World::new(&[document("v1")]);
        world.options.conflicts = Conflicts::KeepLive;
        world.put(&live("v1", &[before]));
        world.git.insert("m".to_owned(), document("v2"));
        for _ in 0..2 {
            world.restart();
            world.list_maps(&[live("v1", after)]);
        }
        assert_eq!(world.not_written.len(), warnings, "{before:?}, then {after:?}");
        assert!(world.not_written.iter().all(|warning| warning.contains("may have been rolled back")));
        assert_eq!(world.git["m"], document("v2"));
        assert_eq!(world.conflicts(), "");
    }
}

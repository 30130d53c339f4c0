use std::time::Duration;

use nsclass_shared::api::Conflicts;
use serde_json::{Value, json};

use super::world::{World, id, list, map, with_request_to_prune};
use crate::{
    change::{Prune, Resync, batch::Work},
    merge::Key,
};

/// Maps that ask to be pruned, so that only the guards keep their documents.
fn maps(count: usize) -> Vec<Value> {
    (0..count).map(|at| with_request_to_prune(&map(&format!("m{at}"), &json!({"a": "1"})))).collect()
}

#[test]
fn f50_more_than_three_and_more_than_half_of_the_objects_gone_is_a_conflict() {
    for (count, gone, is_conflict) in [(3, 3, false), (8, 4, false), (7, 4, true), (4, 4, true)] {
        let all = maps(count);
        let mut world = World::agreed_on(&all);
        world.options.conflicts = Conflicts::KeepLive;
        world.restart();
        world.list_maps(&all[gone..]);
        let expected = if is_conflict { (count, gone) } else { (count - gone, 0) };
        assert_eq!((world.git.len(), world.agreed.conflicts.size()), expected, "{gone} of {count}");
    }
}

#[test]
fn f50_missing_objects_are_counted_over_all_kinds_and_stay_while_others_return() {
    let mut all = maps(6);
    all[3..].iter_mut().for_each(|object| object["kind"] = json!("ServiceAccount"));
    for (accounts, documents) in [(&all[3..], 3), (&[][..], 6)] {
        let mut world = World::agreed_on(&all);
        world.restart();
        world.list_maps(&[]);
        assert_eq!(world.git.len(), 6);
        world.run(&Work::Resync(list(&all[3], accounts)));
        assert_eq!(world.git.len(), documents);
        world.restart();
        world.run(&Work::Resync(list(&all[3], &all[3..])));
        world.list_maps(&[]);
        assert_eq!((world.git.len(), world.agreed.conflicts.size()), (documents, documents - 3));
    }
}

#[test]
fn f50_a_document_that_was_changed_or_restored_outlives_its_object() {
    let all = maps(2);
    let mut world = World::agreed_on(&all);
    world.git.remove("m0");
    world.list_maps(&all);
    assert_eq!((world.git.len(), &*world.conflicts()), (1, ""));
    world.git.insert("m0".into(), all[0].clone());
    world.git.get_mut("m1").unwrap()["data"]["a"] = json!("2");
    world.list_maps(&all);
    world.delete(&all[0]);
    world.delete(&all[1]);
    assert_eq!((world.git.len(), world.agreed.conflicts.size()), (2, 2));
    world.git.clear();
    world.list_maps(&[]);
    assert!(world.agreed.conflicts.is_empty() && world.agreed.records.is_empty());
}

#[test]
fn f50_the_document_of_an_object_that_was_no_longer_selected_stays() {
    let all = maps(1);
    let mut world = World::agreed_on(&all);
    world.run(&Work::Resync(Resync { unselected: vec![id(&all[0])], streamed: vec![], ..list(&all[0], &[]) }));
    world.restart();
    world.list_maps(&[]);
    assert_eq!((world.git.len(), &*world.conflicts()), (1, ""));
}

#[test]
fn f50_prune_always_removes_a_document_that_was_unchanged_for_an_hour() {
    let all = maps(2);
    let mut world = World::new(&all);
    world.prune = Prune::Always;
    world.list_maps(&[]);
    let start = world.now;
    world.now += Duration::from_secs(3599);
    world.agreed.follow(&Key::new(b"key"), &world.folder(), Some(&[id(&all[1])]), world.now);
    world.list_maps(&[]);
    assert!(world.git.len() == 2 && !world.agreed.has_new_orphans(start, world.now));
    world.now += Duration::from_secs(2);
    assert!(world.agreed.has_new_orphans(start, world.now));
    world.list_maps(&[]);
    assert_eq!(world.git.keys().collect::<Vec<_>>(), ["m1"]);
}

#[test]
fn f50_a_file_that_a_commit_has_taken_out_of_the_kustomization_stays() {
    let all = maps(2);
    for is_watched in [true, false] {
        let mut world = World::new(&all);
        world.kustomization = Some(json!({"resources": ["m0.yaml", "m1.yaml"]}));
        world.list_maps(&all);
        world.kustomization = Some(json!({"resources": ["m1.yaml"]}));
        world.restart();
        world.list_maps(&all);
        if is_watched {
            world.delete(&all[0]);
        }
        world.list_maps(&all[1..]);
        assert_eq!((world.git.len(), &*world.conflicts()), (2, ""));
    }
}

#[test]
fn f50_a_missing_object_keeps_its_document_if_a_narrowed_rule_does_not_select_it() {
    let mut all = maps(2);
    all[0]["metadata"]["labels"] = json!({"keep": "yes"});
    let mut world = World::agreed_on(&all);
    world.list_maps(&all);
    world.restart();
    world.basis.selection.0 = vec!["keep=yes".parse().unwrap()];
    world.list_maps(&[]);
    assert!(world.git.keys().eq(["m1"]) && world.conflicts().is_empty());
}

#[test]
fn f50_most_objects_of_one_namespace_gone_is_a_conflict() {
    let mut all = maps(10);
    all[4..].iter_mut().for_each(|object| object["metadata"]["namespace"] = json!("shop"));
    let mut world = World::agreed_on(&all);
    world.run(&Work::Resync(list(&all[4], &all[4..])));
    world.list_maps(&[]);
    assert_eq!((world.git.len(), world.agreed.conflicts.size()), (10, 4));
}

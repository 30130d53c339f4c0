//! Rollbacks, and applies from an old checkout.

use nsclass_shared::api::Conflicts;
use serde_json::Value;

use super::{
    cluster::{Client, FLUX, Fields, ROLLBACK, Workload, deployment, fields},
    world::World,
};

const EDIT: Client = Client::update("kubectl-edit");
const BOTH_SETTINGS: [Conflicts; 2] = [Conflicts::KeepGit, Conflicts::KeepLive];

/// A target, and the Deployment that Flux has applied from each of these commits in turn.
fn released(commits: &[&str], conflicts: Conflicts) -> (World, Workload) {
    let mut world = World::new(&[]);
    world.options.conflicts = conflicts;
    let mut live = Workload::default();
    for commit in commits {
        world.git.insert("web".into(), deployment(&fields(commit)));
        live.replace(FLUX, &fields(commit));
        world.put(&live.object());
    }
    world.restart();
    (world, live)
}

fn document(text: &str) -> Value {
    deployment(&fields(text))
}

fn write(world: &mut World, live: &mut Workload, client: Client, state: &Fields) {
    live.replace(client, state);
    world.put(&live.object());
}

#[test]
fn f81_a_rollback_with_only_images_removals_and_stated_values_is_written() {
    for (name, commits, revision) in [
        ("an image from before the target", &["image=2 A=1"][..], "image=1 A=1"),
        ("a removal", &["image=2 A=1 B=1"], "image=1 A=1"),
        ("an earlier value", &["image=1 A=1 args=old", "image=2 A=2 args=new"], "image=1 A=1 args=old"),
        ("a variable that a commit has removed", &["image=1 A=1 B=1", "image=2 A=1"], "image=1 A=1 B=1"),
    ] {
        let (mut world, mut live) = released(commits, Conflicts::KeepGit);

        write(&mut world, &mut live, ROLLBACK, &fields(revision));

        assert_eq!(world.git["web"], document(revision), "{name}");
        assert_eq!(world.conflicts(), "", "{name}");
    }
}

#[test]
fn f81_nothing_of_a_rollback_is_written_if_the_document_never_had_one_of_its_values() {
    let current = "image=2 A=1 B=1 args=new";
    for conflicts in BOTH_SETTINGS {
        for revision in ["image=1 A=canary args=new", "image=1 A=1 PW=canary args=new", "image=1 A=1 args=canary"] {
            let (mut world, mut live) = released(&[current], conflicts);

            write(&mut world, &mut live, ROLLBACK, &fields(revision));
            assert_eq!(world.git["web"], document(current), "{revision}");
            let said = world.conflicts();
            assert!(said.contains("it was rolled back") && !said.contains("canary"), "{said}");

            // The remedy: undo the rollback.
            write(&mut world, &mut live, ROLLBACK, &fields(current));
            assert_eq!((&world.git["web"], &*world.conflicts()), (&document(current), ""), "{revision}");
        }
    }
}

#[test]
fn f81_a_value_that_was_live_at_first_sight_does_not_count_as_stated() {
    for has_document in [true, false] {
        let mut world = World::new(&if has_document { vec![document("image=2 A=public")] } else { vec![] });
        let mut live = Workload::default();
        write(&mut world, &mut live, FLUX, &fields("image=1 A=canary"));
        world.git.insert("web".into(), document("image=2 A=public"));
        write(&mut world, &mut live, FLUX, &fields("image=2 A=public"));

        write(&mut world, &mut live, ROLLBACK, &fields("image=1 A=canary"));

        assert_eq!(world.git["web"], document("image=2 A=public"), "{has_document}");
    }
}

#[test]
fn f81_a_later_edit_of_a_rolled_back_list_does_not_commit_its_old_value() {
    let (mut world, mut live) = released(&["image=2 args=new"], Conflicts::KeepLive);
    write(&mut world, &mut live, ROLLBACK, &fields("image=2 args=canary"));
    world.restart();

    write(&mut world, &mut live, EDIT, &fields("image=2 args=canary,verbose"));

    assert_eq!(world.git["web"], document("image=2 args=new"));
}

#[test]
fn f81_a_rollback_that_meets_a_commit_is_written_whole_or_not_at_all() {
    for (conflicts, expected) in [(Conflicts::KeepGit, "image=3 A=2"), (Conflicts::KeepLive, "image=1 A=1")] {
        let (mut world, mut live) = released(&["image=1 A=1", "image=2 A=2"], conflicts);
        world.git.insert("web".into(), document("image=3 A=2"));

        write(&mut world, &mut live, ROLLBACK, &fields("image=1 A=1"));

        assert_eq!(world.git["web"], document(expected));
    }
}

#[test]
fn f81_a_scaling_does_not_wait_for_a_rollback() {
    let (mut world, mut live) = released(&["image=2 A=1 B=1 replicas=2"], Conflicts::KeepGit);
    write(&mut world, &mut live, ROLLBACK, &fields("image=1 A=canary replicas=2"));

    write(&mut world, &mut live, EDIT, &fields("image=1 A=canary replicas=5"));

    assert_eq!(world.git["web"], document("image=2 A=1 B=1 replicas=5"));
    assert!(world.conflicts().contains("it was rolled back"), "{}", world.conflicts());
}

#[test]
fn f81_an_apply_from_an_old_checkout_is_a_conflict_until_the_checkout_is_new() {
    let client_side = Client::update("kubectl-client-side-apply");
    let server_side = Client { name: "kubectl", operation: "Apply" };
    for client in [client_side, server_side] {
        for (old, new) in [("image=1 A=1", "image=2 A=1 B=1"), ("image=1 A=1 B=1", "image=1 A=1")] {
            let (mut world, mut live) = released(&[old, new], Conflicts::KeepGit);

            write(&mut world, &mut live, client, &fields(&format!("{old} C=mine")));
            assert_eq!(world.git["web"], document(new));
            assert!(world.conflicts().contains("as from an old checkout"), "{}", world.conflicts());

            let pulled = format!("{new} C=mine");
            write(&mut world, &mut live, client, &fields(&pulled));
            assert_eq!((&world.git["web"], &*world.conflicts()), (&document(&pulled), ""));
        }
    }
}

#[test]
fn f81_an_earlier_value_is_written_after_an_edit_or_with_keep_live() {
    let apply = Client::update("kubectl-client-side-apply");
    for (client, conflicts) in [(EDIT, Conflicts::KeepGit), (apply, Conflicts::KeepLive)] {
        let (mut world, mut live) = released(&["image=1 A=1", "image=1 A=2"], conflicts);

        write(&mut world, &mut live, client, &fields("image=1 A=1"));

        assert_eq!((&world.git["web"], &*world.conflicts()), (&document("image=1 A=1"), ""));
    }
}

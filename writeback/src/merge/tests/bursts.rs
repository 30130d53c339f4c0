//! Deletions that follow each other closely, on a simulated clock.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use nsclass_shared::api::Conflicts;
use proptest::prelude::*;
use serde_json::{Value, json};

use super::world::{FLUX, World, id, list, manager, map, with_request_to_prune};
use crate::change::{
    Prune, What,
    batch::{Author, Step, Work},
    window::{Batch, Limits, Window},
};

const KINDS: [&str; 2] = ["ConfigMap", "Release"];
const NAMESPACES: [&str; 2] = ["pay", "shop"];

/// A writer with its commit window, and the cluster that it watches.
struct Scene {
    world: World,
    live: BTreeMap<usize, Value>,
    window: Window<Author, (), Step>,
    start: Instant,
    /// The author of the commit that has removed each document.
    removed: BTreeMap<String, Author>,
}

fn user(name: &str) -> Author {
    Author::User(name.into())
}

/// An object that asks to be pruned, so that only the guards keep its document.
fn object(number: usize, kind: &str, namespace: &str, applier: &str) -> Value {
    let mut object = map(&format!("m{number}"), &json!({"a": "1"}));
    object["apiVersion"] = json!(if kind == "Release" { "example.com/v1" } else { "v1" });
    object["kind"] = json!(kind);
    object["metadata"]["namespace"] = json!(namespace);
    object["metadata"]["managedFields"] = json!([manager(applier, 1, &json!({"f:data": {"f:a": {}}}))]);
    with_request_to_prune(&object)
}

fn maps(count: usize, applier: &str) -> Vec<Value> {
    (0..count).map(|number| object(number, "ConfigMap", "pay", applier)).collect()
}

impl Scene {
    fn new(objects: &[Value], window_seconds: u64) -> Self {
        let mut documents = objects.to_vec();
        for document in &mut documents {
            document["metadata"].as_object_mut().unwrap().remove("managedFields");
        }
        let world = World::new(&documents);

        let mut scene = Self {
            start: world.now,
            world,
            live: objects.iter().cloned().enumerate().collect(),
            window: Window::new(Limits::new(Duration::from_secs(window_seconds), usize::MAX)),
            removed: BTreeMap::new(),
        };
        scene.list_all();
        scene
    }

    fn list(&mut self, kind: &str, namespace: &str) {
        let closed = self.window.close();
        self.write(closed);

        let is_listed = |object: &&Value| object["kind"] == kind && object["metadata"]["namespace"] == namespace;
        let objects: Vec<_> = self.live.values().filter(is_listed).cloned().collect();
        let work = Work::Resync(list(&object(0, kind, namespace, FLUX), &objects));
        self.world.run_batch(&Author::Unknown, &work, &[]);
    }

    fn list_all(&mut self) {
        for kind in KINDS {
            for namespace in NAMESPACES {
                self.list(kind, namespace);
            }
        }
    }

    fn restart(&mut self) {
        self.window.close();
        self.world.restart();
        self.list_all();
    }

    fn delete(&mut self, number: usize, author: &str) {
        let object = self.live.remove(&number).unwrap();
        self.watch(&object, What::Delete, author);
    }

    /// Deletes an object that has a finalizer. It is gone only after [`Self::delete`].
    fn terminate(&mut self, number: usize, author: &str) {
        let mut object = self.live[&number].clone();
        object["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
        self.watch(&object, What::Put(Arc::new(object.clone())), author);
        self.live.insert(number, object);
    }

    /// Creates an object with a new UID.
    fn create(&mut self, number: usize, mut object: Value) {
        object["metadata"]["uid"] = json!("second");
        self.watch(&object, What::Put(Arc::new(object.clone())), "ann");
        self.live.insert(number, object);
    }

    fn watch(&mut self, object: &Value, what: What, author: &str) {
        let step = Step { id: id(object), what, seen: Some(self.world.now) };
        let closed = self.window.add(self.world.now - self.start, user(author), (), step, 0);
        self.write(closed);
    }

    fn wait(&mut self, seconds: u64) {
        for _ in 0..seconds {
            self.world.now += Duration::from_secs(1);
            let closed = self.window.due(self.world.now - self.start);
            self.write(closed);
        }
    }

    fn write(&mut self, closed: impl IntoIterator<Item = Batch<Author, (), Step>>) {
        let queued = [Work::Changes(self.window.changes().to_vec())];
        for batch in closed {
            self.world.run_batch(&batch.author, &Work::Changes(batch.changes), &queued);
        }
        self.removed.extend(self.world.run_due_deletions(&queued));
    }

    fn documents_and_conflicts(&self) -> (usize, usize) {
        (self.world.git.len(), self.world.agreed.conflicts.size())
    }
}

/// An object, and what happens to it in a burst.
#[derive(Clone, Debug)]
struct Fate {
    kind: &'static str,
    namespace: &'static str,
    applier: &'static str,
    has_new_commit: bool,
    has_finalizer: bool,
    deleted_by: Option<&'static str>,
    /// The seconds until the next deletion.
    pause: u64,
    then: Interruption,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Interruption {
    Nothing,
    List,
    Restart,
}

prop_compose! {
    fn fate()(
        kind in prop::sample::select(KINDS.to_vec()),
        namespace in prop::sample::select(vec!["pay", "pay", "shop"]),
        applier in prop_oneof![1 => Just(FLUX), 1 => Just("argocd-controller"), 4 => Just("kubectl")],
        has_new_commit in prop::bool::weighted(0.15),
        has_finalizer in prop::bool::weighted(0.3),
        deleted_by in prop::option::weighted(0.65, prop::sample::select(vec!["ann", "bob"])),
        pause in 0_u64..5,
        then in prop_oneof![8 => Just(Interruption::Nothing), 1 => Just(Interruption::List), 1 => Just(Interruption::Restart)],
    ) -> Fate {
        Fate { kind, namespace, applier, has_new_commit, has_finalizer, deleted_by, pause, then }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(nsclass_needs::size(128, 2000)))]

    #[test]
    fn f50_a_burst_gives_the_same_folder_with_or_without_finalizers_and_whether_the_writer_saw_it_or_was_down(
        fates in prop::collection::vec(fate(), 1..12),
        second_application in prop::sample::select(vec![0_usize, 0, 2, 8]),
        window in prop::sample::select(vec![0_u64, 1, 5, 30]),
        conflicts in prop::sample::select(vec![Conflicts::KeepGit, Conflicts::KeepLive]),
    ) {
        let mut watching = before_burst(&fates, second_application, window, conflicts);
        let mut down = before_burst(&fates, second_application, window, conflicts);

        let mut terminating = Vec::new();
        let mut authors = BTreeMap::new();
        for (number, fate) in fates.iter().enumerate() {
            let Some(author) = fate.deleted_by else { continue };
            down.live.remove(&number);
            if fate.has_finalizer {
                watching.terminate(number, author);
                terminating.push((number, author));
            } else {
                watching.delete(number, author);
            }
            authors.insert(format!("m{number}"), user(author));
            match fate.then {
                Interruption::Nothing => {}
                Interruption::List => watching.list_all(),
                Interruption::Restart => {
                    watching.restart();
                    authors.clear();
                }
            }
            watching.wait(fate.pause);
        }
        watching.wait(window.max(5));
        down.restart();
        down.wait(5);

        for (number, author) in terminating {
            let name = format!("m{number}");
            prop_assert!(watching.world.git.contains_key(&name), "an object that exists keeps its document");
            watching.delete(number, author);
            authors.insert(name, user(author));
            watching.wait(window.max(5));
        }

        let pruned = fates.iter().filter(|fate| fate.deleted_by.is_some() && fate.applier != "kubectl");
        if pruned.count() > 1 {
            prop_assert_eq!(watching.world.git.len(), fates.len() + second_application);
        }
        prop_assert_eq!(&watching.world.git, &down.world.git);
        prop_assert_eq!(watching.world.conflicts(), down.world.conflicts());
        let (documents, reported) = watching.documents_and_conflicts();
        prop_assert_eq!(documents, watching.live.len() + reported, "each deletion is committed or reported");
        for (name, author) in &watching.removed {
            prop_assert_eq!(author, authors.get(name).unwrap_or(&Author::Unknown));
        }
    }
}

/// The `second_application` is a number of further objects of Flux, to which nothing happens.
fn before_burst(fates: &[Fate], second_application: usize, window: u64, conflicts: Conflicts) -> Scene {
    let numbered = || fates.iter().enumerate();
    let mut objects: Vec<_> =
        numbered().map(|(number, fate)| object(number, fate.kind, fate.namespace, fate.applier)).collect();
    objects.extend(maps(fates.len() + second_application, FLUX).split_off(fates.len()));
    let mut scene = Scene::new(&objects, window);
    scene.world.options.conflicts = conflicts;

    for (number, _) in numbered().filter(|(_, fate)| fate.has_new_commit) {
        scene.world.git.get_mut(&format!("m{number}")).unwrap()["data"]["a"] = json!("2");
    }
    scene
}

#[test]
fn f50_two_are_many_if_flux_or_argo_cd_had_applied_them() {
    for (applier, count, gone, expected) in [
        (FLUX, 1, 1, (0, 0)),
        (FLUX, 2, 2, (2, 2)),
        ("argocd-controller", 3, 3, (3, 3)),
        (FLUX, 20, 1, (19, 0)),
        (FLUX, 20, 2, (20, 2)),
        ("helm", 3, 3, (0, 0)),
        ("kubectl", 3, 3, (0, 0)),
    ] {
        let mut scene = Scene::new(&maps(count, applier), 0);
        for number in 0..gone {
            scene.delete(number, "ann");
        }
        scene.wait(5);
        assert_eq!(scene.documents_and_conflicts(), expected, "{gone} of {count} from {applier}");
    }
}

#[test]
fn f50_the_conflict_ends_when_the_objects_are_back_however_slowly() {
    let objects = maps(6, FLUX);
    let mut scene = Scene::new(&objects, 0);
    for number in 0..6 {
        scene.delete(number, "ann");
    }

    for (number, object) in objects.into_iter().enumerate() {
        scene.create(number, object);
        scene.wait(70);
        assert_eq!(scene.documents_and_conflicts(), (6, 5 - number));
    }

    scene.delete(0, "ann");
    scene.wait(5);
    assert_eq!(scene.documents_and_conflicts(), (5, 0));
}

#[test]
fn f50_a_deletion_waits_for_its_window_and_for_five_seconds_of_silence() {
    for (window, seconds) in [(0, 5), (5, 5), (30, 30)] {
        let mut scene = Scene::new(&maps(2, FLUX), window);
        scene.delete(0, "ann");
        scene.wait(seconds - 1);
        assert!(scene.removed.is_empty());
        scene.wait(1);
        assert!(scene.removed.keys().eq(["m0"]));
    }
}

#[test]
fn f50_further_deletions_delay_a_deletion_by_a_minute_and_other_changes_not_at_all() {
    let mut scene = Scene::new(&maps(32, "kubectl"), 0);
    for number in 0..15 {
        assert!(scene.removed.is_empty());
        scene.delete(number, "ann");
        scene.wait(4);
    }
    assert!(scene.removed.keys().eq(["m0"]));

    scene.create(40, object(40, "ConfigMap", "pay", "kubectl"));
    assert!(scene.world.git.contains_key("m40") && scene.world.git.contains_key("m1"));
}

#[test]
fn f50_a_deletion_waits_for_the_list_of_a_kind_that_may_be_gone_too() {
    let mut scene = Scene::new(&[object(0, "ConfigMap", "pay", FLUX), object(1, "Release", "pay", FLUX)], 0);
    scene.world.restart();
    scene.list("ConfigMap", "pay");
    scene.delete(0, "ann");
    scene.wait(120);
    assert!(scene.removed.is_empty());

    scene.list("Release", "pay");
    scene.wait(1);
    assert_eq!(scene.removed["m0"], user("ann"));
}

#[test]
fn f50_objects_that_an_applier_prunes_after_a_commit_do_not_count() {
    let mut scene = Scene::new(&maps(8, FLUX), 0);
    for number in 0..6 {
        scene.delete(number, "flux");
        scene.world.git.remove(&format!("m{number}"));
    }
    scene.delete(6, "ann");
    scene.wait(5);
    assert_eq!(scene.documents_and_conflicts(), (1, 0));
}

#[test]
fn f61_a_document_stays_if_it_is_edited_or_its_object_is_back_during_the_wait() {
    let objects = maps(3, "kubectl");
    let mut scene = Scene::new(&objects, 0);
    scene.delete(0, "ann");
    scene.delete(1, "ann");

    scene.create(0, objects[0].clone());
    scene.world.git.get_mut("m1").unwrap()["data"]["a"] = json!("2");
    scene.wait(5);

    assert_eq!(scene.documents_and_conflicts(), (3, 1));
    assert!(scene.world.notes.concat().contains("it exists again"));
}

#[test]
fn f50_an_old_orphan_stays_if_prune_always_ends_during_the_wait() {
    for (prune, documents) in [(Prune::Always, 0), (Prune::OnEvent, 1)] {
        let mut scene = Scene::new(&[], 0);
        scene.world.prune = Prune::Always;
        scene.world.git.insert("m0".into(), map("m0", &json!({})));
        scene.list_all();
        scene.wait(3600);
        scene.list_all();

        scene.world.prune = prune;
        scene.wait(5);
        assert_eq!(scene.documents_and_conflicts(), (documents, 0));
    }
}

#[test]
fn f50_open_conflicts_hold_a_later_deletion_and_share_their_sentence() {
    let mut scene = Scene::new(&maps(10, FLUX), 0);
    scene.delete(0, "ann");
    scene.delete(1, "ann");
    scene.wait(120);
    scene.delete(2, "bob");
    scene.wait(5);
    insta::assert_snapshot!(scene.world.conflicts(), @"3 objects are in conflict. configmaps pay/m0, configmaps pay/m1, configmaps pay/m2: the live object is one of several that were deleted, which can be an accident; apply the folder, or delete the document unless other overlays need it");
}

/// Two objects were deleted, and the folder was applied while `m1` was still terminating.
fn after_an_early_remedy() -> Scene {
    let objects = maps(6, FLUX);
    let mut scene = Scene::new(&objects, 0);
    scene.delete(0, "ann");
    scene.terminate(1, "ann");
    scene.create(0, objects[0].clone());
    scene.restart();
    scene.wait(70);
    assert_eq!(scene.documents_and_conflicts(), (6, 1));
    scene
}

#[test]
fn f50_the_conflict_of_a_terminating_object_lasts_until_it_is_created_again() {
    let mut scene = after_an_early_remedy();
    scene.delete(1, "ann");
    scene.wait(70);
    assert_eq!(scene.documents_and_conflicts(), (6, 1));

    scene.create(1, object(1, "ConfigMap", "pay", FLUX));
    assert_eq!(scene.documents_and_conflicts(), (6, 0));
}

#[test]
fn f50_the_conflict_of_a_terminating_object_ends_with_its_document() {
    let mut scene = after_an_early_remedy();
    scene.world.git.remove("m1");
    scene.list_all();
    assert_eq!(scene.documents_and_conflicts(), (5, 0));
}

#[test]
fn f50_a_refused_edit_does_not_end_the_conflict_of_a_terminating_object() {
    let objects = maps(6, FLUX);
    let mut scene = Scene::new(&objects, 1);
    scene.watch(&objects[1], What::Put(Arc::new(other_version(&objects[1]))), "ann");
    scene.delete(0, "ann");
    scene.terminate(1, "ann");
    scene.wait(5);
    assert_eq!(scene.world.refused.len(), 1);

    scene.create(0, objects[0].clone());
    scene.delete(1, "ann");
    scene.wait(70);
    assert_eq!(scene.documents_and_conflicts(), (6, 1));
}

fn other_version(object: &Value) -> Value {
    let mut object = object.clone();
    object["apiVersion"] = json!("v2");
    object
}

#[test]
fn f50_a_lone_terminating_object_holds_no_later_deletion_and_is_committed_once_it_is_gone() {
    let mut scene = Scene::new(&maps(6, FLUX), 0);
    scene.terminate(0, "ann");
    scene.wait(120);
    scene.list_all();
    scene.delete(1, "bob");
    scene.wait(5);
    assert!(scene.removed.keys().eq(["m1"]));

    scene.delete(0, "ann");
    scene.wait(5);
    assert_eq!(scene.documents_and_conflicts(), (4, 0));
}

#[test]
fn f50_a_list_finds_that_a_terminating_object_is_gone() {
    for seconds in [1, 120] {
        let mut scene = Scene::new(&maps(2, FLUX), 0);
        scene.terminate(0, "ann");
        scene.wait(seconds);
        scene.live.remove(&0);
        scene.list_all();
        scene.wait(5);
        assert_eq!(scene.documents_and_conflicts(), (1, 0));
    }
}

#[test]
fn f50_a_wave_that_begins_when_an_object_is_gone_counts_with_it() {
    let mut scene = Scene::new(&maps(6, "argocd-controller"), 0);
    scene.terminate(0, "argo");
    scene.wait(30);
    scene.delete(0, "argo");
    scene.delete(1, "argo");
    scene.wait(5);
    assert_eq!(scene.documents_and_conflicts(), (6, 2));
}

#[test]
fn f50_hooks_keep_their_documents_and_do_not_count() {
    let mut objects = maps(3, "argocd-controller");
    objects[0]["metadata"]["annotations"]["argocd.argoproj.io/hook"] = json!("PreSync");
    objects[1]["metadata"]["annotations"]["helm.sh/hook"] = json!("pre-upgrade");
    let mut scene = Scene::new(&objects, 1);
    for number in 0..3 {
        scene.delete(number, "argo");
    }
    scene.wait(5);
    assert!(scene.removed.keys().eq(["m2"]));

    scene.restart();
    scene.wait(5);
    assert_eq!(scene.documents_and_conflicts(), (2, 0));
}

#[test]
fn f50_with_prune_never_each_deletion_is_reported_once() {
    let objects = maps(3, FLUX);
    let mut scene = Scene::new(&objects, 0);
    scene.world.prune = Prune::Never;
    scene.delete(0, "ann");
    scene.terminate(1, "ann");
    scene.live.remove(&2);
    scene.restart();
    scene.delete(1, "ann");
    scene.list_all();
    scene.wait(5);

    assert_eq!(scene.world.not_pruned, objects.iter().map(id).collect::<Vec<_>>());
    assert_eq!(scene.documents_and_conflicts(), (3, 0));
}

#[test]
fn f50_deletions_without_a_request_are_no_conflict_but_count_for_one_that_has_it() {
    let mut objects = maps(3, FLUX);
    for object in &mut objects[..2] {
        object["metadata"].as_object_mut().unwrap().remove("annotations");
    }
    let mut scene = Scene::new(&objects, 0);

    for number in 0..3 {
        scene.delete(number, "flux");
        scene.wait(2);
    }
    scene.wait(5);

    assert_eq!(scene.documents_and_conflicts(), (3, 1));
    assert_eq!(scene.world.not_pruned, [id(&objects[0]), id(&objects[1])]);
}

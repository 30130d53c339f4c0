//! Writes that name no change: applies, rollbacks and removals.

use std::sync::Arc;

use nsclass_shared::api::Conflicts;
use serde_json::{Value, json};

use super::{
    cluster::{APPLY, Client, EDIT, FLUX, ROLLBACK, Workload, deployment, fields},
    world::{World, id, list},
};
use crate::{
    change::{
        What,
        batch::{Step, Work},
    },
    merge::{Key, record::ROOT},
};

const TOOL: Client = Client::update("tool");

/// A target, and the Deployment that Flux has applied from its folder.
struct Scene {
    world: World,
    live: Workload,
}

impl Scene {
    fn new(text: &str, conflicts: Conflicts) -> Self {
        let mut scene = Self { world: World::new(&[deployment(&fields(text))]), live: Workload::default() };
        scene.world.options.conflicts = conflicts;
        scene.write(FLUX, text);
        scene
    }

    fn write(&mut self, client: Client, text: &str) {
        self.live.replace(client, &fields(text));
        self.world.put(&self.live.object());
    }

    fn restart(&mut self) {
        let object = self.live.object();
        self.world.restart();
        self.world.run(&Work::Resync(list(&object, std::slice::from_ref(&object))));
    }

    /// Runs one batch with these writes.
    fn write_in_one_window(&mut self, writes: &[(Client, &str)]) {
        let step = |(client, text): &(Client, &str)| {
            self.live.replace(*client, &fields(text));
            let object = self.live.object();
            Step { id: id(&object), what: What::Put(Arc::new(object)), seen: Some(self.world.now) }
        };
        let steps = writes.iter().map(step).collect();
        self.world.run(&Work::Changes(steps));
    }

    #[track_caller]
    fn assert_git(&self, text: &str, conflict: &str) {
        assert_eq!(self.world.git["web"], deployment(&fields(text)));
        let said = self.world.conflicts();
        assert!(said.contains(conflict) && said.is_empty() == conflict.is_empty(), "{said}");
        assert!(!said.contains("canary"), "{said}");
    }
}

#[test]
fn f37_an_apply_or_a_rollback_is_reported_and_not_written() {
    let server_side = Client { name: "kubectl", operation: "Apply" };
    for client in [APPLY, server_side, ROLLBACK, Client::update("kubectl-argo-rollouts"), Client::update("oc")] {
        let mut scene = Scene::new("image=2 A=1 B=1", Conflicts::KeepLive);

        scene.write(client, "image=1 A=canary");
        scene.restart();

        scene.assert_git("image=2 A=1 B=1", "");
        let [warning] = &scene.world.not_written[..] else { panic!("{:?}", scene.world.not_written) };
        assert!(warning.contains("pay/web") && !warning.contains("personManagers"), "{warning}");
    }
}

#[test]
fn f61_a_rollback_within_the_window_undoes_an_edit() {
    let mut scene = Scene::new("image=1", Conflicts::KeepGit);

    scene.write_in_one_window(&[(EDIT, "image=2"), (ROLLBACK, "image=1")]);

    scene.assert_git("image=1", "");
}

#[test]
fn f57_a_removal_stays_a_conflict_through_later_edits_until_git_lacks_the_field() {
    let mut scene = Scene::new("image=1 A=1 B=1", Conflicts::KeepGit);
    scene.write(EDIT, "image=1 A=1");
    scene.restart();

    scene.write(EDIT, "image=2 A=1");
    scene.assert_git("image=2 A=1 B=1", "env[name=B] was removed, and Kubernetes does not record who did it");

    scene.world.git.insert("web".into(), deployment(&fields("image=2 A=1")));
    scene.restart();
    scene.assert_git("image=2 A=1", "");
}

#[test]
fn f57_keep_live_commits_a_removal_also_if_it_is_set_later() {
    let mut scene = Scene::new("image=1 A=1 B=1 C=1", Conflicts::KeepGit);
    scene.write(TOOL, "image=1 A=1 B=1");

    scene.world.options.conflicts = Conflicts::KeepLive;
    scene.write(TOOL, "image=1 A=1");

    scene.assert_git("image=1 A=1", "");
}

#[test]
fn f57_a_removal_counts_only_in_the_write_in_which_a_person_sets_a_value() {
    let mut scene = Scene::new("image=1 A=1 B=1 C=1", Conflicts::KeepGit);

    // The first image is replaced within the window, so that edit stays open during the tool's write.
    scene.write_in_one_window(&[(EDIT, "image=2 A=1 B=1 C=1"), (TOOL, "image=2 A=1 B=1"), (EDIT, "image=3 A=1")]);

    scene.assert_git("image=3 A=1 C=1", "env[name=C] was removed");
}

#[test]
fn f57_a_removal_that_was_not_watched_is_a_conflict_also_beside_an_edit() {
    let mut scene = Scene::new("image=1 A=1 B=1", Conflicts::KeepGit);

    scene.live.remove("B");
    scene.live.set(EDIT, "image", "2");
    scene.restart();

    scene.assert_git("image=2 A=1 B=1", "env[name=B] was removed");
}

#[test]
fn f63_the_words_of_another_applier_are_hidden_in_their_field_while_one_is_left() {
    for client in [TOOL, ROLLBACK] {
        for (applied, edited) in [
            ("serve,pw=abc", "serve,pw=abc,verbose"),
            ("serve,canary", "serve,-pcanary"),
            ("serve,db_s3cretpw_prod", "serve,db_s3cretpw_test"),
        ] {
            let mut scene = Scene::new("image=1 args=serve", Conflicts::KeepLive);
            scene.write(client, &format!("image=1 args={applied}"));
            scene.restart();

            scene.write(EDIT, &format!("image=2 args={edited} A=abc"));
            scene.assert_git("image=2 args=serve A=abc", "args still has a part of a value");

            scene.write(EDIT, "image=2 args=serve,verbose A=abc");
            scene.assert_git("image=2 args=serve,verbose A=abc", "");
        }
    }
}

#[test]
fn f63_what_an_applier_sets_while_there_is_no_document_is_hidden_when_one_comes() {
    for client in [FLUX, TOOL, ROLLBACK] {
        for had_document in [false, true] {
            let mut scene = Scene { world: World::new(&[]), live: Workload::default() };
            if had_document {
                scene = Scene::new("image=1 args=first", Conflicts::KeepLive);
                scene.world.git.clear();
            }
            scene.world.options.conflicts = Conflicts::KeepLive;
            scene.write(FLUX, "image=1 args=first");
            scene.write(client, "image=1 args=serve,canary");

            scene.world.git.insert("web".into(), deployment(&fields("image=1 args=serve")));
            scene.world.put(&scene.live.object());
            scene.write(EDIT, "image=1 args=serve,canary,verbose");

            assert_eq!(scene.world.git["web"], deployment(&fields("image=1 args=serve")), "{client:?} {had_document}");
            scene.assert_git("image=1 args=serve", "args");
        }
    }
}

#[test]
fn f63_a_word_that_has_left_its_field_can_be_set_there() {
    let mut scene = Scene::new("image=1", Conflicts::KeepGit);
    scene.write(Client::update("k9s"), "image=trial");
    scene.write(FLUX, "image=1");

    scene.write(EDIT, "image=trial");

    scene.assert_git("image=trial", "");
}

#[test]
fn f63_a_rolled_back_value_of_a_stored_state_stays_hidden_after_an_edit() {
    let mut scene = Scene::new("image=1 args=serve", Conflicts::KeepLive);
    let key = Key::new(b"key");
    let names = ["spec", "template", "spec", "containers", "name=web", "args"];
    let path = names.iter().fold(ROOT, |path, name| key.text(path, name));
    scene.world.agreed.update(&id(&scene.live.object()), |record| {
        let mut stored: Value = json!(record);
        stored["unproven"] = json!([path]);
        stored["stated"] = json!([7]);
        *record = serde_json::from_value(stored).unwrap();
    });

    for args in ["canary,verbose", "canary,quiet"] {
        scene.write(EDIT, &format!("image=1 args={args}"));
        scene.assert_git("image=1 args=serve", "args still has a part of a value");
    }
}

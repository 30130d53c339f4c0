//! Histories of one class with canaries, health, pauses, reverts and promotion (C70 to C78, C131, C125).

mod created_again;
mod second_edit;

use std::collections::{BTreeMap, BTreeSet};

use jiff::SignedDuration;
use kube::ResourceExt;
use nsclass_histories::{
    Law, Suite, Verdict, check_premises,
    model::{CLASS, Item, NAMESPACES, OUTSIDE, SUSPEND},
    operator::Operator,
    play_random,
};
use nsclass_needs::size;
use nsclass_reconcile::namespace::Requeue;
use nsclass_shared::api::{ClassStatus, Host, Promotion, get_condition};
use proptest::{prelude::*, sample::select};
use serde_json::{Value, json};

use Event::{Delete, Edit, Healthy, Label, Pause, Promote, Restart, Revert, Scope, Suspend, SuspendClass, Wait};

const CANARIES: [&str; 2] = ["n0", "n1"];
const OTHERS: [&str; 3] = ["n2", "n3", "n4"];
const ALL: &[&str] = &["n0", "n1", "n2", "n3", "n4"];
const SCOPES: [&[&str]; 6] = [ALL, ALL, &CANARIES, &OTHERS, &["n0"], &["n3"]];
const STAGE: &str = "var.nsclass.io/stage";
const PAUSE: i64 = 60;
const TIMEOUT: i64 = 100;
/// Every version of the class needs this label.
const OWNER: &str = "owner";
/// Only the version [`STRICT`] and later ones need this one.
const COST_CENTRE: &str = "cost-centre";
const STRICT: u8 = 10;
/// A second item needs this label. No edit changes that item.
const TEAM: &str = "team";

/// A namespace, and the name of an item that fails there.
type Failure = (&'static str, &'static str);

#[derive(Clone, Copy, Debug)]
enum Event {
    Edit(u8),
    /// An edit back to the version before the last one.
    Revert,
    Label(&'static str, &'static str, bool),
    Delete(&'static str),
    Healthy(&'static str, bool),
    Suspend(&'static str, bool),
    SuspendClass(bool),
    /// Whether these namespaces are in the scope.
    Scope(&'static [&'static str], bool),
    Pause(bool),
    Promote {
        full: bool,
    },
    Restart,
    Wait(i64),
}

fn event() -> impl Strategy<Value = Event> {
    let (namespace, seldom) = (|| select(&NAMESPACES[..]), || prop::bool::weighted(0.35));
    prop_oneof![
        5 => select(&[0, 1, 2, STRICT][..]).prop_map(Edit),
        2 => Just(Revert),
        5 => (namespace(), select(&[OWNER, COST_CENTRE, TEAM][..]), seldom()).prop_map(|(name, key, has)| Label(name, key, has)),
        3 => (select(&CANARIES[..]), any::<bool>()).prop_map(|(name, is_healthy)| Healthy(name, is_healthy)),
        2 => (namespace(), any::<bool>()).prop_map(|(name, is_suspended)| Suspend(name, is_suspended)),
        1 => seldom().prop_map(SuspendClass),
        4 => (select(&SCOPES[..]), any::<bool>()).prop_map(|(names, is_in)| Scope(names, is_in)),
        2 => any::<bool>().prop_map(Pause),
        3 => seldom().prop_map(|full| Promote { full }),
        1 => Just(Restart),
        8 => select(&[20, PAUSE, TIMEOUT][..]).prop_map(Wait),
    ]
}

#[derive(Clone)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
struct World {
    operator: Operator,
    waits_for_health: bool,
    max_failing: usize,
    /// The version of the class, and the one before.
    versions: [u8; 2],
    is_paused: bool,
    is_suspended: bool,
    /// Whether a promotion was requested during this rollout.
    is_promoted: bool,
    /// The same, also for the unfinished rollouts that it has replaced.
    was_promoted: bool,
    /// The versions of this rollout, and of those that it has replaced.
    edits: BTreeSet<u8>,
    /// The versions that have reached all namespaces, without those that a return has taken back. The latest is last.
    finished: Vec<u8>,
    /// The items that began to fail with these versions during their rollouts, and have not been applied since.
    new_failures: BTreeSet<Failure>,
    /// The new failures of earlier rollouts, in namespaces that have been on hold since.
    held_failures: BTreeSet<Failure>,
    /// The items that failed when the class was last applied.
    failing: BTreeSet<Failure>,
    /// The namespaces besides the canaries that the rollout has spared since it was paused or halted.
    spared: BTreeSet<&'static str>,
}

impl World {
    fn new(waits_for_health: bool, max_failing: usize) -> Self {
        let mut operator = Operator::new();
        for (name, server) in &mut operator.servers {
            let stage = if CANARIES.contains(name) { "canary" } else { "other" };
            server.create_namespace(&json!({ CLASS: "one", OWNER: "a", TEAM: "a", "var.nsclass.io/stage": stage }));
        }
        let mut world = Self {
            operator,
            waits_for_health,
            max_failing,
            versions: [0; 2],
            is_paused: false,
            is_suspended: false,
            is_promoted: false,
            was_promoted: false,
            edits: BTreeSet::new(),
            finished: Vec::new(),
            new_failures: BTreeSet::new(),
            held_failures: BTreeSet::new(),
            failing: BTreeSet::new(),
            spared: BTreeSet::new(),
        };
        world.play([Edit(0)]);
        world
    }

    fn spec(&self, version: u8) -> Value {
        let annotations = if self.waits_for_health {
            json!({ "nsclass.io/wait-for": "Ready", "nsclass.io/wait-timeout": format!("{TIMEOUT}s") })
        } else {
            json!({})
        };
        let keys = [OWNER].into_iter().chain((version >= STRICT).then_some(COST_CENTRE));
        let data: BTreeMap<_, _> = keys.map(|key| (key, format!("{{{{ .Namespace.Labels.{key} }}}}"))).collect();
        json!({
            "rollout": {
                "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } }, "steps": [1, 2],
                "pause": format!("{PAUSE}s"), "maxFailing": self.max_failing, "paused": self.is_paused,
            },
            "resources": [
                {
                    "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute", "annotations": annotations },
                    "spec": { "hard": { "pods": version } },
                },
                { "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": data },
                {
                    "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "contact" },
                    "data": { "team": "{{ .Namespace.Labels.team }}" },
                },
            ],
        })
    }

    fn patch(&mut self, name: &str, metadata: &Value) {
        self.operator
            .servers
            .get_mut(name)
            .unwrap()
            .patch(&Host::Namespace.identity(name), &json!({ "metadata": metadata }));
    }

    /// Changes the cluster. The operator does not see that yet.
    fn act(&mut self, event: Event) {
        match event {
            Edit(version) => self.versions = [version, self.versions[0]],
            Revert => self.versions.reverse(),
            Pause(is_paused) => self.is_paused = is_paused,
            Label(name, key, has) => self.patch(name, &json!({ "labels": { key: has.then_some("a") } })),
            Suspend(name, is_suspended) => {
                self.patch(name, &json!({ "annotations": { SUSPEND: is_suspended.then_some("true") } }));
            }
            Scope(names, is_in) => {
                for name in names {
                    self.patch(name, &json!({ "labels": { OUTSIDE: (!is_in).then_some("true") } }));
                }
            }
            Delete(name) => self.operator.servers.get_mut(name).unwrap().delete(&Host::Namespace.identity(name)),
            Healthy(name, true) => _ = self.operator.unhealthy.remove(name),
            Healthy(name, false) => _ = self.operator.unhealthy.entry(name).or_insert(self.operator.now),
            SuspendClass(is_suspended) => {
                self.is_suspended = is_suspended;
                self.operator.classes.change("one", |class| {
                    class.annotations_mut().insert(SUSPEND.to_owned(), is_suspended.to_string());
                });
            }
            Promote { full } => {
                let promotion = Promotion::of(&self.status(), full);
                self.is_promoted |= promotion.is_some();
                self.was_promoted |= promotion.is_some();
                self.operator.classes.change("one", |class| class.data["status"]["promotion"] = json!(promotion));
            }
            Restart => self.operator.change_leader(),
            Wait(seconds) => self.operator.now += SignedDuration::from_secs(seconds),
        }
        if matches!(event, Edit(_) | Revert | Pause(_)) {
            self.operator.classes.write("one", self.spec(self.versions[0]), self.operator.now);
        }
    }

    fn play(&mut self, events: impl IntoIterator<Item = Event>) -> &mut Self {
        for event in events {
            self.act(event);
            let revision = self.status().revision;
            let was_complete = self.step().is_none();
            for round in 0.. {
                let status = self.status();
                self.operator.reconcile_class("one", &self.operator.scope());
                if round > 0 && status == self.status() {
                    break;
                }
                assert!(round < 9, "the status does not come to rest");
                for name in NAMESPACES {
                    while self.operator.reconcile_namespace(name, usize::MAX, None).report().requeue == Requeue::Now {}
                }
            }
            if revision != self.status().revision {
                self.is_promoted = false;
                if was_complete {
                    self.was_promoted = false;
                    self.edits.clear();
                    self.age_failures();
                }
                self.edits.insert(self.versions[0]);
            }
            self.note_failures();
            if self.step().is_none() && !self.is_suspended {
                let latest = self.versions[0];
                self.finished = self.finished.iter().copied().take_while(|version| *version != latest).collect();
                self.finished.push(latest);
            }
            if !self.is_stopped() || revision != self.status().revision {
                self.spared.clear();
            }
            let is_spared =
                |name: &&str| self.is_stopped() && !self.is_on_hold(name) && self.version(name) != self.versions[0];
            let spared: Vec<_> = OTHERS.into_iter().filter(is_spared).collect();
            self.spared.extend(spared);
        }
        self
    }

    /// Failures become old with the next rollout, unless their namespace still has a version that was taken back (C72).
    fn age_failures(&mut self) {
        self.held_failures.append(&mut self.new_failures);
        let has_missed_undo =
            |(name, _): &Failure| self.is_on_hold(name) && !self.finished.contains(&self.version(name));
        self.new_failures = self.held_failures.iter().copied().filter(has_missed_undo).collect();
    }

    fn note_failures(&mut self) {
        for name in NAMESPACES {
            if self.is_on_hold(name) {
                continue;
            }
            self.held_failures.retain(|(namespace, _)| *namespace != name);

            let lacks = |key| self.object(name, Item::Level)["metadata"]["labels"][key].is_null();
            let about_fails = lacks(OWNER) || (self.version(name) >= STRICT && lacks(COST_CENTRE));
            for (failure, fails) in [((name, "about"), about_fails), ((name, "contact"), lacks(TEAM))] {
                if !fails {
                    self.failing.remove(&failure);
                    self.new_failures.remove(&failure);
                } else if self.failing.insert(failure) && self.edits.contains(&self.version(name)) {
                    self.new_failures.insert(failure);
                }
            }
        }
    }

    fn has_new_failure(&self, name: &str) -> bool {
        self.new_failures.iter().any(|(namespace, _)| *namespace == name)
    }

    /// Whether the edit is at its canaries, and each of them is on hold or cannot apply an item that the edit changes.
    fn is_untried(&self) -> bool {
        let changes_about = (self.versions[0] == STRICT) != (self.finished.last() == Some(&STRICT));
        let cannot_try = |name| self.is_on_hold(name) || (changes_about && self.failing.contains(&(name, "about")));
        self.step() == Some(0) && !self.finished.contains(&self.versions[0]) && CANARIES.into_iter().all(cannot_try)
    }

    fn object(&self, name: &str, item: Item) -> &Value {
        &self.operator.servers[name].objects[&item.identity(name)].json
    }

    fn version(&self, name: &str) -> u8 {
        serde_json::from_value(self.object(name, Item::Quota)["spec"]["hard"]["pods"].clone()).unwrap()
    }

    fn is_on_hold(&self, name: &str) -> bool {
        self.is_suspended
            || !self.operator.servers[name].is_active()
            || self.has_left(name)
            || self.object(name, Item::Level)["metadata"]["annotations"][SUSPEND] == "true"
    }

    fn has_left(&self, name: &str) -> bool {
        !self.object(name, Item::Level)["metadata"]["labels"][OUTSIDE].is_null()
    }

    /// Whether only a promotion can end the step.
    fn is_stranded(&self) -> bool {
        let has_lost_canaries =
            CANARIES.iter().any(|name| self.has_left(name)) && CANARIES.iter().all(|name| self.is_on_hold(name));
        let needs_canary = self.step() == Some(0) && !self.finished.contains(&self.versions[0]);
        ALL.iter().all(|name| self.has_left(name)) || (has_lost_canaries && needs_canary)
    }

    /// Whether the halt stays whatever returns to the scope. A namespace that was corrected while it was away could end it.
    fn has_lasting_halt(&self) -> bool {
        self.status().halted_by.iter().flatten().all(|name| !self.has_left(name))
    }

    /// Whether the rollout is paused, or namespaces have halted it.
    fn is_stopped(&self) -> bool {
        self.step().is_some() && (self.is_paused || self.status().halted_by.is_some())
    }

    fn is_unhealthy(&self, canary: &str) -> bool {
        self.waits_for_health
            && (self.failing.iter().any(|(name, _)| *name == canary) || self.operator.unhealthy.contains_key(canary))
    }

    /// How many namespaces have the class as it is.
    fn count(&self) -> usize {
        NAMESPACES.iter().filter(|name| self.version(name) == self.versions[0]).count()
    }

    fn status(&self) -> ClassStatus {
        ClassStatus::of(&self.operator.classes.objects["one"]).unwrap_or_default()
    }

    fn step(&self) -> Option<u32> {
        self.status().rollout.as_ref().map(|progress| progress.step)
    }

    /// The message of the condition `RolledOut`, without the hash.
    fn message(&self) -> String {
        let status = self.status();
        let Some(condition) = get_condition(&status.conditions, "RolledOut") else { return String::new() };
        condition.message.replace(&status.revision.unwrap().to_string(), "HASH")
    }
}

/// The laws about one event.
fn laws(before: &World, event: Event, after: &World) -> [Verdict; 9] {
    let is_same_rollout = before.step().is_some() && before.status().revision == after.status().revision;
    let fails = |name: &&&str| !after.is_on_hold(name) && (after.has_new_failure(name) || after.is_unhealthy(name));
    let too_many_fail = CANARIES.iter().filter(fails).count() > after.max_failing;
    let spreads = OTHERS.iter().any(|name| !before.is_on_hold(name) && before.version(name) != after.version(name));
    let is_stopped = after.is_paused || after.is_suspended;
    let left = ALL.iter().filter(|name| after.has_left(name)).count();
    let has_both_failures = |name: &&str| {
        let has_old_failure = after.failing.difference(&after.new_failures).any(|(namespace, _)| namespace == name);
        has_old_failure
            && after.has_new_failure(name)
            && !after.is_on_hold(name)
            && after.version(name) == after.versions[0]
    };
    [
        (
            Law::OldFailureHidesNoNewOne,
            after.step().is_some()
                && !after.was_promoted
                && ALL.iter().copied().filter(has_both_failures).count() > after.max_failing,
            after.status().halted_by.is_some(),
        ),
        (
            Law::UntriedEditWaits,
            before.is_untried() && matches!(event, Wait(_) | Restart) && !after.is_promoted && !after.is_suspended,
            !spreads
                && after.step() == Some(0)
                && (after.status().halt().is_some() || (after.is_stranded() && (after.is_paused || left == ALL.len()))),
        ),
        (
            Law::ScopeEndsNoStop,
            matches!(event, Scope(..)) && !before.spared.is_empty() && (before.is_paused || before.has_lasting_halt()),
            after.is_stopped()
                && after.step() == before.step()
                && before.spared.iter().all(|name| before.version(name) == after.version(name)),
        ),
        (
            Law::StrandedStepWaits,
            is_same_rollout && before.is_stranded() && after.is_stranded() && !after.is_promoted,
            after.step() == before.step(),
        ),
        (Law::LeaversAreCounted, left > 0, after.status().out_of_scope == u32::try_from(left).ok()),
        (
            Law::FailingCanariesHold,
            is_same_rollout && before.step() == Some(0) && too_many_fail && !after.was_promoted,
            !spreads && after.step() == Some(0),
        ),
        (Law::PromotionKeepsPause, is_same_rollout && is_stopped && after.is_promoted, !spreads),
        (
            Law::PromotionEndsStep,
            is_same_rollout && !is_stopped && matches!(event, Promote { .. }),
            after.step()
                == before
                    .step()
                    .map(|step| step + 1)
                    .filter(|step| *step <= 2 && matches!(event, Promote { full: false })),
        ),
        (Law::PromotionEndsWithRollout, before.is_promoted && !is_same_rollout, after.status().promotion.is_none()),
    ]
}

fn the_rollout_ends(world: &mut World) -> Verdict {
    world.play([Pause(false), SuspendClass(false)]);
    let is_in_progress = world.step().is_some();
    world.play([Wait(PAUSE); 4]);
    let are_healthy =
        CANARIES.iter().all(|name| !(world.is_unhealthy(name) || (world.waits_for_health && world.is_on_hold(name))));
    (
        Law::RolloutEnds,
        is_in_progress && are_healthy && !world.is_stranded() && !world.is_untried() && world.new_failures.is_empty(),
        world.step().is_none()
            && NAMESPACES.iter().all(|name| world.is_on_hold(name) || world.version(name) == world.versions[0]),
    )
}

fn check((law, premise, conclusion): Verdict, world: &World) {
    law.assert(format_args!("the class, which says {:?},", world.message()), premise, conclusion);
}

#[test]
fn c72_c78_c125_a_rollout_halts_and_ends_as_promised_in_every_history() {
    let old_failure = (select(&["n0", "n0", "n1", "n1", "n3"][..]), select(&[OWNER, TEAM][..]));
    let old_failures = prop::collection::vec(old_failure.prop_map(|(name, key)| Label(name, key, false)), 0..6);
    let old_failures = prop_oneof![Just(Vec::new()), old_failures];
    let histories = (any::<bool>(), select(&[0, 0, 1][..]), old_failures, prop::collection::vec(event(), 0..24));
    play_random(size(100, 300), &histories, |(waits_for_health, max_failing, old_failures, events)| {
        let mut world = World::new(waits_for_health, max_failing);
        world.play(old_failures);
        for event in events {
            let before = world.clone();
            world.play([event]);
            for law in laws(&before, event, &world) {
                check(law, &world);
            }
        }
        check(the_rollout_ends(&mut world), &world);
    });
    check_premises(Suite::Rollouts);
}

#[test]
fn c78_a_halt_at_a_stateful_set_says_that_its_broken_pod_must_be_deleted() {
    let mut world = World::new(true, 0);
    let mut spec = world.spec(0);
    let metadata = json!({ "name": "db", "annotations": spec["resources"][0]["metadata"]["annotations"] });
    let set = json!({ "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata });
    spec["resources"].as_array_mut().unwrap().push(set);
    world.operator.classes.write("one", spec, world.operator.now);
    assert!(!world.play([Wait(0)]).message().contains("delete"), "its pods can still be starting");
    let message = world.play([Wait(TIMEOUT)]).message();
    assert!(message.starts_with("Rollout halted: StatefulSet db"), "{message}");
    assert!(message.contains("delete that pod after you undo or correct the edit"), "{message}");
}

#[test]
fn c72_an_undo_is_not_blamed_for_a_namespace_that_was_not_ready_before() {
    for name in NAMESPACES {
        for (cause, expected) in [(Label(name, OWNER, false), 5), (Suspend(name, true), 4)] {
            let mut world = World::new(false, 0);
            assert_eq!(world.play([cause, Edit(1)]).play([Wait(PAUSE); 3]).count(), expected);
            assert_eq!(world.play([Revert]).play([Wait(PAUSE); 3]).count(), 5, "{}", world.message());
        }
    }
}

#[test]
fn c72_c125_a_halt_says_its_cause_and_a_promotion_passes_only_the_namespaces_that_it_names() {
    let mut world = World::new(false, 0);
    world.play([Label("n1", COST_CENTRE, true), Edit(STRICT)]);
    assert_eq!(
        world.message(),
        "Rollout halted: n0 lacks the label cost-centre. To take the edit back, run nsclass rollout undo one"
    );

    world.act(Promote { full: true });
    world.act(Label("n1", COST_CENTRE, false));
    world.operator.reconcile_namespace("n1", usize::MAX, None);
    assert_eq!(world.play([Wait(PAUSE)]).count(), 2, "its author has not seen that n1 fails");

    assert_eq!(world.play([Promote { full: false }, Restart, Wait(PAUSE)]).count(), 3);
    let halted_by = world.status().halted_by.unwrap();
    assert!(matches!(&halted_by[..], [new] if OTHERS.contains(&new.as_str())), "{halted_by:?}");
    world.play([Label("n0", COST_CENTRE, true), Label("n0", COST_CENTRE, false)]);
    assert_eq!(world.status().halted_by.unwrap().len(), 2, "a second failure counts again");
}

#[test]
fn c72_a_second_edit_does_not_carry_a_failure_past_the_canaries() {
    let mut world = World::new(false, 0);
    world.play([Edit(1), Label("n0", OWNER, false)]);
    for version in [2, 1, 4] {
        assert_eq!(world.play([Edit(version)]).play([Wait(PAUSE); 3]).count(), 2);
        assert!(world.message().starts_with("Rollout halted: n0 lacks the label owner"), "{}", world.message());
    }
    assert_eq!(world.play([Edit(0)]).count(), 5, "the undo does not wait");
    assert_eq!(world.play([Edit(1)]).play([Wait(PAUSE); 3]).count(), 5, "the failure is an old one now");

    let mut world = World::new(true, 0);
    world.play([Edit(1), Wait(20), Healthy("n0", false), Wait(20), Edit(2), Wait(TIMEOUT)]);
    assert!(world.message().ends_with("rollout undo one"), "{}", world.message());
}

#[test]
fn c125_a_promotion_has_no_effect_on_a_later_edit() {
    let mut world = World::new(false, 0);
    world.play([Edit(1)]).act(Promote { full: true });
    assert_eq!(world.play([Edit(2)]).count(), 2);
    assert_eq!(world.play([Revert]).count(), 2);
}

#[test]
fn c125_a_halted_undo_offers_a_promotion_and_the_bad_edit_does_not_when_it_comes_again() {
    let mut world = World::new(false, 0);
    world.play([Edit(1), Promote { full: true }, Revert, Label("n0", OWNER, false)]);
    let advice = "This rollout restores an earlier revision. To finish it, run nsclass rollout promote one --revision HASH --full";
    assert_eq!(world.message(), format!("Rollout halted: n0 lacks the label owner. {advice}"));
    world.play([Promote { full: true }, Edit(1), Label("n1", OWNER, false)]);
    assert!(world.message().ends_with("rollout undo one"), "{}", world.message());
}

#[test]
fn c78_the_unhealthy_time_of_a_canary_adds_up_and_the_halt_lasts_for_one_healthy_pause() {
    let mut world = World::new(true, 0);
    let flap = [Healthy("n0", false), Wait(40), Healthy("n0", true), Restart, Wait(PAUSE - 1)];
    assert_eq!(world.play([Edit(1)]).play(flap).play(flap).status().halt(), None);
    assert!(world.play(flap).status().halt().is_some() && world.count() == 2);
    assert!(world.message().contains("must stay so for one pause"), "{}", world.message());
    assert_eq!(world.play([Wait(1)]).count(), 3);
}

#[test]
fn c78_a_condition_that_was_false_before_the_edit_halts_it_and_says_since_when() {
    let mut world = World::new(true, 0);
    world.play([Healthy("n1", false), Wait(20), Edit(1), Wait(TIMEOUT)]);
    assert_eq!(
        world.message(),
        "Rollout halted: ResourceQuota compute of canary n1 has Ready=False with the reason \"Probed\". That began at \
         2027-01-01T00:00:00Z, before this edit. To go on in spite of that, run nsclass rollout promote one --revision HASH"
    );
    world.play([Healthy("n0", false), Wait(TIMEOUT)]);
    assert!(
        world.message().ends_with("Also failing: n1. To take the edit back, run nsclass rollout undo one"),
        "{}",
        world.message()
    );
}

#[test]
fn c78_suspended_canaries_do_not_time_out_and_vouch_for_nothing() {
    let mut world = World::new(true, 0);
    world.play([Suspend("n0", true), Suspend("n1", true), Edit(1), Wait(TIMEOUT), Wait(TIMEOUT)]);
    assert!(world.count() == 0 && world.message().contains("no canary could try the edit"), "{}", world.message());
    assert_eq!(world.play([Suspend("n1", false), Wait(PAUSE)]).count(), 2);
}

#[test]
fn c70_a_typo_in_the_scope_ends_no_pause_and_no_halt() {
    for stop in [[Edit(1), Pause(true)], [Edit(STRICT), Wait(0)]] {
        let mut world = World::new(false, 0);
        world.play(stop).play([Scope(ALL, false), Wait(PAUSE), Restart, Wait(PAUSE), Scope(ALL, true)]);
        assert_eq!(world.play([Wait(PAUSE); 3]).count(), 2, "{}", world.message());
    }
}

#[test]
fn c70_c75_an_edit_while_all_have_left_begins_with_the_canaries_and_ready_does_not_wait() {
    let mut world = World::new(false, 0);
    world.play([Scope(ALL, false), Edit(1)]).play([Wait(PAUSE); 4]);
    let status = world.status();
    let ready = get_condition(&status.conditions, "Ready").unwrap();
    let left = "5 namespaces have left the scope, and are not updated";
    assert_eq!((&*ready.status, status.namespaces.total, status.namespaces.failing), ("True", 0, 0));
    assert_eq!(ready.message, format!("no namespace in the scope uses this class; {left}"));
    assert_eq!(world.message(), format!("the rollout takes no step until a namespace is in the scope; {left}"));
    assert_eq!(world.play([Scope(ALL, true)]).count(), 2);
    assert_eq!(world.play([Wait(PAUSE)]).count(), 3);
}

#[test]
fn c70_the_step_of_canaries_that_have_left_waits_for_a_promotion_and_they_keep_no_rollout_from_ending() {
    for waits_for_health in [false, true] {
        let mut world = World::new(waits_for_health, 0);
        assert_eq!(world.play([Scope(&CANARIES, false), Edit(1)]).play([Wait(PAUSE); 4]).count(), 0);
        let message = world.message();
        assert!(
            message.starts_with("Rollout halted: no canary could try the edit: n0 has left the scope; n1 has left")
                && message.ends_with("To go on without, run nsclass rollout promote one --revision HASH"),
            "{message}"
        );
        assert_eq!(world.clone().play([Pause(true)]).status().halt(), None);
        assert_eq!(world.clone().play([SuspendClass(true)]).status().halt(), None);
        assert_eq!(world.clone().play([Scope(&["n0"], true), Wait(PAUSE)]).step(), Some(1));

        world.play([Promote { full: false }]).play([Wait(PAUSE); 2]);
        assert_eq!((world.count(), world.step()), (3, None));
        assert_eq!(get_condition(&world.status().conditions, "Ready").unwrap().status, "True");
        assert_eq!(world.play([Revert]).play([Wait(PAUSE); 3]).count(), 5, "a return needs no canary");
    }
}

#[test]
fn c72_an_old_failure_hides_no_new_one_and_only_the_new_one_needs_a_correction() {
    let mut world = World::new(false, 0);
    world.play([Label("n0", TEAM, false), Label("n1", COST_CENTRE, true), Edit(STRICT), Restart]);
    assert_eq!(world.play([Wait(PAUSE); 3]).count(), 2);
    assert_eq!(
        world.message(),
        "Rollout halted: n0 has begun to fail with ConfigMap about (RenderFailed); nsclass explain n0 shows why. \
         To take the edit back, run nsclass rollout undo one"
    );
    assert_eq!(world.play([Label("n0", COST_CENTRE, true), Wait(PAUSE)]).count(), 3);

    let mut world = World::new(false, 0);
    world.play([Label("n0", TEAM, false), Edit(1), Label("n0", OWNER, false), Edit(2)]);
    assert_eq!(world.play([Wait(PAUSE); 3]).count(), 2, "a second edit inherits the failure");
}

#[test]
fn c131_without_a_canary_left_the_rollout_halts_until_a_new_one_has_passed_its_pause() {
    let mut world = World::new(false, 0);
    world.play([Edit(1), Wait(PAUSE - 1)]).play(CANARIES.map(|name| Label(name, STAGE, false)));
    assert_eq!(world.play([Wait(PAUSE); 3]).count(), 2);
    assert!(world.message().contains("no canary could try the edit: no namespace is a canary"), "{}", world.message());
    let ready = get_condition(&world.status().conditions, "Ready").unwrap().message.clone();
    assert_eq!(ready, "the rollout is halted, because no canary could try the edit");

    world.patch("n2", &json!({ "labels": { STAGE: "canary" } }));
    assert_eq!(world.play([Wait(0), Wait(PAUSE - 1)]).step(), Some(0));
    assert_eq!(world.play([Wait(1)]).step(), Some(1));
}

#[test]
fn c131_a_rollout_that_never_had_a_canary_waits_for_a_promotion() {
    let mut world = World::new(false, 0);
    world.play([Edit(1), Wait(PAUSE)]).play(CANARIES.map(Delete));
    assert_eq!(world.play([Edit(2), Wait(PAUSE)]).step(), Some(0));
    assert_eq!(world.play([Promote { full: false }]).step(), Some(1));
}

#[test]
fn c131_an_edit_waits_until_one_canary_has_applied_it() {
    let mut world = World::new(false, 0);
    world.play(NAMESPACES.map(|name| Label(name, COST_CENTRE, true)));
    world.play([Label("n0", OWNER, false), Suspend("n1", true)]);
    assert_eq!(world.clone().play([Edit(1)]).play([Wait(PAUSE); 3]).count(), 4, "the failing item is unchanged");

    assert_eq!(world.play([Edit(STRICT)]).play([Wait(PAUSE); 3]).count(), 1);
    assert_eq!(
        world.message(),
        "Rollout halted: no canary could try the edit: n0 cannot apply ConfigMap about (RenderFailed); n1 is not updated \
         (Suspended). The rollout goes on when one canary has applied it. To go on without, run nsclass rollout promote one \
         --revision HASH"
    );
    for remedy in [Label("n0", OWNER, true), Suspend("n1", false), Edit(1)] {
        let mut world = world.clone();
        assert_eq!(world.play([remedy, Wait(PAUSE - 1)]).step(), Some(0), "{remedy:?}");
        assert_eq!(world.play([Wait(1)]).step(), Some(1), "{remedy:?}");
    }
    assert_eq!(world.play([Promote { full: false }]).play([Wait(PAUSE); 2]).step(), None);
    assert_eq!(world.play([Revert]).play([Wait(PAUSE); 3]).count(), 5, "a return to a finished revision does not wait");
}

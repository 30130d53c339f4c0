//! The laws of the undo in random histories (class.md C47, C74). The model remembers what happened, and reads no mark.

use std::collections::{BTreeMap, BTreeSet};

use nsclass_histories::{Law, Suite, check_premises, model::NAMESPACES, play_random};
use nsclass_reconcile::catalog::Catalog;
use nsclass_shared::api::Revision;
use proptest::{prelude::*, sample::select};
use serde_json::Value;

use super::world::{
    BASE, CLASSES,
    Content::{Adopting, Alone, Guarded, Invalid, Plain},
    Event::{
        self, Controller, Edit, EditField, Failing, HealthyCanary, InScope, Pause, PauseInFile, Promote, Suspend,
        SuspendClass, Undo, UndoTo, Wait,
    },
    ONE, STEP, World,
};
use crate::commands::rollout::undo::facts::Specs;

/// So many of five namespaces can lose a guardrail at once.
const AT_ONCE: usize = 3;
const FINISH: Event = Promote { full: true };

/// One event, or a few that often follow each other.
fn events() -> impl Strategy<Value = Vec<Event>> {
    let class = || select(&[ONE, ONE, BASE][..]);
    let content = || select(&[Plain(0), Plain(1), Plain(2), Guarded(0), Guarded(1), Guarded(2), Alone, Invalid][..]);
    let namespace = || select(&NAMESPACES[..]);
    let seldom = || prop::bool::weighted(0.35);
    let single = prop_oneof![
        6 => (class(), content()).prop_map(|(class, content)| Edit(class, content)),
        1 => class().prop_map(|class| Edit(class, Adopting)),
        3 => select(&Revision::OTHER_FIELDS[..]).prop_map(EditField),
        8 => class().prop_map(Undo),
        2 => (class(), 0..6_usize).prop_map(|(class, place)| UndoTo(class, place)),
        3 => seldom().prop_map(Pause),
        2 => seldom().prop_map(PauseInFile),
        3 => any::<bool>().prop_map(|full| Promote { full }),
        4 => any::<bool>().prop_map(Controller),
        1 => seldom().prop_map(SuspendClass),
        1 => (namespace(), any::<bool>()).prop_map(|(name, is_suspended)| Suspend(name, is_suspended)),
        1 => (namespace(), any::<bool>()).prop_map(|(name, is_in)| InScope(name, is_in)),
        1 => (namespace(), any::<bool>()).prop_map(|(name, fails)| Failing(name, fails)),
        1 => any::<bool>().prop_map(HealthyCanary),
        3 => select(&[20, STEP, 5 * STEP][..]).prop_map(Wait),
    ];
    prop_oneof![
        20 => single.prop_map(|event| vec![event]),
        6 => (class(), content()).prop_map(|(class, content)| vec![Edit(class, content), FINISH]),
        4 => (class(), class(), content()).prop_map(|(named, edited, content)| vec![Undo(named), Edit(edited, content)]),
        1 => class().prop_map(|class| vec![Edit(class, Adopting), FINISH, Edit(class, Guarded(0)), UndoTo(ONE, 0)]),
    ]
}

#[derive(Default)]
struct Model {
    /// The revisions that `one` has accepted, the latest at the end.
    accepted: Vec<(Revision, Specs)>,
    /// The fields outside of revisions that were edited when it accepted the latest one.
    fields_when_accepted: Vec<&'static str>,
    /// Those whose last rollout has not taken its last step.
    unfinished: BTreeSet<Revision>,
    /// Those of which some rollout has.
    once_finished: BTreeSet<Revision>,
    /// The revisions of either class that undos have restored.
    restored: BTreeSet<Revision>,
    /// The specs that a plain undo has replaced, and that nobody has written again.
    taken_back: Vec<Value>,
    /// For each class, the revisions from before it first had `adoption: Adopt`.
    before_adoption: BTreeMap<&'static str, BTreeSet<Revision>>,
    adopting: BTreeSet<&'static str>,
    /// If the last change was an undo across an adoption, the classes that have adopted.
    must_keep_pace: Vec<&'static str>,
    /// If the last change was a plain undo, the policies of the undone edits, by class and namespace.
    must_go: Vec<(&'static str, &'static str)>,
}

fn changed_classes(before: &World, after: &World) -> Vec<&'static str> {
    CLASSES.into_iter().filter(|class| before.spec(class) != after.spec(class)).collect()
}

fn has_policy(specs: &Specs, class: &str) -> bool {
    specs.get(class).is_some_and(|spec| spec["resources"][1].is_object())
}

impl Model {
    /// Notes what a user has done.
    fn note_event(&mut self, before: &World, event: Event, after: &World) {
        let changed = changed_classes(before, after);
        if !changed.is_empty() || matches!(event, Edit(..) | EditField(_) | PauseInFile(_)) {
            self.must_go.clear();
            self.must_keep_pace.clear();
        }
        self.taken_back.retain(|spec| CLASSES.iter().all(|class| after.spec(class) != *spec));
        match (event, &after.answer) {
            (Edit(class, Adopting), _) => _ = self.adopting.insert(class),
            (Undo(_) | UndoTo(..), Ok(undo)) if !changed.is_empty() => {
                self.restored.insert(undo.revision);
                let is_undone = |class: &&str| self.before_adoption[class].contains(&undo.revision);
                self.must_keep_pace = self.adopting.iter().copied().filter(is_undone).collect();
                self.must_keep_pace.retain(|class| before.count_policies(class) == NAMESPACES.len());
                // Only the loss of the last policy is a large removal, and others have no pace to keep (C47).
                let restored = after.operator.classes.specs(ONE);
                if CLASSES.iter().any(|class| has_policy(&restored, class)) {
                    self.must_keep_pace.clear();
                }
                if matches!(event, Undo(_)) {
                    self.taken_back.extend(changed.iter().map(|class| before.spec(class)));
                }
                if matches!(event, Undo(ONE)) && self.adopting.is_empty() {
                    self.must_go = self.undone_policies(before, after);
                }
            }
            _ => {}
        }
    }

    fn undone_policies(&self, before: &World, after: &World) -> Vec<(&'static str, &'static str)> {
        let Some(place) = self.accepted.iter().rposition(|(revision, _)| *revision == after.revision(ONE)) else {
            return Vec::new();
        };
        let restored = &self.accepted[place].1;
        let changed = changed_classes(before, after);
        let mut policies = Vec::new();
        for namespace in NAMESPACES {
            let has = before.operator.servers[namespace].status().and_then(|status| status.revision);
            let Some((_, undone)) = self.accepted[place..].iter().find(|(revision, _)| Some(*revision) == has) else {
                continue;
            };
            // What a revert of another class removes at the same time keeps its pace (C47).
            if CLASSES.iter().all(|class| changed.contains(class) || undone.get(*class) == restored.get(*class)) {
                let added =
                    CLASSES.into_iter().filter(|class| has_policy(undone, class) && !has_policy(restored, class));
                policies.extend(added.map(|class| (class, namespace)));
            }
        }
        policies
    }

    /// Notes what the operator has done.
    fn observe(&mut self, world: &World) {
        let status = world.status();
        let latest = status.revision.unwrap();
        if self.accepted.last().is_none_or(|(last, _)| *last != latest) {
            self.accepted.push((latest, world.operator.classes.specs(ONE)));
            self.fields_when_accepted = world.edited_fields();
        }
        if status.rollout.is_some() {
            self.unfinished.insert(latest);
        } else {
            self.unfinished.remove(&latest);
            self.once_finished.insert(latest);
        }
        for class in CLASSES.into_iter().filter(|class| !self.adopting.contains(class)) {
            let revisions = self.before_adoption.entry(class).or_default();
            revisions.insert(latest);
            revisions.extend(world.operator.revisions[BASE].keys());
        }
    }

    /// The laws about what a plain undo of either class would restore now.
    fn check_choice(&self, before: &World) {
        for named in CLASSES {
            let mut after = before.clone();
            after.has_controller = false;
            after.play([Undo(named)]);
            let subject = format!("an undo of {named}");
            let changed = changed_classes(before, &after);

            let brings_back = changed.iter().any(|class| self.taken_back.contains(&after.spec(class)));
            Law::TakenBackStaysAway.assert(&subject, !self.taken_back.is_empty(), !brings_back);

            let [had, gets] = [before, &after].map(|world| world.revision(ONE));
            // The rollout of an earlier undo does not make a finished revision unfinished (C74, rule 1).
            let repeats_undo = self.restored.contains(&gets)
                || after.answer.as_ref().is_ok_and(|undo| self.restored.contains(&undo.revision));
            let is_finished = !self.unfinished.contains(&gets) || (repeats_undo && self.once_finished.contains(&gets));
            let has_unfinished = self.unfinished.iter().any(|revision| *revision != had);
            Law::UndoSkipsUnfinished.assert(&subject, has_unfinished, gets == had || is_finished);

            if named == ONE {
                let is_at_rest = before.status().rollout.is_none() && before.status().revision == Some(had);
                let is_field_last = is_at_rest && before.edited_fields() != self.fields_when_accepted;
                let blames_field = after.answer.as_ref().is_err_and(|refusal| refusal.contains("changed only"));
                Law::UndoSkipsNoEdit.assert(&subject, is_field_last, changed.is_empty());
                Law::OnlyLastEditStopsUndo.assert(&subject, blames_field, is_field_last);
            } else if let Ok(undo) = &after.answer {
                let has_finished = |class: &str, spec: &Value| {
                    let mut finished =
                        self.accepted.iter().filter(|(revision, _)| self.once_finished.contains(revision));
                    finished.any(|(_, specs)| specs.get(class) == Some(spec))
                };
                let keeps_unfinished_edit = before.has_rollout() && !has_finished(ONE, &after.spec(ONE));
                let offers_promotion = undo.advice.contains("--full");
                Law::UndoShipsNoOtherEdit.assert(&subject, keeps_unfinished_edit, !offers_promotion);
            }
        }
    }

    fn check_removals(&self, before: &World, after: &World, has_older_policies: bool) {
        for class in &self.must_keep_pace {
            let deleted = before.count_policies(class).saturating_sub(after.count_policies(class));
            Law::AdoptedKeepsPace.assert(class, has_older_policies && deleted > 0, deleted <= AT_ONCE);
        }
        for (class, namespace) in &self.must_go {
            let is_reached = after.is_managed(namespace) && after.status().rollout.is_none();
            let is_gone = after.policy(class, namespace).is_none();
            Law::UndoneObjectsDoNotWait.assert(namespace, is_reached && !has_older_policies, is_gone);
        }
    }
}

/// A field that is in no revision stops an undo only once the rollout is over (C74, rules 6 and 7).
fn refuses_for_a_field(world: &World, class: &'static str) -> bool {
    let answer = world.clone().play([Undo(class)]).answer.clone();
    answer.is_err_and(|refusal| refusal.contains("changed only") || refusal.contains("today's namespaces"))
}

/// The laws that need no memory.
fn check_event(before: &World, event: Event, after: &World) {
    match event {
        Pause(_) | PauseInFile(_) => {
            let ends_rollout = before.status().rollout.is_some() && after.status().rollout.is_none();
            for class in CLASSES {
                let is_same = before.specs_after_undo(class) == after.specs_after_undo(class);
                let holds = is_same || (ends_rollout && refuses_for_a_field(after, class));
                Law::PauseChangesNoUndo.assert(class, before.has_rollout(), holds);
            }
        }
        Undo(class) => {
            let stays = after.specs_after_undo(class) == CLASSES.map(|class| after.spec(class));
            Law::SecondUndoChangesNothing.assert(class, !changed_classes(before, after).is_empty(), stays);
        }
        _ => {}
    }
}

#[test]
fn c47_c74_an_undo_keeps_its_promises_in_every_history() {
    let events = prop::collection::vec(events(), 0..20).prop_map(|groups| groups.concat());
    let histories = (prop::bool::weighted(0.6), prop::bool::weighted(0.4), events);
    play_random(nsclass_testkit::size(60, 200), &histories, |(has_rollout, has_older_policies, events)| {
        let mut world = World::new(has_rollout);
        if has_older_policies {
            world.create_older_policies();
        }
        let mut model = Model::default();
        model.observe(&world);
        for event in events {
            let before = world.clone();
            world.play([event]);
            model.note_event(&before, event, &world);
            model.observe(&world);
            check_event(&before, event, &world);
            model.check_removals(&before, &world, has_older_policies);
            model.check_choice(&world);
        }
    });
    check_premises(Suite::Undo);
}

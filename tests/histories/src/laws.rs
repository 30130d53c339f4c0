//! The promises of `docs/promises/class.md`, as checks of what a user can see.
//!
//! Each law and each exception names its promise. Loosen one only if a promise allows that. The server checks single requests.
//!
//! An exception needs a cause in the model: an event, a class or a key. Otherwise a wrong status would excuse a wrong decision.
//! The status alone is enough only where the promise is "or it says so".

mod access;
mod contents;
mod exceptions;
mod keys;
pub(crate) mod list;
mod removals;
mod rollouts;

use std::{collections::BTreeMap, fmt::Debug};

use jiff::{SignedDuration, Timestamp};
use nsclass_reconcile::namespace::{Intent, Progress};
use nsclass_shared::api::{BindingStatus, ClassStatus};

use crate::{
    World,
    model::{GRANTS, Item, Model, NAMESPACES, defines, misnames, parts},
    operator::Operator,
    view::View,
};
use list::Law;

/// What the laws remember.
#[derive(Clone, Default)]
pub(crate) struct Laws {
    pasts: BTreeMap<&'static str, Past>,
    halts: BTreeMap<String, rollouts::Halt>,
    /// Each namespace when the operator last had nothing to do.
    settled: BTreeMap<&'static str, View>,
    keys: BTreeMap<&'static str, keys::Keys>,
    leader: usize,
    /// When large removals began, for each leader and class.
    large_removals: BTreeMap<(usize, String), Vec<Timestamp>>,
}

/// What has happened to a namespace.
#[derive(Clone, Default)]
struct Past {
    /// After the last event or complete reconcile.
    view: View,
    /// After each complete reconcile.
    trace: Vec<View>,
    /// After the last reconcile that applied a class, as long as the namespace has that binding.
    applied: Option<View>,
    /// Whether the last reconcile applied a class.
    follows_class: bool,
    /// Since when it has no class any more.
    leaves_since: Option<Timestamp>,
    failure: rollouts::Failure,
    /// The leader that began a removal whose reconcile is not over.
    removal_begun_by: Option<usize>,
    origins: BTreeMap<Item, removals::Origin>,
    /// Whether a selector gave it the class label that it has, or had last.
    was_selected: bool,
    /// The grants that its class has dropped during their timed exceptions, each with its UID.
    dropped_grants: BTreeMap<Item, String>,
}

impl Past {
    fn note_label(&mut self, view: &View) {
        if view.is_in_scope() && !view.class().is_empty() {
            self.was_selected = view.is_selected;
        }
    }

    fn is_delay_over(&self, now: Timestamp) -> bool {
        self.leaves_since.is_some_and(|since| since + SignedDuration::from_mins(1) <= now)
    }
}

/// A complete reconcile of a namespace, with the interrupted one before it.
struct Reconcile<'a> {
    world: &'a World,
    model: &'a Model,
    name: &'static str,
    before: &'a View,
    after: &'a View,
    /// Whether it applied a class.
    applies: bool,
    keys: &'a keys::Keys,
}

impl Reconcile<'_> {
    #[track_caller]
    fn law(&self, law: Law, premise: bool, conclusion: bool) {
        law.check(self.world, self.name, premise, conclusion);
    }

    /// The same, with a detail for the message.
    #[track_caller]
    fn law_about(&self, detail: &dyn Debug, law: Law, premise: bool, conclusion: bool) {
        if law.is_broken(premise, conclusion) {
            self.world.fail(self.name, &format!("{}: {detail:?}", law.text()));
        }
    }

    /// Whether it is out of scope, or a class that it asks for or has objects of is suspended (C08, C39).
    fn is_stopped(&self) -> bool {
        let Self { world, after, .. } = self;
        let mut classes =
            after.waiting.values().map(String::as_str).chain([after.class(), &after.bound, &after.losing]);
        !after.is_in_scope() || classes.any(|class| world.is_suspended(class))
    }

    /// Whether the class that it asks for exists, with what it includes and with the revision that is due (C02, C61, C71).
    fn has_usable_class(&self) -> bool {
        parts(&self.model.classes, self.after.class()).is_some() && !self.world.lacks_revision(self.after)
    }

    /// Whether it has lost its label, or still asks for its class `bound`, which is deleted (C01, C03).
    fn leaves(&self, bound: &str) -> bool {
        let class = self.after.class();
        class.is_empty() || (class == bound && !self.model.classes.contains_key(bound))
    }

    fn can_apply(&self) -> bool {
        self.has_usable_class() && !self.is_stopped()
    }

    /// Whether it has no grant, and lacks a guardrail of its revision because of a mistake in that item (C50).
    fn first_grants_wait(&self) -> bool {
        let Self { model, name, after, .. } = self;
        let Some(classes) = model.revision(after.class(), after.revision) else { return false };
        let definition = defines(classes, name, &after.labels).and_then(|mut all| all.remove(&Item::Policy));
        let is_refused =
            definition.is_some_and(|it| it.content.is_some() && it.spec.mistake_in(Item::Policy).is_some());
        let is_absent = misnames(classes, after.class(), Item::Policy)
            || (is_refused && !after.managed.contains_key(&Item::Policy));
        is_absent && !GRANTS.iter().any(|grant| after.managed.contains_key(grant))
    }

    /// Whether it keeps a grant whose role is unknown, because its binding was lost (C50).
    fn keeps_unknown_role(&self, thing: Item) -> bool {
        thing == Item::Grant && self.keys.lacks_unrecorded_role() && !self.after.says("Ready", "True")
    }

    fn lost(&self) -> impl Iterator<Item = Item> {
        self.before.things.keys().copied().filter(|thing| !self.after.things.contains_key(thing))
    }
}

impl Laws {
    pub(crate) fn note_event(&mut self, operator: &Operator) {
        for (name, server) in &operator.servers {
            let now = View::of(server);
            self.keys.entry(name).or_default().note_event(&now);
            self.pasts.entry(name).or_default().view = now;
        }
    }

    pub(crate) fn change_leader(&mut self) {
        self.leader += 1;
    }

    /// The cluster is as it was when the laws were `earlier`.
    pub(crate) fn rewind(&mut self, earlier: Self) {
        let Self { leader, mut keys, .. } = std::mem::take(self);
        for (name, keys) in &mut keys {
            keys.rewind(&earlier.keys[name]);
        }
        *self = Self { leader: leader + 1, keys, ..earlier };
    }

    /// Nothing stores any more that a rollout was halted.
    pub(crate) fn forget_halt(&mut self, class: &str) {
        self.halts.remove(class);
    }

    /// Caches that are out of date may create and change what the class once said, but take nothing away.
    pub(crate) fn check_outdated_reconcile(&mut self, world: &World, name: &'static str) {
        let past = self.pasts.get_mut(name).unwrap();
        let (mut before, after) = (std::mem::take(past), View::of(&world.operator.servers[name]));
        before.note_label(&after);
        let model = &world.model;
        let reconcile = Reconcile {
            world,
            model,
            name,
            before: &before.view,
            after: &after,
            applies: false,
            keys: &self.keys[name],
        };
        removals::check_confirmed(&reconcile);
        exceptions::check_confirmed(&reconcile);
        // When its delay is over, a namespace without a label may lose all access, even if a selector takes it a moment later (C01).
        if after.class().is_empty() && before.is_delay_over(world.operator.now) {
            self.settled.get_mut(name).unwrap().managed.clear();
        }
        let leaves_since = before.leaves_since;
        let removal_begun_by = after.is_removing.then(|| before.removal_begun_by.unwrap_or(self.leader));
        let failure = before.failure.after(&before.view, &after);
        *past = Past {
            failure,
            view: after,
            leaves_since,
            removal_begun_by,
            was_selected: before.was_selected,
            ..Past::default()
        };
    }

    pub(crate) fn take_trace(&mut self, namespace: &str) -> Vec<View> {
        std::mem::take(&mut self.pasts.get_mut(namespace).unwrap().trace)
    }

    pub(crate) fn check_reconcile(&mut self, world: &World, name: &'static str, ended: &Progress) {
        let (past, server) = (self.pasts.get_mut(name).unwrap(), &world.operator.servers[name]);
        let leader = past.removal_begun_by.unwrap_or(self.leader);
        let has_lost =
            |now: View| past.view.things.keys().any(|it| !GRANTS.contains(it) && !now.things.contains_key(it));
        let has_begun = server.status().is_some_and(BindingStatus::is_removing)
            || (!ended.has_ended() && has_lost(View::of(server)));
        past.removal_begun_by = has_begun.then_some(leader);
        if !ended.has_ended() {
            return;
        }
        let (mut before, after, model) = (std::mem::take(&mut past.view), View::of(server), &world.model);
        // The orphan of an earlier namespace was there all along (C42).
        before.things.extend(before.left_over.clone().into_iter().filter(|(thing, _)| after.has_unmanaged(*thing)));
        if before.bound.is_empty() {
            (past.applied, past.origins, past.failure) = Default::default();
        }
        let applies = matches!(ended.intent(), Intent::Converge(_));
        let reconcile =
            Reconcile { world, model, name, before: &before, after: &after, applies, keys: &self.keys[name] };
        let is_stopped = model.is_suspended(before.class()) || !before.is_in_scope();
        let is_same = (&before.things, &before.labels) == (&after.things, &after.labels);
        reconcile.law(Law::Stopped, is_stopped, is_same);
        reconcile.law(Law::SuspendedObjects, model.is_suspended(&before.bound), before.things == after.things);
        exceptions::check(&reconcile);
        exceptions::check_dropped_grants(&reconcile, &mut past.dropped_grants);
        removals::check(&reconcile, past);
        contents::check(&reconcile, past);
        rollouts::check(&reconcile, past);
        if removals::is_large(&reconcile) || removals::ends_deselection(&reconcile, past) {
            // If what was waiting is wanted again, that removal was undone, and this is one of the class in the binding (C47).
            let is_undone =
                !before.waiting.is_empty() && before.waiting.keys().all(|it| after.managed.contains_key(it));
            let class = if is_undone { &before.bound } else { &before.losing };
            // After a restore without bindings, only the label names a class (C45).
            let class = if class.is_empty() { before.class() } else { class };
            let times = self.large_removals.entry((leader, class.to_owned())).or_default();
            times.push(world.operator.now);
            removals::check_pace(&reconcile, times);
            let is_due = before.waits_until() <= Some(world.operator.now);
            reconcile.law(Law::AnnouncedTime, !is_undone && before.waits_until().is_some(), is_due);
        }
        past.note_label(&after);
        past.follows_class = applies;
        past.applied = applies.then(|| after.clone()).or(past.applied.take());
        past.trace.push(after.clone());
        past.view = after;
    }

    pub(crate) fn check_class(&mut self, world: &World, class: &str, before: Option<&ClassStatus>) {
        rollouts::check_class(world, class, before, &mut self.pasts, &mut self.halts);
    }

    /// When the operator has done all that it can do now.
    pub(crate) fn check_settled(&mut self, world: &World) {
        for name in NAMESPACES {
            let before = self.settled.insert(name, self.pasts[name].view.clone()).unwrap_or_default();
            contents::check_settled(&self.at_rest(world, name));
            access::check(&Reconcile { before: &before, ..self.at_rest(world, name) });
            let view = &self.pasts[name].view;
            let applied = world.model.revision(view.class(), view.revision);
            if let Some(classes) = applied.filter(|_| self.at_rest(world, name).can_apply()) {
                self.keys.get_mut(name).unwrap().note_applied(classes, view.class());
            }
        }
    }

    /// When no delay, pace or pause is left.
    pub(crate) fn check_rest(&self, world: &World) {
        for name in NAMESPACES {
            contents::check_rest(&self.at_rest(world, name));
        }
    }

    fn at_rest<'a>(&'a self, world: &'a World, name: &'static str) -> Reconcile<'a> {
        let Past { view, follows_class, .. } = &self.pasts[name];
        Reconcile {
            world,
            model: &world.model,
            name,
            before: view,
            after: view,
            applies: *follows_class,
            keys: &self.keys[name],
        }
    }
}

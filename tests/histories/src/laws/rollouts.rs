//! Which namespace gets which revision.

use std::collections::BTreeMap;

use nsclass_shared::api::{ClassStatus, Revision, get_condition};

use super::{Law, Past, Reconcile};
use crate::{
    World,
    model::{Rollout, parts},
    view::View,
};

/// Whether a namespace has failed since it was last ready.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Failure {
    #[default]
    None,
    /// It began after the current rollout reached the namespace.
    New,
    Old,
}

impl Failure {
    pub(super) fn after(self, before: &View, after: &View) -> Self {
        let is_on_hold =
            ["Suspended", "OptingOut", "ClassNotFound", "ClassInvalid"].iter().any(|reason| after.has_reason(reason));
        match self {
            _ if after.says("Ready", "True") => Self::None,
            Self::None if after.says("Ready", "False") && !is_on_hold && after.revision.is_some() => Self::New,
            Self::New if before.revision != after.revision => Self::Old,
            same => same,
        }
    }
}

pub(super) fn check(reconcile: &Reconcile<'_>, past: &mut Past) {
    let Reconcile { world, model, before, after, .. } = reconcile;
    past.failure = past.failure.after(before, after);
    if !reconcile.applies || parts(&model.classes, after.class()).is_none() {
        return;
    }
    let rollout = model.rollout(after.class());
    // Only guardrails were applied, because the revision was deleted (C71).
    if after.revision.is_none() {
        return reconcile.law(Law::WholeRevision, true, world.lacks_revision(after));
    }
    let is_last = after.revision == world.last_revision(after.class());
    reconcile.law(Law::EditAtOnce, rollout == Rollout::AtOnce, is_last);
    if before.bound == after.bound && before.revision.is_some() {
        let has_moved = before.revision != after.revision;
        reconcile.law(Law::NoRevisionInBetween, has_moved, is_last);
        let is_halted = rollout == Rollout::Halts && world.is_halted(after.class());
        reconcile.law(Law::HaltReachesNoMore, is_halted && past.follows_class, !has_moved);
    }
}

/// The revision of a halted rollout, and the namespaces that have failed with it and were not ready since.
pub(super) type Halt = (Option<Revision>, Vec<&'static str>);

pub(super) fn check_class(
    world: &World,
    class: &str,
    before: Option<&ClassStatus>,
    pasts: &mut BTreeMap<&'static str, Past>,
    halts: &mut BTreeMap<String, Halt>,
) {
    let model = &world.model;
    let Some((_, after)) = model.classes.get(class).zip(world.status(class)) else { return };
    let rollout = model.rollout(class);
    let law = |law: Law, premise, conclusion| law.check(world, class, premise, conclusion);
    let is_whole = parts(&model.classes, class).is_some();
    let is_accepted = get_condition(&after.conditions, "Accepted").is_some_and(|it| it.status == "True");
    law(Law::Accepted, true, is_accepted == is_whole);
    let step = |status: &ClassStatus| (status.revision, status.rollout.as_ref().map(|it| (it.step, it.below)));
    if !is_whole || (rollout != Rollout::AtOnce && model.is_suspended(class)) {
        // A class without a status can resume from its history (C71).
        let has_status = before.is_some_and(|before| before.revision.is_some());
        law(Law::StoppedClassTakesNoStep, has_status, Some(step(&after)) == before.map(step));
        return;
    }
    law(Law::LastRevision, true, after.revision == world.last_revision(class));

    if before.is_some_and(|before| before.revision.is_some() && before.revision != after.revision) {
        for past in pasts.values_mut().filter(|past| past.view.bound == class && past.failure == Failure::New) {
            past.failure = Failure::Old;
        }
    }

    let halt = halts.remove(class).filter(|(revision, _)| *revision == after.revision && rollout == Rollout::Halts);
    let mut failed = halt.map(|(_, failed)| failed).unwrap_or_default();
    let has_it = |view: &View| view.bound == class && view.revision == after.revision;
    failed.retain(|name| !(has_it(&pasts[name].view) && pasts[name].view.says("Ready", "True")));
    law(Law::HaltStays, !failed.is_empty(), world.is_halted(class));
    if world.is_halted(class) {
        let fails = |past: &Past| past.follows_class && has_it(&past.view) && past.failure == Failure::New;
        failed.extend(pasts.iter().filter(|(_, past)| fails(past)).map(|(name, _)| *name));
        halts.insert(class.to_owned(), (after.revision, failed));
    }

    let Some(before) = before.filter(|it| it.revision == after.revision && it.rollout.is_some()) else { return };
    let members = || pasts.values().filter(|past| past.view.is_in_scope() && past.view.class() == class);
    let fails = |past: &Past| past.follows_class && past.view.bound == class && past.failure == Failure::New;
    if rollout == Rollout::Halts && members().any(|past| past.view.revision == after.revision && fails(past)) {
        law(Law::FailureHalts, true, step(before) == step(&after));
    }
}

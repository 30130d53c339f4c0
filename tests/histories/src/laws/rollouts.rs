//! Which namespace gets which revision.

use std::collections::BTreeMap;

use nsclass_shared::api::{ClassStatus, Revision, get_condition};

use super::{Law, Past, Reconcile};
use crate::World;
use crate::model::{Rollout, parts};
use crate::view::View;

pub(super) fn check(reconcile: &Reconcile<'_>, past: &mut Past) {
    let Reconcile { world, model, before, after, .. } = reconcile;
    if after.says("Ready", "True") {
        past.fails_since = None;
    } else if after.says("Ready", "False") {
        past.fails_since = past.fails_since.or(after.revision);
    }
    let Some(spec) = parts(&model.classes, after.class()).filter(|_| reconcile.applies).map(|parts| parts[0].1) else {
        return;
    };
    // Only guardrails were applied, because the revision was deleted (C71).
    if after.revision.is_none() {
        return reconcile.law(Law::WholeRevision, true, world.lacks_revision(after));
    }
    let is_last = after.revision == world.last_revision(after.class());
    reconcile.law(Law::EditAtOnce, !spec.rolls(), is_last);
    if before.bound == after.bound && before.revision.is_some() {
        let has_moved = before.revision != after.revision;
        reconcile.law(Law::NoRevisionInBetween, has_moved, is_last);
        let is_halted = spec.rollout == Rollout::Halts && world.is_halted(after.class());
        reconcile.law(Law::HaltReachesNoMore, is_halted && past.follows_class, !has_moved);
    }
}

/// The revision of a halted rollout, and the namespaces that have failed with it and were not ready since.
pub(super) type Halt = (Option<Revision>, Vec<&'static str>);

pub(super) fn check_class(
    world: &World,
    class: &str,
    before: Option<&ClassStatus>,
    pasts: &BTreeMap<&'static str, Past>,
    halts: &mut BTreeMap<String, Halt>,
) {
    let model = &world.model;
    let Some((spec, after)) = model.classes.get(class).zip(world.status(class)) else { return };
    let law = |law: Law, premise, conclusion| law.check(world, class, premise, conclusion);
    let is_whole = parts(&model.classes, class).is_some();
    let is_accepted = get_condition(&after.conditions, "Accepted").is_some_and(|it| it.status == "True");
    law(Law::Accepted, true, is_accepted == is_whole);
    let step = |status: &ClassStatus| (status.revision, status.rollout.as_ref().map(|it| (it.step, it.below)));
    if !is_whole || (spec.rolls() && model.is_suspended(class)) {
        law(Law::StoppedClassTakesNoStep, true, step(&after) == before.map(step).unwrap_or_default());
        return;
    }
    law(Law::LastRevision, true, after.revision == world.last_revision(class));

    let halt =
        halts.remove(class).filter(|(revision, _)| *revision == after.revision && spec.rollout == Rollout::Halts);
    let mut failed = halt.map(|(_, failed)| failed).unwrap_or_default();
    let has_it = |view: &View| view.bound == class && view.revision == after.revision;
    failed.retain(|name| !(has_it(&pasts[name].view) && pasts[name].view.says("Ready", "True")));
    law(Law::HaltStays, !failed.is_empty(), world.is_halted(class));
    if world.is_halted(class) {
        let fails = |past: &Past| past.follows_class && has_it(&past.view) && past.fails_since == after.revision;
        failed.extend(pasts.iter().filter(|(_, past)| fails(past)).map(|(name, _)| *name));
        halts.insert(class.to_owned(), (after.revision, failed));
    }

    let Some(before) = before.filter(|it| it.revision == after.revision && it.rollout.is_some()) else { return };
    let members = || pasts.values().filter(|past| past.view.is_in_scope() && past.view.class() == class);
    let fails = |past: &Past| past.follows_class && past.view.bound == class && past.fails_since == after.revision;
    if spec.rollout == Rollout::Halts && members().any(|past| past.view.revision == after.revision && fails(past)) {
        law(Law::FailureHalts, true, step(before) == step(&after));
    }
}

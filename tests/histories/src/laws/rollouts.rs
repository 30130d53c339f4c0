//! Which namespace gets which revision.

use std::collections::BTreeMap;

use nsclass_shared::api::{ClassStatus, get_condition};

use super::{Past, Reconcile};
use crate::World;
use crate::model::{Rollout, parts};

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
    let is_last = after.revision == world.last_revision(after.class());
    reconcile.law(is_last || spec.rolls(), "without a rollout, an edit reaches all namespaces at once (C73)");
    if before.bound == after.bound && before.revision.is_some() && before.revision != after.revision {
        reconcile.law(is_last, "a namespace keeps its revision until it gets the last one (C70)");
        let is_halted = spec.rollout == Rollout::Halts && world.is_halted(after.class());
        reconcile.law(!is_halted || !past.follows_class, "a halted rollout reaches no further namespace (C72)");
    }
}

pub(super) fn check_class(world: &World, class: &str, before: Option<&ClassStatus>, pasts: &BTreeMap<&str, Past>) {
    let model = &world.model;
    let Some((spec, after)) = model.classes.get(class).zip(world.status(class)) else { return };
    let law = |holds: bool, law: &str| assert!(holds, "{law}: {class}\nwas {before:?}\nand is {after:?}");
    let is_whole = parts(&model.classes, class).is_some();
    let is_accepted = get_condition(&after.conditions, "Accepted").is_some_and(|it| it.status == "True");
    law(is_accepted == is_whole, "a class is accepted if what it includes exists (C61)");
    let step = |status: &ClassStatus| (status.revision, status.rollout.as_ref().map(|it| (it.step, it.below)));
    if !is_whole || (spec.rolls() && model.is_suspended(class)) {
        law(step(&after) == before.map(step).unwrap_or_default(), "a suspended or broken class takes no step (C39)");
        return;
    }
    law(after.revision == world.last_revision(class), "the status names the last revision (C71)");

    let Some(before) = before.filter(|it| it.revision == after.revision && it.rollout.is_some()) else { return };
    let members = || pasts.values().filter(|past| past.view.is_in_scope() && past.view.class() == class);
    let fails = |past: &Past| past.follows_class && past.view.bound == class && past.fails_since == after.revision;
    if spec.rollout == Rollout::Halts && members().any(|past| past.view.revision == after.revision && fails(past)) {
        // A rollout is over when it has reached every namespace (C70).
        let is_over = members().all(|past| past.view.bound != class || past.view.revision == after.revision);
        law(step(before) == step(&after) || is_over, "there is no further step while namespaces fail (C72)");
    }
}

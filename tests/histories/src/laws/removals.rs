//! What a namespace may lose, and when.

use std::collections::BTreeMap;

use jiff::Timestamp;

use super::{Law, Past, Reconcile};
use crate::{
    model::{CLASS, GRANTS, GUARDRAILS, Item, SIZE, Spec, defines, gives, has_unknown_kind, misnames, parts},
    view::View,
};

/// The class that defined a thing.
#[derive(Clone)]
pub(super) struct Origin {
    class: &'static str,
    /// Whether it said `Orphan` then.
    orphaned: bool,
    /// Whether an edit of that class, or a condition, has taken the thing away since.
    is_taken_away: bool,
}

impl Reconcile<'_> {
    /// What it lost, but for grants that may go at once: in a namespace whose guarded keys were changed, beside a removal that
    /// waits, and at the end of an exception (C47, C50, C77). The laws of access say who must keep a grant.
    fn removed(&self) -> impl Iterator<Item = Item> {
        // While no class can be applied, only the inventory shows that a removal waits.
        let waits = self.before.says("RemovalsWaiting", "True") || !self.before.waiting.is_empty();
        let is_later = move |grant| waits && !self.before.waiting.contains_key(&grant);
        let goes_at_once =
            move |grant| self.keys.have_changed() || is_later(grant) || self.before.granted_until.contains(&grant);
        self.lost().filter(move |thing| !(GRANTS.contains(thing) && goes_at_once(*thing)))
    }

    /// Whether a selector has left it without a class, and that class exists (C51).
    fn is_deselected(&self, past: &Past) -> bool {
        past.was_selected && self.after.labels[CLASS].is_null() && self.model.classes.contains_key(&*self.before.bound)
    }

    /// Whether it is a copy that the new class has from another source, which is missing (C64).
    fn has_lost_its_source(&self, thing: Item) -> bool {
        let Self { world, model, name, before, after, .. } = self;
        let defined = model.revision(after.class(), after.revision).and_then(|it| defines(it, name, &after.labels));
        let new_source = defined.and_then(|all| Some(all.get(&Item::Login)?.spec.source()));
        let is_missing = |source: &str| world.operator.sources().keys().all(|it| it.namespace != source);
        thing == Item::Login && after.class() != before.bound && new_source.is_some_and(is_missing)
    }

    pub(super) fn is_source(&self, thing: Item) -> bool {
        let copies_it = |spec: &Spec| spec.items.contains(&thing) && spec.source() == self.name;
        thing == Item::Login && self.model.classes.values().any(copies_it)
    }

    /// Whether an ordinary object has begun to wait, and the new one of its kind could not be applied. That keeps no grant (C47).
    fn waits_for_failed_successor(&self) -> bool {
        let Self { before, after, .. } = self;
        let is_ordinary = |thing: &Item| !GRANTS.contains(thing) && !GUARDRAILS.contains(thing);
        let mut wanted = self.given(after, &after.labels).into_keys().filter(is_ordinary);
        let replaces = |new: Item| after.waiting.keys().any(|old| old.kind() == new.kind());
        before.waiting.is_empty() && wanted.any(|new| !after.managed.contains_key(&new) && replaces(new))
    }

    /// The same, with each lost grant that its revision still gives with today's keys. A changed key lifts only the pace for these.
    fn taken(&self) -> Vec<Item> {
        let is_given = |thing: &Item| self.given(self.before, &self.after.labels).contains_key(thing);
        self.lost().filter(|thing| self.removed().any(|removed| removed == *thing) || is_given(thing)).collect()
    }
}

pub(super) fn check(reconcile: &Reconcile<'_>, past: &mut Past) {
    let Reconcile { world, model, before, after, .. } = reconcile;
    // A grant with our marks is recorded when it is found (C52), and so is one whose exception has come to its end (C77).
    let is_ours = |thing| {
        before.managed.contains_key(&thing)
            || (GRANTS.contains(&thing) && before.marked.contains(&thing))
            || before.granted_until.contains(&thing)
    };
    reconcile.law(Law::DeletesOnlyItsOwn, before.things != before.managed, reconcile.lost().all(is_ours));
    let waits = after.says("RemovalsWaiting", "True");
    let may_go = |thing| GRANTS.contains(&thing) && reconcile.waits_for_failed_successor() && !is_large(reconcile);
    reconcile.law(Law::WaitingLosesNothing, waits, reconcile.removed().all(may_go));
    let taken = reconcile.taken();
    let keeps_all = taken.is_empty();

    let lacks_class = parts(&model.classes, after.class()).is_none();
    let leaves = reconcile.leaves(&before.bound);
    // The delay of a deleted class also runs while the namespace asks for another one (C02).
    let is_delayed = leaves || (lacks_class && !model.classes.contains_key(&*before.bound));
    // A class that comes back does not end it for a namespace that it no longer selects (C03).
    let selects =
        |class: &str| model.classes.get(class).is_some_and(|spec| spec.selects) && after.labels[SIZE] == "big";
    let is_delayed = is_delayed || (past.leaves_since.is_some() && after.is_selected && !selects(after.class()));
    past.leaves_since = is_delayed.then(|| past.leaves_since.unwrap_or(world.operator.now));
    let is_due = past.is_delay_over(world.operator.now);
    reconcile.law(Law::LeavingIsDelayed, leaves && !keeps_all, is_due);
    reconcile.law(Law::BrokenClassTakesNothing, lacks_class && !leaves, keeps_all);

    for thing in before.managed.keys().filter(|thing| !after.managed.contains_key(thing)) {
        let gives_access = GRANTS.contains(thing) || (*thing == Item::Login && !reconcile.is_source(*thing));
        let is_revoked = gives_access && reconcile.is_deselected(past) && !thing.is_excepted(&after.labels);
        let must_stay = !is_revoked && must_stay(reconcile, *thing, past.origins.get(thing));
        reconcile.law_about(thing, Law::OrphansStay, must_stay, !taken.contains(thing));

        // Only the revision that the namespace has says which objects are copies.
        let is_known = GRANTS.contains(thing)
            || (reconcile.has_revision(before) && reconcile.given(before, &after.labels).contains_key(thing));
        reconcile.law_about(
            thing,
            Law::DeselectionEndsAccess,
            is_revoked && is_known,
            !after.things.contains_key(thing),
        );
    }
    if let Some(classes) = model.revision(after.class(), after.revision).filter(|_| reconcile.applies) {
        let is_understood = |thing| !misnames(classes, after.class(), thing);
        reconcile.law(
            Law::TypoReplacesNothing,
            !before.things.keys().copied().all(is_understood),
            reconcile.removed().all(is_understood),
        );
        let is_unknown = has_unknown_kind(classes, &after.labels);
        let ends_access = |thing| GRANTS.contains(&thing) || reconcile.has_lost_its_source(thing);
        reconcile.law(Law::UnknownKind, is_unknown, reconcile.lost().all(ends_access));
    }
    let has_successor = after.is_selected && ["one", "two"].into_iter().any(selects);
    reconcile.law(Law::RenameTakesNothing, leaves && has_successor, keeps_all);
    note_origins(reconcile, &mut past.origins);
}

/// What was deleted or released is what it would lose with caches that are right.
pub(super) fn check_confirmed(reconcile: &Reconcile<'_>) {
    let Reconcile { model, name, before, after, .. } = reconcile;
    let is_ours = |view: &View, thing: &Item| view.marked.contains(thing) || view.managed.contains_key(thing);
    for thing in before.things.keys().filter(|thing| is_ours(before, thing) && !is_ours(after, thing)) {
        let is_held = model.is_suspended(before.class()) || model.is_suspended(&before.bound) || !before.is_in_scope();
        let is_wanted = match parts(&model.classes, after.class()) {
            Some(parts) => {
                let classes = if parts.iter().any(|(_, spec)| spec.rolls()) {
                    model.revision(after.class(), after.revision)
                } else {
                    Some(&model.classes)
                };
                classes.and_then(|it| gives(it, name, &after.labels)).is_some_and(|wanted| wanted.contains_key(thing))
            }
            None => !after.class().is_empty() && model.classes.contains_key(&*before.bound),
        };
        // A field has no marks, and the binding of an earlier namespace with this name goes also outside the scope (C44, C59).
        let is_forgotten = thing.is_field() && after.bound.is_empty() && after.things.contains_key(thing);
        let is_wanted = is_wanted && !thing.is_withdrawn(&after.labels);
        reconcile.law_about(thing, Law::RemovalConfirmed, !is_forgotten, !is_held && !is_wanted);
    }
}

fn must_stay(reconcile: &Reconcile<'_>, thing: Item, origin: Option<&Origin>) -> bool {
    let Reconcile { model, after, applies, .. } = reconcile;
    let is_orphaned = origin.is_some_and(|origin| {
        let orphans = model.classes.get(origin.class).is_some_and(|spec| spec.orphans);
        // `Orphan` does not keep what an edit takes out of the class itself, unless it was set later (C51).
        if origin.is_taken_away {
            orphans && !origin.orphaned
        } else {
            (orphans || origin.orphaned) && origin.class != after.class()
        }
    });
    // A class orphans a grant only if the namespace is left without a class (C51).
    let is_grant_under_class = GRANTS.contains(&thing) && *applies;
    thing == Item::Data
        || reconcile.is_source(thing)
        || (is_orphaned && !is_grant_under_class && !reconcile.has_lost_its_source(thing))
}

fn note_origins(reconcile: &Reconcile<'_>, origins: &mut BTreeMap<Item, Origin>) {
    let Reconcile { model, name, after, .. } = reconcile;
    origins.retain(|thing, _| after.managed.contains_key(thing));
    let Some(classes) = model.revision(after.class(), after.revision).filter(|_| reconcile.applies) else { return };
    let defined = defines(classes, name, &after.labels).unwrap();
    for (thing, content) in &after.managed {
        match defined.get(thing).filter(|it| it.content.is_some()) {
            None if misnames(classes, after.class(), *thing) => drop(origins.remove(thing)),
            Some(it) if it.content.as_ref() == Some(content) => {
                origins.insert(*thing, Origin { class: it.class, orphaned: it.spec.orphans, is_taken_away: false });
            }
            // An object that two classes have changes hands, also if it cannot be updated yet (C04).
            Some(_) => drop(origins.remove(thing)),
            // A switch has ended this grant, also if the namespace loses its new class while the removal waits (C51).
            None if GRANTS.contains(thing) && origins.get(thing).is_some_and(|it| it.class != after.class()) => {
                origins.remove(thing);
            }
            None => {
                let origin = origins.get_mut(thing).filter(|it| it.class == after.class() && !it.is_taken_away);
                if let Some(origin) = origin {
                    (origin.is_taken_away, origin.orphaned) = (true, classes[origin.class].orphans);
                }
            }
        }
    }
}

/// Whether the namespace lost a guardrail, or more than half of what it had. A new thing makes up for an old one of its kind.
pub(super) fn is_large(reconcile: &Reconcile<'_>) -> bool {
    let Reconcile { model, name, before, after, .. } = reconcile;
    let kind = |thing: Item| if thing.is_field() { "field" } else { thing.kind() };
    let wanted = model.revision(after.class(), after.revision).and_then(|it| gives(it, name, &after.labels));
    let new = wanted.unwrap_or_default().into_iter().filter(|(thing, content)| {
        !before.managed.contains_key(thing) || (thing.is_field() && before.managed[thing] != *content)
    });
    let mut new: Vec<&str> = new.map(|(thing, _)| kind(thing)).collect();
    let is_replaced = |thing: &Item| new.iter().position(|it| *it == kind(*thing)).map(|at| new.remove(at)).is_some();
    let replaced = reconcile.removed().filter(is_replaced).count();
    // Without a binding, the marks show what the class gave it (C52).
    let had = before.managed.len() + before.marked.iter().filter(|it| !before.managed.contains_key(it)).count();
    reconcile.removed().any(|it| GUARDRAILS.contains(&it)) || 2 * (reconcile.removed().count() - replaced) > had
}

/// Whether a namespace that a selector has let go has lost something. That always counts as large (C47).
pub(super) fn ends_deselection(reconcile: &Reconcile<'_>, past: &Past) -> bool {
    reconcile.is_deselected(past) && reconcile.removed().next().is_some()
}

/// Three at once, then three in ten minutes, which is the least that a pace allows.
pub(super) fn check_pace(reconcile: &Reconcile<'_>, times: &[Timestamp]) {
    for (earlier, at) in (0..).zip(times.iter().rev()) {
        let allowed = 3 + reconcile.world.operator.now.duration_since(*at).as_secs() / 200;
        reconcile.law_about(&times, Law::Pace, earlier >= 3, earlier < allowed);
    }
}

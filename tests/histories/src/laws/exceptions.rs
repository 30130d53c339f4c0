//! What happens to exceptions (C77).

use std::collections::BTreeMap;

use nsclass_shared::api::Host;

use super::{Law, Reconcile};
use crate::model::{GRANTS, Item, Mistake, THINGS, defines, misnames};

pub(super) fn check(reconcile: &Reconcile<'_>) {
    let Reconcile { world, model, name, before, after, .. } = reconcile;
    for thing in THINGS.into_iter().filter(|thing| thing.is_excepted(&after.labels)) {
        let is_same = before.things.get(&thing) == after.things.get(&thing);
        reconcile.law(Law::ExceptionUntouched, true, is_same);
        reconcile.law(
            Law::ExceptionUnlocked,
            reconcile.applies && after.things.contains_key(&thing),
            after.has_unmanaged(thing),
        );
    }
    let classes = model.revision(after.class(), after.revision).filter(|_| reconcile.applies);
    let Some(defined) = classes.and_then(|it| defines(it, name, &after.labels)) else { return };
    for grant in before.granted_until.iter().filter(|grant| !grant.is_excepted(&after.labels)) {
        // An item of an unknown kind can be its item with a typo (C36), and a large removal waits (C47).
        let may_stay = defined.contains_key(grant)
            || classes.is_some_and(|classes| misnames(classes, after.class(), *grant))
            || after.says("RemovalsWaiting", "True");
        reconcile.law_about(grant, Law::ExceptionTakenBack, !may_stay, !after.things.contains_key(grant));
    }
    for (thing, definition) in defined {
        // Its item is wrong (C36), or its source does not exist (C64).
        let is_blocked = definition.spec.mistake_in(thing) == Some(Mistake::Field)
            || (thing == Item::Login
                && !world.operator.sources().keys().any(|it| it.namespace == definition.spec.source()));
        if before.released.contains(&thing.exception()) && definition.content.is_some() && !is_blocked {
            let is_back = after.managed.get(&thing) == definition.content.as_ref();
            // A role binding is not created again for a role that does not exist, and the binding says so (C50).
            let keeps_role = definition.spec.mistake_in(thing) == Some(Mistake::Role)
                && after.things.contains_key(&thing)
                && after.says("AccessRemains", "True");
            let waits = GRANTS.contains(&thing) && !after.things.contains_key(&thing) && reconcile.first_grants_wait();
            reconcile.law(Law::ExceptionTakenBack, !keeps_role && !waits, is_back);
        }
    }
}

/// `dropped` has the UIDs of the grants that are to go, and is brought up to date.
pub(super) fn check_dropped_grants(reconcile: &Reconcile<'_>, dropped: &mut BTreeMap<Item, String>) {
    let Reconcile { world, model, name, before, after, .. } = reconcile;
    let server = &world.operator.servers[name];
    let uid = |grant: Item| server.objects.get(&grant.identity(name)).map(|object| object.uid().to_owned());
    let is_lasting = |grant: Item| {
        server
            .host(Host::Namespace)
            .is_some_and(|namespace| grant.is_excepted(&namespace.json["metadata"]["annotations"]))
    };
    dropped.retain(|grant, _| !is_lasting(*grant));

    if after.class().is_empty() && !reconcile.is_stopped() {
        for (grant, given) in dropped.iter().filter(|(grant, _)| !grant.is_excepted(&after.labels)) {
            reconcile.law_about(grant, Law::DroppedGrantEnds, true, uid(*grant).as_ref() != Some(given));
        }
    }
    dropped.retain(|grant, given| uid(*grant).as_ref() == Some(given));

    let Some(classes) = model.revision(after.class(), after.revision).filter(|_| reconcile.applies) else { return };
    let defined = defines(classes, name, &after.labels).unwrap_or_default();
    dropped.retain(|grant, _| !defined.contains_key(grant) && !misnames(classes, after.class(), *grant));
    for &grant in after.granted_until.iter().filter(|grant| grant.is_excepted(&after.labels)) {
        let is_dropped = !defined.contains_key(&grant) && !misnames(classes, after.class(), grant);
        // A team can have put an object of its own there.
        let is_given = before.things.get(&grant).is_some_and(|content| !content.starts_with("theirs"));
        if is_dropped
            && is_given
            && let Some(uid) = uid(grant)
        {
            dropped.insert(grant, uid);
        }
    }
}

/// Caches that do not know an exception yet can update an object that is still locked, and create one.
pub(super) fn check_confirmed(reconcile: &Reconcile<'_>) {
    let Reconcile { before, after, .. } = reconcile;
    for (thing, content) in before.things.iter().filter(|(thing, _)| thing.is_excepted(&after.labels)) {
        let is_released = before.released.contains(&thing.exception()) && before.has_unmanaged(*thing);
        let stays = after.things.get(thing).is_some_and(|now| now == content || !is_released);
        reconcile.law(Law::ExceptionConfirmed, true, stays);
    }
}

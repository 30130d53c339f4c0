//! What a namespace must have.

use nsclass_shared::api::get_condition;

use super::{Law, Past, Reconcile};
use crate::model::{
    Classes, Definition, GRANTS, GUARDRAILS, Item, ROLE, Rollout, SIZE, TARGET, Things, crew, defines, gives,
    has_unknown_kind, misnames, parts,
};

pub(super) fn check(reconcile: &Reconcile<'_>, past: &Past) {
    let Reconcile { model, name, before, after, .. } = reconcile;
    let classes = model.revision(after.class(), after.revision).filter(|_| reconcile.applies);
    if parts(&model.classes, after.class()).is_none() {
        let is_old_or_guardrail = |thing| before.things.contains_key(thing) || GUARDRAILS.contains(thing);
        reconcile.law(
            Law::BrokenClassGivesGuardrails,
            !after.things.is_empty(),
            after.things.keys().all(is_old_or_guardrail),
        );
    }
    let Some(defined) = classes.and_then(|classes| defines(classes, name, &after.labels)) else { return };
    for thing in before.things.keys().filter(|thing| before.has_unmanaged(**thing)) {
        // An exception is taken back under every `adoption` (C77).
        let adopts =
            defined.get(thing).is_some_and(|it| it.spec.adopts) || before.released.contains(&thing.exception());
        // No object elsewhere has the annotation that its adoption needs (C26).
        let adopts = adopts && (*thing != Item::Project || *name == TARGET);
        // Marks show that a restored object is ours (C44).
        let object = &reconcile.world.operator.servers[name].objects.get(&thing.identity(name));
        let is_ours = !thing.is_field()
            && object.is_some_and(crate::server::Object::is_marked)
            && before.things[thing] != "theirs";
        let is_same = after.things.get(thing) == before.things.get(thing);
        // A grant with our marks goes if its class lacks it (C52).
        let is_revoked = GRANTS.contains(thing) && before.marked.contains(thing) && object.is_none();
        reconcile.law(Law::NoTakeover, !adopts && !is_ours && !is_revoked, is_same);
    }
    check_whole(reconcile);
    // If the API server refuses the manifest, or its role is missing, subjects are only withdrawn. Another law checks that (C50).
    let is_applied = |it: &Definition<'_>| it.content.is_some() && it.spec.mistake_in(Item::Crew).is_none();
    if let Some(subjects) = after.managed.get(&Item::Crew).filter(|_| defined.get(&Item::Crew).is_some_and(is_applied))
    {
        reconcile.law(Law::SubjectsFollowList, true, subjects.ends_with(&format!(":{}", crew(&after.labels))));
    }

    // A key that changes together with the class is part of the switch (C04).
    let Some(last) = past.applied.as_ref().filter(|last| last.class() == after.class()) else { return };
    for thing in defined.keys().filter(|thing| thing.is_withdrawn(&after.labels) && !thing.is_withdrawn(&last.labels)) {
        let had = model.revision(last.class(), last.revision).and_then(|it| gives(it, name, &last.labels));
        let was_given = had.is_some_and(|had| had.contains_key(thing)) && before.managed.contains_key(thing);
        // An exception is never revoked (C77).
        let was_given =
            was_given && !thing.is_excepted(&after.labels) && !reconcile.waits_without_revision(last, *thing);
        reconcile.law(Law::GrantGoesWithKey, was_given, !after.things.contains_key(thing));
    }
    let had_role = before.managed.contains_key(&Item::Grant) && before.role() == last.labels[ROLE].as_str();
    let has_item = defined.contains_key(&Item::Grant) && !Item::Grant.is_excepted(&after.labels);
    if had_role && has_item {
        reconcile.law(Law::GrantFollowsKey, true, after.role() == after.labels[ROLE].as_str());
    }
}

/// A ready namespace has one revision: all of it, and nothing of another that does not wait for its turn (C47, C70).
fn check_whole(reconcile: &Reconcile<'_>) {
    let Reconcile { model, name, after, .. } = reconcile;
    if after.says("Ready", "True") && after.bound.is_empty() {
        // Its binding only waits for the end of an exception (C77).
        reconcile.law(Law::ReadyIsWhole, true, after.managed.is_empty() && !after.granted_until.is_empty());
    } else if after.says("Ready", "True") {
        let wanted = model.revision(after.class(), after.revision).and_then(|it| gives(it, name, &after.labels));
        let mut has = after.managed.clone();
        if let Some(wanted) = wanted.as_ref().filter(|_| after.says("RemovalsWaiting", "True")) {
            has.retain(|thing, _| wanted.contains_key(thing));
        }
        reconcile.law(Law::ReadyIsWhole, true, wanted == Some(has));
    }
}

pub(super) fn check_settled(reconcile: &Reconcile<'_>) {
    let Reconcile { world, model, name, after, .. } = reconcile;
    let server = &world.operator.servers[name];
    let is_held = server.namespace().is_some() && !server.is_active();
    let is_left_over = server.is_left_over(&Item::Project.identity(name));
    reconcile.law(Law::NothingLeftElsewhere, !server.is_active() || is_left_over, !is_held && !is_left_over);
    if !after.is_in_scope() {
        return;
    }
    // Many laws hold only for a reconcile that applies a class. The operator must not escape them by applying none.
    reconcile.law(Law::ClassTakesEffect, reconcile.can_apply(), reconcile.applies && after.bound == after.class());
    check_whole(reconcile);
    let Some(status) = world.status(after.class()).filter(|_| model.classes.contains_key(after.class())) else {
        return;
    };
    if get_condition(&status.conditions, "Ready").is_some_and(|ready| ready.status == "True") {
        let has_last = after.says("Ready", "True") && after.revision == world.last_revision(after.class());
        reconcile.law(Law::ReadyClass, true, has_last);
    }
    let is_new = after.revision.is_none() && ["", after.class()].contains(&&*after.bound);
    let is_held = [after.class(), &after.losing].iter().any(|class| model.is_suspended(class));
    if is_new && !is_held {
        // During a rollout, a new namespace gets the revision before it (C70), or else the one that is left (C71).
        let stored = world.operator.revisions.get(after.class());
        let mut accepted = status.rollout.map(|progress| progress.previous).into_iter().chain(status.revision);
        let accepted = accepted.find(|revision| stored.is_some_and(|stored| stored.contains_key(revision)));
        let Some(classes) = model.revision(after.class(), accepted) else { return };
        let mut guardrails = gives(classes, name, &after.labels).unwrap();
        guardrails.retain(|thing, _| GUARDRAILS.contains(thing) && !is_blocked(reconcile, classes, *thing));
        let has_all = guardrails.iter().all(|(thing, content)| after.managed.get(thing) == Some(content));
        reconcile.law(Law::NewNamespaceIsGuarded, !guardrails.is_empty(), has_all);
    }
}

/// Whether only a person can make room for a thing.
fn is_blocked(reconcile: &Reconcile<'_>, classes: &Classes, thing: Item) -> bool {
    let Reconcile { world, name, after, .. } = reconcile;
    let Some(Definition { spec, .. }) = defines(classes, name, &after.labels).unwrap().remove(&thing) else {
        return false;
    };
    let has_source = world.operator.sources().keys().any(|source| source.namespace == spec.source());
    let has_other_role = match thing {
        Item::Crew => after.things.get(&thing).is_some_and(|it| !it.contains(spec.role())),
        Item::Grant => after.role() != after.labels[ROLE].as_str(),
        _ => false,
    };
    let lacks_consent = thing == Item::Project && *name != TARGET;
    // Others made it (C26, C33, C50, C56), its item is wrong (C36), or its source does not exist (C64).
    (after.has_unmanaged(thing) && (!spec.adopts || has_other_role || lacks_consent || reconcile.is_source(thing)))
        || spec.mistake_in(thing).is_some()
        || (thing == Item::Login && !has_source)
}

/// In the end, every namespace has what its class says, and nothing else.
pub(super) fn check_rest(reconcile: &Reconcile<'_>) {
    let Reconcile { world, model, name, after, .. } = reconcile;
    let selects = |class: &&str| parts(&model.classes, class).is_some_and(|parts| parts[0].1.selects);
    let is_selected = after.labels[SIZE] == "big" && ["one", "two"].iter().any(selects);
    reconcile.law(Law::SelectedGetsClass, is_selected, !after.class().is_empty());
    if after.class().is_empty() {
        // Without a binding, a restored label stays locked (C45).
        let is_unrecorded = after.bound.is_empty() && after.managed.keys().eq([&Item::Level]);
        return reconcile.law(Law::NoClassNoObjects, after.is_in_scope() && !is_unrecorded, after.managed.is_empty());
    }
    if parts(&model.classes, after.class()).is_none() {
        return;
    }
    let has_last = after.revision == world.last_revision(after.class());
    let may_halt = model.rollout(after.class()) == Rollout::Halts;
    reconcile.law(Law::EditArrives, !has_last, may_halt && world.is_halted(after.class()));
    // Without its revision, a namespace keeps what it has until the rollout arrives (C71).
    if world.lacks_revision(after) {
        return;
    }
    let classes = model.revision(after.class(), after.revision).unwrap();
    let (mut wanted, mut has): (Things, _) = (gives(classes, name, &after.labels).unwrap(), after.managed.clone());
    let blocked: Vec<Item> = wanted.keys().copied().filter(|thing| is_blocked(reconcile, classes, *thing)).collect();
    reconcile.law(Law::FailureIsReported, !blocked.is_empty(), after.says("Ready", "False"));
    // Only grants go while a kind is unknown, and old guardrails stay until the new ones are there. A quota holds back no
    // policy (C36).
    if has_unknown_kind(classes, &after.labels) {
        has.retain(|thing, _| wanted.contains_key(thing) || GRANTS.contains(thing));
    }
    let is_misnamed = |thing: &Item| misnames(classes, after.class(), *thing);
    has.retain(|thing, _| wanted.contains_key(thing) || !is_misnamed(thing));
    let policies = [Item::Policy, Item::Cilium];
    let lacks_policy = policies.iter().any(|policy| blocked.contains(policy)) || is_misnamed(&Item::Policy);
    let is_held_back = |thing: &Item| lacks_policy || (blocked.contains(&Item::Quota) && !policies.contains(thing));
    has.retain(|thing, _| wanted.contains_key(thing) || !(GUARDRAILS.contains(thing) && is_held_back(thing)));
    let waits = |thing: &Item| GRANTS.contains(thing) && reconcile.first_grants_wait();
    wanted.retain(|thing, _| !blocked.contains(thing) && !waits(thing));
    has.retain(|thing, _| !blocked.contains(thing) && !reconcile.keeps_unknown_role(*thing));
    reconcile.law_about(&wanted, Law::HasItsClass, true, has == wanted);
}

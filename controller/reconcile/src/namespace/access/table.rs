//! When does a group lose access? [`ACCESS`] decides it (class.md C50, rule 1 and the rules for refused requests).
//!
//! The class names subjects, with today's guarded keys of the namespace. While it is invalid, missing or being left,
//! the revision that the namespace has names them, with today's keys too. A pass asks the table about each recorded
//! object before it writes. It asks again about a role binding whose update has failed, and after each request that
//! follows from that.

use nsclass_shared::{
    api::OnDelete,
    class::render::Fallback,
    identity::{GroupKind, rank::Rank},
};

use crate::{
    inventory::{lifecycle::Retention, object::ObjectRecord},
    namespace::{
        input::{intent::Intent, observed::Rendering, situation::Situation},
        record::rules::{Recorded, resembles},
    },
};
use Access::{Delete, Follow, Hold, Hurry, Reduce, Replace, Report, Withdraw};

/// What happens to the access that an object gives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    /// Nothing changes.
    Hold,
    /// The grant or copy is deleted at once. Only the annotation `Orphan` of its item keeps it.
    Withdraw,
    /// The grant leaves its class without waiting for the pace.
    Hurry,
    /// The role binding is deleted, and created with its new role.
    Replace,
    /// A patch takes the subjects that are no longer named from the role binding, and adds none.
    Reduce,
    /// The role binding is deleted. It is created again when that is possible.
    Delete,
    /// The role binding stays, and the condition `AccessRemains` says who should not have its role.
    Report,
    /// The object is updated to its manifest. If it has none, `rules.rs` decides when it goes.
    Follow,
}

type AccessRule = (fn(&AccessCase<'_>) -> bool, Access);

/// The first rule that applies decides.
const ACCESS: &[AccessRule] = &[
    // Before the writes: a subject that is no longer named loses its access at once.
    (is_on_hold, Hold),
    (keys_no_longer_give_it, Withdraw),
    (is_copy_of_other_source, Withdraw),
    (may_not_wait_for_its_turn, Hurry),
    (mistyped_grant_after_key_change, Hurry),
    // A tenant can make a new object fail, and so make a removal wait. That keeps no grant (class.md C36).
    (|case| matches!(case, AccessCase::Delayed(record) if record.rank() == Rank::Grant), Hurry),
    // After a failed update: a subject that is still named loses nothing.
    (|case| case.failed(|update| update.role == Role::OtherThatWorks), Replace),
    (|case| case.failed(|update| update.unnamed > 0 && !update.patch_has_failed), Reduce),
    (|case| case.failed(|update| update.unnamed > 0 && update.named == 0), Delete),
    (|case| case.failed(|update| update.unnamed > 0 || (update.named > 0 && update.role != Role::Same)), Report),
    (|_| true, Follow),
];

/// The input of a rule.
#[derive(Clone, Copy)]
pub(crate) enum AccessCase<'a> {
    Recorded(RecordedGrant<'a>),
    /// An object that was about to be deleted, when a failure made the removal large.
    Delayed(&'a ObjectRecord),
    Failed(FailedUpdate),
}

/// A recorded object, before the writes of a pass.
#[derive(Clone, Copy)]
pub(crate) struct RecordedGrant<'a> {
    record: &'a ObjectRecord,
    situation: &'a Situation,
    intent: &'a Intent,
    /// Whether an earlier removal in the namespace waits for its turn.
    removal_waits: bool,
}

/// A live role binding that could not be updated.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FailedUpdate {
    pub(crate) role: Role,
    /// How many of its subjects the manifest has, and how many it lacks.
    pub(crate) named: usize,
    pub(crate) unnamed: usize,
    pub(crate) patch_has_failed: bool,
}

/// The role in the manifest, compared with that of the live role binding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Same,
    /// Its `ClusterRole` exists, and the API server would create the new role binding. A full quota and a missing
    /// `Role` do not count, because a tenant could keep the old role with them.
    OtherThatWorks,
    OtherThatFails,
}

impl AccessCase<'_> {
    pub(crate) fn decide(&self) -> Access {
        ACCESS.iter().find(|(applies, _)| applies(self)).map_or(Follow, |(_, access)| *access)
    }

    fn failed(&self, holds: fn(&FailedUpdate) -> bool) -> bool {
        matches!(self, Self::Failed(update) if holds(update))
    }
}

/// The namespace is suspended, waits for a licence, or has no revision that names subjects. Or the object is an
/// exception, or stays under `Orphan`.
fn is_on_hold(case: &AccessCase<'_>) -> bool {
    let AccessCase::Recorded(RecordedGrant { record, situation, intent, .. }) = case else { return false };
    situation.access(intent).is_none() || record.lifecycle.is_exception || record.leaves_as_it_is(situation, intent)
}

fn keys_no_longer_give_it(case: &AccessCase<'_>) -> bool {
    let AccessCase::Recorded(RecordedGrant { record, situation, intent, .. }) = case else { return false };
    situation.access(intent).is_some_and(|access| access.no_longer_gives(record))
}

/// A copy of a credential gives access too. Its record remembers the withdrawal until it is gone or wanted again.
fn is_copy_of_other_source(case: &AccessCase<'_>) -> bool {
    let AccessCase::Recorded(RecordedGrant { record, situation, intent, .. }) = case else { return false };
    let is_wanted = || intent.rendering().is_some_and(|class| class.has(&record.identity));
    situation.items.of_other_source.contains(&record.identity)
        || (record.is_withdrawn && record.rank() == Rank::Plain && !is_wanted())
}

/// A grant waits only together with the large removal that it is a part of. It does not after a guarded key has
/// changed, because no revision says any more which keys it was built from.
fn may_not_wait_for_its_turn(case: &AccessCase<'_>) -> bool {
    let AccessCase::Recorded(RecordedGrant { record, situation, intent, removal_waits }) = case else { return false };
    let object = &record.identity;
    let waits = record.lifecycle.removal.class().is_some();
    let has_left = || match intent.rendering() {
        Some(class) => class.partial.is_none() && !class.has(object) && !class.may_still_have(object),
        None => waits,
    };
    record.rank() == Rank::Grant
        && (situation.keys.has_changed || (*removal_waits && !waits))
        && has_left()
        && !record.is_orphaned(situation, intent)
}

/// An item with a typo in its kind keeps its grant only while the keys stay. In a switch, the new class cannot tell
/// which keys these are.
fn mistyped_grant_after_key_change(case: &AccessCase<'_>) -> bool {
    let AccessCase::Recorded(RecordedGrant { record, situation, intent, .. }) = case else { return false };
    let is_mistyped = |class: &Rendering| {
        !class.has(&record.identity)
            && class.unknown_items().any(|item| item.name.as_ref() == Some(&record.identity.name))
    };
    record.rank() == Rank::Grant
        && situation.keys.has_changed
        && situation.observed.is_switching()
        && intent.rendering().is_some_and(is_mistyped)
}

impl Rendering {
    /// Whether the keys of the namespace no longer give this grant, and no update can make it give less.
    pub(crate) fn no_longer_gives(&self, record: &ObjectRecord) -> bool {
        let object = &record.identity;
        let names_object = |(kind, name): &(GroupKind, String)| {
            let is_its_kind =
                kind.is(&object.group, &object.kind) || (self.unserved.contains(kind) && resembles(kind, object));
            *name == object.name && is_its_kind
        };
        let is_revoked = self.revoked.iter().any(names_object) && self.limited().all(|named| named.identity != *object);
        let lacks_key = self.waiting.iter().any(|item| item.withdrawn && item.is_named(object));
        record.rank() == Rank::Grant
            && (record.is_withdrawn || is_revoked || (lacks_key && !self.may_still_have(object)))
            && !self.desired.iter().chain(self.updated()).any(|desired| desired.identity == *object)
    }
}

impl ObjectRecord {
    /// Stores the withdrawal, because this pass overwrites the old values of the keys.
    pub(crate) fn note_access(&mut self, situation: &Situation, intent: &Intent, removal_waits: bool) {
        let access = AccessCase::Recorded(RecordedGrant { record: self, situation, intent, removal_waits }).decide();
        if access != Hold {
            self.is_withdrawn = access != Follow;
            // A bad value is not recorded. If it was there before the revision that reads it, no later pass may take it
            // for a change.
            let fallback = if self.rank() == Rank::Grant { situation.fallback(&self.identity) } else { None };
            let stored_revision = situation.observed.status().and_then(|status| status.revision);
            let is_new_revision = matches!(intent, Intent::Converge(goal) if goal.facts.revision != stored_revision);
            if is_new_revision && matches!(fallback, Some(Fallback::SubjectsOnly { .. } | Fallback::Frozen)) {
                self.state.doubt();
            }
        }
        if access == Withdraw && !matches!(self.lifecycle.retention, Retention::Fixed(_)) {
            self.lifecycle.retention = Retention::Fixed(OnDelete::Delete);
        } else if (access == Hurry || !self.is_withdrawn) && situation.spared.contains(&self.identity) {
            let is_revocable_grant = self.rank() == Rank::Grant && !situation.observed.may_orphan_grants();
            if is_revocable_grant || situation.items.deselected_copies.contains(&self.identity) {
                // Only the annotation of its item spares such an object.
                self.lifecycle.retention = Retention::Fixed(OnDelete::Orphan);
            } else {
                self.lifecycle.retention.record(OnDelete::Orphan, situation.observed.bound_class());
            }
        }
    }

    /// Withdraws a grant whose removal would otherwise begin to wait because of a failure.
    pub(crate) fn note_delay(&mut self) {
        self.is_withdrawn |= AccessCase::Delayed(self).decide() == Hurry;
    }

    /// Whether the namespace is leaving its class, and keeps this object. A user who takes a namespace out of a class
    /// often removes its keys too, and `Orphan` promises that this changes nothing.
    pub(crate) fn leaves_as_it_is(&self, situation: &Situation, intent: &Intent) -> bool {
        matches!(intent, Intent::LeaveLater(..)) && self.is_orphaned(situation, intent)
    }

    fn is_orphaned(&self, situation: &Situation, intent: &Intent) -> bool {
        situation.spared.contains(&self.identity)
            || Recorded::Object(self).on_delete(situation, intent) == OnDelete::Orphan
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c50_a_failed_update_takes_nothing_from_named_subjects_and_hides_no_other() {
        // For named and unnamed subjects: with the same role, with one that fails, and with either after the patch has
        // failed.
        for (named, unnamed, expected) in [
            (0, 0, [Follow, Follow, Follow, Follow]),
            (1, 0, [Follow, Report, Follow, Report]),
            (0, 1, [Reduce, Reduce, Delete, Delete]),
            (1, 1, [Reduce, Reduce, Report, Report]),
        ] {
            let decide = |role, patch_has_failed| {
                AccessCase::Failed(FailedUpdate { role, named, unnamed, patch_has_failed }).decide()
            };
            let found = [false, true].map(|failed| [Role::Same, Role::OtherThatFails].map(|role| decide(role, failed)));
            assert_eq!(found.concat(), expected, "{named} named, {unnamed} not");
            assert_eq!(decide(Role::OtherThatWorks, false), Replace);
        }
    }
}

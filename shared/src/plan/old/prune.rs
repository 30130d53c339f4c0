//! Removes one object of the inventory (class.md C40, C41): reads it, checks that it is ours, deletes it by UID, and
//! reads it again until it is `NotFound`.

use serde_json::Value;

use super::{Failure, LiveObject, ObjectRef, Outcome, Ownership, Step, apply::Owner};
use crate::{
    api::{InventoryEntry, OnDelete},
    class::rank::Rank,
    reason::Reason,
};

/// The most reads of one object in one pass.
const MOST_READS: u8 = 3;

/// An object to remove.
#[derive(Clone, Debug)]
pub(super) struct PruneTask {
    entry: InventoryEntry,
    departing: OnDelete,
    state: State,
    reads: u8,
    /// The API server accepted its deletion.
    deleting: bool,
    /// Its rules or subjects were removed.
    revoked: bool,
    /// It is released because it is an exception.
    is_exception: bool,
}

#[derive(Clone, Debug, PartialEq)]
enum State {
    Read,
    /// A grant with finalizers is emptied before it is deleted.
    Revoke(String),
    Delete(String),
    Disown(String),
    /// The API server accepted the deletion of this UID.
    Confirm(String),
    Over(Pruned),
}

/// The result.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Pruned {
    /// The object is deleted or released. The entry is removed.
    Gone,
    /// The object is not ours. The entry is removed, and this note is reported.
    Dropped(String),
    /// The object still exists. The entry is kept.
    Stays(Failure),
}

/// Whether we still own subjects or rules of a grant. Assumes so if our fields are too large to analyse.
fn grants(live: &LiveObject) -> bool {
    match &live.own.read() {
        Value::Null => live.fields.is_some(),
        own => ["f:subjects", "f:rules"].iter().any(|root| own.get(root).is_some()),
    }
}

impl PruneTask {
    pub(super) fn begin(entry: InventoryEntry, class: OnDelete) -> Self {
        let departing = entry.on_delete(class);
        Self { departing, entry, state: State::Read, reads: 0, deleting: false, revoked: false, is_exception: false }
    }

    /// Takes our marks off an exception, if it has them.
    pub(super) fn release(entry: InventoryEntry) -> Self {
        Self { departing: OnDelete::Orphan, is_exception: true, ..Self::begin(entry, OnDelete::Orphan) }
    }

    pub(super) fn is_exception(&self) -> bool {
        self.is_exception
    }

    pub(super) fn entry(&self) -> &InventoryEntry {
        &self.entry
    }

    /// Whether this pass deleted the object or started its deletion.
    pub(super) fn deleted(&self) -> bool {
        self.deleting
    }

    /// Whether it deletes the object, if that exists.
    pub(super) fn may_delete(&self) -> bool {
        self.departing == OnDelete::Delete
    }

    /// Whether it deletes an object that was created.
    pub(super) fn deletes(&self) -> bool {
        self.may_delete() && self.entry.was_created()
    }

    /// Whether the API server has refused to remove a grant, which is therefore still in effect.
    pub(super) fn still_grants(&self) -> bool {
        let is_refused =
            matches!(self.ended(), Some(Pruned::Stays(failure)) if failure.reason != Reason::DeleteBlocked);
        is_refused && self.rank() == Rank::Grant && self.deletes()
    }

    pub(super) fn rank(&self) -> Rank {
        Rank::of(&self.entry.group, &self.entry.kind)
    }

    pub(super) fn ended(&self) -> Option<&Pruned> {
        if let State::Over(pruned) = &self.state { Some(pruned) } else { None }
    }

    pub(super) fn step(&self) -> Option<Step> {
        let object = ObjectRef { identity: self.entry.identity(), version: self.entry.version.clone() };
        match &self.state {
            State::Read | State::Confirm(_) => Some(Step::Read(object)),
            State::Revoke(uid) => Some(Step::Revoke { object, uid: uid.clone() }),
            State::Delete(uid) => Some(Step::Delete { object, uid: uid.clone() }),
            State::Disown(uid) => Some(Step::Disown { object, uid: uid.clone() }),
            State::Over(_) => None,
        }
    }

    pub(super) fn record(&mut self, outcome: Outcome, owner: Owner<'_>) {
        self.deleting |=
            matches!((&self.state, &outcome), (State::Delete(_), Outcome::DeleteAccepted | Outcome::Read(None)));
        self.revoked |= matches!(self.state, State::Revoke(_));
        self.state = match (&self.state, outcome) {
            (_, Outcome::Read(None)) | (State::Disown(_), Outcome::Done) => State::Over(Pruned::Gone),
            (State::Read, Outcome::Read(Some(live))) => self.found(&live, owner),
            // The grant is empty now. Read it again to delete it.
            (State::Revoke(_), Outcome::Done) => State::Read,
            (State::Delete(uid), Outcome::DeleteAccepted) => State::Confirm(uid.clone()),
            (State::Confirm(uid), Outcome::Read(Some(live))) if live.uid != *uid => State::Over(Pruned::Gone),
            (State::Confirm(_), Outcome::Read(Some(live))) => self.blocked(&live),
            (State::Delete(_) | State::Disown(_) | State::Revoke(_), Outcome::PreconditionFailed) => self.again(),
            (_, Outcome::Refused(refusal)) => {
                let reason = match refusal.reason {
                    reason @ (Reason::Forbidden | Reason::KindUnreachable) => reason,
                    _ => Reason::DeleteFailed,
                };
                self.stays(reason, refusal.message)
            }
            (_, outcome) => self.stays(Reason::DeleteFailed, format!("unexpected answer: {}", outcome.word())),
        };
    }

    fn found(&self, live: &LiveObject, owner: Owner<'_>) -> State {
        let identity = self.entry.identity();
        let is_ours = live.ownership(&identity, owner.namespace, owner.uid) == Ownership::Ours;
        if self.is_exception {
            // A restored object has another UID, and must be unlocked too.
            return if is_ours { State::Disown(live.uid.clone()) } else { State::Over(Pruned::Gone) };
        }
        if !is_ours {
            return State::Over(Pruned::Dropped(format!(
                "{identity} was not deleted: its nsclass.io labels and annotations no longer identify it as an \
                 object of this namespace's class"
            )));
        }
        if !self.entry.uid.is_empty() && self.entry.uid != live.uid {
            return State::Over(Pruned::Dropped(format!(
                "{identity} was not deleted: it was replaced by another object (UID {} instead of {})",
                live.uid, self.entry.uid
            )));
        }
        match self.departing {
            OnDelete::Orphan => State::Disown(live.uid.clone()),
            OnDelete::Delete if live.deleting_since.is_some() => self.blocked(live),
            OnDelete::Delete if self.outlives_its_deletion(live) => State::Revoke(live.uid.clone()),
            OnDelete::Delete => State::Delete(live.uid.clone()),
        }
    }

    /// Whether a finalizer would keep a grant effective after its deletion.
    fn outlives_its_deletion(&self, live: &LiveObject) -> bool {
        // An earlier pass already emptied it.
        let is_empty = live.deleting_since.is_some() && !grants(live);
        !self.revoked && self.rank() == Rank::Grant && !live.finalizers.is_empty() && !is_empty
    }

    fn blocked(&self, live: &LiveObject) -> State {
        if self.outlives_its_deletion(live) {
            return State::Revoke(live.uid.clone());
        }
        if live.finalizers.is_empty() {
            return self.stays(Reason::DeleteBlocked, "its deletion has not finished yet".into());
        }
        self.stays(
            Reason::DeleteBlocked,
            format!("it is being deleted and waits for the finalizers {}", live.finalizers.join(", ")),
        )
    }

    fn again(&mut self) -> State {
        self.reads += 1;
        if self.reads > MOST_READS {
            self.stays(Reason::DeleteFailed, "it kept changing while it was being deleted".into())
        } else {
            State::Read
        }
    }

    fn stays(&self, reason: Reason, message: String) -> State {
        State::Over(Pruned::Stays(Failure::of(&self.entry.identity(), reason, message)))
    }
}

//! Deletes or releases the objects that leave a namespace's class. `record/rules.rs` has decided which objects these
//! are. An exception is released, and never deleted. So is a Secret or `ConfigMap` that holds data of others.
//!
//! An object leaves the inventory only when it is gone, released, or proved not to be ours (class.md C40, C41).

use nsclass_shared::{identity::rank::Rank, reason::Reason};
use serde_json::Value;

use super::{Pass, Stop};
use crate::{
    inventory::{
        fate::{Decision, Fate},
        object::ObjectRecord,
    },
    live::{
        data::{self, holds_data_of_others},
        marks,
        object::{LiveObject, Ownership},
        role_binding::{is_role_binding, subjects},
    },
    namespace::{
        access::condition::Holders,
        pass::cluster::Cluster,
        record::rules::{DATA_OF_OTHERS, DATA_OF_OTHERS_WHOLE, EXCEPTION, Obstacles},
    },
    object::Refusal,
    request::{Outcome, Purpose, Step},
};

/// How often an object may change between our read and our write. After that, the next pass tries again.
const MAX_CONFLICTS: u8 = 3;

/// The removal of one object, with what it has done and seen so far.
struct Removal<'a> {
    record: &'a ObjectRecord,
    /// The API server has accepted a deletion.
    was_deleted: bool,
    /// We have tried to take the subjects or rules out of this grant. A pass does that once.
    tried_to_empty: bool,
    /// For a role binding: its role and subjects at the last read.
    holders: Option<Holders>,
}

/// Why an object may still exist and be ours, so that its record must stay.
enum NotRemoved {
    /// The object has changed between our read and our write.
    Conflict,
    /// The pass reports this, and goes on with the next object.
    Refused(Refusal),
    /// The whole pass ends.
    Stopped(Stop),
}

impl From<Stop> for NotRemoved {
    fn from(stop: Stop) -> Self {
        Self::Stopped(stop)
    }
}

impl NotRemoved {
    fn of_write(outcome: Outcome) -> Self {
        match outcome {
            Outcome::PreconditionFailed => Self::Conflict,
            other => Self::Refused(failed(other)),
        }
    }
}

/// Releases the exceptions, and then removes the other objects: grants first, and guardrails last.
pub(super) async fn all(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    for exception in leaving(pass, |object| object.lifecycle.is_exception) {
        remove(pass, &exception).await?;
    }

    let mut access_remains = false;
    for grant in leaving_of_rank(pass, Rank::Grant) {
        let still_grants = remove(pass, &grant).await?;
        access_remains |= still_grants;
    }
    // The guardrails stay while a grant that could not be deleted is in effect.
    pass.set_obstacles(Obstacles { access_remains, ..pass.obstacles.clone() });

    for rank in [Rank::Plain, Rank::Restriction] {
        for object in leaving_of_rank(pass, rank) {
            remove(pass, &object).await?;
        }
    }

    for exception in unrecorded_exceptions(pass) {
        remove(pass, &exception).await?;
    }
    Ok(())
}

fn leaving_of_rank<C>(pass: &Pass<'_, C>, rank: Rank) -> Vec<ObjectRecord> {
    leaving(pass, |object| object.rank() == rank && !object.lifecycle.is_exception)
}

/// The selected records whose objects this pass deletes or releases.
fn leaving<C>(pass: &Pass<'_, C>, select: impl Fn(&ObjectRecord) -> bool) -> Vec<ObjectRecord> {
    pass.records.objects.iter().filter(|object| object.lifecycle.fate().leaves() && select(object)).cloned().collect()
}

/// Exceptions that a backup has brought back with our marks. They are released too, so that others can edit them.
fn unrecorded_exceptions<C>(pass: &Pass<'_, C>) -> Vec<ObjectRecord> {
    let situation = pass.situation;
    if !situation.observed.allows_writes(pass.intent()) {
        return Vec::new();
    }

    let mut restored = Vec::new();
    for object in &situation.observed.unrecorded {
        if situation.exceptions.covers_object(&object.identity) {
            let mut record = ObjectRecord::new(object, &situation.observed.name);
            record.lifecycle.is_exception = true;
            record.lifecycle.decision = EXCEPTION;
            restored.push(record);
        }
    }
    restored
}

/// Removes an object and its record. Returns whether the object is a grant that stays in effect because its deletion
/// failed.
async fn remove(pass: &mut Pass<'_, impl Cluster>, record: &ObjectRecord) -> Result<bool, Stop> {
    let identity = &record.identity;
    let mut removal = Removal { record, was_deleted: false, tried_to_empty: false, holders: None };
    let refusal = match removal.run(pass).await {
        Ok(()) => {
            if removal.was_deleted {
                pass.progress.report.deleted.push(identity.clone());
            }
            pass.records.objects.retain(|object| object.identity != *identity);
            return Ok(false);
        }
        Err(NotRemoved::Stopped(stop)) => return Err(stop),
        Err(NotRemoved::Refused(refusal)) => refusal,
        Err(NotRemoved::Conflict) => {
            Refusal { reason: Reason::DeleteFailed, message: "it kept changing while it was being deleted".into() }
        }
    };

    // A grant that only waits for finalizers has been emptied, and gives no access.
    let still_grants = record.is_grant_to_delete() && refusal.reason != Reason::DeleteBlocked;
    if let Some(holders) = removal.holders {
        pass.holders.insert(identity.clone(), holders);
    }
    pass.fail(Some(identity), refusal.reason, refusal.message);
    Ok(still_grants)
}

/// Each write names the UID that was read. Its outcome is `Read(None)` if the object is gone.
impl Removal<'_> {
    /// Succeeds if the object is gone, released or not ours.
    async fn run(&mut self, pass: &mut Pass<'_, impl Cluster>) -> Result<(), NotRemoved> {
        let releases = self.record.lifecycle.is_exception || self.record.lifecycle.fate() == Fate::Release;
        for _ in 0..=MAX_CONFLICTS {
            let result = if releases { self.release(pass).await } else { self.delete(pass).await };
            if !matches!(result, Err(NotRemoved::Conflict)) {
                return result;
            }
        }
        Err(NotRemoved::Conflict)
    }

    async fn release(&mut self, pass: &mut Pass<'_, impl Cluster>) -> Result<(), NotRemoved> {
        let Some(live) = self.read_if_ours(pass).await? else { return Ok(()) };
        match self.write(pass, self.disown(&live, marks::removal(&live.uid))).await? {
            Outcome::Done => note_if_orphaned_grant(pass, self.record, self.holders.as_ref()),
            Outcome::Read(None) => {}
            other => return Err(NotRemoved::of_write(other)),
        }
        Ok(())
    }

    /// Deletes the object. A grant that a finalizer would keep in effect is emptied, and the loop then runs a second
    /// time.
    async fn delete(&mut self, pass: &mut Pass<'_, impl Cluster>) -> Result<(), NotRemoved> {
        while let Some(mut live) = self.read_if_ours(pass).await? {
            if live.deleting_since.is_none() && holds_data_of_others(&self.record.identity, &live) {
                return self.release_with_data(pass, &live).await;
            }
            if live.deleting_since.is_none() && !self.must_empty(&live) {
                let Some(remaining) = self.send_deletion(pass, &live.uid).await? else { return Ok(()) };
                live = remaining;
            }
            if !self.must_empty(&live) {
                return Err(NotRemoved::Refused(blocked(&live)));
            }

            self.tried_to_empty = true;
            match self.write(pass, Step::Revoke { object: self.record.reference(), uid: live.uid }).await? {
                Outcome::Done => {}
                Outcome::Read(None) => return Ok(()),
                other => return Err(NotRemoved::of_write(other)),
            }
        }
        Ok(())
    }

    /// One request removes our keys and our marks. If the API server refuses that, as for a Secret of type TLS, the object
    /// stays whole (class.md C48).
    async fn release_with_data(&self, pass: &mut Pass<'_, impl Cluster>, live: &LiveObject) -> Result<(), NotRemoved> {
        let identity = &self.record.identity;
        if let Some(patch) = data::release_without_our_keys(identity, live) {
            let outcome = pass.send_for(Purpose::Remove(DATA_OF_OTHERS.reason()), self.disown(live, patch)).await?;
            if !outcome.refuses_content() {
                return self.note_release(pass, outcome, DATA_OF_OTHERS);
            }
        }

        let disown = self.disown(live, data::release_whole(identity, live));
        let outcome = pass.send_for(Purpose::Remove(DATA_OF_OTHERS_WHOLE.reason()), disown).await?;
        self.note_release(pass, outcome, DATA_OF_OTHERS_WHOLE)
    }

    fn note_release<C>(&self, pass: &mut Pass<'_, C>, outcome: Outcome, decision: Decision) -> Result<(), NotRemoved> {
        match outcome {
            Outcome::Done => {
                pass.progress.decisions.insert(self.record.identity.clone(), decision);
                pass.progress.report.kept_with_data.push((self.record.identity.clone(), decision.reason()));
                Ok(())
            }
            Outcome::Read(None) => Ok(()),
            other => Err(NotRemoved::of_write(other)),
        }
    }

    fn disown(&self, live: &LiveObject, patch: Value) -> Step {
        Step::Disown { object: self.record.reference(), uid: live.uid.clone(), patch: patch.into() }
    }

    async fn write(&self, pass: &mut Pass<'_, impl Cluster>, step: Step) -> Result<Outcome, Stop> {
        pass.send_for(Purpose::Remove(self.record.lifecycle.decision.reason()), step).await
    }

    fn must_empty(&self, live: &LiveObject) -> bool {
        !self.tried_to_empty && would_still_grant(self.record, live)
    }

    /// Returns the object if it still exists after the API server has accepted its deletion.
    async fn send_deletion(
        &mut self,
        pass: &mut Pass<'_, impl Cluster>,
        uid: &str,
    ) -> Result<Option<Box<LiveObject>>, NotRemoved> {
        let is_gone =
            match self.write(pass, Step::Delete { object: self.record.reference(), uid: uid.to_owned() }).await? {
                Outcome::Read(None) => true,
                Outcome::DeleteAccepted => false,
                other => return Err(NotRemoved::of_write(other)),
            };
        self.was_deleted = true;
        pass.progress.has_deleted = true;
        if is_gone {
            return Ok(None);
        }

        // Only a read proves that the object is gone. Another object may have its name by then.
        let Some(live) = self.read(pass).await?.filter(|live| live.uid == uid) else { return Ok(None) };
        self.note_holders(&live);
        Ok(Some(live))
    }

    /// The live object, if it exists and is the recorded one.
    async fn read_if_ours(&mut self, pass: &mut Pass<'_, impl Cluster>) -> Result<Option<Box<LiveObject>>, NotRemoved> {
        let Some(live) = self.read(pass).await? else { return Ok(None) };
        if let Some(why) = why_not_ours(pass, self.record, &live) {
            if !self.record.lifecycle.is_exception {
                pass.progress.report.notes.push(format!("{} was not deleted: {why}", self.record.identity));
            }
            return Ok(None);
        }
        self.note_holders(&live);
        Ok(Some(live))
    }

    async fn read(&self, pass: &mut Pass<'_, impl Cluster>) -> Result<Option<Box<LiveObject>>, NotRemoved> {
        match pass.send(Step::Read(self.record.reference())).await? {
            Outcome::Read(live) => Ok(live),
            other => Err(NotRemoved::Refused(failed(other))),
        }
    }

    fn note_holders(&mut self, live: &LiveObject) {
        if is_role_binding(&self.record.identity) {
            self.holders = Some(Holders::new(&live.whole, subjects(&live.whole)));
        }
    }
}

/// Reports a released grant, because it still gives access and is no longer managed.
fn note_if_orphaned_grant<C>(pass: &mut Pass<'_, C>, record: &ObjectRecord, holders: Option<&Holders>) {
    if record.rank() == Rank::Grant && !record.lifecycle.is_exception {
        let gives = holders.and_then(Holders::phrase).map(|given| format!(" gives {given}"));
        pass.progress.left_behind.push(format!("{}{}", record.identity.readable(), gives.unwrap_or_default()));
    }
}

/// Why the live object is not the recorded object, and must be left alone. `None` if the object is ours.
fn why_not_ours<C>(pass: &Pass<'_, C>, record: &ObjectRecord, live: &LiveObject) -> Option<String> {
    // The objects belong to the namespace for which the inventory was written.
    let status = pass.progress.binding.as_ref().and_then(|binding| binding.status.as_ref());
    let owner_uid = status.map_or("", |status| &status.observed_namespace_uid);
    let ownership = live.ownership(record.state.uid(), &record.identity, &pass.situation.observed.name, owner_uid);
    let is_ended_grant = ownership == Ownership::Foreign
        && pass.records.ended_grants.contains(&record.identity)
        && record.state.uid().is_some();
    if ownership != Ownership::Ours && !is_ended_grant {
        let why = "its nsclass.io labels and annotations no longer identify it as an object of this namespace's class";
        return Some(why.to_owned());
    }

    if record.lifecycle.is_exception {
        // A restored exception has another UID, and must be released too.
        return None;
    }
    match record.state.uid() {
        Some(uid) if uid != live.uid => {
            Some(format!("it was replaced by another object (UID {} instead of {uid})", live.uid))
        }
        _ => None,
    }
}

/// Whether a finalizer would keep a grant in effect after its deletion. Such a grant is emptied first.
fn would_still_grant(record: &ObjectRecord, live: &LiveObject) -> bool {
    if record.rank() != Rank::Grant || live.finalizers.is_empty() {
        return false;
    }
    if live.deleting_since.is_none() {
        return true;
    }

    // The deletion has begun. Our entry in `managedFields` shows whether the grant still has subjects or rules.
    match &live.own.read() {
        // We have no entry, or the entry is too large to analyse.
        Value::Null => live.fields.is_some(),
        own => ["f:subjects", "f:rules"].iter().any(|root| own.get(root).is_some()),
    }
}

/// The failure for an object that still exists after its deletion.
fn blocked(live: &LiveObject) -> Refusal {
    let message = if live.finalizers.is_empty() {
        "its deletion has not finished yet".to_owned()
    } else {
        format!("it is being deleted and waits for the finalizers {}", live.finalizers.join(", "))
    };
    Refusal { reason: Reason::DeleteBlocked, message }
}

/// The failure for a request that was refused.
fn failed(outcome: Outcome) -> Refusal {
    let refusal = outcome.into_refusal();
    let has_own_remedy = matches!(refusal.reason, Reason::Forbidden | Reason::KindUnreachable);
    if has_own_remedy { refusal } else { Refusal { reason: Reason::DeleteFailed, ..refusal } }
}

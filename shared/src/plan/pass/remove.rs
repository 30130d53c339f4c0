//! Deletes and releases the objects whose fate says so. An object leaves the inventory only when it is gone, released, or proved
//! not to be ours (class.md C40, C41).

use serde_json::Value;

use super::{Pass, Stop};
use crate::class::rank::Rank;
use crate::plan::access::condition::Holders;
use crate::plan::live::role_binding::{is_role_binding, subjects};
use crate::plan::record::object::ObjectRecord;
use crate::plan::record::rules::Obstacles;
use crate::plan::{Cluster, Fate, LiveObject, Outcome, Ownership, Refusal, Step};
use crate::reason::Reason;

/// How often an object may change between our read and our write. After that, the next pass tries again.
const MAX_CONFLICTS: u8 = 3;

/// Releases the exceptions. Then it removes grants first, and guardrails last.
pub(super) async fn all(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    for exception in leaving(pass, |object| object.lifecycle.is_exception) {
        remove(pass, &exception).await?;
    }
    let of_rank = |rank| move |object: &ObjectRecord| object.rank() == rank && !object.lifecycle.is_exception;
    let mut access_remains = false;
    for grant in leaving(pass, of_rank(Rank::Grant)) {
        access_remains |= remove(pass, &grant).await?;
    }
    pass.meet(Obstacles { access_remains, ..pass.obstacles.clone() });
    for rank in [Rank::Plain, Rank::Restriction] {
        for object in leaving(pass, of_rank(rank)) {
            remove(pass, &object).await?;
        }
    }
    for exception in unrecorded_exceptions(pass) {
        remove(pass, &exception).await?;
    }
    Ok(())
}

fn leaving<C>(pass: &Pass<'_, C>, select: impl Fn(&ObjectRecord) -> bool) -> Vec<ObjectRecord> {
    pass.records.objects.iter().filter(|object| object.lifecycle.fate().leaves() && select(object)).cloned().collect()
}

/// Exceptions that a backup has brought back with our marks. They must be unlocked too.
fn unrecorded_exceptions<C>(pass: &Pass<'_, C>) -> Vec<ObjectRecord> {
    let Pass { situation, .. } = pass;
    let restored = situation.unrecorded.iter().filter(|object| situation.exceptions.covers_object(&object.identity));
    let mut restored: Vec<ObjectRecord> = restored.map(|it| ObjectRecord::new(it, &situation.observed.name)).collect();
    for object in &mut restored {
        object.lifecycle.is_exception = true;
    }
    if situation.observed.allows_writes(pass.intent()) { restored } else { Vec::new() }
}

/// Removes an object and its record. Returns whether it is a grant whose deletion was refused.
async fn remove(pass: &mut Pass<'_, impl Cluster>, record: &ObjectRecord) -> Result<bool, Stop> {
    let (identity, mut is_deleted, mut holders) = (&record.identity, false, None);
    if let Err(refusal) = remove_live(pass, record, &mut is_deleted, &mut holders).await? {
        // One that only waits for finalizers is empty by now.
        let still_grants = record.is_grant_to_delete() && refusal.reason != Reason::DeleteBlocked;
        pass.holders.extend(holders.map(|holders| (identity.clone(), holders)));
        pass.fail(Some(identity), refusal.reason, refusal.message);
        return Ok(still_grants);
    }
    pass.progress.report.deleted.extend(is_deleted.then(|| identity.clone()));
    pass.records.objects.retain(|object| object.identity != *identity);
    Ok(false)
}

/// Reads the object, checks that it is ours, and deletes or releases it by its UID. Only a read proves that a deletion is finished.
async fn remove_live(
    pass: &mut Pass<'_, impl Cluster>,
    record: &ObjectRecord,
    is_deleted: &mut bool,
    holders: &mut Option<Holders>,
) -> Result<Result<(), Refusal>, Stop> {
    let releases = record.lifecycle.is_exception || record.lifecycle.fate() == Fate::Release;
    let (mut just_deleted, mut is_emptied, mut conflicts) = (None, false, 0);
    while conflicts <= MAX_CONFLICTS {
        let live = match pass.send(Step::Read(record.reference())).await? {
            Outcome::Read(Some(live)) => live,
            Outcome::Read(None) => return Ok(Ok(())),
            other => return Ok(Err(failed(other))),
        };
        let is_being_deleted = match just_deleted.take() {
            Some(uid) if uid != live.uid => return Ok(Ok(())),
            Some(_) => true,
            None if !is_ours(pass, record, &live) => return Ok(Ok(())),
            None => live.deleting_since.is_some(),
        };
        *holders = is_role_binding(&record.identity).then(|| Holders::new(&live.whole, subjects(&live.whole)));
        let (object, uid) = (record.reference(), live.uid.clone());
        let step = if releases {
            Step::Disown { object, uid }
        } else if !is_emptied && would_still_grant(record, &live) {
            is_emptied = true;
            Step::Revoke { object, uid }
        } else if is_being_deleted {
            return Ok(Err(blocked(&live)));
        } else {
            Step::Delete { object, uid }
        };
        let outcome = pass.send(step.clone()).await?;
        if matches!((&step, &outcome), (Step::Delete { .. }, Outcome::DeleteAccepted | Outcome::Read(None))) {
            (*is_deleted, pass.progress.has_deleted) = (true, true);
        }
        let is_orphaned_grant = record.rank() == Rank::Grant && !record.lifecycle.is_exception;
        if is_orphaned_grant && matches!((&step, &outcome), (Step::Disown { .. }, Outcome::Done)) {
            let gives = holders.as_ref().and_then(Holders::phrase).map(|given| format!(" gives {given}"));
            pass.progress.left_behind.push(format!("{}{}", record.identity.readable(), gives.unwrap_or_default()));
        }
        match (step, outcome) {
            (_, Outcome::Read(None)) | (Step::Disown { .. }, Outcome::Done) => return Ok(Ok(())),
            (Step::Revoke { .. }, Outcome::Done) => {}
            (Step::Delete { uid, .. }, Outcome::DeleteAccepted) => just_deleted = Some(uid),
            (_, Outcome::PreconditionFailed) => conflicts += 1,
            (_, other) => return Ok(Err(failed(other))),
        }
    }
    Ok(Err(Refusal { reason: Reason::DeleteFailed, message: "it kept changing while it was being deleted".into() }))
}

/// Whether the live object is the recorded one. If not, a note says why it was left alone.
fn is_ours<C>(pass: &mut Pass<'_, C>, record: &ObjectRecord, live: &LiveObject) -> bool {
    // The objects belong to the namespace for which the inventory was written.
    let status = pass.progress.binding.as_ref().and_then(|binding| binding.status.as_ref());
    let (identity, owner) = (&record.identity, status.map_or("", |status| &status.observed_namespace_uid));
    let has_marks =
        live.ownership_given(record.state.uid(), identity, &pass.situation.observed.name, owner) == Ownership::Ours;
    let why = match record.state.uid() {
        // A restored exception has another UID, and must be unlocked too.
        _ if record.lifecycle.is_exception => return has_marks,
        _ if !has_marks => {
            "its nsclass.io labels and annotations no longer identify it as an object of this namespace's class".into()
        }
        Some(uid) if uid != live.uid => {
            format!("it was replaced by another object (UID {} instead of {uid})", live.uid)
        }
        _ => return true,
    };
    pass.progress.report.notes.push(format!("{identity} was not deleted: {why}"));
    false
}

/// Whether a finalizer would keep a grant in effect after its deletion. Such a grant is emptied first.
fn would_still_grant(record: &ObjectRecord, live: &LiveObject) -> bool {
    let has_content = || match &live.own.read() {
        // Our fields are too large to analyse.
        Value::Null => live.fields.is_some(),
        own => ["f:subjects", "f:rules"].iter().any(|root| own.get(root).is_some()),
    };
    record.rank() == Rank::Grant && !live.finalizers.is_empty() && (live.deleting_since.is_none() || has_content())
}

fn blocked(live: &LiveObject) -> Refusal {
    let message = if live.finalizers.is_empty() {
        "its deletion has not finished yet".to_owned()
    } else {
        format!("it is being deleted and waits for the finalizers {}", live.finalizers.join(", "))
    };
    Refusal { reason: Reason::DeleteBlocked, message }
}

fn failed(outcome: Outcome) -> Refusal {
    let refusal = outcome.into_refusal();
    let has_own_remedy = matches!(refusal.reason, Reason::Forbidden | Reason::KindUnreachable);
    if has_own_remedy { refusal } else { Refusal { reason: Reason::DeleteFailed, ..refusal } }
}

//! Deletes or releases the objects that leave a namespace's class. `record/rules.rs` has decided which objects these
//! are.
//!
//! To *release* an object is to remove our *marks* (labels and annotations) and leave it in place. An *exception* is an
//! object that the class must not manage in this namespace; it is released, and never deleted. A *grant* is a role or a
//! role binding.
//!
//! An object leaves the inventory only when it is gone, released, or proved not to be ours (class.md C40, C41).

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

/// What the removal of one object has done and seen, also if it fails.
#[derive(Default)]
struct RemovalFindings {
    /// The API server has accepted a deletion.
    was_deleted: bool,
    /// For a role binding: its role and subjects at the last read.
    holders: Option<Holders>,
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
    for object in &situation.unrecorded {
        if situation.exceptions.covers_object(&object.identity) {
            let mut record = ObjectRecord::new(object, &situation.observed.name);
            record.lifecycle.is_exception = true;
            restored.push(record);
        }
    }
    restored
}

/// Removes an object and its record. Returns whether the object is a grant that stays in effect because its deletion
/// failed.
async fn remove(pass: &mut Pass<'_, impl Cluster>, record: &ObjectRecord) -> Result<bool, Stop> {
    let identity = &record.identity;
    let mut findings = RemovalFindings::default();
    let result = remove_live(pass, record, &mut findings).await?;

    if let Err(refusal) = result {
        // A grant that only waits for finalizers has been emptied, and gives no access.
        let still_grants = record.is_grant_to_delete() && refusal.reason != Reason::DeleteBlocked;
        if let Some(holders) = findings.holders {
            pass.holders.insert(identity.clone(), holders);
        }
        pass.fail(Some(identity), refusal.reason, refusal.message);
        return Ok(still_grants);
    }

    if findings.was_deleted {
        pass.progress.report.deleted.push(identity.clone());
    }
    pass.records.objects.retain(|object| object.identity != *identity);
    Ok(false)
}

/// Reads the object, checks that it is ours, and deletes or releases it by its UID. After an accepted deletion the loop
/// reads again, because only a read proves that the object is gone.
///
/// The inner result is `Ok` if the record is no longer needed.
async fn remove_live(
    pass: &mut Pass<'_, impl Cluster>,
    record: &ObjectRecord,
    findings: &mut RemovalFindings,
) -> Result<Result<(), Refusal>, Stop> {
    let releases = record.lifecycle.is_exception || record.lifecycle.fate() == Fate::Release;
    // Set if the previous round of the loop has deleted the object.
    let mut just_deleted_uid: Option<String> = None;
    let mut is_emptied = false;
    let mut conflicts = 0;

    while conflicts <= MAX_CONFLICTS {
        // Check that our object is still there.
        let live = match pass.send(Step::Read(record.reference())).await? {
            Outcome::Read(Some(live)) => live,
            Outcome::Read(None) => return Ok(Ok(())),
            other => return Ok(Err(failed(other))),
        };
        if let Some(uid) = &just_deleted_uid {
            if *uid != live.uid {
                // Our object is gone, and another object has its name.
                return Ok(Ok(()));
            }
        } else if let Some(why) = why_not_ours(pass, record, &live) {
            if !record.lifecycle.is_exception {
                pass.progress.report.notes.push(format!("{} was not deleted: {why}", record.identity));
            }
            return Ok(Ok(()));
        }
        let is_being_deleted = just_deleted_uid.is_some() || live.deleting_since.is_some();
        just_deleted_uid = None;
        if is_role_binding(&record.identity) {
            findings.holders = Some(Holders::new(&live.whole, subjects(&live.whole)));
        }

        // Release, empty or delete the object.
        let object = record.reference();
        let uid = live.uid.clone();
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

        // `Outcome::Read(None)` says that the object is gone.
        if matches!((&step, &outcome), (Step::Delete { .. }, Outcome::DeleteAccepted | Outcome::Read(None))) {
            findings.was_deleted = true;
            pass.progress.has_deleted = true;
        }
        match (step, outcome) {
            (_, Outcome::Read(None)) => return Ok(Ok(())),
            (Step::Disown { .. }, Outcome::Done) => {
                note_if_orphaned_grant(pass, record, findings.holders.as_ref());
                return Ok(Ok(()));
            }
            (Step::Revoke { .. }, Outcome::Done) => {}
            (Step::Delete { uid, .. }, Outcome::DeleteAccepted) => just_deleted_uid = Some(uid),
            (_, Outcome::PreconditionFailed) => conflicts += 1,
            (_, other) => return Ok(Err(failed(other))),
        }
    }
    Ok(Err(Refusal { reason: Reason::DeleteFailed, message: "it kept changing while it was being deleted".into() }))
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
    let ownership =
        live.ownership_given(record.state.uid(), &record.identity, &pass.situation.observed.name, owner_uid);
    if ownership != Ownership::Ours {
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

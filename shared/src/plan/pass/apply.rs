//! Applies the objects of a class, and records what became of each. `apply/object.rs` has the requests for one object.

mod object;

use super::{Pass, Stop};
use crate::class::rank::Rank;
use crate::plan::record::object::{Hashes, State};
use crate::plan::{ClassState, Cluster, Desired, Fate, Intent, Refusal, Refused, Repair};
use crate::reason::Reason;
use object::{Applied, Findings};

/// Applies the objects of one rank. One that fails holds back no other.
pub(super) async fn all(pass: &mut Pass<'_, impl Cluster>, rank: Rank) -> Result<(), Stop> {
    for desired in objects(pass, rank) {
        let (result, findings) = object::apply(pass, desired).await?;
        note_drift(pass, desired, &result, &findings);
        match result {
            Ok(Applied::Written { uid, fields }) => record_success(pass, desired, uid, fields),
            Ok(Applied::Unchanged | Applied::NotRepaired) => {}
            Err(refusal) => record_failure(pass, desired, refusal, findings),
        }
    }
    Ok(())
}

/// The objects of one rank that the pass applies. Those whose item or class cannot be applied now are only repaired, to what they
/// were last (class.md C02, C50).
pub(super) fn objects<'a, C>(pass: &Pass<'a, C>, rank: Rank) -> Vec<&'a Desired> {
    let observed = &pass.situation.observed;
    let state = |last: &Desired| {
        let record = pass.records.object(&last.identity).filter(|record| record.lifecycle.fate() == Fate::Keep);
        record.map(|record| &record.state).filter(|state| state.uid().is_some())
    };
    let is_as = |state: &State, last: &Desired| state.hashes().is_some_and(|hashes| hashes.manifest == last.hash);
    let needs_repair = |last: &Desired| {
        observed.suspects.contains_key(&last.identity) && state(last).is_some_and(|state| is_as(state, last))
    };
    let mut all: Vec<&Desired> = match (pass.intent(), &observed.requested) {
        (Intent::Converge(_), Some((_, ClassState::Accepted(_, rendering)))) => {
            let repairs = rendering.waiting.iter().filter(|item| !item.withdrawn).filter_map(|item| {
                let last = item.last.as_ref()?;
                // A grant follows its class with the last values. Otherwise a tenant could keep it by removing a label.
                let follows = item.reason == Reason::RenderFailed && last.rank() == Rank::Grant;
                (needs_repair(last) || (follows && state(last).is_some_and(|state| !is_as(state, last))))
                    .then_some(last)
            });
            rendering.desired.iter().chain(repairs).collect()
        }
        (intent @ (Intent::Hold(..) | Intent::Depart(..)), _) if observed.allows_writes(intent) => {
            observed.protected.iter().filter(|last| needs_repair(last)).collect()
        }
        _ => Vec::new(),
    };
    all.retain(|desired| desired.rank() == rank);
    all
}

fn record_success<C>(pass: &mut Pass<'_, C>, desired: &Desired, uid: String, fields: String) {
    let Some(record) = pass.records.object_mut(&desired.identity) else { return };
    record.state = State::Applied { uid, hashes: Hashes { manifest: desired.hash.clone(), fields } };
    record.version.clone_from(&desired.version);
    record.has_new_role = false;
}

fn record_failure<C>(
    pass: &mut Pass<'_, C>,
    desired: &Desired,
    Refusal { reason, message }: Refusal,
    findings: Findings,
) {
    if let Some(state) = pass.records.object_mut(&desired.identity).map(|record| &mut record.state) {
        let has_uid = state.uid().is_some();
        // The object is ours. Each retry looks whether admission still changes it. One from a backup needs its UID, or its removal
        // would not count for the pace.
        let is_ours = reason == Reason::AdmissionChanged || (findings.was_ours && !has_uid);
        match findings.updated_uid {
            Some(uid) if is_ours => *state = State::Unverified { uid },
            // After `ApplyFailed`, the apply can have succeeded nevertheless.
            _ if is_ours || (reason == Reason::ApplyFailed && has_uid) => state.doubt(),
            _ => {}
        }
    }
    // The refusal is not remembered if a change by others can be its cause, because they can undo that.
    if reason == Reason::InvalidManifest && !findings.was_compared {
        let refused = Refused { hash: desired.hash.clone(), reason, message: message.clone() };
        pass.progress.report.refused.insert(desired.identity.clone(), refused);
    }
    pass.fail(Some(&desired.identity), reason, message);
}

/// Reports what was created and repaired, and which objects are known to be right.
fn note_drift<C>(pass: &mut Pass<'_, C>, desired: &Desired, result: &Result<Applied, Refusal>, findings: &Findings) {
    let (report, object) = (&mut pass.progress.report, &desired.identity);
    let is_written = matches!(result, Ok(Applied::Written { .. }));
    if let Some(what) = findings.drift.clone() {
        report.repairs.push(Repair { object: object.clone(), what, done: is_written });
    } else if findings.was_created && is_written {
        report.created.push(object.clone());
    }
    if is_written || (findings.was_compared && matches!(result, Ok(Applied::Unchanged))) {
        report.cleared.push(object.clone());
    }
}

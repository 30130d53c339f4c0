//! Applies the objects of a class, and records what became of each. `apply/object.rs` has the requests for one object.

mod object;

use super::{Pass, Stop};
use crate::class::rank::Rank;
use crate::identity::ObjectIdentity;
use crate::plan::live::role_binding::{is_role_binding, role_of};
use crate::plan::record::object::{Hashes, ObjectRecord, State};
use crate::plan::{ClassState, Cluster, Desired, Fate, Intent, ObjectRef, Outcome, Refusal, Repair, Step};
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
            Err(refusal) => {
                record_failure(pass, desired, refusal, findings);
                continue;
            }
        }
        if is_role_binding(&desired.identity) {
            check_role(pass, desired).await?;
        }
    }
    Ok(())
}

/// Fails a role binding that gives nothing. A missing `Role` counts only after a change of roles, because tenants may create it later.
async fn check_role(pass: &mut Pass<'_, impl Cluster>, desired: &Desired) -> Result<(), Stop> {
    let role = role_of(&desired.manifest);
    let awaits = pass.records.object(&desired.identity).is_some_and(|record| record.extras.awaits_role);
    let is_missing = match &*role.kind {
        // A role of the class has its own failure.
        _ if pass.intent().rendering().is_some_and(|class| class.has(&role)) => false,
        "ClusterRole" => pass.cluster.lacks_cluster_role(&role.name).await,
        "Role" if awaits => {
            let read = Step::Read(ObjectRef { identity: role.clone(), version: desired.version.clone() });
            pass.send(read).await? == Outcome::Read(None)
        }
        _ => false,
    };
    if is_missing {
        let Refusal { reason, message } = missing_role(&role);
        pass.fail(Some(&desired.identity), reason, message);
    } else if let Some(record) = pass.records.object_mut(&desired.identity) {
        record.extras.awaits_role = false;
    }
    Ok(())
}

fn missing_role(role: &ObjectIdentity) -> Refusal {
    let message = format!("its {} does not exist; create it, or correct roleRef", role.readable());
    Refusal { reason: Reason::ApplyFailed, message }
}

/// The objects of one rank that the pass applies. Those whose item or class cannot be applied now are not created. They follow the keys
/// if they give access, and are otherwise repaired to what they were last (class.md C02, C50).
pub(super) fn objects<'a, C>(pass: &Pass<'a, C>, rank: Rank) -> Vec<&'a Desired> {
    let (situation, observed, intent) = (pass.situation, &pass.situation.observed, pass.intent());
    let (mut all, following, mut last): (Vec<&Desired>, Vec<&Desired>, Vec<&Desired>) =
        match (intent, &observed.requested) {
            (Intent::Converge(_), Some((_, ClassState::Accepted(_, rendering)))) => {
                let kept =
                    rendering.waiting.iter().filter(|item| !item.withdrawn && item.reason != Reason::KindUnreachable);
                let following = situation.items.updated(rendering).chain(situation.items.limited());
                (
                    rendering.desired.iter().collect(),
                    following.collect(),
                    kept.filter_map(|item| item.last.as_ref()).collect(),
                )
            }
            (Intent::Hold(..) | Intent::Depart(..), _) if observed.allows_writes(intent) => {
                let own = situation.own_access.iter();
                let following = own.flat_map(|own| {
                    own.desired.iter().chain(situation.items.updated(own)).chain(situation.items.limited())
                });
                (Vec::new(), following.collect(), observed.protected.iter().collect())
            }
            _ => return Vec::new(),
        };
    let kept = |object: &Desired| pass.records.object(&object.identity).filter(|it| it.lifecycle.fate() == Fate::Keep);
    let is_as =
        |record: &ObjectRecord, object: &Desired| record.state.hashes().is_some_and(|it| it.manifest == object.hash);
    let is_being_replaced = |record: &ObjectRecord| record.extras.awaits_role && record.state.uid().is_none();
    all.extend(following.iter().filter(|object| {
        kept(object).is_some_and(|record| {
            (!is_as(record, object) || is_being_replaced(record) || situation.only_reduces(&object.identity))
                && !record.leaves_as_it_is(situation, intent)
        })
    }));
    last.extend(following);
    for object in last.into_iter().filter(|object| observed.suspects.contains_key(&object.identity)) {
        if kept(object).is_some_and(|record| record.state.uid().is_some() && is_as(record, object))
            && all.iter().all(|it| it.identity != object.identity)
        {
            all.push(object);
        }
    }
    all.retain(|desired| desired.rank() == rank);
    // Roles come before their bindings.
    all.sort_by_key(|desired| is_role_binding(&desired.identity));
    all
}

fn record_success<C>(pass: &mut Pass<'_, C>, desired: &Desired, uid: String, fields: String) {
    let Some(record) = pass.records.object_mut(&desired.identity) else { return };
    record.state = State::Applied { uid, hashes: Hashes { manifest: desired.hash.clone(), fields } };
    record.version.clone_from(&desired.version);
}

fn record_failure<C>(pass: &mut Pass<'_, C>, desired: &Desired, refusal: Refusal, findings: Findings) {
    let (object, Refusal { reason, mut message }) = (&desired.identity, refusal);
    pass.holders.extend(findings.holders.map(|holders| (object.clone(), holders)));
    pass.progress.report.deleted.extend(findings.was_deleted.then(|| object.clone()));
    if let (Reason::InvalidManifest | Reason::AdmissionDenied, Some(keys)) =
        (reason, pass.situation.items.inputs.get(object))
    {
        let mut casts = pass.situation.items.lacking_casts.get(object).into_iter().flatten();
        let cast = casts.find(|(field, _)| message.contains(&format!(".{field}:")));
        let hint = cast.map(|(field, cast)| format!("; {field} is text, unless its input has | {cast}"));
        message = format!("{message}{}; its item reads {keys}", hint.unwrap_or_default());
    }
    if let Some(state) = pass.records.object_mut(&desired.identity).map(|record| &mut record.state) {
        let has_uid = state.uid().is_some();
        // The object is ours. Each retry looks whether admission still changes it. One from a backup needs its UID, or its removal
        // would not count for the pace.
        let is_ours = reason == Reason::AdmissionChanged || (findings.was_ours && !has_uid);
        match findings.updated_uid {
            Some(uid) if is_ours => *state = State::Unverified { uid },
            // After `ApplyFailed`, the apply can have succeeded nevertheless.
            _ if is_ours || findings.was_reduced || (reason == Reason::ApplyFailed && has_uid) => state.doubt(),
            _ => {}
        }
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

//! Selects the objects that a pass applies, applies them, and records each result. `apply/object.rs` has the requests
//! for one object.

mod object;

use nsclass_shared::{
    identity::{ObjectIdentity, rank::Rank},
    reason::Reason,
    text::first_few,
};

use super::{Pass, Stop};
use crate::{
    inventory::{
        fate::Fate,
        object::{Hashes, ObjectRecord, State},
    },
    live::role_binding::{is_role_binding, role_of},
    namespace::{
        input::{
            intent::Intent,
            observed::{ClassState, WithOverrides},
        },
        pass::cluster::Cluster,
        status::report::Repair,
    },
    object::{Desired, ObjectRef, Refusal},
    request::{Outcome, Step},
};
use object::{Applied, Extent, Findings};

/// Applies the objects of one rank. An object that fails does not stop the others.
pub(super) async fn all(pass: &mut Pass<'_, impl Cluster>, rank: Rank) -> Result<(), Stop> {
    for desired in objects(pass, rank) {
        let overridden = pass.intent().rendering().and_then(|class| class.overridden.get(&desired.identity)).cloned();
        let extent =
            if overridden.as_ref().is_some_and(|it| it.result.is_err()) { Extent::IfMissing } else { Extent::Whole };
        let (result, findings) = object::apply(pass, desired, extent).await?;
        note_drift(pass, desired, &result, &findings);
        match result {
            Ok(Applied::Written { uid, fields }) => record_success(pass, desired, uid, fields, &findings),
            Ok(Applied::Unchanged | Applied::NotRepaired) => {}
            Err(refusal) => {
                match overridden.filter(|it| it.of_class.hash != desired.hash && is_about_content(refusal.reason)) {
                    Some(overridden) => fall_back_to_class(pass, &overridden, refusal, findings).await?,
                    None => record_failure(pass, desired, refusal, findings),
                }
                continue;
            }
        }
        if is_role_binding(&desired.identity) {
            check_role(pass, desired).await?;
        }
    }
    Ok(())
}

fn is_about_content(reason: Reason) -> bool {
    matches!(reason, Reason::InvalidManifest | Reason::AdmissionDenied)
}

/// After the API server has refused an object with overrides, creates it with the amounts of the class if it is missing
/// (class.md C159). Then the namespace has its guardrail, so the failure is not one of the object.
async fn fall_back_to_class(
    pass: &mut Pass<'_, impl Cluster>,
    WithOverrides { of_class, result }: &WithOverrides,
    mut refusal: Refusal,
    findings: Findings,
) -> Result<(), Stop> {
    let entries = result.iter().flatten().map(|it| format!("{}={}", it.amount, it.value.as_deref().unwrap_or("none")));
    refusal.message = format!("{}; it has the override {}", refusal.message, first_few(entries, ", "));

    let (created, of_creation) = object::apply(pass, of_class, Extent::IfMissing).await?;
    note_drift(pass, of_class, &created, &of_creation);
    if let Ok(Applied::Written { uid, fields }) = created {
        record_success(pass, of_class, uid, fields, &of_creation);
    }

    if pass.records.object(&of_class.identity).is_some_and(|record| was_applied_as(record, of_class)) {
        pass.fail(None, refusal.reason, format!("{}: {}", of_class.identity.readable(), refusal.message));
    } else {
        record_failure(pass, of_class, refusal, findings);
    }
    Ok(())
}

/// Reports a failure if the role of a role binding does not exist. A missing `Role` counts only after the role binding
/// has changed its role (`awaits_role`), because tenants may create a `Role` later.
async fn check_role(pass: &mut Pass<'_, impl Cluster>, desired: &Desired) -> Result<(), Stop> {
    let role = role_of(&desired.manifest);
    let awaits_role = pass.records.object(&desired.identity).is_some_and(|record| record.awaits_role);
    let is_missing = match &*role.kind {
        // If the class itself defines the role, a failure to create the role is reported for that role.
        _ if pass.intent().rendering().is_some_and(|class| class.has(&role)) => false,
        "ClusterRole" => pass.cluster.lacks_cluster_role(&role.name).await,
        "Role" if awaits_role => {
            let read = Step::Read(ObjectRef { identity: role.clone(), version: desired.version.clone() });
            pass.send(read).await? == Outcome::Read(None)
        }
        _ => false,
    };

    if is_missing {
        let Refusal { reason, message } = missing_role(&role);
        pass.fail(Some(&desired.identity), reason, message);
    } else if let Some(record) = pass.records.object_mut(&desired.identity) {
        record.awaits_role = false;
    }
    Ok(())
}

fn missing_role(role: &ObjectIdentity) -> Refusal {
    let message = format!("its {} does not exist; create it, or correct roleRef", role.readable());
    Refusal { reason: Reason::ApplyFailed, message }
}

/// The objects that a pass may apply. If an item or its class cannot be applied now, the item gets no new object, but
/// its existing object is still maintained (class.md C02, C50).
#[derive(Default)]
struct ApplyCandidates<'a> {
    /// The objects of the items that can be applied.
    desired: Vec<&'a Desired>,
    /// Objects that give access, such as role bindings, and whose items cannot be applied. They are still updated when
    /// the keys of the namespace change. Otherwise a tenant could keep access by making an item fail.
    following_keys: Vec<&'a Desired>,
    /// Objects whose items cannot be applied, with the manifests that were last applied. Only drift is repaired.
    last_applied: Vec<&'a Desired>,
}

/// The objects of one rank that the pass applies, in their order.
pub(super) fn objects<'a, C>(pass: &Pass<'a, C>, rank: Rank) -> Vec<&'a Desired> {
    let ApplyCandidates { desired: mut selected, following_keys, last_applied } = candidates(pass);
    for &object in &following_keys {
        if needs_update(pass, object) {
            selected.push(object);
        }
    }
    for object in last_applied.into_iter().chain(following_keys) {
        if may_need_repair(pass, object) && selected.iter().all(|other| other.identity != object.identity) {
            selected.push(object);
        }
    }

    selected.retain(|desired| desired.rank() == rank);
    // Roles come before their bindings.
    selected.sort_by_key(|desired| is_role_binding(&desired.identity));
    selected
}

fn candidates<'a, C>(pass: &Pass<'a, C>) -> ApplyCandidates<'a> {
    let situation = pass.situation;
    let observed = &situation.observed;

    match (pass.intent(), &observed.requested) {
        (Intent::Converge(_), Some((_, ClassState::Accepted(_, rendering)))) => {
            // `waiting` has the items that cannot be applied now. An item is `withdrawn` if a trusted user has removed
            // a key that its role or role binding needs. That object is deleted, so it needs no repair.
            let kept =
                rendering.waiting.iter().filter(|item| !item.withdrawn && item.reason != Reason::KindUnreachable);
            ApplyCandidates {
                desired: rendering.desired.iter().collect(),
                // `updated` gives the objects that are updated although their items fail. `limited` gives the role
                // bindings that may only lose subjects.
                following_keys: rendering.updated().chain(rendering.limited()).collect(),
                last_applied: kept.filter_map(|item| item.last.as_ref()).collect(),
            }
        }
        // No class is applied, so the revision that the namespace already has decides about access.
        (Intent::Hold(..) | Intent::LeaveLater(..), _) if observed.allows_writes(pass.intent()) => {
            let following_keys = match &situation.switch.own_access {
                Some(own) => own.desired.iter().chain(own.updated()).chain(own.limited()).collect(),
                None => Vec::new(),
            };
            ApplyCandidates {
                desired: Vec::new(),
                following_keys,
                last_applied: observed.last_applied.iter().collect(),
            }
        }
        _ => ApplyCandidates::default(),
    }
}

/// Whether an object that follows the keys has a new manifest, is being replaced, or may have to lose subjects.
fn needs_update<C>(pass: &Pass<'_, C>, object: &Desired) -> bool {
    let Some(record) = kept_record(pass, object) else { return false };
    if record.leaves_as_it_is(pass.situation, pass.intent()) {
        return false;
    }
    let is_being_replaced = record.awaits_role && record.state.uid().is_none();
    !was_applied_as(record, object) || is_being_replaced || pass.situation.only_reduces(&object.identity)
}

/// Whether the object may have drifted, and this manifest is exactly what was applied last.
fn may_need_repair<C>(pass: &Pass<'_, C>, object: &Desired) -> bool {
    pass.situation.observed.suspects.contains_key(&object.identity)
        && kept_record(pass, object)
            .is_some_and(|record| record.state.uid().is_some() && was_applied_as(record, object))
}

/// The record of the object, if the pass keeps the object.
fn kept_record<'p, C>(pass: &'p Pass<'_, C>, object: &Desired) -> Option<&'p ObjectRecord> {
    pass.records.object(&object.identity).filter(|record| record.lifecycle.fate() == Fate::Keep)
}

fn was_applied_as(record: &ObjectRecord, object: &Desired) -> bool {
    record.state.hashes().is_some_and(|hashes| hashes.manifest == object.hash)
}

fn record_success<C>(pass: &mut Pass<'_, C>, desired: &Desired, uid: String, fields: String, findings: &Findings) {
    let Some(record) = pass.records.object_mut(&desired.identity) else { return };
    record.state = State::Applied { uid, hashes: Hashes { manifest: desired.hash.clone(), fields } };
    record.version.clone_from(&desired.version);
    record.was_found &= !findings.was_created;
    record.left_out = pass.situation.edit.left_out(desired, &findings.left_out, record.left_out);
}

/// Reports the failure. If the object may have changed, its record makes the next pass read the object.
fn record_failure<C>(pass: &mut Pass<'_, C>, desired: &Desired, refusal: Refusal, findings: Findings) {
    let object = &desired.identity;
    let Refusal { reason, mut message } = refusal;
    if let Some(holders) = findings.holders {
        pass.holders.insert(object.clone(), holders);
    }
    if findings.was_deleted {
        pass.progress.report.deleted.push(object.clone());
    }

    if let Some(record) = pass.records.object_mut(object) {
        let has_uid = record.state.uid().is_some();
        // In two cases the UID is recorded despite the failure. First, the object was written, but admission changed
        // it. Each retry checks that object again. Second, the object has our labels and annotations but not the
        // recorded UID, as after a restore from a backup. Only the object with that UID is removed when its item goes, and
        // counts when a pass decides whether a removal is large enough to be rate-limited.
        let has_new_uid = findings.updated_uid.is_some() && findings.updated_uid.as_deref() != record.state.uid();
        let is_ours = reason == Reason::AdmissionChanged || (findings.was_ours && (!has_uid || has_new_uid));
        // After `ApplyFailed`, the apply can have succeeded nevertheless.
        let may_have_changed =
            findings.was_reduced || (reason == Reason::ApplyFailed && has_uid && findings.was_write_sent);
        if is_ours && let Some(uid) = findings.updated_uid {
            record.state = State::Unverified { uid };
        } else if is_ours || may_have_changed {
            record.state.doubt();
        }
    }

    if is_about_content(reason) {
        message = with_input_hints(pass, object, message);
    }
    pass.fail(Some(object), reason, message);
}

/// Adds to the message of a refusal which keys the item reads. If the refused field has an integer or a boolean as
/// text, also suggests the *cast*: the template function, such as `| int`, that converts the text.
fn with_input_hints<C>(pass: &Pass<'_, C>, object: &ObjectIdentity, message: String) -> String {
    let Some(rendering) = pass.situation.rendering_in_effect() else { return message };
    let Some(keys) = rendering.inputs.get(object) else { return message };
    let mut casts = rendering.lacking_casts.get(object).into_iter().flatten();
    let cast = casts.find(|(field, _)| message.contains(&format!(".{field}:")));
    let hint = cast.map(|(field, cast)| format!("; {field} is text, unless its input has | {cast}"));
    format!("{message}{}; its item reads {keys}", hint.unwrap_or_default())
}

/// Reports what was created and repaired, and which objects are known to be right.
fn note_drift<C>(pass: &mut Pass<'_, C>, desired: &Desired, result: &Result<Applied, Refusal>, findings: &Findings) {
    let report = &mut pass.progress.report;
    let object = &desired.identity;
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

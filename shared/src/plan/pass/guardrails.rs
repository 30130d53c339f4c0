//! Whether the guardrails of a namespace work. Three things wait for that: the removal of old guardrails, the first grants of some
//! namespaces, and the label that admits pods.

use super::look::{is_quota, read_one};
use super::{Pass, Stop, apply};
use crate::class::rank::Rank;
use crate::identity::ObjectIdentity;
use crate::plan::record::rules::Obstacles;
use crate::plan::{Cluster, Desired, Failure, LiveObject, ObjectRef, Ownership, Refusal, Waiting};
use crate::reason::Reason;

/// What a pass knows about the guardrails.
#[derive(Debug, Default)]
pub(super) struct Guardrails {
    /// One of them does not work: an object, a key of the namespace, or a quota that limits nothing yet.
    pub(super) are_lacking: bool,
    has_read_quotas: bool,
}

/// A failed item holds back no other item, with this exception: the guardrails that it may replace stay (class.md C36).
pub(super) fn keep_old_if_new_failed<C>(pass: &mut Pass<'_, C>) {
    let Some(rendering) = pass.intent().rendering() else { return };
    let has_failed = |failure: &Failure| {
        let is_guardrail = |object: &ObjectIdentity| Rank::of(&object.group, &object.kind) == Rank::Restriction;
        failure.reason != Reason::Unrecorded && failure.object.as_ref().is_some_and(is_guardrail)
    };
    let is_guardrail = |item: &Waiting| Rank::of(&item.kind.group, &item.kind.kind) == Rank::Restriction;
    // The rules keep everything while a kind is unknown. So a missing CRD does not take the label from a namespace that has it.
    let is_missing =
        |item: &Waiting| if is_guardrail(item) { !pass.has_label } else { Rank::resembles_guardrail(&item.kind.kind) };
    let is_blocked = |item: &Waiting| is_guardrail(item) && !rendering.unserved.contains(&item.kind);
    let guardrail_failed =
        pass.progress.report.failures.iter().any(has_failed) || rendering.waiting.iter().any(is_blocked);
    pass.guardrails.are_lacking |=
        guardrail_failed || rendering.lacks_key(None) || rendering.unknown_items().any(is_missing);
    if guardrail_failed {
        pass.meet(Obstacles { guardrail_failed, ..pass.obstacles.clone() });
        pass.records.set_removal_begun(true);
    }
    note_kept_policies(pass);
}

/// An old network policy that a failure keeps follows no key. So it can allow traffic that the keys no longer do (class.md C50, C121).
fn note_kept_policies<C>(pass: &mut Pass<'_, C>) {
    let situation = pass.situation;
    let waiting = pass.intent().rendering().map_or(&[][..], |rendering| &rendering.waiting);
    // The next pass knows only the new keys.
    let was_reported = situation.observed.status().is_some_and(|status| status.remaining_access().is_some());
    let why = match (situation.bad_values.first(), waiting.first(), pass.progress.report.failures.first()) {
        (Some(bad), ..) => Refusal { reason: Reason::RenderFailed, message: bad.to_string() },
        (_, Some(Waiting { reason, message, .. }), _) | (.., Some(Failure { reason, message, .. }))
            if situation.has_changed_keys || was_reported =>
        {
            Refusal { reason: *reason, message: message.clone() }
        }
        _ => return,
    };
    let is_unserved = |object| waiting.iter().any(|item| item.reason == Reason::KindNotFound && item.is_named(object));
    let kept = pass.records.objects.iter().filter(|object| {
        object.state.was_created()
            && Rank::is_network_policy(&object.identity.group_kind())
            && (object.lifecycle.decision.is_held_back() || is_unserved(&object.identity))
    });
    for object in kept.collect::<Vec<_>>() {
        pass.progress.note_remaining_access(&object.identity, None, &why);
    }
}

/// Whether grants may be applied. The first grants wait for valid inputs (class.md C121), and in some namespaces until the guardrails
/// work (C79).
pub(super) async fn allow_access(pass: &mut Pass<'_, impl Cluster>) -> Result<bool, Stop> {
    let has_bad_values = !pass.situation.bad_values.is_empty();
    let is_first_access = (pass.situation.guardrails_first || has_bad_values)
        && pass.intent().rendering().is_some()
        && !apply::objects(pass, Rank::Grant).is_empty()
        && !pass.records.objects.iter().any(|object| object.rank() == Rank::Grant && object.state.uid().is_some());
    let until = if is_first_access && has_bad_values && !has_unconfirmed_grant(pass).await? {
        "all inputs are valid"
    } else if is_first_access && pass.situation.guardrails_first && !work(pass).await? {
        "the guardrails work"
    } else {
        return Ok(true);
    };
    pass.fail(None, Reason::Applying, format!("roles and role bindings wait until {until}"));
    Ok(false)
}

/// Whether the namespace has a grant whose UID the binding lacks: after a crash or a restore, or while the grant is created again.
/// Waiting would keep a removed group in it, or lock the team out.
async fn has_unconfirmed_grant(pass: &mut Pass<'_, impl Cluster>) -> Result<bool, Stop> {
    let grants: Vec<_> = pass.records.objects.iter().filter(|object| object.rank() == Rank::Grant).cloned().collect();
    for grant in grants {
        if grant.extras.awaits_role || grant.state.hashes().is_some() {
            return Ok(true);
        }
        if let Ok(Some(live)) = read_one(pass, grant.reference()).await?
            && live.ownership(&grant.identity, &pass.situation.observed.name, "") == Ownership::Ours
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether all guardrails work. To find that out, it reads the quotas once.
pub(super) async fn work(pass: &mut Pass<'_, impl Cluster>) -> Result<bool, Stop> {
    if !pass.guardrails.are_lacking && !std::mem::replace(&mut pass.guardrails.has_read_quotas, true) {
        let desired = pass.intent().rendering().into_iter().flat_map(|rendering| &rendering.desired);
        let quotas: Vec<ObjectRef> = desired.filter(|it| is_quota(&it.identity)).map(Desired::reference).collect();
        for quota in quotas {
            let (reason, message) = match read_one(pass, quota.clone()).await? {
                Ok(Some(live)) if is_enforced(&live) => continue,
                Ok(_) => (Reason::Applying, "it has no status yet, so it limits nothing".to_owned()),
                Err(refusal) => (refusal.reason, refusal.message),
            };
            pass.guardrails.are_lacking = true;
            pass.fail(Some(&quota.identity), reason, message);
        }
    }
    Ok(!pass.guardrails.are_lacking)
}

/// The API server takes the limits of a quota from its status, which the controller-manager writes.
fn is_enforced(quota: &LiveObject) -> bool {
    let mut limits = quota.whole["spec"]["hard"].as_object().into_iter().flatten();
    limits.all(|(resource, _)| !quota.whole["status"]["hard"][resource].is_null())
}

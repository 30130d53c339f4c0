//! Whether the guardrails of a namespace work. Three things wait for that: the removal of old guardrails, the first grants, and
//! the label that admits pods.

use super::look::{is_quota, read_one};
use super::{Pass, Stop, apply};
use crate::api::Adoption;
use crate::class::rank::Rank;
use crate::identity::ObjectIdentity;
use crate::plan::access::first;
use crate::plan::input::exceptions::{names_object, released};
use crate::plan::record::rules::Obstacles;
use crate::plan::{Cluster, Desired, Failure, LiveObject, ObjectRef, Ownership, Waiting};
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
    // Otherwise a tenant could keep a removed policy by removing a label that another policy reads (class.md C50, rule 3).
    let is_applied =
        |item: &Waiting| item.last.as_ref().is_some_and(|last| pass.situation.items.is_up_to_date(last, &pass.records));
    let was_refused = pass.progress.report.failures.iter().any(has_failed);
    let guardrail_failed = was_refused || rendering.waiting.iter().any(|item| is_blocked(item) && !is_applied(item));
    pass.guardrails.are_lacking |= was_refused
        || rendering.waiting.iter().any(is_blocked)
        || rendering.lacks_key(None)
        || rendering.unknown_items().any(is_missing);
    if guardrail_failed {
        pass.meet(Obstacles { guardrail_failed, ..pass.obstacles.clone() });
        pass.records.set_removal_begun(true);
    }
}

/// Whether grants may be applied. The first grants wait for valid inputs and for the guardrails (class.md C50), and in some namespaces
/// until these work (C79).
pub(super) async fn allow_access(pass: &mut Pass<'_, impl Cluster>) -> Result<bool, Stop> {
    let has_grant = pass.records.objects.iter().any(|it| it.rank() == Rank::Grant && it.state.uid().is_some());
    let Some(class) = pass.intent().rendering().filter(|_| !has_grant) else { return Ok(true) };
    if apply::objects(pass, Rank::Grant).is_empty() {
        return Ok(true);
    }
    let mut until = first::awaited(pass.situation, class, &pass.records, &pass.progress.report.failures);
    if until.is_none() && pass.situation.guardrails_first && !work(pass).await? {
        until = Some("the guardrails work".to_owned());
    }
    let Some(until) = until else { return Ok(true) };
    if has_unconfirmed_grant(pass).await? {
        return Ok(true);
    }
    let message = format!("roles and role bindings wait until {until}");
    pass.fail(None, Reason::Applying, message.clone());
    pass.progress.awaited = Some(message);
    Ok(false)
}

/// Whether the namespace has a grant whose UID the binding lacks: after a crash or a restore, while the grant is created again, or before
/// it is adopted. Waiting would keep a removed group in it, or lock the team out.
async fn has_unconfirmed_grant(pass: &mut Pass<'_, impl Cluster>) -> Result<bool, Stop> {
    let observed = &pass.situation.observed;
    let grants: Vec<_> = pass.records.objects.iter().filter(|object| object.rank() == Rank::Grant).cloned().collect();
    for grant in grants {
        if grant.extras.awaits_role || grant.state.hashes().is_some() {
            return Ok(true);
        }
        let Ok(Some(live)) = read_one(pass, grant.reference()).await? else { continue };
        let mut desired = pass.intent().rendering().into_iter().flat_map(|class| &class.desired);
        let is_taken = desired.any(|it| it.identity == grant.identity && it.settings.adoption == Adoption::Adopt)
            || released(observed.status()).any(|entry| names_object(entry, &grant.identity));
        if is_taken || live.ownership(&grant.identity, &observed.name, "") == Ownership::Ours {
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

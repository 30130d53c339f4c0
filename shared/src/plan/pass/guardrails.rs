//! Whether the guardrails of a namespace work. Three things wait for that: the removal of old guardrails, the first grants of some
//! namespaces, and the label that admits pods.

use super::look::{is_quota, read_one};
use super::{Pass, Stop, apply};
use crate::class::rank::Rank;
use crate::identity::ObjectIdentity;
use crate::plan::record::rules::Obstacles;
use crate::plan::{Cluster, Desired, Failure, LiveObject, ObjectRef, Waiting};
use crate::reason::Reason;

/// What a pass knows about the guardrails.
#[derive(Debug, Default)]
pub(super) struct Guardrails {
    /// One of them does not work: an object, a key of the namespace, or a quota that limits nothing yet.
    pub(super) are_lacking: bool,
    has_read_quotas: bool,
    /// The old ones that stay until the new ones are applied.
    pub(super) kept: Vec<ObjectIdentity>,
}

/// A failed item holds back no other item, with this exception: the guardrails that it may replace stay (class.md C36).
pub(super) fn keep_old_if_new_failed<C>(pass: &mut Pass<'_, C>) {
    let Some(rendering) = pass.intent().rendering() else { return };
    let has_failed = |failure: &Failure| {
        let is_guardrail = |object: &ObjectIdentity| Rank::of(&object.group, &object.kind) == Rank::Restriction;
        failure.reason != Reason::Unrecorded && failure.object.as_ref().is_some_and(is_guardrail)
    };
    let may_be_guardrail = |Waiting { kind, .. }: &Waiting| {
        Rank::of(&kind.group, &kind.kind) == Rank::Restriction
            || (rendering.unserved.contains(kind) && Rank::resembles_guardrail(&kind.kind))
    };
    if pass.progress.report.failures.iter().any(has_failed) || rendering.waiting.iter().any(may_be_guardrail) {
        let leaving = pass.records.objects.iter().filter(|object| object.lifecycle.fate().leaves());
        let mut kept: Vec<ObjectIdentity> = leaving.map(|object| object.identity.clone()).collect();
        pass.meet(Obstacles { guardrail_failed: true, ..pass.obstacles });
        kept.retain(|object| pass.records.object(object).is_some_and(|object| !object.lifecycle.fate().leaves()));
        (pass.guardrails.are_lacking, pass.guardrails.kept) = (true, kept);
        pass.records.set_removal_begun(true);
    }
}

/// Whether grants may be applied. In some namespaces, the first grants wait until the guardrails work (class.md C79).
pub(super) async fn allow_access(pass: &mut Pass<'_, impl Cluster>) -> Result<bool, Stop> {
    let is_first_access = pass.situation.guardrails_first
        && pass.intent().rendering().is_some()
        && !apply::objects(pass, Rank::Grant).is_empty()
        && !pass.records.objects.iter().any(|object| object.rank() == Rank::Grant && object.state.uid().is_some());
    if is_first_access && !work(pass).await? {
        pass.fail(None, Reason::Applying, "roles and role bindings wait until the guardrails work".to_owned());
        return Ok(false);
    }
    Ok(true)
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

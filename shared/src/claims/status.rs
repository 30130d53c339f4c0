//! The status of a claim that has a namespace, or had one (class.md C114, C115).

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt;

use super::ClaimReason::{Creating, Expired, Lost, Mismatch, QuotaNotEnforced, Usable, WriteFailed};
use super::{Decision, Home, Life, Rules, Unlicensed, Write, member};
use crate::api::{Assessment, ClaimStatus, NamespaceClaim, get_condition, set_condition};
use crate::names::PROTECTED_LABEL;
use crate::plan::is_suspended;
use crate::reason::Reason;
use crate::scope::WatchedNamespace;
use crate::wanted::class_of;

/// How long an expired claim stays.
const KEPT: SignedDuration = SignedDuration::from_hours(7 * 24);

/// Nothing if the claim asks for a new namespace.
pub(super) fn of_served(
    home: &Home,
    claim: &NamespaceClaim,
    rules: Rules<'_>,
    decision: &mut Decision,
) -> Option<ClaimStatus> {
    let (name, served_renewal) = (claim.name_any(), Some(claim.spec.renewal.clone()));
    let expires = home.members.get(&name).and_then(|namespace| Life::of(namespace)?.expires);
    let expires_at = expires.and_then(|at| Timestamp::from_second(at.as_second()).ok()).map(Time);
    if let Some(namespace) = home.members.get(&name).filter(|it| it.metadata.deletion_timestamp.is_none()) {
        let ready = readiness(home, claim, namespace, rules);
        decision.is_waiting |= home.unenforced.contains_key(&name);
        return Some(with(
            claim,
            ClaimStatus { namespace: Some(name), served_renewal, expires_at, ..ClaimStatus::default() },
            &ready,
            rules,
        ));
    }
    let before =
        claim.status.as_ref().filter(|it| it.served_renewal == served_renewal && !home.taken.contains(&name))?;
    let remedy = "change spec.renewal to get a new one";
    // An admin can have shortened the time on the namespace.
    let expires_at = expires_at.or_else(|| before.expires_at.clone());
    let ready = match expires_at.as_ref().map(|time| time.0) {
        Some(at) if at <= rules.now => {
            if rules.now < at + KEPT {
                decision.times.insert(at + KEPT);
            } else if !home.failed.contains_key(&name)
                && !matches!(home.unlicensed, Some(Unlicensed::All(_)))
                && !home.namespace.iter().any(|it| is_suspended(it.annotations()))
            {
                decision.writes.push((name, Write::Forget));
            }
            Expired.because(format!("the namespace expired at {at}; {remedy}"))
        }
        later => {
            decision.times.extend(later);
            Lost.because(format!("the namespace was deleted; {remedy}"))
        }
    };
    Some(with(claim, ClaimStatus { namespace: None, expires_at, ..before.clone() }, &ready, rules))
}

/// The status with this condition.
pub(super) fn with(
    claim: &NamespaceClaim,
    mut status: ClaimStatus,
    ready: &Assessment,
    rules: Rules<'_>,
) -> ClaimStatus {
    status.observed_generation = claim.metadata.generation;
    status.conditions = claim.status.as_ref().map(|it| it.conditions.clone()).unwrap_or_default();
    set_condition(&mut status.conditions, "Ready", ready, claim.metadata.generation, rules.now);
    status
}

fn readiness(home: &Home, claim: &NamespaceClaim, namespace: &WatchedNamespace, rules: Rules<'_>) -> Assessment {
    let (name, class, ttl) = (claim.name_any(), class_of(namespace), Life::of(namespace).map(|life| life.ttl));
    if class != Some(&claim.spec.class_name) || ttl != claim.spec.ttl {
        let (class, ttl) = (
            class.map_or("no class".into(), |it| format!("class {it}")),
            ttl.map_or("no ttl".into(), |it| format!("ttl {it}")),
        );
        return Mismatch.because(format!("the namespace has {class} and {ttl}, and keeps them; create the claim again with these, or with another name"));
    }
    if let Some(why) =
        member::held(home, namespace, rules).or_else(|| home.failed.get(&name).map(|why| WriteFailed.because(why)))
    {
        return why;
    }
    let binding = home.bindings.get(&name).and_then(|binding| binding.status.as_ref());
    let current = binding.filter(|it| namespace.metadata.uid.as_ref() == Some(&it.observed_namespace_uid));
    match (current.and_then(|it| get_condition(&it.conditions, "Ready")), home.unenforced.get(&name)) {
        (None, _) => Creating.because("the objects of its class are being created"),
        // Its grants wait for the quota (class.md C79).
        (Some(it), Some(why)) if it.reason == Reason::Applying.as_str() => QuotaNotEnforced.because(why),
        (Some(it), _) if it.status != "True" => Assessment {
            status: (it.status == "False").then_some(false),
            reason: it.reason.clone(),
            message: it.message.clone(),
        },
        (_, Some(why)) => QuotaNotEnforced.because(why),
        _ if rules.settings.config.controller.mark_protected && !namespace.labels().contains_key(PROTECTED_LABEL) => {
            Creating
                .because(format!("the namespace does not have the label {PROTECTED_LABEL} yet, so pods can be refused"))
        }
        (_, None) => Usable.because("the namespace has the objects of its class"),
    }
}

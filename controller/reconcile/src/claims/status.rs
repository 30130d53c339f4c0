//! The status of a claim that has a namespace, or had one (class.md C114, C115).
//!
//! A claim is *served* once it has got a namespace for its current `spec.renewal`. *Marks* are annotations of the claim
//! that say that it has expired, or that an admin keeps its namespace. Unlike the status, they survive a restore.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt;
use nsclass_shared::{
    api::{Assessment, ClaimStatus, NamespaceClaim, conditions, get_condition, set_condition},
    names::{EXPIRED_ANNOTATION, KEPT_ANNOTATION, PROTECTED_LABEL},
    reason::Reason,
    scope::WatchedNamespace,
    suspension::is_suspended,
};
use serde_json::{Value, json};

use super::{
    ClaimReason::{Creating, Expired, Lost, Mismatch, OverBudget, QuotaNotEnforced, Usable, WriteFailed},
    Decision, Home, Life, Rules, Unlicensed, Usage, Write, class, life, member,
};
use crate::catalog::class_of;

/// How long an expired claim stays.
const EXPIRED_RETENTION: SignedDuration = SignedDuration::from_hours(7 * 24);

/// The status of a claim that has its namespace, has lost it, or has expired. `None` if it asks for a new namespace.
pub(super) fn of_served(
    home: &Home,
    claim: &NamespaceClaim,
    usage: &Usage,
    rules: Rules<'_>,
    decision: &mut Decision,
) -> Option<ClaimStatus> {
    let name = claim.name_any();
    let served_renewal = Some(claim.spec.renewal.clone());
    let member = home.members.get(&name);
    let in_whole_seconds = |at: Timestamp| Timestamp::from_second(at.as_second()).ok().map(Time);
    let expires_at = member.and_then(|namespace| in_whole_seconds(Life::of(namespace)?.expires?));

    if let Some(namespace) = member.filter(|member| member.metadata.deletion_timestamp.is_none()) {
        let ready = within_limits(readiness(home, claim, namespace, usage, rules), usage, &home.name);
        decision.is_waiting |= home.unenforced.contains_key(&name);
        // The status records a renewal that could not be written. While the namespace is blocked, a renewal waits.
        let expires_at = match member::why_blocked(home, namespace, rules) {
            Some(_) => expires_at,
            None => life::expiry(namespace, Some(claim), rules).and_then(in_whole_seconds),
        };
        let status = ClaimStatus { namespace: Some(name), served_renewal, expires_at, ..ClaimStatus::default() };
        return Some(with_ready(claim, status, &ready, rules));
    }

    let stored_status =
        claim.status.as_ref().filter(|status| status.served_renewal == served_renewal && !home.taken.contains(&name));
    let ended_at = expired_mark(claim).or(waits_until(claim).filter(|until| *until <= rules.now));
    if stored_status.is_none() && ended_at.is_none() {
        return None;
    }

    // An admin can have shortened the time on the namespace.
    let expires_at = ended_at.map(Time).or(expires_at).or_else(|| stored_status?.expires_at.clone());
    let deletion_note =
        member.map(|_| format!("; it is still being deleted, and counts{}", member::finalizers_note(home, &name)));
    let remedy = format!("{}; change spec.renewal to get a new one", deletion_note.unwrap_or_default());
    let ready = match expires_at.as_ref().map(|time| time.0) {
        Some(at) if at <= rules.now => {
            if rules.now < at + EXPIRED_RETENTION {
                decision.times.insert(at + EXPIRED_RETENTION);
            } else if may_forget(home, &name) {
                decision.writes.push((name, Write::Forget));
            }
            Expired.because(format!("the ttl ended at {at}{remedy}"))
        }
        later => {
            decision.times.extend(later);
            Lost.because(format!("the namespace was deleted{remedy}"))
        }
    };
    Some(with_ready(claim, ClaimStatus { served_renewal, expires_at, ..ClaimStatus::default() }, &ready, rules))
}

/// Whether nothing holds back the deletion of a claim that expired long ago.
fn may_forget(home: &Home, name: &str) -> bool {
    !home.failed.contains_key(name)
        && !matches!(home.unlicensed, Some(Unlicensed::All(_)))
        && !home.namespace.iter().any(|namespace| is_suspended(namespace.annotations()))
}

/// The status of a claim that waits for a namespace. It waits for one ttl.
pub(super) fn of_waiting(
    claim: &NamespaceClaim,
    ready: &Assessment,
    rules: Rules<'_>,
    decision: &mut Decision,
) -> ClaimStatus {
    let until = waits_until(claim).or(claim.spec.ttl.map(|ttl| rules.now + ttl.duration()));
    decision.times.extend(until);
    decision.is_waiting = true;
    with_ready(claim, ClaimStatus { waits_until: until.map(Time), ..ClaimStatus::default() }, ready, rules)
}

fn waits_until(claim: &NamespaceClaim) -> Option<Timestamp> {
    let status = claim.status.as_ref().filter(|status| status.observed_generation == claim.metadata.generation)?;
    Some(status.waits_until.as_ref()?.0)
}

/// When the claim expired with its present renewal.
fn expired_mark(claim: &NamespaceClaim) -> Option<Timestamp> {
    let (at, renewal) = claim.annotations().get(EXPIRED_ANNOTATION)?.split_once(' ')?;
    let at: Timestamp = at.parse().ok()?;
    (renewal == claim.spec.renewal && at.checked_add(EXPIRED_RETENTION).is_ok()).then_some(at)
}

/// The annotations of a claim that change, for what a restore must not lose.
pub(super) fn marks(home: &Home, claim: &NamespaceClaim, status: &ClaimStatus) -> Option<Value> {
    let is_expired =
        get_condition(&status.conditions, conditions::READY).is_some_and(|ready| ready.reason == Expired.word());
    let expired_at = if is_expired { status.expires_at.as_ref() } else { None };
    let expired = expired_at.map(|at| format!("{} {}", at.0, claim.spec.renewal));

    let member = home.members.get(&claim.name_any()).filter(|member| member.metadata.deletion_timestamp.is_none());
    let is_kept = member.map_or_else(|| life::awaits_kept(claim), life::is_kept);

    let wanted = [(EXPIRED_ANNOTATION, expired), (KEPT_ANNOTATION, is_kept.then(|| "true".to_owned()))];
    let changed = wanted.into_iter().filter(|(key, value)| claim.annotations().get(*key) != value.as_ref());
    let patch: Value = changed.collect();
    (patch != json!({})).then_some(patch)
}

/// A namespace stays in use if its home is over a limit, but its claim says so.
fn within_limits(ready: Assessment, usage: &Usage, home: &str) -> Assessment {
    let budget = usage.over_budget();
    let others = [usage.over_count(), usage.unknown()].concat();
    let remedy = super::usage::make_room(home);
    if ready.status != Some(true) {
        ready
    } else if let Some(what) = budget.first() {
        OverBudget.because(format!("the namespace can be used, but the home is over its budget: {what}; {remedy}"))
    } else if let Some(what) = others.first() {
        Usable.because(format!("{}, but the home gets no new ones: {what}", ready.message))
    } else {
        ready
    }
}

/// The status with this condition.
fn with_ready(claim: &NamespaceClaim, mut status: ClaimStatus, ready: &Assessment, rules: Rules<'_>) -> ClaimStatus {
    status.observed_generation = claim.metadata.generation;
    status.conditions = claim.status.as_ref().map(|stored| stored.conditions.clone()).unwrap_or_default();
    // A denial can have another text each time, and each new status causes the next try.
    let repeats =
        claim.ready().is_some_and(|stored| stored.reason == WriteFailed.word() && stored.reason == ready.reason);
    if !repeats {
        set_condition(&mut status.conditions, conditions::READY, ready, claim.metadata.generation, rules.now);
    }
    status
}

fn readiness(
    home: &Home,
    claim: &NamespaceClaim,
    namespace: &WatchedNamespace,
    usage: &Usage,
    rules: Rules<'_>,
) -> Assessment {
    let name = claim.name_any();
    let class = class_of(namespace);
    let ttl = Life::of(namespace).map(|life| life.ttl);
    if class != Some(&claim.spec.class_name) || !life::fits(namespace, claim) {
        let remedy = if class.is_some_and(|class| usage.limits.contains_key(class)) {
            "create the claim again with these, or with another name"
        } else {
            "the home cannot claim that, so ask an admin to give it the class and ttl of the claim, or claim another name"
        };
        let class = class.map_or("no class".into(), |class| format!("class {class}"));
        let ttl = ttl.map_or("no ttl".into(), |ttl| format!("ttl {ttl}"));
        return Mismatch.because(format!("the namespace has {class} and {ttl}, and keeps them; {remedy}"));
    }

    if let Some(why) = member::why_blocked(home, namespace, rules) {
        return why;
    }
    if let Some(error) = home.failed.get(&name) {
        return WriteFailed.because(error);
    }
    if life::asks_for_other_ttl(namespace, claim)
        && let Err(why) = class::check(claim, rules)
    {
        return why;
    }

    let binding_status = home.bindings.get(&name).and_then(|binding| binding.status.as_ref());
    let current_status =
        binding_status.filter(|status| namespace.metadata.uid.as_ref() == Some(&status.observed_namespace_uid));
    let binding_ready = current_status.and_then(|status| get_condition(&status.conditions, conditions::READY));
    let gets_label =
        rules.settings.config.controller.marks(namespace.creation_timestamp().map(|time| time.0), rules.now);
    match (binding_ready, home.unenforced.get(&name)) {
        (None, _) => Creating.because("the objects of its class are being created"),
        // Its grants wait for the quota (class.md C79).
        (Some(ready), Some(why)) if ready.reason == Reason::Applying.as_str() => QuotaNotEnforced.because(why),
        (Some(ready), _) if ready.status != "True" => Assessment {
            status: (ready.status == "False").then_some(false),
            reason: ready.reason.clone(),
            message: ready.message.clone(),
        },
        (_, Some(why)) => QuotaNotEnforced.because(why),
        _ if gets_label && !namespace.labels().contains_key(PROTECTED_LABEL) => Creating
            .because(format!("the namespace does not have the label {PROTECTED_LABEL} yet, so pods can be refused")),
        _ if life::is_kept(namespace) => {
            Usable.because("the namespace has the objects of its class, and an admin keeps it for good")
        }
        (_, None) => Usable.because("the namespace has the objects of its class"),
    }
}

//! Finds out whether the guardrails of a namespace work. Here they include the labels and annotations that the class
//! sets on the namespace.
//!
//! Three things wait for the guardrails: the removal of old guardrails, the first grants, and the label
//! `nsclass.io/protected`, which admits pods.

use nsclass_shared::{
    api::Adoption,
    identity::{GroupKind, rank::Rank},
    reason::Reason,
};

use super::{
    Pass, Stop, apply,
    label::is_enforced,
    look::{is_quota, read_one},
};
use crate::{
    inventory::exceptions::{names_object, released},
    live::object::Ownership,
    namespace::{access::first, input::observed::Waiting, pass::cluster::Cluster, record::rules::Obstacles},
    object::{Desired, Failure, ObjectRef},
};

/// What a pass knows about the guardrails.
#[derive(Debug, Default)]
pub(super) struct Guardrails {
    /// A guardrail does not work: an object, a label or an annotation has failed, or a quota limits nothing yet.
    pub(super) are_lacking: bool,
    has_read_quotas: bool,
}

/// Notes whether a guardrail of the class has failed, and if so, keeps the old guardrails that it may replace
/// (class.md C36).
pub(super) fn keep_old_if_new_failed<C>(pass: &mut Pass<'_, C>) {
    let Some(rendering) = pass.intent().rendering() else { return };
    let refused: Vec<GroupKind> = pass.progress.report.failures.iter().filter_map(failed_guardrail).collect();
    // The guardrails that cannot be applied, although the API server serves their kinds.
    let blocked: Vec<&Waiting> = rendering
        .waiting
        .iter()
        .filter(|item| is_guardrail(item) && !rendering.unserved.contains(&item.kind))
        .collect();
    let lacks_metadata = rendering.lacks_key(None);
    let lacks_kind = rendering.unknown_items().any(|item| counts_as_missing_guardrail(item, pass.has_label));

    let are_lacking = !refused.is_empty() || !blocked.is_empty() || lacks_metadata || lacks_kind;

    // Old guardrails are not kept for a blocked item whose object is up to date. Otherwise a tenant could keep a
    // removed policy by removing a label that another policy reads (class.md C50, rule 3).
    let outdated = blocked.iter().filter(|item| !is_up_to_date(pass, item)).map(|item| item.kind.clone());
    let failed_guardrails: Vec<GroupKind> = refused.into_iter().chain(outdated).collect();

    pass.guardrails.are_lacking |= are_lacking;
    if !failed_guardrails.is_empty() {
        pass.set_obstacles(Obstacles { failed_guardrails, ..pass.obstacles.clone() });
        // `set_obstacles` has decided again which objects are removed, so update which removals count as begun.
        pass.records.set_removal_begun(true);
    }
}

fn is_guardrail(item: &Waiting) -> bool {
    Rank::of(&item.kind.group, &item.kind.kind) == Rank::Restriction
}

/// The kind of the guardrail that this failure is about, if it is about one.
fn failed_guardrail(failure: &Failure) -> Option<GroupKind> {
    let object = failure.object.as_ref()?;
    let is_guardrail = Rank::of(&object.group, &object.kind) == Rank::Restriction;
    (is_guardrail && failure.reason != Reason::Unrecorded).then(|| object.group_kind())
}

/// Whether an item whose kind the API server does not serve counts as a missing guardrail.
fn counts_as_missing_guardrail(item: &Waiting, has_label: bool) -> bool {
    if is_guardrail(item) {
        // The old objects stay while a kind is unknown. So a missing CRD does not take the label from a namespace.
        !has_label
    } else {
        // The kind can be a mistyped guardrail.
        Rank::resembles_guardrail(&item.kind.kind)
    }
}

fn is_up_to_date<C>(pass: &Pass<'_, C>, item: &Waiting) -> bool {
    let Some(rendering) = pass.situation.rendering_in_effect() else { return false };
    item.last.as_ref().is_some_and(|last| rendering.is_up_to_date(last, &pass.records))
}

/// Returns whether grants may be applied, and otherwise reports what they wait for.
///
/// Only the first grants of a namespace wait: until the inputs of the class are valid and the guardrails exist
/// (class.md C50). With `guardrails_first`, they also wait until the guardrails work (C79).
pub(super) async fn allow_access(pass: &mut Pass<'_, impl Cluster>) -> Result<bool, Stop> {
    let Some(class) = pass.intent().rendering() else { return Ok(true) };
    let has_grant =
        pass.records.objects.iter().any(|record| record.rank() == Rank::Grant && record.state.uid().is_some());
    if has_grant || apply::objects(pass, Rank::Grant).is_empty() {
        return Ok(true);
    }

    let mut until = first::awaited(pass.situation, class, &pass.records, &pass.progress.report.failures);
    if until.is_none() && pass.situation.guardrails_first {
        let guardrails_work = verify(pass).await?;
        if !guardrails_work {
            until = Some("the guardrails work".to_owned());
        }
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

/// Whether the namespace has a grant whose UID the binding lacks: after a crash or a restore, while the grant is
/// created again, or before it is adopted. Waiting would keep a removed group in that grant, or lock the team out.
async fn has_unconfirmed_grant(pass: &mut Pass<'_, impl Cluster>) -> Result<bool, Stop> {
    let observed = &pass.situation.observed;
    let grants: Vec<_> = pass.records.objects.iter().filter(|object| object.rank() == Rank::Grant).cloned().collect();
    for grant in grants {
        let is_being_recreated = grant.awaits_role || grant.state.hashes().is_some();
        if is_being_recreated {
            return Ok(true);
        }

        let Ok(Some(live)) = read_one(pass, grant.reference()).await? else { continue };
        let mut desired = pass.intent().rendering().into_iter().flat_map(|class| &class.desired);
        let is_adopted =
            desired.any(|object| object.identity == grant.identity && object.settings.adoption == Adoption::Adopt);
        let was_exception = released(observed.status()).any(|entry| names_object(entry, &grant.identity));
        if is_adopted || was_exception || live.ownership(None, &grant.identity, &observed.name, "") == Ownership::Ours {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns whether all guardrails work. Reads the quotas at most once in a pass, and reports each quota that is not
/// enforced.
pub(super) async fn verify(pass: &mut Pass<'_, impl Cluster>) -> Result<bool, Stop> {
    if !pass.guardrails.are_lacking && !pass.guardrails.has_read_quotas {
        pass.guardrails.has_read_quotas = true;

        for quota in quotas(pass) {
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

pub(super) fn quotas<C>(pass: &Pass<'_, C>) -> Vec<ObjectRef> {
    let desired = pass.intent().rendering().into_iter().flat_map(|rendering| &rendering.desired);
    desired.filter(|object| is_quota(&object.identity)).map(Desired::reference).collect()
}

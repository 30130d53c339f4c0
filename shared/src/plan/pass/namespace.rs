//! Our finalizer on the namespace, and its label `nsclass.io/protected`.
//!
//! The finalizer is only there while the namespace has objects outside it (class.md C42). The label says that its guardrails
//! exist, and a policy admits pods only then. Without it, running workloads cannot be restarted, so no edit, upgrade or lost binding
//! removes it (class.md C67).

use super::look::label_is_in_doubt;
use super::{Pass, Stop, guardrails};
use crate::api::{FieldId, Host};
use crate::config::NamespaceFinalizer;
use crate::names::{FIELD_MANAGER, PROTECTED_LABEL};
use crate::plan::live::host;
use crate::plan::record::compare::Found;
use crate::plan::record::object::ObjectRecord;
use crate::plan::{Cluster, Intent, NamespaceState, Outcome, Step};
use crate::reason::Reason;

pub(super) async fn add_finalizer(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let Intent::Converge(goal) = pass.intent() else { return Ok(()) };
    if needs_finalizer(pass) && !goal.namespace.held {
        change(pass, "finalizer", Step::HoldNamespace { uid: goal.namespace.uid.clone() }).await?;
    }
    Ok(())
}

pub(super) async fn remove_finalizer(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let namespace = match pass.intent() {
        Intent::Converge(goal) => &goal.namespace,
        Intent::Terminate(namespace) | Intent::Leave(namespace, _) => namespace,
        _ => return Ok(()),
    };
    if namespace.held && !needs_finalizer(pass) {
        change(pass, "finalizer", Step::FreeNamespace { uid: namespace.uid.clone() }).await?;
    }
    Ok(())
}

fn needs_finalizer<C>(pass: &Pass<'_, C>) -> bool {
    pass.situation.observed.namespace_finalizer == NamespaceFinalizer::WhenOwed
        && pass.records.objects.iter().any(ObjectRecord::is_outside)
}

/// Removes the label before anything else if it came from a backup, or if the namespace switches to a class that cannot be applied.
pub(super) async fn remove_unearned_label(pass: &mut Pass<'_, impl Cluster>, found: &Found) -> Result<(), Stop> {
    let observed = &pass.situation.observed;
    let is_from_others = || {
        let Some(Ok(Some(live))) = found.get(&Host::Namespace.identity(&observed.name)) else { return false };
        let owners = host::owners(live, &FieldId::new(Host::Namespace, "labels", PROTECTED_LABEL));
        !owners.is_empty() && !owners.contains(&FIELD_MANAGER)
    };
    let is_unearned = match pass.intent() {
        Intent::Renew(_) => true,
        Intent::Hold(_, Reason::ClassInvalid | Reason::InventoryTooLarge, _) if observed.is_switching() => true,
        Intent::Hold(_, Reason::RenderFailed, _)
            if pass.situation.waiting_switch.iter().any(|it| it.lacks_guardrail) =>
        {
            true
        }
        intent => label_is_in_doubt(observed, intent) && is_from_others(),
    };
    if is_unearned { set_label(pass, false).await } else { Ok(()) }
}

/// The namespace has the label from when all its guardrails work, until it leaves its class.
pub(super) async fn update_label(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let is_earned = match pass.intent() {
        Intent::Converge(_) if !pass.situation.observed.mark_protected => false,
        Intent::Converge(_) if pass.has_label => !pass.has_label_of_other_class(),
        Intent::Converge(_) => guardrails::work(pass).await?,
        Intent::Leave(..) => false,
        _ => return Ok(()),
    };
    set_label(pass, is_earned).await
}

async fn set_label(pass: &mut Pass<'_, impl Cluster>, protected: bool) -> Result<(), Stop> {
    let NamespaceState::Present(namespace) = &pass.situation.observed.namespace else { return Ok(()) };
    let step = Step::MarkProtected { uid: namespace.uid.clone(), protected };
    if pass.has_label != protected && change(pass, "label nsclass.io/protected", step).await? {
        pass.has_label = protected;
    }
    Ok(())
}

/// Returns whether the change was made. The pass goes on without it: the binding alone is enough to delete the objects later.
async fn change(pass: &mut Pass<'_, impl Cluster>, what: &str, step: Step) -> Result<bool, Stop> {
    let Outcome::Refused(refusal) = pass.send(step).await? else { return Ok(true) };
    pass.fail(None, refusal.reason, format!("namespace {what}: {}", refusal.message));
    Ok(false)
}

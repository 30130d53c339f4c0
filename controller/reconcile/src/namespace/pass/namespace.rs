//! Adds and removes our finalizer and the label `nsclass.io/protected` on the namespace.
//!
//! The namespace has the finalizer only while it owns objects outside itself (class.md C42).
//!
//! The label says that the guardrails of the namespace (network policies, quotas and limit ranges) exist. An admission
//! policy admits pods only where the label is set. Running workloads cannot restart without the label, so an edit of
//! the class, an upgrade or a lost binding never removes it (class.md C67).

use nsclass_shared::{
    api::{FieldId, Host},
    config::NamespaceFinalizer,
    names::{FIELD_MANAGER, PROTECTED_LABEL},
    reason::Reason,
};

use super::{Pass, Stop, guardrails, label::PendingLabel, look::label_is_in_doubt};
use crate::{
    inventory::object::ObjectRecord,
    live::host,
    namespace::{
        input::{intent::Intent, observed::NamespaceState},
        pass::cluster::Cluster,
        record::compare::ReadResults,
    },
    request::{Outcome, Step},
};

/// Adds the finalizer if the namespace needs it. `held` says that the namespace has the finalizer already.
pub(super) async fn add_finalizer(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let Intent::Converge(goal) = pass.intent() else { return Ok(()) };
    if needs_finalizer(pass) && !goal.namespace.held {
        change(pass, "finalizer", Step::HoldNamespace { uid: goal.namespace.uid.clone() }).await?;
    }
    Ok(())
}

/// Removes the finalizer if the namespace no longer needs it.
pub(super) async fn remove_finalizer(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let namespace = match pass.intent() {
        Intent::Converge(goal) => &goal.namespace,
        Intent::Terminate(namespace) | Intent::LeaveNow(namespace, _) => namespace,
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

/// Removes the label before any other write, if the label came from a backup, or if the namespace switches to a class
/// that cannot be applied.
pub(super) async fn remove_unearned_label(pass: &mut Pass<'_, impl Cluster>, found: &ReadResults) -> Result<(), Stop> {
    let observed = &pass.situation.observed;
    let new_class_lacks_guardrail = pass.situation.switch.waiting.as_ref().is_some_and(|switch| switch.lacks_guardrail);
    let is_unearned = match pass.intent() {
        // The namespace was deleted and created again.
        Intent::Renew(_) => true,
        Intent::Hold(_, Reason::ClassInvalid | Reason::InventoryTooLarge, _) if observed.is_switching() => true,
        Intent::Hold(_, Reason::RenderFailed, _) if new_class_lacks_guardrail => true,
        intent => label_is_in_doubt(observed, intent) && label_was_set_by_others(&observed.name, found),
    };
    if is_unearned { set_label(pass, false).await } else { Ok(()) }
}

/// Whether only other field managers, such as a backup tool, own the label.
fn label_was_set_by_others(namespace: &str, found: &ReadResults) -> bool {
    let Some(Ok(Some(live))) = found.get(&Host::Namespace.identity(namespace)) else { return false };
    let owners = host::owners(live, &FieldId::new(Host::Namespace, "labels", PROTECTED_LABEL));
    !owners.is_empty() && !owners.contains(&FIELD_MANAGER)
}

/// Lets the cluster set the label while the pass applies the other objects, if the guardrails are applied.
pub(super) async fn offer_label(pass: &mut Pass<'_, impl Cluster>) {
    let Intent::Converge(goal) = pass.intent() else { return };
    if pass.situation.gets_label && !pass.has_label && !pass.guardrails.are_lacking {
        let label = PendingLabel { namespace_uid: goal.namespace.uid.clone(), quotas: guardrails::quotas(pass) };
        pass.cluster.offer_label(label).await;
    }
}

/// Sets or removes the label. A namespace gets the label when all its guardrails work, and keeps it until it leaves its
/// class.
pub(super) async fn update_label(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let was_set_meanwhile = pass.cluster.withdraw_label().await;
    pass.has_label |= was_set_meanwhile;

    let is_earned = match pass.intent() {
        Intent::Converge(_) if !pass.situation.observed.mark_protected => false,
        Intent::Converge(_) if pass.has_label => !pass.has_label_of_other_class(),
        Intent::Converge(_) if !pass.situation.gets_label => false,
        Intent::Converge(_) => guardrails::verify(pass).await?,
        Intent::LeaveNow(..) => false,
        _ => return Ok(()),
    };
    set_label(pass, is_earned).await
}

async fn set_label(pass: &mut Pass<'_, impl Cluster>, protected: bool) -> Result<(), Stop> {
    let NamespaceState::Present(namespace) = &pass.situation.observed.namespace else { return Ok(()) };
    if pass.has_label == protected {
        return Ok(());
    }

    let step = Step::MarkProtected { uid: namespace.uid.clone(), protected };
    let was_changed = change(pass, "label nsclass.io/protected", step).await?;
    if was_changed {
        pass.has_label = protected;
    }
    Ok(())
}

/// Sends a change of the namespace, and returns whether it was made. A refusal is reported, and the pass goes on: even
/// without the finalizer, the binding is enough to delete the objects later.
async fn change(pass: &mut Pass<'_, impl Cluster>, what: &str, step: Step) -> Result<bool, Stop> {
    let Outcome::Refused(refusal) = pass.send(step).await? else { return Ok(true) };
    pass.fail(None, refusal.reason, format!("namespace {what}: {}", refusal.message));
    Ok(false)
}

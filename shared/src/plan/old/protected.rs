//! When a namespace has the label `nsclass.io/protected` (class.md C67).
//!
//! Without the label, running workloads cannot be restarted. So no edit, upgrade or lost binding removes it.

use super::look::{Found, is_quota};
use super::{Convergence, Intent, LiveObject, ObjectRef, Observed, host};
use crate::api::{FieldId, Host};
use crate::names::{FIELD_MANAGER, PROTECTED_LABEL};
use crate::reason::Reason;

/// Whether only the namespace's field managers can tell a restored label from a lost binding.
pub(super) fn is_in_doubt(observed: &Observed, intent: &Intent) -> bool {
    observed.mark_protected
        && observed.suspended.is_none()
        && observed.bound_class().is_none()
        && intent.namespace().is_some_and(|namespace| namespace.protected)
}

/// Whether the label is removed before anything else: it came from a backup, or the new class cannot be applied.
pub(super) fn is_unearned(observed: &Observed, intent: &Intent, found: &Found) -> bool {
    match intent {
        Intent::Renew(_) => true,
        Intent::Hold(_, Reason::ClassInvalid | Reason::InventoryTooLarge, _) if is_switching(observed) => true,
        _ if is_in_doubt(observed, intent) => {
            let Some(Ok(Some(live))) = found.get(&Host::Namespace.identity(&observed.name)) else { return false };
            let owners = host::owners(live, &FieldId::new(Host::Namespace, "labels", PROTECTED_LABEL));
            !owners.is_empty() && !owners.contains(&FIELD_MANAGER)
        }
        _ => false,
    }
}

/// Whether the label, if there is one, was given for the guardrails of another class.
pub(super) fn is_switching(observed: &Observed) -> bool {
    let classes = observed.bound_class().zip(observed.requested.as_ref());
    classes.is_some_and(|(bound, (requested, _))| bound != requested)
        || observed.status().is_some_and(|status| status.switching)
}

/// The quotas of a class.
pub(super) fn quotas(goal: &Convergence) -> Vec<ObjectRef> {
    let quotas = goal.rendering.desired.iter().filter(|desired| is_quota(&desired.identity));
    // DIFFERENCE: reads go in the order of their list.
    quotas.rev().map(|quota| ObjectRef { identity: quota.identity.clone(), version: quota.version.clone() }).collect()
}

/// Whether a quota is enforced. The API server takes the limits from its status, which the controller-manager writes.
pub(super) fn is_enforced(quota: &LiveObject) -> bool {
    let mut limits = quota.whole["spec"]["hard"].as_object().into_iter().flatten();
    limits.all(|(resource, _)| !quota.whole["status"]["hard"][resource].is_null())
}

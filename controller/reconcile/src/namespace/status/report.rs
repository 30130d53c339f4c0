//! The report of a pass: the condition `Ready`, and when to reconcile again.

use std::collections::BTreeSet;

use crate::object::Failure;
use jiff::Timestamp;
use nsclass_shared::{
    api::Assessment,
    identity::ObjectIdentity,
    reason::Reason,
    text::{few, with_remedy},
};

/// When to reconcile a namespace again without an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Requeue {
    /// Only periodically.
    Rest,
    /// Immediately, because the pass changed its own input.
    Now,
    /// With exponential backoff.
    Backoff,
    /// At this time.
    At(Timestamp),
}

/// A change by another client that was detected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Repair {
    /// The object.
    pub object: ObjectIdentity,
    /// The description of the change, without the name of the object.
    pub what: String,
    /// Whether it was undone. If not, there is a failure too.
    pub done: bool,
}

/// The result of a pass.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// All problems.
    pub failures: Vec<Failure>,
    /// Information for users that needs no action, such as entries that were removed from the inventory.
    pub notes: Vec<String>,
    /// Whether objects of ours existed without a binding. There can be more, so the controller searches for them before
    /// the next pass (class.md C45).
    pub lost: bool,
    /// When to reconcile again.
    pub requeue: Requeue,
    /// Objects that were created for the first time.
    pub created: Vec<ObjectIdentity>,
    /// Objects that were deleted.
    pub deleted: Vec<ObjectIdentity>,
    /// Objects that were released instead, because they hold data of others. Each has words that follow "because".
    pub kept_with_data: Vec<(ObjectIdentity, &'static str)>,
    /// Changes by others that this pass undid or tried to undo.
    pub repairs: Vec<Repair>,
    /// Suspects that are now as desired.
    pub cleared: Vec<ObjectIdentity>,
}

/// The condition `Ready`. The first failure determines the reason. The message names the first few, what is `kept`, and
/// the remedy of each reason. The status is `Unknown` if the only problem is an unreachable API server, or that
/// Kubernetes needs more time.
pub(crate) fn ready(failures: &[Failure], kept: &[String], objects: usize, class: &str) -> Assessment {
    let is_known = |failure: &&Failure| !matches!(failure.reason, Reason::KindUnreachable | Reason::Applying);
    let Some(first) = failures.iter().find(is_known).or(failures.first()) else {
        return Assessment {
            status: Some(true),
            reason: Reason::BindingRecorded.to_string(),
            message: if objects == 1 {
                format!("1 object of NamespaceClass {class} is applied")
            } else {
                format!("{objects} objects of NamespaceClass {class} are applied")
            },
        };
    };

    let parts = [&[causes(failures)], kept].concat();
    // A remedy for one object must not look like one for a volume claim that fails beside it.
    let holds_data =
        |failure: &&Failure| failure.object.as_ref().is_some_and(|object| object.group_kind().holds_or_owns_data());
    let failure_with_data = failures.iter().filter(holds_data).find(|failure| failure.reason == first.reason);
    let remedy = failure_with_data.unwrap_or(first).remedy();
    let mut message = with_remedy(&parts.join("; "), remedy);

    let mut remedies = BTreeSet::from([remedy]);
    for other in failures.iter().filter(is_known) {
        let is_new_remedy = remedies.insert(other.remedy());
        if !is_new_remedy {
            continue;
        }
        let what = other.object.as_ref().map_or_else(|| other.reason.to_string(), ObjectIdentity::readable);
        message = format!("{message} For {what}: {}.", other.remedy());
    }

    if first.reason.is_retried() {
        message.push_str(" The operator retries at least once a minute, and immediately when the namespace changes.");
    }
    Assessment { status: if is_known(&first) { Some(false) } else { None }, reason: first.reason.to_string(), message }
}

/// The message that the condition `Ready` has if these failures are all that is wrong.
pub fn failure_message(failures: &[Failure]) -> Option<String> {
    (!failures.is_empty()).then(|| ready(failures, &[], 0, "").message)
}

/// The first few failures. One of each reason comes first, because many of one reason must not hide another.
pub(super) fn causes(failures: &[Failure]) -> String {
    let mut reasons = BTreeSet::new();
    let mut firsts = Vec::new();
    let mut others = Vec::new();
    for failure in failures {
        let is_new_reason = reasons.insert(failure.reason.as_str());
        if is_new_reason {
            firsts.push(failure);
        } else {
            others.push(failure);
        }
    }
    few(firsts.into_iter().chain(others).map(Failure::phrase), reasons.len().max(3), "; ")
}

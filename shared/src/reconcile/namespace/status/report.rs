//! The report of a pass: the condition `Ready`, and when to reconcile again.

use std::collections::BTreeSet;

use jiff::Timestamp;

use crate::{
    api::{Assessment, Host},
    identity::ObjectIdentity,
    reason::{FILLED_FIRST, REFUSED_REPAIR, REMOVE_THE_KEY, Reason, UNDO_IN_THE_OBJECT},
    text::{few, with_remedy},
};

/// A problem with an object or the whole namespace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The object, unless the message names it or the problem concerns the whole namespace.
    pub object: Option<ObjectIdentity>,
    /// The reason.
    pub reason: Reason,
    /// The message, without the name of the object.
    pub message: String,
}

/// The message for objects whose aggregated API server is unavailable.
pub const UNREACHABLE: &str = "the API server of this kind does not respond";

/// The message for objects whose watch keeps failing.
pub(crate) const UNWATCHED: &str = "its state is unknown, because the watch of its kind keeps failing";

impl Failure {
    /// A problem with one object.
    pub fn of(object: &ObjectIdentity, reason: Reason, message: String) -> Self {
        Self { object: Some(object.clone()), reason, message }
    }

    /// What to do about it.
    pub fn remedy(&self) -> &'static str {
        if self.reason == Reason::Drifted && self.message.contains(REFUSED_REPAIR) {
            return UNDO_IN_THE_OBJECT;
        }
        if self.reason == Reason::ApplyConflict && self.message.contains(FILLED_FIRST) {
            return REMOVE_THE_KEY;
        }
        match &self.object {
            // The item of a host can have no setting of its own.
            Some(object)
                if Host::of(object).is_some() && matches!(self.reason, Reason::Drifted | Reason::ApplyConflict) =>
            {
                self.reason.remedy()
            }
            Some(object) => self.reason.remedy_for(&object.group_kind()),
            None => self.reason.remedy(),
        }
    }

    /// The message with the name of the object.
    pub fn phrase(&self) -> String {
        match &self.object {
            Some(object) => format!("{}: {}", object.readable(), self.message),
            None => self.message.clone(),
        }
    }
}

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
    /// Objects that were released instead, because they hold data of others.
    pub kept_with_data: Vec<ObjectIdentity>,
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

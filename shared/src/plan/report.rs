//! The report of a pass: the condition `Ready`, and when to reconcile again.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use super::Refused;
use crate::{
    api::Assessment,
    identity::ObjectIdentity,
    reason::Reason,
    text::{few, first_few},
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
pub(super) const UNWATCHED: &str = "its state is unknown, because the watch of its kind keeps failing";

impl Failure {
    /// A problem with one object.
    pub fn of(object: &ObjectIdentity, reason: Reason, message: String) -> Self {
        Self { object: Some(object.clone()), reason, message }
    }

    /// The message with the name of the object.
    pub(super) fn phrase(&self) -> String {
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
    /// Manifests that the API server refused permanently. The next pass needs them in [`super::Observed::refused`].
    pub refused: BTreeMap<ObjectIdentity, Refused>,
    /// Whether objects of ours existed without a binding. There can be more, so the controller searches for them before
    /// the next pass (class.md C45).
    pub lost: bool,
    /// When to reconcile again.
    pub requeue: Requeue,
    /// Objects that were created for the first time.
    pub created: Vec<ObjectIdentity>,
    /// Objects that were deleted.
    pub deleted: Vec<ObjectIdentity>,
    /// Changes by others that this pass undid or tried to undo.
    pub repairs: Vec<Repair>,
    /// Suspects that are now as desired.
    pub cleared: Vec<ObjectIdentity>,
}

/// The condition `Ready`. The first failure determines the reason and the remedy, and the message names the first few.
/// The status is `Unknown` if the only problem is an unreachable API server, or that Kubernetes needs more time.
pub(super) fn ready(failures: &[Failure], kept: &[ObjectIdentity], objects: usize, class: &str) -> Assessment {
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
    let mut parts = vec![causes(failures)];
    if !kept.is_empty() {
        let names = first_few(kept.iter().map(ObjectIdentity::readable), ", ");
        parts.push(format!("old guardrails are kept until the new ones are applied: {names}"));
    }
    let mut message = format!("{}. Remedy: {}.", parts.join("; "), first.reason.remedy());
    if first.reason.is_retried() {
        message.push_str(" The operator retries at least once a minute, and immediately when the namespace changes.");
    }
    Assessment { status: if is_known(&first) { Some(false) } else { None }, reason: first.reason.to_string(), message }
}

/// The first few failures. One of each reason comes first, because many of one reason must not hide another.
fn causes(failures: &[Failure]) -> String {
    let mut reasons = BTreeSet::new();
    let (firsts, others): (Vec<_>, Vec<_>) = failures.iter().partition(|it| reasons.insert(it.reason.as_str()));
    few(firsts.into_iter().chain(others).map(Failure::phrase), reasons.len().max(3), "; ")
}

/// The message of `Ready` or of an event, without what `known` and their remedies say. Nothing if that is all of it.
pub fn without_failures(message: &str, known: &[Failure]) -> Option<String> {
    let (causes, remedy) = message.split_at(message.rfind(". Remedy: ").unwrap_or(message.len()));
    let counted = causes.strip_suffix(" more").and_then(|it| it.rsplit_once(" and "));
    let (named, more) =
        counted.and_then(|(named, more)| Some((named, more.parse().ok()?))).unwrap_or((causes, 0_usize));
    let (mut rest, mut unnamed) = (format!("; {named}; "), 0);
    for phrase in known.iter().map(|failure| format!("; {}; ", failure.phrase())) {
        unnamed += usize::from(!rest.contains(&phrase));
        rest = rest.replacen(&phrase, "; ", 1);
    }
    let rest = rest.strip_prefix("; ")?.strip_suffix("; ");
    let rest = match (rest, more.saturating_sub(unnamed)) {
        (rest, 0) => rest?.to_owned(),
        (Some(rest), more) => format!("{rest} and {more} more"),
        (None, more) => format!("{more} more than those below"),
    };
    let has_remedy = known.iter().any(|failure| remedy.contains(failure.reason.remedy()));
    Some(format!("{rest}{}", if has_remedy { "" } else { remedy }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c81_a_message_loses_only_the_failures_that_are_known() {
        let failure = |reason, message: &str| Failure { object: None, reason, message: message.to_owned() };
        let message = |failures: &[Failure]| ready(failures, &[], 0, "std").message;
        let [copy, longer] = ["no source", "no source; or no key"].map(|text| failure(Reason::SourceNotFound, text));
        let (forbidden, known) = (failure(Reason::Forbidden, "no right"), [copy.clone()]);
        let many = vec![copy.clone(); 5];
        assert_eq!(without_failures(&message(&known), &known), None);
        assert_eq!(without_failures(&message(&many), &many), None);
        let hidden = message(&[&many[..], std::slice::from_ref(&forbidden)].concat());
        assert!(hidden.starts_with("no source; no right; no source and 3 more. Remedy"), "{hidden}");
        assert_eq!(without_failures(&hidden, &many).as_deref(), Some("no right"));
        assert_eq!(without_failures(&hidden, &many[1..]).as_deref(), Some("no right and 1 more"));
        assert_eq!(without_failures(&message(&known), &[]), Some(message(&known)));
        assert_eq!(without_failures(&message(&known), &[longer]).as_deref(), Some("no source"));
        let [first, last] = [[forbidden.clone(), copy.clone()], [copy, forbidden.clone()]].map(|all| message(&all));
        assert_eq!(without_failures(&first, &known), Some(message(&[forbidden])));
        assert_eq!(without_failures(&last, &known).as_deref(), Some("no right"));
    }
}

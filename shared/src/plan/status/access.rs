//! The condition `AccessRemains`: access that should be gone, and is not (class.md C50).

use serde_json::Value;

use super::set;
use crate::api::conditions::ACCESS_REMAINS;
use crate::api::{BindingStatus, LONGEST_MESSAGE, LostElement};
use crate::class::rank::Rank;
use crate::identity::ObjectIdentity;
use crate::plan::live::role_binding::role_of;
use crate::plan::{Intent, Observed, Progress, Refusal};
use crate::reason::Reason;
use crate::text::{excerpt, few, shell_word};

/// The most objects in the message, and the most subjects of each.
const MAX_NAMED: usize = 10;

/// Subjects that have a role.
#[derive(Clone, Debug)]
pub(crate) struct Holders {
    subjects: Vec<String>,
    role: String,
}

impl Holders {
    /// Some subjects of a live role binding.
    pub(crate) fn new<'v>(binding: &Value, subjects: impl IntoIterator<Item = &'v Value>) -> Self {
        let readable = |subject: &Value| {
            let [kind, name] = ["kind", "name"].map(|field| subject[field].as_str().unwrap_or_default());
            format!("{kind} {}", excerpt(name))
        };
        Self { subjects: subjects.into_iter().map(readable).collect(), role: role_of(binding).readable() }
    }
}

/// What the condition says about one object.
#[derive(Clone, Debug)]
pub(super) struct Remaining {
    reason: Reason,
    fact: String,
    /// The cause, and the remedy if there is one.
    details: String,
}

impl Progress {
    /// Reports that an object in another namespace still has elements that its keys have lost.
    pub(crate) fn note_remaining_elements(&mut self, object: &ObjectIdentity, elements: &[LostElement], why: &Refusal) {
        let readable = |lost: &LostElement| {
            format!("{:.200} in {}", lost.value.to_string(), lost.list.join(".").replace(".[]", "[]"))
        };
        let elements = few(elements.iter().map(readable), MAX_NAMED, ", ");
        let fact = format!("{}{} still has {elements}.", object.readable(), object.place(""));
        self.remaining_access.push(Remaining { reason: why.reason, fact, details: format!("Cause: {}.", why.message) });
    }

    /// Reports that an object gives more than it should. Without `holders`, it is not known to whom.
    pub(crate) fn note_remaining_access(&mut self, object: &ObjectIdentity, holders: Option<Holders>, why: &Refusal) {
        let what = match holders {
            Some(Holders { subjects, .. }) if subjects.is_empty() => return,
            Some(Holders { subjects, role }) => format!("still gives {role} to {}", few(subjects, MAX_NAMED, ", ")),
            None => "may still give access that its class does not".to_owned(),
        };
        let place = object.namespace.as_ref().map(|namespace| format!(" -n {namespace}")).unwrap_or_default();
        let command = format!("kubectl delete {}{place} -- {}", object.kind.to_lowercase(), shell_word(&object.name));
        // Deleting a network policy can open traffic.
        let is_grant = Rank::of(&object.group, &object.kind) == Rank::Grant;
        let remedy = if is_grant {
            format!(
                " Fix that, or undo the change. To end the access now, also for the subjects that should keep it: {command}"
            )
        } else {
            String::new()
        };
        let (fact, details) = (format!("{} {what}.", object.readable()), format!("Cause: {}.{remedy}", why.message));
        self.remaining_access.push(Remaining { reason: why.reason, fact, details });
    }
}

/// Sets or removes the condition. It stays as it is while the pass may not write, because that ends no access.
pub(super) fn note(status: &mut BindingStatus, observed: &Observed, progress: &Progress) {
    let Progress { remaining_access: all, intent, .. } = progress;
    if let Some(first) = all.first() {
        set(status, ACCESS_REMAINS, Some(true), first.reason.as_str(), message(all), observed.now);
    } else if observed.allows_writes(intent) || matches!(intent, Intent::Terminate(_) | Intent::Renew(_)) {
        clear(status);
    }
}

/// One line for each object. Where room is short, the later ones lose their details, so that these hide no object.
fn message(all: &[Remaining]) -> String {
    let with_details = |count: usize| {
        let line = |(index, Remaining { fact, details, .. }): (usize, &Remaining)| {
            if index < count { format!("{fact} {details}") } else { fact.clone() }
        };
        few(all.iter().enumerate().map(line), MAX_NAMED, "\n")
    };
    let mut longest_first = (2..=MAX_NAMED).rev().map(with_details);
    longest_first.find(|message| message.len() <= LONGEST_MESSAGE).unwrap_or_else(|| with_details(1))
}

pub(super) fn clear(status: &mut BindingStatus) {
    status.conditions.retain(|condition| condition.type_ != ACCESS_REMAINS);
}

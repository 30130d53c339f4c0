//! The earlier path of [`crate::reconcile::namespace`], with the names that only earlier releases use.
#![allow(deprecated, reason = "old names refer to each other")]

use std::{
    pin::pin,
    sync::Arc,
    task::{Context, Waker},
};

use crate::{
    api::{InventoryEntry, NamespaceClassBinding, OnDelete},
    class::render::Rendered,
    reason::Reason,
    reconcile::namespace::{
        ItemFacts,
        marks::Owner,
        pass,
        record::{object::ObjectRecord, rules::Recorded},
    },
    text::with_remedy,
};
pub use crate::{
    catalog::{ClassFacts, is_suspended},
    reconcile::namespace::{
        AppliedMetadata, Cause, ClassState, Cluster, Confirmation, Convergence, Coverage, Decision, Departure, Desired,
        Exceptions, Failure, Fate, Held, Inspected, Intent, LiveObject, NamespaceFacts, NamespaceState, ObjectRef,
        Observed, Outcome, Ownership, Paces, Precondition, Progress, Purpose, Refusal, Rendering, Repair, Report,
        Requeue, Search, Situation, Step, Suspect, Suspended, Trial, UNREACHABLE, Waiting, admission_changed,
        allows_removals, altered, as_last_applied, cluster_role_of, content, damage, failure_message, fields,
        has_pull_secrets, input::observed::Refused, intent, is_doubtful, is_read_whole, is_role_binding, marks, opened,
        pace, reconcile, rendering, short_hash, with_fields, with_pull_secrets,
    },
    rollout,
};

/// The objects of an earlier rendering.
#[deprecated(since = "0.4.0", note = "use `as_last_applied`")]
pub fn protection(rendered: Rendered, owner: &Owner<'_>) -> Vec<Desired> {
    as_last_applied(rendered, owner)
}

impl ClassFacts {
    /// See [`Self::of_spec`].
    #[deprecated(since = "0.5.0", note = "use `ClassFacts::of_spec`")]
    pub fn of(generation: i64, spec: &crate::api::ClassSpec) -> Self {
        Self::of_spec(generation, &spec.clone().into())
    }
}

/// The status and the finalizer of a class; see [`crate::reconcile::class::status`].
#[deprecated(since = "0.4.0", note = "use `reconcile::class::status`")]
pub mod class_status {
    pub use crate::reconcile::class::status::{FinalizerFacts as Protection, *};
}

/// A pass as a state machine: execute each [`Self::next_step`], and [record](Self::record) its outcome. For each step,
/// it runs the pass again with the outcomes so far.
#[derive(Clone, Debug)]
#[deprecated(since = "0.4.0", note = "use `reconcile`")]
pub struct Pass {
    situation: Situation,
    replay: Replay,
    progress: Progress,
}

/// Answers with the recorded outcomes, and never answers the request after them.
#[derive(Clone, Debug, Default)]
struct Replay {
    outcomes: Vec<Outcome>,
    answered: usize,
    unanswered: Option<Step>,
    /// How many requests came before the pass asked for a confirmation.
    confirmed_after: Option<usize>,
}

impl Cluster for Replay {
    async fn send(&mut self, step: &Step) -> Outcome {
        let Some(outcome) = self.outcomes.get(self.answered).cloned() else {
            self.unanswered = Some(step.clone());
            return std::future::pending().await;
        };
        self.answered += 1;
        outcome
    }

    async fn confirm(&mut self, _: Option<&NamespaceClassBinding>) -> Confirmation {
        self.confirmed_after = Some(self.answered);
        Confirmation::Confirmed
    }
}

impl Pass {
    /// Begins a pass from a [`Situation`], or only from what was [observed](crate::reconcile::namespace::Observed).
    pub fn begin(situation: impl Into<Situation>) -> Self {
        let situation = situation.into();
        let mut pass = Self { progress: Progress::new(&situation), situation, replay: Replay::default() };
        pass.replay();
        pass
    }

    fn replay(&mut self) {
        self.replay = Replay { outcomes: std::mem::take(&mut self.replay.outcomes), ..Replay::default() };
        self.progress = Progress::new(&self.situation);
        let pass = pin!(pass::run(&mut self.replay, &self.situation, &mut self.progress, false));
        // Whether it has ended or waits for an answer, the replay and the progress have all that it did.
        let _ = pass.poll(&mut Context::from_waker(Waker::noop()));
    }

    /// The next request, or nothing when the pass is over.
    pub fn next_step(&mut self) -> Option<Step> {
        self.replay.unanswered.clone()
    }

    /// Records the outcome of the last step.
    pub fn record(&mut self, outcome: Outcome) {
        self.replay.outcomes.push(outcome);
        self.replay();
    }

    /// Whether the caller must [confirm](crate::reconcile::namespace::Basis) what the pass began with, before it executes the next
    /// step.
    pub fn takes_away(&self, step: &Step) -> bool {
        step.takes_away() || self.replay.confirmed_after == Some(self.replay.answered)
    }

    /// What the pass has done so far.
    pub fn progress(&self) -> &Progress {
        &self.progress
    }

    /// See [`Progress::intent`].
    pub fn intent(&self) -> &Intent {
        self.progress.intent()
    }

    /// See [`Progress::report`].
    pub fn report(&self) -> Report {
        self.progress.report()
    }

    /// See [`Progress::binding`].
    pub fn binding(&self) -> Option<&Arc<NamespaceClassBinding>> {
        self.progress.binding()
    }

    /// See [`Progress::has_ended`].
    pub fn has_ended(&self) -> bool {
        self.progress.has_ended()
    }

    /// See [`Progress::waits_for_turn`].
    pub fn waits_for_turn(&self) -> bool {
        self.progress.waits_for_turn()
    }

    /// Whether the API server accepted a deletion, even if finalizers still keep the object.
    pub fn has_deleted(&self) -> bool {
        self.progress.has_deleted
    }
}

impl Paces {
    /// See [`Self::reconciled`].
    #[deprecated(since = "0.4.0", note = "use `Paces::reconciled`")]
    pub fn pass_ended(&mut self, namespace: &str, pass: &Pass) -> Option<String> {
        self.reconciled(namespace, pass.progress())
    }
}

impl Rendering {
    /// Whether this entry is a withdrawn grant, which is removed immediately.
    #[deprecated(since = "0.4.0", note = "use `Progress::decisions`")]
    pub fn withdraws(&self, entry: &InventoryEntry) -> bool {
        self.no_longer_gives(&ObjectRecord::read(entry), &ItemFacts::default())
    }
}

impl Waiting {
    /// Whether the object of this entry must be kept because of this item.
    #[deprecated(since = "0.4.0", note = "use `Progress::decisions`")]
    pub fn keeps(&self, entry: &InventoryEntry) -> bool {
        self.may_give(&entry.identity())
    }
}

impl InventoryEntry {
    /// Whether the object is deleted or stays when it leaves a class with this `onDelete`.
    #[deprecated(since = "0.4.0", note = "use `Progress::decisions`")]
    pub fn on_delete(&self, class: OnDelete) -> OnDelete {
        Recorded::Object(&ObjectRecord::read(self)).on_delete(class)
    }

    /// Records a successful apply.
    #[deprecated(since = "0.4.0", note = "use `reconcile`, which records what it applies")]
    pub fn record_applied(&mut self, version: &str, uid: String, rendered: &str, fields: &str) {
        version.clone_into(&mut self.version);
        self.uid = uid;
        self.renewed = false;
        self.recreate = false;
        self.applied = format!("{rendered}-{fields}");
    }
}

/// The message of `Ready` or of an event, without what `known` and their remedies say. `None` if that is all of it.
#[deprecated(since = "0.4.0", note = "use `failure_message`")]
pub fn without_failures(message: &str, known: &[Failure]) -> Option<String> {
    let (causes, remedy) = message.split_at(message.rfind(". Remedy: ").unwrap_or(message.len()));
    let counted = causes.strip_suffix(" more").and_then(|text| text.rsplit_once(" and "));
    let (named, more) =
        counted.and_then(|(named, more)| Some((named, more.parse().ok()?))).unwrap_or((causes, 0_usize));

    let mut rest = format!("; {named}; ");
    let mut unnamed = 0;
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

    let stated_remedies = Reason::ALL.iter().map(|reason| reason.remedy()).filter(|text| remedy.contains(text));
    let (repeated, mut others): (Vec<_>, Vec<_>) =
        stated_remedies.partition(|text| known.iter().any(|failure| failure.reason.remedy() == *text));
    others.dedup();
    Some(match (repeated.is_empty(), others.is_empty()) {
        (true, _) => format!("{rest}{remedy}"),
        (false, true) => rest,
        (false, false) => with_remedy(&rest, &others.join("; ")),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reconcile::namespace::status::report::ready;

    #[test]
    fn c81_a_message_loses_only_the_failures_that_are_known() {
        let failure = |reason, message: &str| Failure { object: None, reason, message: message.to_owned() };
        let message = |failures: &[Failure]| ready(failures, &[], 0, "std").message;
        let [copy, longer] = ["no source", "no source; or no key"].map(|text| failure(Reason::SourceNotFound, text));
        let forbidden = failure(Reason::Forbidden, "no right");
        let known = [copy.clone()];
        let many = vec![copy.clone(); 5];
        assert_eq!(without_failures(&message(&known), &known), None);
        assert_eq!(without_failures(&message(&many), &many), None);
        let hidden = message(&[&many[..], std::slice::from_ref(&forbidden)].concat());
        assert!(hidden.starts_with("no source; no right; no source and 3 more. Remedy"), "{hidden}");
        let left = |cause| Some(with_remedy(cause, Reason::Forbidden.remedy()));
        assert_eq!(without_failures(&hidden, &many), left("no right"));
        assert_eq!(without_failures(&hidden, &many[1..]), left("no right and 1 more"));
        assert_eq!(without_failures(&message(&known), &[]), Some(message(&known)));
        assert_eq!(without_failures(&message(&known), &[longer]).as_deref(), Some("no source"));
        let [first, last] = [[forbidden.clone(), copy.clone()], [copy, forbidden]].map(|all| message(&all));
        assert_eq!(without_failures(&first, &known), left("no right"));
        assert_eq!(without_failures(&last, &known), left("no right"));
    }
}

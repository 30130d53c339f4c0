//! When a rollout advances (class.md C70, C72, C78, C131, C125).
//!
//! Each namespace gets a [`NamespaceVerdict`], from its binding and, in a canary, from the health of its objects. The
//! rollout is then in the first of these states that applies:
//!
//! | state | while | next |
//! | --- | --- | --- |
//! | frozen | the class is suspended or not accepted | the same step, with a new pause |
//! | halted | more than `maxFailing` namespaces count as failing | the same step, when they heal or after a resume |
//! | finished | the last step is taken, or the class has no namespace to spare | the first step of the next edit |
//! | stranded | all namespaces have left the scope | the same step, when one returns |
//! | untried | it awaits a canary, and none can try the edit; the class reports a halt | applying, when one can |
//! | applying | a namespace of the step lacks the edit or is unhealthy, or no awaited canary has the edit | holding |
//! | paused | `rollout.paused` is set | holding |
//! | holding | the step has namespaces, and they have been done for less than one pause | the next step |
//!
//! A promotion ends the step, unless the rollout is frozen or `rollout.paused` is set. An edit begins at the first step.
//!
//! A rollout **awaits a canary** during its first step, if the class names canaries. Meanwhile the pause runs only with
//! [`Evidence`] that a canary has applied the edit, so it does not matter why the canaries are missing. A return to a
//! finished revision needs no evidence.

mod record;
mod verdict;

use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use nsclass_shared::api::{
    ClassStatus, Failures, Promotion, Revision, Rollout, RolloutProgress, RolloutRecord, conditions, get_condition,
};

use super::{
    Checkpoint, RolloutState, Wait, below,
    evidence::Evidence,
    places,
    summary::{NamespaceSummary, Unhealthy},
};
use crate::rollout::has_reached;
use verdict::{NamespaceResult, NamespaceVerdict};

/// How many namespaces are remembered of a halted rollout, beyond `maxFailing`.
const MAX_HALTED_BY: usize = 100;
const MAX_EARLIER_REVISIONS: usize = 10;
const MAX_REPLACED: usize = 100;

/// Where a rollout stands: all that the status of a class stores about it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Standing {
    pub(crate) state: RolloutState,
    /// The namespaces that have halted the rollout. Each counts until it is healthy and has no new failure, and deleting
    /// it does not clear its failure.
    pub(crate) halted_by: Vec<String>,
    pub(crate) record: RolloutRecord,
    pub(crate) promotion: Option<Promotion>,
    /// Since when canaries are unhealthy, in a stored status without `rolloutRecord`.
    pub(crate) unhealthy_since: Option<Timestamp>,
}

/// What the controller sees now.
pub(crate) struct Facts<'a> {
    pub(crate) class: &'a str,
    /// The latest revision.
    pub(crate) revision: Revision,
    /// The namespaces that request the class.
    pub(crate) namespaces: &'a [NamespaceSummary],
    /// The items that fail, by namespace. A stored binding can fail without `status.failures`.
    pub(crate) failures: &'a BTreeMap<String, Failures>,
    /// What is wrong in the canaries, the shortest timeout first. `None` if the class waits for no condition, or their
    /// step is over.
    pub(crate) unhealthy: Option<&'a [Unhealthy]>,
    pub(crate) now: Timestamp,
}

impl Standing {
    pub(crate) fn of(status: &ClassStatus) -> Self {
        let canaries_healthy = get_condition(&status.conditions, conditions::CANARIES_HEALTHY);
        let unhealthy_since = match (&status.rollout_record, canaries_healthy) {
            (None, Some(condition)) => Some(condition.last_transition_time.0),
            _ => None,
        };
        Self {
            state: RolloutState::of(status),
            halted_by: status.halted_by.clone().unwrap_or_default(),
            record: status.rollout_record.clone().unwrap_or_default(),
            promotion: status.promotion.clone(),
            unhealthy_since,
        }
    }

    pub(crate) fn at_checkpoint(state: RolloutState, checkpoint: &Checkpoint) -> Self {
        Self { state, halted_by: checkpoint.halted_by.clone(), ..Self::default() }
    }

    pub(super) fn remember_finished(&mut self, revision: Revision) {
        remember(&mut self.record.earlier_revisions, revision, MAX_EARLIER_REVISIONS);
    }

    /// Whether the rollout brings back a revision that all namespaces had before.
    pub(crate) fn is_undo(&self) -> bool {
        self.state.revision.is_some_and(|revision| self.record.earlier_revisions.contains(&revision))
    }

    /// Whether an item began to fail in a namespace with this revision, or with an unfinished edit that it has replaced.
    pub(crate) fn began_to_fail(&self, summary: &NamespaceSummary, facts: &Facts<'_>) -> bool {
        facts.blamed(summary).is_some_and(|edit| self.is_unfinished(edit, facts))
    }

    /// The first object of a canary that has left out a value of the unfinished edits.
    pub(crate) fn left_out<'a>(&self, canary: &'a NamespaceSummary, facts: &Facts<'_>) -> Option<&'a str> {
        canary.left_out.iter().find(|(edit, _)| self.is_unfinished(*edit, facts)).map(|(_, object)| object.as_str())
    }

    fn is_unfinished(&self, edit: Revision, facts: &Facts<'_>) -> bool {
        edit == facts.revision || self.record.replaced.contains(&edit)
    }

    /// The best that a canary shows about the edit.
    fn evidence(&self, facts: &Facts<'_>) -> Evidence {
        let of = |canary: &NamespaceSummary| match Evidence::of(
            canary,
            facts.revision,
            facts.failures.get(&canary.namespace),
        ) {
            Evidence::Applied if self.left_out(canary, facts).is_some() => Evidence::Missing,
            evidence => evidence,
        };
        facts.canaries().map(of).max().unwrap_or(Evidence::Missing)
    }

    /// Takes no step. The pause and the timeouts of the canaries begin again afterwards.
    pub(crate) fn frozen(mut self, revision: Revision) -> (Self, Wait) {
        self.record.canaries.clear();
        let (state, wait) = self.state.frozen(revision);
        (Self { state, ..self }, wait)
    }

    /// Takes the next step if it is due, and says why the rollout then waits.
    pub(crate) fn advance(mut self, rollout: Option<&Rollout>, facts: &Facts<'_>) -> (Self, Wait) {
        let Some(rollout) = rollout else { return self.finished(facts.revision) };
        let &Facts { class, revision, namespaces, .. } = facts;
        let Some(mut progress) = self.state.progress_of(class, rollout, revision, namespaces) else {
            return self.finished(revision);
        };
        let begins = self.state.revision != Some(revision);
        if begins && self.state.revision.is_some() {
            self = self.begun(progress.previous, facts);
        }
        self.update_record(rollout, facts);

        let results = self.judge(facts);
        let mut failing = self.failing(&results);
        let promotion = self.take_promotion(rollout, revision, progress.step, &mut failing);
        if promotion.as_ref().is_some_and(|promotion| promotion.full) {
            return self.finished(revision);
        }
        if failing.len() > max_failing(rollout) {
            return self.halted(rollout, progress, &failing, &results, facts);
        }
        if namespaces.is_empty() || (begins && facts.is_first_step_the_last()) {
            return self.finished(revision);
        }

        let needs_evidence = rollout.canary.is_some() && self.is_trial(progress.step, revision);
        let evidence = needs_evidence.then(|| self.evidence(facts));
        if promotion.is_none()
            && let Some(wait) = wait_before_pause(rollout, evidence, facts)
        {
            progress.ready_since = None;
            return self.waiting(revision, progress, wait);
        }

        let places = LazyCell::new(|| places(class, namespaces));
        let count_reached = |progress: &RolloutProgress| reached(class, progress, &results).len();
        if count_reached(&progress) == 0 && !rollout.paused {
            // The namespaces of the step are gone, so others take their place.
            progress.below = below(rollout, progress.step, &places).max(progress.below);
        }

        let in_step = reached(class, &progress, &results);
        let step_wait = hold(&mut progress, rollout, &in_step, facts);
        let may_wait = promotion.is_none() && (rollout.paused || !in_step.is_empty());
        if may_wait && let Some(wait) = step_wait {
            return self.waiting(revision, progress, wait);
        }

        while count_reached(&progress) == in_step.len() {
            if rollout.steps.len() <= usize::try_from(progress.step).unwrap_or(usize::MAX) {
                return self.finished(revision);
            }
            progress.step += 1;
            progress.below = below(rollout, progress.step, &places).max(progress.below);
        }
        if count_reached(&progress) == namespaces.len() {
            return self.finished(revision);
        }

        progress.ready_since = None;
        self.record.canaries.clear();
        self.waiting(revision, progress, Wait::Applying)
    }

    /// Whether this is the first step of a revision that has not finished before.
    pub(crate) fn is_trial(&self, step: u32, revision: Revision) -> bool {
        step == 0 && !self.record.earlier_revisions.contains(&revision)
    }

    fn waiting(self, revision: Revision, progress: RolloutProgress, wait: Wait) -> (Self, Wait) {
        let state = RolloutState { revision: Some(revision), progress: Some(progress) };
        (Self { state, halted_by: Vec::new(), ..self }, wait)
    }

    /// The rollout of an edit. It inherits the failures of one that it replaces. Otherwise any second edit would carry a
    /// bad one past its canaries.
    fn begun(mut self, previous: Revision, facts: &Facts<'_>) -> Self {
        self.remember_finished(previous);
        let mut record = self.record;
        if let (Some(unfinished), Some(_)) = (self.state.revision, self.state.progress) {
            remember(&mut record.replaced, unfinished, MAX_REPLACED);
        }

        let has_finished_before = record.earlier_revisions.contains(&facts.revision);
        if !record.replaced.contains(&facts.revision) {
            // These have failed since an earlier use of this revision. If that use was taken back, the failure still counts.
            // A binding without `status.failures` does not tell whether the namespace has had another revision since.
            let older = facts.namespaces.iter().filter(|summary| facts.blamed(summary) == Some(facts.revision));
            let older = older.filter(|summary| has_finished_before || !facts.failures.contains_key(&summary.namespace));
            record.passed.extend(older.map(|summary| summary.namespace.clone()));
        }

        record.started_at.get_or_insert(Time(facts.now));
        record.canaries.clear();
        Self { record, ..Self::default() }
    }

    /// All namespaces get the revision. After an undo, the revisions that it took back are forgotten.
    fn finished(self, revision: Revision) -> (Self, Wait) {
        let earlier_revisions =
            self.record.earlier_revisions.into_iter().take_while(|earlier| *earlier != revision).collect();
        let record = RolloutRecord { earlier_revisions, ..RolloutRecord::default() };
        let state = RolloutState { revision: Some(revision), progress: None };
        (Self { state, record, ..Self::default() }, Wait::Over)
    }

    fn halted(
        mut self,
        rollout: &Rollout,
        mut progress: RolloutProgress,
        failing: &BTreeSet<String>,
        results: &[NamespaceResult<'_>],
        facts: &Facts<'_>,
    ) -> (Self, Wait) {
        if results.iter().filter(|(_, verdict)| *verdict == NamespaceVerdict::Recovering).count() == failing.len() {
            let in_step = reached(facts.class, &progress, results);
            hold(&mut progress, rollout, &in_step, facts);
        } else {
            progress.ready_since = None;
        }

        self.halted_by.retain(|name| failing.contains(name));
        let new: Vec<String> = failing.iter().filter(|name| !self.halted_by.contains(name)).cloned().collect();
        self.halted_by.extend(new);
        self.halted_by.truncate(max_failing(rollout).saturating_add(MAX_HALTED_BY));
        let state = RolloutState { revision: Some(facts.revision), progress: Some(progress) };
        (Self { state, ..self }, Wait::Halted(failing.iter().cloned().collect()))
    }

    /// The promotion that takes effect now. The namespaces that it passes leave `failing`. It is dropped if the rollout
    /// halts for namespaces that its author has not seen.
    fn take_promotion(
        &mut self,
        rollout: &Rollout,
        revision: Revision,
        step: u32,
        failing: &mut BTreeSet<String>,
    ) -> Option<Promotion> {
        self.promotion.take_if(|promotion| promotion.revision != revision || promotion.step != step);
        if rollout.paused {
            return None;
        }
        let promotion = self.promotion.take()?;

        let names_only_some = promotion.passes.len() >= max_failing(rollout).saturating_add(MAX_HALTED_BY);
        let (passed, others): (BTreeSet<_>, _) =
            failing.iter().cloned().partition(|name| names_only_some || promotion.passes.contains(name));
        if others.len() > max_failing(rollout) {
            return None;
        }

        *failing = others;
        self.record.passed.extend(passed);
        Some(promotion)
    }
}

impl Facts<'_> {
    /// The revision with which a namespace has a new failure.
    fn blamed(&self, summary: &NamespaceSummary) -> Option<Revision> {
        let Some(failures) = self.failures.get(&summary.namespace) else { return summary.failing_since };
        let has_new_failure = failures.new_items().next().is_some();
        has_new_failure.then_some(failures.revision)
    }

    fn canaries(&self) -> impl Iterator<Item = &NamespaceSummary> {
        self.namespaces.iter().filter(|summary| summary.is_canary)
    }

    fn active_canaries(&self) -> impl Iterator<Item = &NamespaceSummary> {
        self.canaries().filter(|canary| !canary.is_on_hold())
    }

    pub(crate) fn has_last_canary_left(&self) -> bool {
        self.canaries().any(NamespaceSummary::has_left_scope) && self.active_canaries().next().is_none()
    }

    pub(crate) fn have_all_left(&self) -> bool {
        !self.namespaces.is_empty() && self.namespaces.iter().all(NamespaceSummary::has_left_scope)
    }

    /// Whether all namespaces are canaries, and there is no health to wait for. The last step has no pause.
    fn is_first_step_the_last(&self) -> bool {
        self.unhealthy.is_none() && !self.have_all_left() && self.canaries().count() == self.namespaces.len()
    }
}

/// Why the pause of the current step cannot run. `evidence` is `None` if the step needs none.
fn wait_before_pause(rollout: &Rollout, evidence: Option<Evidence>, facts: &Facts<'_>) -> Option<Wait> {
    if facts.have_all_left() {
        return Some(if rollout.paused { Wait::Paused } else { Wait::Applying });
    }

    match evidence? {
        Evidence::Applied => None,
        Evidence::Pending => Some(Wait::Applying),
        // An admin who pauses the rollout to change the scope needs no alert.
        Evidence::Missing if rollout.paused && facts.has_last_canary_left() => Some(Wait::Paused),
        Evidence::Missing => Some(Wait::Halted(Vec::new())),
    }
}

/// Puts a revision at the end of a list, and drops the oldest beyond `max`.
fn remember(revisions: &mut Vec<Revision>, revision: Revision, max: usize) {
    revisions.retain(|other| *other != revision);
    revisions.push(revision);
    revisions.drain(..revisions.len().saturating_sub(max));
}

fn max_failing(rollout: &Rollout) -> usize {
    usize::try_from(rollout.max_failing).unwrap_or(usize::MAX)
}

fn elapsed(since: &Time, now: Timestamp) -> Duration {
    Duration::try_from(now.duration_since(since.0)).unwrap_or_default()
}

fn reached<'a>(class: &str, progress: &RolloutProgress, results: &[NamespaceResult<'a>]) -> Vec<NamespaceResult<'a>> {
    results
        .iter()
        .filter(|(summary, _)| has_reached(progress, class, &summary.namespace, summary.is_canary))
        .copied()
        .collect()
}

/// Runs the pause of the current step. Returns why the rollout waits there, or `None` if the step is over.
fn hold(
    progress: &mut RolloutProgress,
    rollout: &Rollout,
    in_step: &[NamespaceResult<'_>],
    facts: &Facts<'_>,
) -> Option<Wait> {
    let any = |wanted: NamespaceVerdict| in_step.iter().any(|(_, verdict)| *verdict == wanted);
    let is_busy = |(summary, verdict): &NamespaceResult<'_>| {
        *verdict == NamespaceVerdict::Applying || (*verdict == NamespaceVerdict::Ready && summary.is_losing)
    };
    let are_all_new =
        any(NamespaceVerdict::New) && in_step.iter().all(|(_, verdict)| *verdict == NamespaceVerdict::New);

    if are_all_new || any(NamespaceVerdict::Unhealthy) || in_step.iter().any(is_busy) {
        let is_in_doubt = in_step.iter().filter(|(summary, _)| summary.revision == Some(facts.revision)).any(is_busy);
        if any(NamespaceVerdict::Unhealthy) || (is_in_doubt && !any(NamespaceVerdict::Ready)) {
            progress.ready_since = None;
        }
        return Some(Wait::Applying);
    }

    let since = progress.ready_since.get_or_insert(Time(facts.now));
    if rollout.paused {
        return Some(Wait::Paused);
    }
    let remaining_pause = rollout.pause.0.saturating_sub(elapsed(since, facts.now));
    if remaining_pause.is_zero() {
        return None;
    }
    Some(Wait::Holding(facts.now.saturating_add(remaining_pause).unwrap_or(facts.now)))
}

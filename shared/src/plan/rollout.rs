//! Decides which namespaces get an edit of a class, step by step (class.md C70).
//!
//! Namespaces are ordered by a hash of their names, so that a namespace belongs to the same step for every replica and after
//! every restart.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use sha2::{Digest, Sha256};

use super::summary::NamespaceSummary;
use crate::api::{ClassStatus, Revision, Rollout, RolloutProgress};
use crate::reason::Reason;

/// The state of a rollout in the status of a class.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RolloutState {
    /// The revision that namespaces get. `None` before the first reconcile of the class.
    pub revision: Option<Revision>,
    /// How far it has come, until all namespaces get it.
    pub progress: Option<RolloutProgress>,
}

/// Why a rollout does not take its next step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wait {
    /// All namespaces get the revision.
    Over,
    /// Some of the namespaces that get it do not have it yet.
    Applying,
    /// The step must hold until this time.
    Holding(Timestamp),
    /// Somebody paused it.
    Paused,
    /// Too many namespaces fail since they have it.
    Halted(Vec<String>),
}

/// The place of a namespace in the order of the class. It differs between classes, so that not always the same namespaces
/// come first.
fn place(class: &str, namespace: &str) -> u32 {
    let hash = Sha256::digest(format!("{class}/{namespace}"));
    u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]])
}

impl RolloutState {
    /// The state in the status of a class.
    pub fn of(status: &ClassStatus) -> Self {
        Self { revision: status.revision, progress: status.rollout.clone() }
    }

    /// The revision that a namespace should have. `has` is the revision of this class that it has. `None` stands for the
    /// class as it is.
    pub fn wanted(&self, class: &str, namespace: &str, is_canary: bool, has: Option<Revision>) -> Option<Revision> {
        match &self.progress {
            Some(progress) if !progress.has_reached(class, namespace, is_canary) => {
                Some(has.unwrap_or(progress.previous))
            }
            _ => self.revision,
        }
    }

    /// The revision of a namespace until this state is about the last edit of the class: its own, or else the one before the
    /// rollout. The edit replaces a rollout that is under way, so no further namespace gets that.
    pub(crate) fn before_edit(&self, has: Option<Revision>) -> Option<Revision> {
        has.or(self.progress.as_ref().map(|progress| progress.previous)).or(self.revision)
    }

    /// The next state, after the class changed to this revision or namespaces became ready. `namespaces` are those that
    /// request the class.
    pub fn next(
        self,
        class: &str,
        rollout: Option<&Rollout>,
        revision: Revision,
        namespaces: &[NamespaceSummary],
        now: Timestamp,
    ) -> (Self, Wait) {
        let over = Self { revision: Some(revision), progress: None };
        let progress = match (rollout, self.revision, self.progress) {
            (Some(_), Some(current), progress) if current != revision => {
                // An edit replaces the one that is under way.
                let previous = progress.map_or(current, |progress| progress.previous);
                (previous != revision).then_some(RolloutProgress { previous, step: 0, below: 0, ready_since: None })
            }
            (Some(rollout), None, _) => recovered(class, rollout, revision, namespaces),
            (_, _, progress) => progress,
        };
        let (Some(rollout), Some(mut progress)) = (rollout, progress) else { return (over, Wait::Over) };
        let reached = |progress: &RolloutProgress| {
            namespaces.iter().filter(|it| progress.has_reached(class, &it.namespace, it.is_canary)).collect::<Vec<_>>()
        };
        let there = reached(&progress);
        let wait = hold(&mut progress, rollout, revision, &there, now);
        if wait.is_none() || (there.is_empty() && !rollout.paused) {
            let others = places(class, namespaces);
            while reached(&progress).len() == there.len() {
                let Some(share) = rollout.steps.get(usize::try_from(progress.step).unwrap_or(usize::MAX)) else {
                    return (over, Wait::Over);
                };
                progress.step += 1;
                progress.below = progress.below.max(end_of(share.of(others.len()), others.clone()));
            }
            progress.ready_since = None;
        }
        if reached(&progress).len() == namespaces.len() {
            return (over, Wait::Over);
        }
        (Self { progress: Some(progress), ..over }, wait.unwrap_or(Wait::Applying))
    }

    /// The next state while the class is suspended or not accepted. There is no step, and the time does not count for
    /// the pause of the current one. `revision` is the last one of the class.
    pub fn frozen(self, revision: Revision) -> (Self, Wait) {
        let progress = self.progress.map(|progress| RolloutProgress { ready_since: None, ..progress });
        let wait = if progress.is_none() && self.revision == Some(revision) { Wait::Over } else { Wait::Applying };
        (Self { revision: self.revision, progress }, wait)
    }
}

/// The progress of a class that has no status, because it was created again or restored. The previous revision is the
/// one that most other namespaces have, and the step is the last one whose namespaces all have the new revision.
fn recovered(
    class: &str,
    rollout: &Rollout,
    revision: Revision,
    namespaces: &[NamespaceSummary],
) -> Option<RolloutProgress> {
    // While a switch is being applied, the binding still has the revision of another class.
    let earlier = |it: &NamespaceSummary| it.revision.filter(|has| *has != revision && !it.says(&[Reason::Applying]));
    let mut counts: BTreeMap<Revision, usize> = BTreeMap::new();
    for has in namespaces.iter().filter_map(earlier) {
        *counts.entry(has).or_default() += 1;
    }
    let (previous, _) = counts.into_iter().max_by_key(|(_, count)| *count)?;
    let places = places(class, namespaces);
    let mut progress = RolloutProgress { previous, step: 0, below: 0, ready_since: None };
    for share in &rollout.steps {
        let below = progress.below.max(end_of(share.of(places.len()), places.clone()));
        let next = RolloutProgress { previous, step: progress.step + 1, below, ready_since: None };
        if namespaces
            .iter()
            .any(|it| it.revision != Some(revision) && next.has_reached(class, &it.namespace, it.is_canary))
        {
            break;
        }
        progress = next;
    }
    Some(progress)
}

/// The places of the namespaces that are not canaries.
fn places(class: &str, namespaces: &[NamespaceSummary]) -> Vec<u32> {
    namespaces.iter().filter(|it| !it.is_canary).map(|it| place(class, &it.namespace)).collect()
}

impl RolloutProgress {
    fn has_reached(&self, class: &str, namespace: &str, is_canary: bool) -> bool {
        is_canary || place(class, namespace) < self.below
    }
}

/// The place after the first `count` of these.
fn end_of(count: usize, mut places: Vec<u32>) -> u32 {
    places.sort_unstable();
    count.checked_sub(1).and_then(|last| places.get(last)).map_or(0, |place| place.saturating_add(1))
}

/// Why the rollout waits at its current step, or `None` if the step is over.
fn hold(
    progress: &mut RolloutProgress,
    rollout: &Rollout,
    revision: Revision,
    reached: &[&NamespaceSummary],
    now: Timestamp,
) -> Option<Wait> {
    let is_new = |it: &&&NamespaceSummary| it.ready == Some(false) && it.failing_since == Some(revision);
    let failing: Vec<String> = reached.iter().filter(is_new).map(|it| it.namespace.clone()).collect();
    // Namespaces that failed before the edit do not hold it up.
    let is_done = |it: &&NamespaceSummary| match it.ready {
        Some(true) => it.revision == Some(revision) && !it.is_losing,
        Some(false) => true,
        None => false,
    };
    let is_halted = failing.len() > usize::try_from(rollout.max_failing).unwrap_or(usize::MAX);
    if is_halted || !reached.iter().all(is_done) {
        progress.ready_since = None;
        return Some(if is_halted { Wait::Halted(failing) } else { Wait::Applying });
    }
    let since = progress.ready_since.get_or_insert(Time(now)).0;
    let pause = Duration::try_from(now.duration_since(since)).unwrap_or_default();
    if rollout.paused {
        Some(Wait::Paused)
    } else {
        let left = rollout.pause.0.saturating_sub(pause);
        (!left.is_zero()).then(|| Wait::Holding(now.saturating_add(left).unwrap_or(now)))
    }
}

#[cfg(test)]
mod tests;

//! Decides which namespaces get an edit of a class, step by step (class.md C70).
//!
//! The **place** of a namespace is a hash of its name and that of the class, so it is the same for every replica and after
//! every restart. A rollout has **reached** its canaries, and each namespace whose place is less than `below` in its
//! progress. Each step raises `below`. `advance.rs` decides when the next step is taken.

pub(crate) mod advance;
mod evidence;
pub mod history;
pub mod latest;
pub(crate) mod summary;
pub mod undo;

use std::collections::BTreeMap;

use jiff::Timestamp;
use nsclass_shared::{
    api::{ClassStatus, Revision, Rollout, RolloutProgress},
    reason::Reason,
};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use advance::{Facts, Standing};
use summary::NamespaceSummary;

/// The state of a rollout in the status of a class.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RolloutState {
    /// The revision that namespaces get. `None` before the first reconcile of the class.
    pub revision: Option<Revision>,
    /// How far it has come, until all namespaces get it.
    pub progress: Option<RolloutProgress>,
}

/// What the latest revision of a class stores about its rollout. Backups have it, although they lack the status of the
/// class.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Checkpoint {
    /// As in [`RolloutProgress`].
    pub previous: Revision,
    /// As in [`RolloutProgress`].
    pub step: u32,
    /// As in the status of the class.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub halted_by: Vec<String>,
}

impl Checkpoint {
    fn progress(&self, class: &str, rollout: &Rollout, namespaces: &[NamespaceSummary]) -> RolloutProgress {
        let below = below(rollout, self.step, &places(class, namespaces));
        RolloutProgress { previous: self.previous, step: self.step, below, ready_since: None }
    }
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
    /// Too many namespaces began to fail with it. The list is empty if no canary could try it.
    Halted(Vec<String>),
}

/// The command that promotes this revision of a class, and no other.
pub fn promote_command(class: &str, revision: Revision) -> String {
    format!("nsclass rollout promote {class} --revision {revision}")
}

/// What to add to a sentence about all namespaces of a class, if so many have left the scope.
pub fn left_scope_note(count: usize) -> String {
    match count {
        0 => String::new(),
        1 => "; 1 namespace has left the scope, and is not updated".to_owned(),
        _ => format!("; {count} namespaces have left the scope, and are not updated"),
    }
}

/// The place of a namespace in the order of the class. It differs between classes, so that not always the same
/// namespaces come first.
fn place(class: &str, namespace: &str) -> u32 {
    let hash = Sha256::digest(format!("{class}/{namespace}"));
    u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]])
}

impl RolloutState {
    /// The state in the status of a class.
    pub fn of(status: &ClassStatus) -> Self {
        Self { revision: status.revision, progress: status.rollout.clone() }
    }

    /// The revision that a namespace should have. `has` is the revision of this class that it has. `None` stands for
    /// the class as it is.
    pub fn wanted(&self, class: &str, namespace: &str, is_canary: bool, has: Option<Revision>) -> Option<Revision> {
        match &self.progress {
            Some(progress) if !has_reached(progress, class, namespace, is_canary) => {
                Some(has.unwrap_or(progress.previous))
            }
            _ => self.revision,
        }
    }

    /// The revision of a namespace until this state is about the last edit of the class: its own, or else the one
    /// before the rollout. The edit replaces a rollout that is under way, so no further namespace gets that.
    pub(crate) fn before_edit(&self, has: Option<Revision>) -> Option<Revision> {
        has.or(self.progress.as_ref().map(|progress| progress.previous)).or(self.revision)
    }

    /// The next state, after the class changed to this revision or namespaces became ready. `namespaces` are those that
    /// request the class. This knows nothing of earlier halts, health and promotions.
    pub fn next(
        self,
        class: &str,
        rollout: Option<&Rollout>,
        revision: Revision,
        namespaces: &[NamespaceSummary],
        now: Timestamp,
    ) -> (Self, Wait) {
        let facts = Facts { class, revision, namespaces, failures: &BTreeMap::new(), unhealthy: None, now };
        let (next, wait) = Standing { state: self, ..Standing::default() }.advance(rollout, &facts);
        (next.state, wait)
    }

    /// How far this revision has come before the next step. `None` if all namespaces get it.
    pub(crate) fn progress_of(
        &self,
        class: &str,
        rollout: &Rollout,
        revision: Revision,
        namespaces: &[NamespaceSummary],
    ) -> Option<RolloutProgress> {
        match self.revision {
            None => recovered(class, rollout, revision, namespaces),
            Some(current) if current == revision => self.progress.clone(),
            Some(current) => {
                // An edit replaces the one that is under way.
                let previous = self.progress.as_ref().map_or(current, |progress| progress.previous);
                (previous != revision).then_some(RolloutProgress { previous, step: 0, below: 0, ready_since: None })
            }
        }
    }

    /// The state of a class without status, whose latest revision has this checkpoint. What the bindings say comes
    /// first.
    pub(crate) fn restored(
        checkpoint: &Checkpoint,
        class: &str,
        rollout: &Rollout,
        revision: Revision,
        namespaces: &[NamespaceSummary],
    ) -> Self {
        let stored = checkpoint.progress(class, rollout, namespaces);
        let is_open =
            !checkpoint.halted_by.is_empty() || namespaces.iter().any(|summary| summary.revision != Some(revision));
        let progress = recovered(class, rollout, revision, namespaces).or(is_open.then_some(stored));
        Self { revision: Some(revision), progress }
    }

    /// The next state while the class is suspended or not accepted. There is no step, and the time does not count for
    /// the pause of the current one. `revision` is the last one of the class.
    pub(crate) fn frozen(self, revision: Revision) -> (Self, Wait) {
        let progress = self.progress.map(|progress| RolloutProgress { ready_since: None, ..progress });
        let wait = if progress.is_none() && self.revision == Some(revision) { Wait::Over } else { Wait::Applying };
        (Self { revision: self.revision, progress }, wait)
    }
}

/// The progress of a class that has lost its status, and the revisions of its namespaces. The previous revision is the
/// one that most other namespaces have, and the step is the last one whose namespaces all have the new revision.
fn recovered(
    class: &str,
    rollout: &Rollout,
    revision: Revision,
    namespaces: &[NamespaceSummary],
) -> Option<RolloutProgress> {
    // While a switch is being applied, the binding still has the revision of another class.
    let earlier = |summary: &NamespaceSummary| {
        summary.revision.filter(|has| *has != revision && !summary.says(&[Reason::Applying]))
    };
    let mut counts: BTreeMap<Revision, usize> = BTreeMap::new();
    for has in namespaces.iter().filter_map(earlier) {
        *counts.entry(has).or_default() += 1;
    }
    let (previous, _) = counts.into_iter().max_by_key(|(_, count)| *count)?;
    let places = places(class, namespaces);
    let mut progress = RolloutProgress { previous, step: 0, below: 0, ready_since: None };
    for step in (1..).take(rollout.steps.len()) {
        let next = RolloutProgress { step, below: below(rollout, step, &places), ..progress.clone() };
        if namespaces.iter().any(|summary| {
            summary.revision != Some(revision) && has_reached(&next, class, &summary.namespace, summary.is_canary)
        }) {
            break;
        }
        progress = next;
    }
    Some(progress)
}

/// The places of the namespaces that are not canaries.
fn places(class: &str, namespaces: &[NamespaceSummary]) -> Vec<u32> {
    namespaces.iter().filter(|summary| !summary.is_canary).map(|summary| place(class, &summary.namespace)).collect()
}

/// Whether a rollout with this progress gives the namespace its revision.
pub(crate) fn has_reached(progress: &RolloutProgress, class: &str, namespace: &str, is_canary: bool) -> bool {
    is_canary || place(class, namespace) < progress.below
}

/// The place after the namespaces that a rollout has reached at this step.
fn below(rollout: &Rollout, step: u32, places: &[u32]) -> u32 {
    let taken = rollout.steps.iter().take(usize::try_from(step).unwrap_or(usize::MAX));
    end_of(taken.map(|share| share.of(places.len())).max().unwrap_or_default(), places.to_vec())
}

/// The place after the first `count` of these.
fn end_of(count: usize, mut places: Vec<u32>) -> u32 {
    places.sort_unstable();
    count.checked_sub(1).and_then(|last| places.get(last)).map_or(0, |place| place.saturating_add(1))
}

#[cfg(test)]
mod tests;

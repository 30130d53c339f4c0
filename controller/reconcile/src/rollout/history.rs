//! Where the rollout of a class without a status continues, because it was created again or restored (class.md C71).
//!
//! The result is a [`Standing`]: what the lost status would have said about the rollout.

use kube::ResourceExt;
use nsclass_shared::{
    api::{NamespaceClassRevision, Revision, Rollout, RolloutProgress},
    names::{CHECKPOINT_ANNOTATION, FIRST_NUMBER_ANNOTATION, UNFINISHED_ANNOTATION},
};

use super::{Checkpoint, RolloutState, advance::Standing, place, summary::NamespaceSummary};

/// What the stored revisions of a class say about their rollouts. The newest comes last.
#[derive(Clone, Debug, Default)]
pub struct RolloutHistory(Vec<Entry>);

#[derive(Clone, Debug)]
struct Entry {
    revision: Revision,
    number: i64,
    /// Lower than `number` if the class has returned to this revision.
    first_number: i64,
    is_finished: bool,
    checkpoint: Option<Checkpoint>,
}

impl RolloutHistory {
    /// Reads the revisions of one class, in any order.
    pub fn of<'r>(stored: impl IntoIterator<Item = &'r NamespaceClassRevision>) -> Self {
        let mut entries: Vec<Entry> = stored.into_iter().filter_map(Entry::of).collect();
        entries.sort_by_key(|entry| entry.number);
        Self(entries)
    }

    pub(crate) fn checkpoint(&self, revision: Revision) -> Option<&Checkpoint> {
        self.find(revision)?.checkpoint.as_ref()
    }

    /// The rollout of the newest revision. Only a namespace that has one of the revisions proves that the history
    /// belongs to this class, and not to a former class with the same name.
    pub(crate) fn resumed(&self, class: &str, rollout: &Rollout, namespaces: &[NamespaceSummary]) -> Option<Standing> {
        let (newest, older) = self.0.split_last()?;
        let mut applied_revisions = namespaces.iter().filter_map(|summary| summary.revision);
        if !applied_revisions.any(|revision| self.find(revision).is_some()) {
            return None;
        }

        let revision = Some(newest.revision);
        let mut standing = match &newest.checkpoint {
            None => Standing { state: RolloutState { revision, progress: None }, ..Standing::default() },
            Some(checkpoint) => {
                let mut progress = checkpoint.progress(class, rollout, namespaces);
                let is_stopped = rollout.paused || !checkpoint.halted_by.is_empty();
                if is_stopped {
                    reach_no_further_namespace(&mut progress, class, newest.revision, namespaces);
                }
                Standing::at_checkpoint(RolloutState { revision, progress: Some(progress) }, checkpoint)
            }
        };

        for entry in older.iter().filter(|entry| entry.is_finished && !self.is_taken_back(entry)) {
            standing.remember_finished(entry.revision);
        }
        Some(standing)
    }

    fn find(&self, revision: Revision) -> Option<&Entry> {
        self.0.iter().find(|entry| entry.revision == revision)
    }

    /// Whether the class has since returned to a revision from before this one.
    fn is_taken_back(&self, entry: &Entry) -> bool {
        self.0.iter().any(|later| later.first_number < entry.number && entry.number < later.number)
    }
}

/// The step can have other namespaces by now, and a stopped rollout must not reach them. A rollout reaches the namespaces
/// whose hash, or place, is less than `below`. So `below` is lowered to the first namespace that lacks the revision.
fn reach_no_further_namespace(
    progress: &mut RolloutProgress,
    class: &str,
    revision: Revision,
    namespaces: &[NamespaceSummary],
) {
    for summary in namespaces {
        if !summary.is_canary && summary.revision != Some(revision) {
            progress.below = progress.below.min(place(class, &summary.namespace));
        }
    }
}

impl Entry {
    fn of(stored: &NamespaceClassRevision) -> Option<Self> {
        let annotations = stored.annotations();
        let first_number = annotations.get(FIRST_NUMBER_ANNOTATION).and_then(|text| text.parse().ok());
        Some(Self {
            revision: stored.name_any().rsplit('-').next()?.parse().ok()?,
            number: stored.spec.number,
            first_number: first_number.unwrap_or(stored.spec.number),
            is_finished: !annotations.contains_key(UNFINISHED_ANNOTATION),
            checkpoint: annotations.get(CHECKPOINT_ANNOTATION).and_then(|text| serde_json::from_str(text).ok()),
        })
    }
}

//! Remembers deleted namespaces, so that an outdated observation does not add them again (scope.md S07).

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

/// The most deletions to remember. An outdated observation is not expected to lag behind by more deletions.
const MOST: usize = 4096;

/// The latest deletions.
#[derive(Clone, Debug, Default)]
pub(super) struct Tombstones {
    /// The revision (resourceVersion) at which each namespace was last deleted.
    revisions: HashMap<Arc<str>, u64>,
    /// The keys of `revisions`, in the order in which they are forgotten.
    oldest_first: VecDeque<Arc<str>>,
}

impl Tombstones {
    /// Records that the namespace was deleted at this revision.
    pub(super) fn record(&mut self, name: &str, revision: u64) {
        if let Some(deleted_at) = self.revisions.get_mut(name) {
            *deleted_at = revision.max(*deleted_at);
            return;
        }

        let name: Arc<str> = name.into();
        self.oldest_first.push_back(name.clone());
        self.revisions.insert(name, revision);
        if self.oldest_first.len() > MOST
            && let Some(oldest) = self.oldest_first.pop_front()
        {
            self.revisions.remove(&oldest);
        }
    }

    /// Moves a recorded deletion to before this revision, because a list has shown that the namespace exists at this
    /// revision. That can happen after a restore of etcd.
    pub(super) fn forget_from(&mut self, name: &str, revision: u64) {
        if let Some(deleted_at) = self.revisions.get_mut(name) {
            *deleted_at = revision.saturating_sub(1).min(*deleted_at);
        }
    }

    /// Whether a namespace observed at this revision was deleted later.
    pub(super) fn covers(&self, name: &str, revision: u64) -> bool {
        self.revisions.get(name).is_some_and(|deleted_at| revision <= *deleted_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_latest_deletions_are_remembered() {
        let mut tombstones = Tombstones::default();
        for i in 0..=MOST {
            tombstones.record(&format!("n{i}"), 7);
            tombstones.record(&format!("n{i}"), 5);
        }
        assert!(!tombstones.covers("n0", 7) && tombstones.covers("n1", 7) && !tombstones.covers("n1", 8));
        assert_eq!((tombstones.revisions.len(), tombstones.oldest_first.len()), (MOST, MOST));
    }
}

//! Remembers deleted namespaces, so that an outdated observation does not add them again (scope.md S07).

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

/// The most deletions to remember. Watches do not deliver events that are older than this.
const MOST: usize = 4096;

/// The latest deletions.
#[derive(Clone, Debug, Default)]
pub(super) struct Tombstones {
    revisions: HashMap<Arc<str>, u64>,
    oldest_first: VecDeque<Arc<str>>,
}

impl Tombstones {
    /// Records that the namespace was deleted at this revision.
    pub(super) fn bury(&mut self, name: &str, revision: u64) {
        if let Some(known) = self.revisions.get_mut(name) {
            *known = revision.max(*known);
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

    /// Forgets a deletion at this revision or later, because the namespace exists.
    pub(super) fn forget_from(&mut self, name: &str, revision: u64) {
        if let Some(buried) = self.revisions.get_mut(name) {
            *buried = revision.saturating_sub(1).min(*buried);
        }
    }

    /// Whether a namespace observed at this revision was deleted later.
    pub(super) fn covers(&self, name: &str, revision: u64) -> bool {
        self.revisions.get(name).is_some_and(|buried| revision <= *buried)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_latest_deletions_are_remembered() {
        let mut tombstones = Tombstones::default();
        for i in 0..=MOST {
            tombstones.bury(&format!("n{i}"), 7);
            tombstones.bury(&format!("n{i}"), 5);
        }
        assert!(!tombstones.covers("n0", 7) && tombstones.covers("n1", 7) && !tombstones.covers("n1", 8));
        assert_eq!((tombstones.revisions.len(), tombstones.oldest_first.len()), (MOST, MOST));
    }
}

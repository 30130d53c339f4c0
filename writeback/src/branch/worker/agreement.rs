//! Loads and saves the agreed states of a worker's targets (folders.md F57).

use std::time::Duration;

use nsclass_manifests::identity::LiveId;
use tokio::time::Instant;

use super::{Tip, Worker};
use crate::{change::TargetKey, merge::Agreed, report::Notice, store::StoreError};

/// The delay after a state could not be loaded or saved.
const RETRY: Duration = Duration::from_secs(3);
/// The maximum number of events about conflicts that are found together.
const MAX_EVENTS: usize = 10;

impl Worker {
    /// Loads the states of new targets. The tip must be current, because it tells whether an interrupted push arrived.
    pub(super) async fn load_states(&mut self) {
        if self.tip == Tip::Unknown {
            return;
        }
        let Some(store) = self.cluster.store.clone() else { return };
        for key in self.targets.keys().cloned().collect::<Vec<_>>() {
            let Some(entry) = self.targets.get_mut(&key).filter(|entry| entry.stored.is_none()) else { continue };
            let Some(owner) = &entry.options.owner else { continue };
            let loaded = store.load(owner).await.map(|stored| {
                entry.agreed = Agreed::restore(&stored.records, self.tip.commit().unwrap_or_default());
                entry.stored = Some(stored);
                entry.follow_folder(None);
            });
            self.record_store_result(&key, loaded);
        }
    }

    /// Saves the states that have changed, and marks the objects in `pushing`. Returns whether all are saved. After a
    /// failure, it does nothing until the delay is over.
    pub(super) async fn save_states(&mut self, pushing: &[(&TargetKey, &LiveId)]) -> bool {
        let Some(store) = self.cluster.store.clone() else { return true };
        if Instant::now() < self.not_before && self.targets.values().any(|entry| entry.store_error.is_some()) {
            self.next_refresh = self.not_before;
            return false;
        }
        let mut are_saved = true;
        for key in self.targets.keys().cloned().collect::<Vec<_>>() {
            let Some(entry) = self.targets.get_mut(&key) else { continue };
            let Some(stored) = &mut entry.stored else { continue };
            let ids = pushing.iter().filter(|(target, _)| **target == key).map(|(_, id)| *id);
            let records = entry.agreed.before_push(ids, self.tip.commit().unwrap_or_default());
            let saved = store.save(stored, &records).await;
            are_saved &= saved.is_ok();
            self.record_store_result(&key, saved);
        }
        are_saved
    }

    /// Replaces the state of a target, and publishes events about new conflicts.
    pub(super) fn set_agreed(&mut self, key: &TargetKey, agreed: Agreed) {
        let Some(entry) = self.targets.get_mut(key) else { return };
        for message in agreed.conflicts_since(&entry.agreed).into_iter().take(MAX_EVENTS) {
            self.settings.reports.notice(key, Notice { is_warning: true, reason: "Conflict", message });
        }
        entry.agreed = agreed;
    }

    pub(super) fn record_store_result(&mut self, key: &TargetKey, result: Result<(), StoreError>) {
        if let Err(error) = &result {
            tracing::warn!(git_target = %key, %error, "could not read or save the agreed state; retrying");
            self.not_before = Instant::now() + RETRY;
            self.next_refresh = self.not_before;
        }
        if let Some(entry) = self.targets.get_mut(key) {
            entry.store_error = result.err().map(|error| error.to_string());
        }
    }

    /// Tells the targets what their rules watch.
    pub(super) fn follow_rules(&mut self) {
        let watched = self.cluster.watched.borrow().clone();
        for (key, entry) in &mut self.targets {
            match watched.get(key) {
                Some(watched) => entry.set_watched(watched),
                None => entry.watched = None,
            }
        }
    }
}

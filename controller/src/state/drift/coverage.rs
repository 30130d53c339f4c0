//! Tracks the **coverage** of drift detection: which kinds have a working watch. While a kind is unavailable, for
//! example because its aggregated API server is down, it is unknown whether its objects exist (class.md C37).

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use nsclass_reconcile::namespace::Coverage;
use nsclass_shared::{api::InventoryEntry, identity::GroupKind};
use tokio::time::Instant;

/// How long the API server of a kind may be unavailable before its objects count as unreachable.
const UNAVAILABLE_AFTER: Duration = Duration::from_secs(20);

/// The state of the watch of each kind. Kinds without a first response are missing.
#[derive(Debug, Default)]
pub(super) struct WatchStates(BTreeMap<GroupKind, WatchState>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum WatchState {
    Listed,
    /// The API server of the kind has been unavailable since then.
    Unavailable {
        since: Instant,
        reported: bool,
    },
}

impl WatchStates {
    /// Records a complete list. Returns whether the kind had none before.
    pub(super) fn listed(&mut self, kind: &GroupKind) -> bool {
        self.0.insert(kind.clone(), WatchState::Listed) != Some(WatchState::Listed)
    }

    /// Records that the API server of the kind is unavailable. Returns `true` once, when its objects become
    /// unreachable.
    pub(super) fn unavailable(&mut self, kind: &GroupKind, now: Instant) -> bool {
        let state = self.0.entry(kind.clone()).or_insert(WatchState::Unavailable { since: now, reported: false });
        if *state == WatchState::Listed {
            *state = WatchState::Unavailable { since: now, reported: false };
        }
        match state {
            WatchState::Unavailable { since, reported } if !*reported && *since + UNAVAILABLE_AFTER <= now => {
                *reported = true;
                true
            }
            _ => false,
        }
    }

    pub(super) fn is_listed(&self, kind: &GroupKind) -> bool {
        self.0.get(kind) == Some(&WatchState::Listed)
    }

    /// Records that the kind is no longer watched.
    pub(super) fn forget(&mut self, kind: &GroupKind) {
        self.0.remove(kind);
    }

    /// The coverage of the kinds in an inventory.
    pub(super) fn coverage(&self, inventory: &[InventoryEntry]) -> Coverage {
        let kinds: BTreeSet<GroupKind> = inventory.iter().map(|entry| entry.gvk().group_kind()).collect();
        let partial = kinds.iter().any(|kind| !self.is_listed(kind));
        // Time alone proves nothing: the watch may be waiting for its next attempt, or be in the middle of a long list.
        let is_unreachable =
            |kind: &GroupKind| matches!(self.0.get(kind), Some(WatchState::Unavailable { reported: true, .. }));
        Coverage { partial, unreachable: kinds.into_iter().filter(is_unreachable).collect() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c37_a_kind_is_unreachable_after_some_time_without_its_server_and_reachable_after_the_next_list() {
        let mut watch_states = WatchStates::default();
        let now = Instant::now();
        let kind = GroupKind { group: "metrics.example".into(), kind: "Meter".into() };
        let entry = InventoryEntry { group: kind.group.clone(), kind: kind.kind.clone(), ..InventoryEntry::default() };
        let inventory = std::slice::from_ref(&entry);
        assert!(watch_states.coverage(inventory).partial, "no list yet");
        assert!(watch_states.listed(&kind) && !watch_states.listed(&kind));
        assert_eq!(watch_states.coverage(inventory), Coverage::default());
        assert!(!watch_states.unavailable(&kind, now), "not for a short outage");
        assert!(watch_states.coverage(inventory).unreachable.is_empty());
        assert!(
            watch_states.unavailable(&kind, now + UNAVAILABLE_AFTER)
                && !watch_states.unavailable(&kind, now + UNAVAILABLE_AFTER),
            "reported once"
        );
        assert_eq!(watch_states.coverage(inventory).unreachable, [kind.clone()].into());
        assert!(watch_states.listed(&kind));
        assert_eq!(watch_states.coverage(inventory), Coverage::default());
    }
}

//! Notifies subscribers of scope changes, if this process is the leader (scope.md S23).

use std::{
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use nsclass_shared::{
    mutex::lock,
    scope::{Change, Direction, Snapshot},
};
use prometheus::{IntCounter, IntCounterVec, Opts, Registry};

use super::ChangeQueue;

/// Returns whether this process is the leader.
pub type Leads = Arc<dyn Fn() -> bool + Send + Sync>;

/// How long a change can wait before a warning is logged.
const SLOW: Duration = Duration::from_secs(5);

/// The subscribers of a process.
pub(super) struct Subscribers {
    leads: Option<Leads>,
    queues: Mutex<Vec<ChangeQueue>>,
    /// Counts flips. A flip is a change in which a namespace enters or leaves the scope.
    flips: IntCounterVec,
    /// Counts the flips that were ignored because this process is not the leader.
    dropped: IntCounter,
}

impl Subscribers {
    pub(super) fn new(leads: Option<Leads>, registry: &Registry) -> prometheus::Result<Self> {
        let flips = IntCounterVec::new(
            Opts::new("nsclass_scope_flips_total", "Namespaces that entered or left the scope, by direction."),
            &["direction"],
        )?;
        // Create each series with 0.
        for direction in Direction::ALL {
            flips.with_label_values(&[direction.as_str()]);
        }
        let dropped = IntCounter::new(
            "nsclass_scope_flips_dropped_total",
            "Scope changes that were ignored because this replica is not the leader.",
        )?;
        registry.register(Box::new(flips.clone()))?;
        registry.register(Box::new(dropped.clone()))?;
        Ok(Self { leads, queues: Mutex::default(), flips, dropped })
    }

    /// Whether this process is the leader. `None` without leader election.
    pub(super) fn leads(&self) -> Option<bool> {
        self.leads.as_ref().map(|leads| leads())
    }

    pub(super) fn subscribe(&self, name: &'static str) -> ChangeQueue {
        let queue = ChangeQueue::new(name);
        self.queues().push(queue.clone());
        queue
    }

    /// Notifies subscribers, unless another process is the leader. The snapshot must already be published.
    pub(super) fn notify(&self, changes: &[Change]) {
        let mut flips = 0;
        for direction in changes.iter().filter_map(|change| change.direction) {
            self.flips.with_label_values(&[direction.as_str()]).inc();
            flips += 1;
        }

        if self.leads() == Some(false) {
            self.dropped.inc_by(flips);
            return;
        }
        self.push(changes);
    }

    /// Notifies subscribers of every namespace. A new leader calls this once to process the changes that were ignored
    /// before. No change can be lost: a snapshot is published before its changes are ignored, so `snapshot` includes
    /// all ignored changes.
    pub(super) fn notify_of_all(&self, snapshot: &Snapshot) {
        let changes: Vec<Change> = snapshot
            .entries()
            .map(|(namespace, entry)| Change {
                namespace: namespace.into(),
                direction: Some(if entry.is_in_scope() { Direction::Entered } else { Direction::Left }),
                is_urgent: false,
                epoch: snapshot.epoch(),
            })
            .collect();
        self.push(&changes);
    }

    fn push(&self, changes: &[Change]) {
        let queues = self.queues().clone();
        for queue in &queues {
            for change in changes {
                queue.push(change.clone());
            }
        }
    }

    /// Logs a warning for each slow subscriber. To be called every few seconds.
    pub(super) fn warn_if_slow(&self) {
        for queue in self.queues().iter() {
            if let Some(waiting) = queue.waits_for()
                && waiting >= SLOW
            {
                let subscriber = queue.name();
                let backlog = queue.backlog();
                tracing::warn!(subscriber, backlog, ?waiting, "scope changes are queued behind a slow subscriber");
            }
        }
    }

    /// The backlog of each subscriber.
    pub(super) fn backlogs(&self) -> Vec<(&'static str, usize)> {
        self.queues().iter().map(|queue| (queue.name(), queue.backlog())).collect()
    }

    fn queues(&self) -> MutexGuard<'_, Vec<ChangeQueue>> {
        lock(&self.queues)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    };

    use super::*;
    use crate::testing::seen;
    use nsclass_shared::scope::{Index, Pick, ScopeRule};

    #[test]
    fn s23_a_standby_ignores_changes_and_processes_all_namespaces_when_it_becomes_the_leader() {
        let leads = Arc::new(AtomicBool::new(false));
        let asks = leads.clone();
        let subscribers =
            Subscribers::new(Some(Arc::new(move || asks.load(Ordering::Relaxed))), &Registry::new()).unwrap();
        let one = subscribers.subscribe("one");
        let two = subscribers.subscribe("two");
        let mut index = Index::new(ScopeRule::new("own", Pick::Named(["blue".to_owned()].into())));
        let labels = std::collections::BTreeMap::new();
        for (name, revision) in [("blue", 1), ("red", 2)] {
            index.apply(seen(name, name, revision, &labels));
        }
        let published = index.publish(jiff::Timestamp::UNIX_EPOCH).unwrap();
        subscribers.notify(&published.changes);
        assert_eq!((one.backlog(), subscribers.dropped.get()), (0, 1));
        leads.store(true, Ordering::Relaxed);
        subscribers.notify_of_all(&published.snapshot);
        assert_eq!((one.backlog(), two.backlog(), subscribers.dropped.get()), (2, 2, 1));
        subscribers.notify(&published.changes);
        assert_eq!((one.backlog(), two.backlog()), (2, 2), "the latest of each namespace");
    }
}

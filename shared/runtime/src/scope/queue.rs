//! The queue of a subscriber. It has only the latest change of each namespace, so a slow subscriber does not delay
//! others and needs little memory.

use std::{
    collections::{HashMap, VecDeque},
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use nsclass_shared::{mutex::lock, scope::Change};
use tokio::{sync::Notify, time::Instant};
use tokio_util::sync::CancellationToken;

/// The changes and their order.
#[derive(Debug, Default)]
struct Latest {
    changes: HashMap<Arc<str>, Change>,
    /// Namespaces in the order of their first waiting change, with its time.
    order: VecDeque<(Instant, Arc<str>)>,
}

impl Latest {
    /// Adds a change. If the namespace already has a waiting change, the new change takes its place in the queue. The
    /// new change inherits the earlier urgency, and also the earlier direction if it has no direction of its own.
    fn push(&mut self, mut change: Change, now: Instant) {
        let namespace = change.namespace.clone();
        if let Some(earlier) = self.changes.get(&namespace) {
            change.direction = change.direction.or(earlier.direction);
            change.is_urgent |= earlier.is_urgent;
        } else {
            self.order.push_back((now, namespace.clone()));
        }
        self.changes.insert(namespace, change);
    }

    /// Removes and returns the change that has waited longest.
    fn take(&mut self) -> Option<Change> {
        let (_, namespace) = self.order.pop_front()?;
        self.changes.remove(&namespace)
    }
}

/// The waiting changes of a subscriber. Clones share the queue.
#[derive(Clone, Debug)]
pub struct ChangeQueue(Arc<SharedQueue>);

#[derive(Debug)]
struct SharedQueue {
    name: &'static str,
    latest: Mutex<Latest>,
    changed: Notify,
}

impl ChangeQueue {
    pub(super) fn new(name: &'static str) -> Self {
        Self(Arc::new(SharedQueue { name, latest: Mutex::default(), changed: Notify::new() }))
    }

    /// The name of the subscriber.
    pub fn name(&self) -> &'static str {
        self.0.name
    }

    pub(super) fn push(&self, change: Change) {
        self.latest().push(change, Instant::now());
        self.0.changed.notify_one();
    }

    /// Waits for the next change. The snapshot with this change is already published (S20).
    pub async fn next(&self) -> Change {
        loop {
            let changed = self.0.changed.notified();
            if let Some(change) = self.latest().take() {
                return change;
            }
            changed.await;
        }
    }

    /// Calls `on` for each change until shutdown.
    ///
    /// # Errors
    /// Never. Supervised tasks have this signature.
    pub async fn follow(self, on: impl Fn(&Change) + Send, shutdown: CancellationToken) -> anyhow::Result<()> {
        loop {
            tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                change = self.next() => on(&change),
            }
        }
    }

    /// The number of waiting changes.
    pub(crate) fn backlog(&self) -> usize {
        self.latest().changes.len()
    }

    /// How long the oldest change has waited.
    pub(super) fn waits_for(&self) -> Option<Duration> {
        self.latest().order.front().map(|(since, _)| since.elapsed())
    }

    fn latest(&self) -> MutexGuard<'_, Latest> {
        lock(&self.0.latest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use nsclass_shared::scope::Direction;

    fn change(namespace: &str, epoch: u64) -> Change {
        Change { namespace: namespace.into(), direction: Some(Direction::Entered), is_urgent: true, epoch }
    }

    #[test]
    fn s22_a_slow_subscriber_gets_only_the_latest_change_of_a_namespace() {
        let mut latest = Latest::default();
        let now = Instant::now();
        latest.push(change("pay", 0), now);
        assert_eq!(latest.take(), Some(change("pay", 0)));
        for epoch in 1..1000 {
            latest.push(change("pay", epoch), now);
            latest.push(change("shop", epoch), now);
        }
        assert_eq!((latest.changes.len(), latest.order.len()), (2, 2));
        assert_eq!(latest.take(), Some(change("pay", 999)));
        assert_eq!(latest.take(), Some(change("shop", 999)));
        assert_eq!(latest.take(), None);
    }

    #[tokio::test]
    async fn s22_a_slow_subscriber_does_not_delay_others() {
        let slow = ChangeQueue::new("slow");
        let quick = ChangeQueue::new("quick");
        for epoch in 0..100 {
            slow.push(change(&format!("n{epoch}"), epoch));
            quick.push(change(&format!("n{epoch}"), epoch));
            assert_eq!(quick.next().await.epoch, epoch);
        }
        assert_eq!((slow.backlog(), quick.backlog()), (100, 0));
        assert!(slow.waits_for().is_some() && quick.waits_for().is_none());
    }
}

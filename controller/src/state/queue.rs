//! A work queue with the semantics of client-go: only one worker processes a key at a time, a key that is added
//! meanwhile is processed again, and a key that is added twice is processed once.
//!
//! A queue drops all keys until it is opened, because a standby processes none and they would only use memory. After
//! opening it, the leader enqueues everything.
//!
//! The queue is fair (class.md C36): a change of a single namespace is urgent, and a change that affects many
//! namespaces shares the remaining capacity with others. [`Keys`] is the data structure, and [`WorkQueue`] lets workers
//! wait for it.

mod keys;

use std::{
    sync::{Mutex, MutexGuard},
    time::Duration,
};

use tokio::{
    sync::Notify,
    time::{Instant, sleep_until},
};

use nsclass_shared::mutex::lock;

pub(crate) use keys::Keys;

/// How long a key waits if it is added for a time that has passed.
const PAUSE_IF_OVERDUE: Duration = Duration::from_secs(1);

/// [`Keys`] that workers can wait for.
#[derive(Debug, Default)]
pub struct WorkQueue {
    keys: Mutex<Keys>,
    changed: Notify,
}

impl WorkQueue {
    /// See [`Keys::open`].
    pub(crate) fn open(&self) {
        self.keys().open();
    }

    /// See [`Keys::add`].
    pub(crate) fn add(&self, key: &str) {
        self.keys().add(key);
        self.changed.notify_one();
    }

    /// See [`Keys::add_to`].
    pub(crate) fn add_to(&self, flow: &str, key: &str) {
        self.keys().add_to(flow, key);
        self.changed.notify_one();
    }

    /// See [`Keys::add_at`]. If the time has passed, the key waits a second. Otherwise a reconcile that always asks for
    /// the same time would run without a pause (class.md C31).
    pub(crate) fn add_at(&self, key: &str, at: Instant) {
        let now = Instant::now();
        let at = if at > now { at } else { now + PAUSE_IF_OVERDUE };
        self.keys().add_at(key, at);
        self.changed.notify_one();
    }

    /// Waits for the next key.
    pub async fn next(&self) -> String {
        loop {
            let changed = self.changed.notified();
            let due = {
                let mut keys = self.keys();
                if let Some(key) = keys.take(Instant::now()) {
                    // Several adds may cause only one notification, so wake the next worker.
                    if keys.depth() > 0 {
                        self.changed.notify_one();
                    }
                    return key;
                }
                keys.next_due()
            };
            match due {
                Some(at) => {
                    tokio::select! {
                        () = changed => {}
                        () = sleep_until(at) => {}
                    }
                }
                None => changed.await,
            }
        }
    }

    /// See [`Keys::begin`].
    pub(crate) fn begin(&self, key: &str) -> bool {
        self.keys().begin(key)
    }

    /// See [`Keys::is_followed`].
    pub(crate) fn is_followed(&self, key: &str) -> bool {
        self.keys().is_followed(key)
    }

    /// See [`Keys::is_urgent`].
    pub(crate) fn is_urgent(&self, key: &str) -> bool {
        self.keys().is_urgent(key)
    }

    /// See [`Keys::is_busy`].
    pub(crate) fn is_busy(&self) -> bool {
        self.keys().is_busy()
    }

    /// See [`Keys::done`].
    pub(crate) fn done(&self, key: &str) {
        self.keys().done(key);
        self.changed.notify_one();
    }

    /// See [`Keys::depth`].
    pub(crate) fn depth(&self) -> usize {
        self.keys().depth()
    }

    fn keys(&self) -> MutexGuard<'_, Keys> {
        lock(&self.keys)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c31_a_turn_in_the_past_waits_a_second() {
        let queue = WorkQueue::default();
        queue.open();
        let past = Instant::now();
        queue.add_at("pay", past);
        assert_eq!(queue.keys().take(past + Duration::from_millis(999)), None);
        assert_eq!(queue.keys().take(Instant::now() + Duration::from_secs(1)).as_deref(), Some("pay"));
    }

    #[tokio::test]
    async fn every_key_reaches_a_worker() {
        let queue = std::sync::Arc::new(WorkQueue::default());
        queue.open();
        let workers: Vec<_> = (0..4)
            .map(|_| {
                let queue = queue.clone();
                tokio::spawn(async move {
                    let mut count = 0;
                    loop {
                        let key = queue.next().await;
                        queue.done(&key);
                        if key.starts_with("stop") {
                            return count;
                        }
                        count += 1;
                        tokio::task::yield_now().await;
                    }
                })
            })
            .collect();
        (0..100).for_each(|i| queue.add(&format!("key-{i}")));
        while queue.depth() > 0 {
            tokio::task::yield_now().await;
        }
        (0..4).for_each(|i| queue.add(&format!("stop-{i}")));
        let mut total = 0;
        for worker in workers {
            total += worker.await.unwrap();
        }
        assert_eq!(total, 100);
    }
}

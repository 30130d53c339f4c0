//! The loop of a worker. It handles one key after the other, and survives panics.

use std::panic::AssertUnwindSafe;

use futures::FutureExt;
use prometheus::IntCounter;
use tokio_util::sync::CancellationToken;

use crate::state::queue::WorkQueue;

/// Calls `handle` with each key of `queue` until shutdown. A call in progress is completed. If `handle` panics, this
/// counts it, calls `panicked` with the key, and continues. Locks that the panic poisoned can still be used.
pub(crate) async fn work<R: Future<Output = ()>>(
    queue: &WorkQueue,
    panics: &IntCounter,
    shutdown: &CancellationToken,
    handle: impl Fn(String) -> R,
    panicked: impl Fn(&str),
) {
    loop {
        let key = tokio::select! {
            biased;
            () = shutdown.cancelled() => return,
            key = queue.next() => key,
        };
        handle_one(queue, panics, &key, handle(key.clone()), &panicked).await;
    }
}

/// Runs `handle` for a key that was taken from `queue`, as [`work`] does.
pub(crate) async fn handle_one(
    queue: &WorkQueue,
    panics: &IntCounter,
    key: &str,
    handle: impl Future<Output = ()>,
    panicked: impl Fn(&str),
) {
    if AssertUnwindSafe(handle).catch_unwind().await.is_err() {
        // The panic hook has logged the location.
        panics.inc();
        tracing::error!(key, "a reconcile panicked; retrying it later");
        panicked(key);
    }
    queue.done(key);
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use tokio::time::Instant;

    use super::*;

    #[tokio::test]
    async fn fault07_a_reconcile_that_panics_is_counted_and_retried_and_the_others_continue() {
        let queue = Arc::new(WorkQueue::default());
        let shutdown = CancellationToken::new();
        queue.open();
        let panics = IntCounter::new("panics", "in this test").unwrap();
        let handled = Arc::new(Mutex::new(Vec::new()));
        for key in ["good", "bad", "better"] {
            queue.add(key);
        }
        let handle = |key: String| {
            let handled = handled.clone();
            let shutdown = shutdown.clone();
            async move {
                let tries = {
                    let mut handled = handled.lock().unwrap();
                    handled.push(key.clone());
                    handled.iter().filter(|k| **k == key).count()
                };
                assert!(key != "bad" || tries > 1, "the first try panics on purpose");
                if key == "bad" {
                    shutdown.cancel();
                }
            }
        };
        work(&queue, &panics, &shutdown, handle, |key| queue.add_at(key, Instant::now())).await;
        assert_eq!(*handled.lock().unwrap(), ["good", "bad", "better", "bad"]);
        assert_eq!(panics.get(), 1);
    }
}

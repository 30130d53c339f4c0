//! Keeps a slow kind from occupying all workers (class.md C36).
//!
//! A reconcile needs one of `controller.workers` permits. If the answer to one of its requests is overdue, it gives its
//! permit to another namespace, and takes a permit again when the answer has come. Only so many requests with the same kind and verb
//! can be overdue. Further ones are not sent, so their reconciles continue with the other items. These namespaces are
//! enqueued again in their order as answers come.

use std::{
    collections::{HashMap, HashSet, VecDeque},
    pin::pin,
    sync::{Arc, Mutex},
    time::Duration,
};

use nsclass_shared::{
    identity::ObjectIdentity,
    mutex::lock,
    plan::{Failure, Outcome, Refusal, Step, Trial},
    reason::Reason,
};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    time::{Instant, timeout},
};

/// The message for a request that waits in a queue.
const NOT_SENT: &str = "not sent yet, because the same request for other namespaces is very slow";
/// The shortest and the longest time after which an answer is overdue.
const TIMEOUT_RANGE: [Duration; 2] = [Duration::from_millis(400), Duration::from_secs(5)];

/// Group, kind and [word](Step::word) of a request. A webhook that delays creates must not hold back deletions.
type RequestKey = (String, String, &'static str);

/// The requests with one key.
#[derive(Default)]
struct Queue {
    overdue: usize,
    /// The namespaces whose requests were not sent, each once.
    waiting: VecDeque<String>,
    is_waiting: HashSet<String>,
}

/// The permits of all reconciles.
pub(super) struct Workers {
    count: usize,
    permits: Arc<Semaphore>,
    queues: Mutex<HashMap<RequestKey, Queue>>,
    enqueue: Box<dyn Fn(&str) + Send + Sync>,
    /// The moving average of the time to write a binding. If that is long too, the whole API server is slow, and more
    /// requests at the same time would only make it slower.
    usual: Mutex<Duration>,
}

impl Workers {
    pub(super) fn new(count: usize, enqueue: impl Fn(&str) + Send + Sync + 'static) -> Arc<Self> {
        let permits = Arc::new(Semaphore::new(count));
        Arc::new(Self { count, permits, queues: Mutex::default(), enqueue: Box::new(enqueue), usual: Mutex::default() })
    }

    /// Waits for a permit. `is_urgent` is set for a change of a single namespace.
    pub(super) async fn next(self: &Arc<Self>, namespace: &str, is_urgent: bool) -> Worker {
        Worker {
            all: self.clone(),
            permit: self.permit().await,
            namespace: namespace.to_owned(),
            is_urgent,
            held_back: Vec::new(),
        }
    }

    async fn permit(&self) -> Option<OwnedSemaphorePermit> {
        self.permits.clone().acquire_owned().await.ok()
    }

    /// Enqueues the namespaces that have waited longest, if there is room for their requests.
    fn wake(&self, key: &RequestKey, most: usize) {
        let mut queues = lock(&self.queues);
        let Some(queue) = queues.get_mut(key).filter(|queue| queue.overdue < self.count) else { return };
        for namespace in queue.waiting.drain(..most.min(queue.waiting.len())) {
            queue.is_waiting.remove(&namespace);
            (self.enqueue)(&namespace);
        }
    }

    fn timeout(&self) -> Duration {
        (*lock(&self.usual) * 2).clamp(TIMEOUT_RANGE[0], TIMEOUT_RANGE[1])
    }
}

/// The permit of one reconcile.
pub(super) struct Worker {
    all: Arc<Workers>,
    permit: Option<OwnedSemaphorePermit>,
    namespace: String,
    is_urgent: bool,
    /// The objects for which a request was not sent.
    held_back: Vec<ObjectIdentity>,
}

impl Worker {
    /// Waits for `request`, which executes `step`. It is dropped unsent if too many like it are overdue.
    pub(super) async fn send(&mut self, step: &Step, request: impl Future<Output = Outcome>) -> Outcome {
        let Some(key) = key_of(step) else {
            let (start, outcome) = (Instant::now(), request.await);
            if matches!(outcome, Outcome::BindingWritten(_)) {
                let mut usual = lock(&self.all.usual);
                *usual = (*usual * 7 + start.elapsed()) / 8;
            }
            return outcome;
        };
        self.ask(key, request).await.unwrap_or_else(|| self.hold_back(step.object().map(|object| &object.identity)))
    }

    /// The same for the trial of a role binding.
    pub(super) async fn trial(&mut self, object: &ObjectIdentity, request: impl Future<Output = Trial>) -> Trial {
        let key = (object.group.clone(), object.kind.clone(), "trial");
        self.ask(key, request).await.unwrap_or_else(|| self.hold_back(Some(object)).into())
    }

    fn hold_back(&mut self, object: Option<&ObjectIdentity>) -> Outcome {
        self.held_back.extend(object.cloned());
        Outcome::Refused(Refusal { reason: Reason::KindUnreachable, message: NOT_SENT.to_owned() })
    }

    /// Whether an object has failed only because its request was not sent.
    pub(super) fn has_held_back(&self, failure: &Failure) -> bool {
        failure.reason == Reason::KindUnreachable
            && failure.object.as_ref().is_some_and(|it| self.held_back.contains(it))
    }

    /// The same for the request that sets the class label. `None` if it was not sent.
    pub(super) async fn label<T>(&mut self, request: impl Future<Output = T>) -> Option<T> {
        self.ask(of_namespace("label"), request).await
    }

    async fn ask<T>(&mut self, key: RequestKey, request: impl Future<Output = T>) -> Option<T> {
        // Retries and edits of a class leave room, so that a new namespace does not wait for thousands of them.
        let most = self.all.count * if self.is_urgent { 3 } else { 1 };
        if let Some(queue) = lock(&self.all.queues).get_mut(&key).filter(|queue| queue.overdue >= most) {
            if queue.is_waiting.insert(self.namespace.clone()) {
                queue.waiting.push_back(self.namespace.clone());
            }
            return None;
        }
        let mut request = pin!(request);
        if let Ok(answer) = timeout(self.all.timeout(), &mut request).await {
            // The queue gets shorter faster and faster once the kind answers again.
            self.all.wake(&key, 2);
            return Some(answer);
        }
        let overdue = Overdue::begin(&self.all, key.clone());
        self.permit = None;
        let answer = request.await;
        drop(overdue);
        self.all.wake(&key, 1);
        self.permit = self.all.permit().await;
        Some(answer)
    }
}

/// Counts a request as overdue until it is dropped, also by a panic.
struct Overdue<'w>(&'w Workers, RequestKey);

impl<'w> Overdue<'w> {
    fn begin(workers: &'w Workers, key: RequestKey) -> Self {
        lock(&workers.queues).entry(key.clone()).or_default().overdue += 1;
        Self(workers, key)
    }
}

impl Drop for Overdue<'_> {
    fn drop(&mut self) {
        lock(&self.0.queues).entry(self.1.clone()).and_modify(|queue| queue.overdue -= 1);
    }
}

fn of_namespace(word: &'static str) -> RequestKey {
    (String::new(), "Namespace".to_owned(), word)
}

/// `None` for the steps without which no namespace gets anywhere.
fn key_of(step: &Step) -> Option<RequestKey> {
    match step {
        Step::HoldNamespace { .. } | Step::FreeNamespace { .. } | Step::MarkProtected { .. } => {
            Some(of_namespace(step.word()))
        }
        _ => step.object().map(|object| (object.identity.group.clone(), object.identity.kind.clone(), step.word())),
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use futures::{FutureExt, StreamExt, future::join_all, stream::FuturesUnordered};
    use nsclass_shared::{
        api::{BindingSpec, NamespaceClassBinding},
        plan::ObjectRef,
    };

    use super::*;

    fn object(kind: &str) -> ObjectRef {
        let identity = ObjectIdentity { group: String::new(), kind: kind.into(), namespace: None, name: "a".into() };
        ObjectRef { identity, version: "v1".into() }
    }

    #[tokio::test]
    async fn c36_overdue_requests_are_bounded_and_hold_back_only_their_like() {
        let (woken, enqueued) = std::sync::mpsc::channel();
        let workers = Workers::new(1, move |namespace| woken.send(namespace.to_owned()).unwrap());
        let slow = Step::Read(object("ConfigMap"));
        let unanswered = async |(name, is_urgent)| workers.next(name, is_urgent).await.send(&slow, pending()).await;
        let is_sent = async |step: &Step, is_urgent| {
            workers.next("late", is_urgent).await.send(step, async { Outcome::Done }).await == Outcome::Done
        };
        let all = [("a", false), ("b", false), ("c", true), ("d", true), ("e", true)];
        let mut all: FuturesUnordered<_> = all.map(unanswered).into_iter().collect();
        // The second of a class, and the third urgent one.
        for _ in 0..2 {
            assert_eq!(all.next().await.unwrap().word(), "KindUnreachable");
        }
        assert!(!is_sent(&slow, true).await && !is_sent(&slow, true).await);
        assert!(is_sent(&Step::Read(object("LimitRange")), false).await);
        assert!(is_sent(&Step::Delete { object: object("ConfigMap"), uid: "u".into() }, false).await);
        let mut worker = workers.next("late", true).await;
        worker.send(&slow, pending()).await;
        let failure = |kind| Failure::of(&object(kind).identity, Reason::KindUnreachable, "any words".to_owned());
        assert!(worker.has_held_back(&failure("ConfigMap")) && !worker.has_held_back(&failure("LimitRange")));
        drop(worker);
        assert_eq!(enqueued.try_iter().count(), 0);
        drop(all);
        for next in [&["b", "e"][..], &["late"], &[]] {
            assert!(is_sent(&slow, false).await, "nothing is overdue any more");
            assert_eq!(enqueued.try_iter().collect::<Vec<_>>(), next);
        }
        assert_eq!(workers.permits.available_permits(), 1);
    }

    #[tokio::test]
    async fn fault10_nothing_is_overdue_that_takes_as_long_as_the_write_of_a_binding() {
        let (workers, takes) = (Workers::new(32, |_| ()), TIMEOUT_RANGE[0] * 2);
        let binding = Arc::new(NamespaceClassBinding::new("pay", BindingSpec::default()));
        let write = async |_| {
            let answer = tokio::time::sleep(takes).map(|()| Outcome::BindingWritten(binding.clone()));
            workers.next("a", false).await.send(&Step::WriteBinding(binding.clone()), answer).await
        };
        assert_eq!(workers.timeout(), TIMEOUT_RANGE[0]);
        join_all((0..32).map(write)).await;
        assert!(workers.timeout() > takes);
    }
}

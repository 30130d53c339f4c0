//! Keeps a slow kind, such as a kind with a hanging admission webhook, from occupying all workers (class.md C36).
//!
//! A reconcile needs a **permit** to run, and there are `controller.workers` permits. A request is **overdue** if it
//! takes much longer than usual. A reconcile gives up its permit while its request is overdue, so that another
//! namespace can be reconciled.
//!
//! The number of overdue requests with the same kind and verb is limited. Further requests are **held back**: they fail
//! without being sent, and their reconciles continue with the other objects. As responses arrive, the namespaces of
//! these requests are enqueued again, oldest first.

use std::{
    collections::{HashMap, HashSet, VecDeque},
    pin::pin,
    sync::{Arc, Mutex},
    time::Duration,
};

use nsclass_reconcile::{
    namespace::Trial,
    object::{Failure, Refusal},
    request::{Outcome, Step},
};
use nsclass_shared::{identity::ObjectIdentity, mutex::lock, reason::Reason};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    time::{Instant, timeout},
};

/// The message for a request that was held back.
const NOT_SENT: &str = "not sent yet, because the same request for other namespaces is very slow";
/// The shortest and the longest time after which a request is overdue.
const TIMEOUT_RANGE: [Duration; 2] = [Duration::from_millis(400), Duration::from_secs(5)];

/// Requests with the same key share a limit.
#[derive(Clone, PartialEq, Eq, Hash)]
struct RequestKey {
    group: String,
    kind: String,
    /// Usually [`Step::word`]. Each verb has its own limit, so that slow creates do not hold back deletions.
    verb: &'static str,
}

impl RequestKey {
    /// Returns `None` for steps that are never held back, because every namespace needs them, such as writing a
    /// binding.
    fn of_step(step: &Step) -> Option<Self> {
        match step {
            Step::HoldNamespace { .. } | Step::FreeNamespace { .. } | Step::MarkProtected { .. } => {
                Some(Self::of_namespace(step.word()))
            }
            _ => step.object().map(|object| Self::of_object(&object.identity, step.word())),
        }
    }

    fn of_object(object: &ObjectIdentity, verb: &'static str) -> Self {
        Self { group: object.group.clone(), kind: object.kind.clone(), verb }
    }

    fn of_namespace(verb: &'static str) -> Self {
        Self { group: String::new(), kind: "Namespace".to_owned(), verb }
    }
}

/// The overdue and held-back requests with one key.
#[derive(Default)]
struct Queue {
    /// The number of requests that are overdue now.
    overdue: usize,
    /// The namespaces whose requests were held back, oldest first.
    waiting: VecDeque<String>,
    /// The same namespaces as a set, to keep duplicates out of `waiting`.
    is_waiting: HashSet<String>,
}

impl Queue {
    fn add_waiting(&mut self, namespace: &str) {
        let is_new = self.is_waiting.insert(namespace.to_owned());
        if is_new {
            self.waiting.push_back(namespace.to_owned());
        }
    }
}

/// The permits of all reconciles.
pub(super) struct Workers {
    /// The number of permits, and also the normal limit of overdue requests per key.
    count: usize,
    permits: Arc<Semaphore>,
    queues: Mutex<HashMap<RequestKey, Queue>>,
    /// Adds a namespace to the work queue of the controller.
    enqueue: Box<dyn Fn(&str) + Send + Sync>,
    /// The moving average of the time to write a binding. If this time is long, the whole API server is slow, and more
    /// requests at the same time would only make it slower.
    usual_latency: Mutex<Duration>,
}

impl Workers {
    pub(super) fn new(count: usize, enqueue: impl Fn(&str) + Send + Sync + 'static) -> Arc<Self> {
        let permits = Arc::new(Semaphore::new(count));
        Arc::new(Self {
            count,
            permits,
            queues: Mutex::default(),
            enqueue: Box::new(enqueue),
            usual_latency: Mutex::default(),
        })
    }

    /// Waits for a permit. `is_urgent` is set for a change of a single namespace.
    pub(super) async fn next(self: &Arc<Self>, namespace: &str, is_urgent: bool) -> Worker {
        Worker {
            pool: self.clone(),
            permit: self.permit().await,
            namespace: namespace.to_owned(),
            is_urgent,
            held_back: Vec::new(),
        }
    }

    async fn permit(&self) -> Option<OwnedSemaphorePermit> {
        self.permits.clone().acquire_owned().await.ok()
    }

    /// Enqueues up to `at_most` of the namespaces that have waited longest, unless too many requests are still overdue.
    fn wake(&self, key: &RequestKey, at_most: usize) {
        let mut queues = lock(&self.queues);
        let Some(queue) = queues.get_mut(key) else { return };
        if queue.overdue >= self.count {
            return;
        }

        let woken = at_most.min(queue.waiting.len());
        for namespace in queue.waiting.drain(..woken) {
            queue.is_waiting.remove(&namespace);
            (self.enqueue)(&namespace);
        }
    }

    /// The time after which a request is overdue.
    fn timeout(&self) -> Duration {
        let [shortest, longest] = TIMEOUT_RANGE;
        (*lock(&self.usual_latency) * 2).clamp(shortest, longest)
    }

    /// Adds the time since `start` to the moving average.
    fn record_latency(&self, start: Instant) {
        let mut average = lock(&self.usual_latency);
        *average = (*average * 7 + start.elapsed()) / 8;
    }
}

/// Holds the permit of one reconcile, and sends its requests.
pub(super) struct Worker {
    pool: Arc<Workers>,
    /// `None` while a request is overdue.
    permit: Option<OwnedSemaphorePermit>,
    namespace: String,
    is_urgent: bool,
    /// The objects for which a request was held back.
    held_back: Vec<ObjectIdentity>,
}

impl Worker {
    /// Sends `request`, which executes `step`. If the request is held back, the outcome is a refusal.
    pub(super) async fn send(&mut self, step: &Step, request: impl Future<Output = Outcome>) -> Outcome {
        let Some(key) = RequestKey::of_step(step) else {
            let start = Instant::now();
            let outcome = request.await;
            if matches!(outcome, Outcome::BindingWritten(_)) {
                self.pool.record_latency(start);
            }
            return outcome;
        };
        match self.send_within_limit(key, request).await {
            Some(outcome) => outcome,
            None => self.hold_back(step.object().map(|object| &object.identity)),
        }
    }

    /// Like [`Self::send`], for the dry run of a role binding.
    pub(super) async fn trial(&mut self, object: &ObjectIdentity, request: impl Future<Output = Trial>) -> Trial {
        let key = RequestKey::of_object(object, "trial");
        match self.send_within_limit(key, request).await {
            Some(trial) => trial,
            None => self.hold_back(Some(object)).into(),
        }
    }

    /// Sends the request that sets the class label. Returns `None` if the request is held back.
    pub(super) async fn label<T>(&mut self, request: impl Future<Output = T>) -> Option<T> {
        self.send_within_limit(RequestKey::of_namespace("label"), request).await
    }

    /// Remembers that the request for `object` was held back, and returns the refusal.
    fn hold_back(&mut self, object: Option<&ObjectIdentity>) -> Outcome {
        if let Some(object) = object {
            self.held_back.push(object.clone());
        }
        Outcome::Refused(Refusal { reason: Reason::KindUnreachable, message: NOT_SENT.to_owned() })
    }

    /// Whether an object has failed only because its request was held back.
    pub(super) fn has_held_back(&self, failure: &Failure) -> bool {
        failure.reason == Reason::KindUnreachable
            && failure.object.as_ref().is_some_and(|object| self.held_back.contains(object))
    }

    /// Returns the response, or `None` without sending the request if too many requests with this key are overdue.
    async fn send_within_limit<T>(&mut self, key: RequestKey, request: impl Future<Output = T>) -> Option<T> {
        // Urgent reconciles have a higher limit, so that a new namespace does not wait behind thousands of namespaces
        // that were enqueued by retries or by an edit of their class.
        let limit = if self.is_urgent { self.pool.count * 3 } else { self.pool.count };
        if let Some(queue) = lock(&self.pool.queues).get_mut(&key)
            && queue.overdue >= limit
        {
            queue.add_waiting(&self.namespace);
            return None;
        }

        let mut request = pin!(request);
        if let Ok(response) = timeout(self.pool.timeout(), &mut request).await {
            // Each timely response wakes two namespaces, so the queue empties quickly once the kind has recovered.
            self.pool.wake(&key, 2);
            return Some(response);
        }

        // The request is overdue. Keep waiting for the response, but without the permit.
        let overdue = Overdue::begin(&self.pool, key.clone());
        self.permit = None;
        let response = request.await;
        drop(overdue);

        self.pool.wake(&key, 1);
        self.permit = self.pool.permit().await;
        Some(response)
    }
}

/// Counts a request as overdue until this guard is dropped, also by a panic.
struct Overdue<'w> {
    workers: &'w Workers,
    key: RequestKey,
}

impl<'w> Overdue<'w> {
    fn begin(workers: &'w Workers, key: RequestKey) -> Self {
        lock(&workers.queues).entry(key.clone()).or_default().overdue += 1;
        Self { workers, key }
    }
}

impl Drop for Overdue<'_> {
    fn drop(&mut self) {
        if let Some(queue) = lock(&self.workers.queues).get_mut(&self.key) {
            queue.overdue -= 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use futures::{FutureExt, StreamExt, future::join_all, stream::FuturesUnordered};
    use nsclass_reconcile::object::ObjectRef;
    use nsclass_shared::api::{BindingSpec, NamespaceClassBinding};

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
        let workers = Workers::new(32, |_| ());
        let takes = TIMEOUT_RANGE[0] * 2;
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

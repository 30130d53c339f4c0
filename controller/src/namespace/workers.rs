//! Keeps a slow kind from occupying all workers (class.md C36).
//!
//! A reconcile needs one of `controller.workers` places. If the answer to one of its requests is overdue, it gives its
//! place to another namespace, and takes a place again when the answer has come. Only so many requests of the same sort
//! can be overdue. Further ones are not sent, so their reconciles continue with the other items. These namespaces are
//! enqueued again in their order as answers come.

use std::{
    collections::{HashMap, HashSet, VecDeque},
    pin::pin,
    sync::{Arc, Mutex},
    time::Duration,
};

use nsclass_shared::{
    mutex::lock,
    plan::{Outcome, Refusal, Step},
    reason::Reason,
};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    time::{Instant, timeout},
};

use crate::api::api_errors::NOT_SENT;

/// The shortest and the longest time after which an answer is overdue.
const PATIENCE: [Duration; 2] = [Duration::from_millis(400), Duration::from_secs(5)];

/// Group, kind and [word](Step::word) of a request. A webhook that delays creates must not hold back deletions.
type Sort = (String, String, &'static str);

/// The requests of one sort.
#[derive(Default)]
struct Line {
    overdue: usize,
    /// The namespaces whose requests were not sent, each once.
    waiting: VecDeque<String>,
    is_waiting: HashSet<String>,
}

/// The places of all reconciles.
pub(super) struct Workers {
    count: usize,
    places: Arc<Semaphore>,
    lines: Mutex<HashMap<Sort, Line>>,
    enqueue: Box<dyn Fn(&str) + Send + Sync>,
    /// The moving average of the time to write a binding. If that is long too, the whole API server is slow, and more
    /// requests at the same time would only make it slower.
    usual: Mutex<Duration>,
}

impl Workers {
    pub(super) fn new(count: usize, enqueue: impl Fn(&str) + Send + Sync + 'static) -> Arc<Self> {
        let places = Arc::new(Semaphore::new(count));
        Arc::new(Self { count, places, lines: Mutex::default(), enqueue: Box::new(enqueue), usual: Mutex::default() })
    }

    /// Waits for a place. `is_urgent` is set for a change of a single namespace.
    pub(super) async fn next(self: &Arc<Self>, namespace: &str, is_urgent: bool) -> Worker {
        Worker { all: self.clone(), place: self.place().await, namespace: namespace.to_owned(), is_urgent }
    }

    async fn place(&self) -> Option<OwnedSemaphorePermit> {
        self.places.clone().acquire_owned().await.ok()
    }

    /// Enqueues the namespaces that have waited longest, if there is room for their requests.
    fn wake(&self, sort: &Sort, most: usize) {
        let mut lines = lock(&self.lines);
        let Some(line) = lines.get_mut(sort).filter(|line| line.overdue < self.count) else { return };
        for namespace in line.waiting.drain(..most.min(line.waiting.len())) {
            line.is_waiting.remove(&namespace);
            (self.enqueue)(&namespace);
        }
    }

    fn patience(&self) -> Duration {
        (*lock(&self.usual) * 2).clamp(PATIENCE[0], PATIENCE[1])
    }
}

/// The place of one reconcile.
pub(super) struct Worker {
    all: Arc<Workers>,
    place: Option<OwnedSemaphorePermit>,
    namespace: String,
    is_urgent: bool,
}

impl Worker {
    /// Waits for `request`, which executes `step`. It is dropped unsent if too many like it are overdue.
    pub(super) async fn send(&mut self, step: &Step, request: impl Future<Output = Outcome>) -> Outcome {
        let Some(sort) = sort(step) else {
            let (start, outcome) = (Instant::now(), request.await);
            if matches!(outcome, Outcome::BindingWritten(_)) {
                let mut usual = lock(&self.all.usual);
                *usual = (*usual * 7 + start.elapsed()) / 8;
            }
            return outcome;
        };
        let not_sent = || Outcome::Refused(Refusal { reason: Reason::KindUnreachable, message: NOT_SENT.to_owned() });
        self.ask(sort, request).await.unwrap_or_else(not_sent)
    }

    /// The same for the request that sets the class label. Nothing if it was not sent.
    pub(super) async fn label<T>(&mut self, request: impl Future<Output = T>) -> Option<T> {
        self.ask(of_namespace("label"), request).await
    }

    async fn ask<T>(&mut self, sort: Sort, request: impl Future<Output = T>) -> Option<T> {
        // Retries and edits of a class leave room, so that a new namespace does not wait for thousands of them.
        let most = self.all.count * if self.is_urgent { 3 } else { 1 };
        if let Some(line) = lock(&self.all.lines).get_mut(&sort).filter(|line| line.overdue >= most) {
            if line.is_waiting.insert(self.namespace.clone()) {
                line.waiting.push_back(self.namespace.clone());
            }
            return None;
        }
        let mut request = pin!(request);
        if let Ok(answer) = timeout(self.all.patience(), &mut request).await {
            // The line gets shorter faster and faster once the kind answers again.
            self.all.wake(&sort, 2);
            return Some(answer);
        }
        let overdue = Overdue::begin(&self.all, sort.clone());
        self.place = None;
        let answer = request.await;
        drop(overdue);
        self.all.wake(&sort, 1);
        self.place = self.all.place().await;
        Some(answer)
    }
}

/// Counts a request as overdue until it is dropped, also by a panic.
struct Overdue<'w>(&'w Workers, Sort);

impl<'w> Overdue<'w> {
    fn begin(workers: &'w Workers, sort: Sort) -> Self {
        lock(&workers.lines).entry(sort.clone()).or_default().overdue += 1;
        Self(workers, sort)
    }
}

impl Drop for Overdue<'_> {
    fn drop(&mut self) {
        lock(&self.0.lines).entry(self.1.clone()).and_modify(|line| line.overdue -= 1);
    }
}

fn of_namespace(word: &'static str) -> Sort {
    (String::new(), "Namespace".to_owned(), word)
}

/// Nothing for the steps without which no namespace gets anywhere.
fn sort(step: &Step) -> Option<Sort> {
    match step {
        Step::AskPace { .. } | Step::WriteBinding(_) | Step::RecordSuccess(_) | Step::DeleteBinding(_) => None,
        Step::HoldNamespace { .. } | Step::FreeNamespace { .. } | Step::MarkProtected { .. } => {
            Some(of_namespace(step.word()))
        }
        Step::Read(object)
        | Step::Inspect { object, .. }
        | Step::Apply { object, .. }
        | Step::Replace { object, .. }
        | Step::Revoke { object, .. }
        | Step::Delete { object, .. }
        | Step::Disown { object, .. } => {
            Some((object.identity.group.clone(), object.identity.kind.clone(), step.word()))
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use futures::{FutureExt, StreamExt, future::join_all, stream::FuturesUnordered};
    use nsclass_shared::{
        api::{BindingSpec, NamespaceClassBinding},
        identity::ObjectIdentity,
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
        assert_eq!(enqueued.try_iter().count(), 0);
        drop(all);
        for next in [&["b", "e"][..], &["late"], &[]] {
            assert!(is_sent(&slow, false).await, "nothing is overdue any more");
            assert_eq!(enqueued.try_iter().collect::<Vec<_>>(), next);
        }
        assert_eq!(workers.places.available_permits(), 1);
    }

    #[tokio::test]
    async fn fault10_nothing_is_overdue_that_takes_as_long_as_the_write_of_a_binding() {
        let (workers, takes) = (Workers::new(32, |_| ()), PATIENCE[0] * 2);
        let binding = Arc::new(NamespaceClassBinding::new("pay", BindingSpec::default()));
        let write = async |_| {
            let answer = tokio::time::sleep(takes).map(|()| Outcome::BindingWritten(binding.clone()));
            workers.next("a", false).await.send(&Step::WriteBinding(binding.clone()), answer).await
        };
        assert_eq!(workers.patience(), PATIENCE[0]);
        join_all((0..32).map(write)).await;
        assert!(workers.patience() > takes);
    }
}

//! The task that keeps the scope up to date. It feeds the watch of namespaces and changes of the rule into the
//! [`Index`], publishes a snapshot after each batch of events, and then notifies subscribers.

use std::{sync::Arc, time::Duration};

use futures::{StreamExt, pin_mut};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, Client,
    runtime::{
        WatchStreamExt,
        watcher::{self, Event},
    },
};
use nsclass_shared::{
    class::render::{exception, overrides},
    names::{
        ALLOW_REMOVALS_ANNOTATION, FINALIZER, GUARDED_PREFIX, INHERITED_ANNOTATION, NAMESPACE_METADATA_ANNOTATION,
        SELECTED_ANNOTATION, SUSPEND_ANNOTATION,
    },
    scope::{Change, Direction, Index, ScopeRule, WatchedNamespace},
};
use prometheus::{IntCounter, Registry};
use tokio::{
    sync::watch,
    time::{MissedTickBehavior, interval},
};
use tokio_util::sync::CancellationToken;

use super::{Leads, Scope, contact::Contact, metrics::ScopeMetrics, subscribers::Subscribers};
use crate::{FailureLog, Latch, ScopeHandle, Timeline, watch_cluster};

/// The duration of a watch request for namespaces, in seconds. In a quiet cluster, this is the longest time without a
/// response.
const WATCH_SECONDS: u32 = 30;
/// The most events in one snapshot.
const BATCH: usize = 1024;
/// How often to check for slow subscribers.
const SLOW_CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// The longest value of a short annotation, in bytes. Valid values fit: `true`, times, hashes and names of classes.
const LONGEST_SHORT_VALUE: usize = 64;
/// The short annotations that the operator reads.
const SHORT_ANNOTATIONS: [&str; 4] =
    [SUSPEND_ANNOTATION, ALLOW_REMOVALS_ANNOTATION, NAMESPACE_METADATA_ANNOTATION, SELECTED_ANNOTATION];

/// The only task that writes the scope.
pub struct ScopeTask {
    scope: Scope,
    index: Index,
    watch_errors: IntCounter,
    log: FailureLog,
}

impl Scope {
    /// Creates a scope and its task. `leads` is `None` in a process without leader election, such as the webhook.
    ///
    /// # Errors
    /// When the registry already has the metrics.
    pub fn new(rule: ScopeRule, leads: Option<Leads>, registry: &Registry) -> prometheus::Result<(Self, ScopeTask)> {
        let index = Index::new(rule.clone());
        let scope = Self {
            handle: ScopeHandle::new(index.snapshot()),
            contact: Contact::default(),
            subscribers: Arc::new(Subscribers::new(leads, registry)?),
            rules: watch::Sender::new(rule),
            seeded: Latch::default(),
            timeline: Timeline::of::<Namespace>(),
        };

        let metrics = ScopeMetrics::new(scope.clone())?;
        let watch_errors = metrics.watch_errors.clone();
        registry.register(Box::new(metrics))?;

        let task = ScopeTask::new(scope.clone(), index, watch_errors);
        Ok((scope, task))
    }
}

impl ScopeTask {
    pub(super) fn new(scope: Scope, index: Index, watch_errors: IntCounter) -> Self {
        Self { scope, index, watch_errors, log: FailureLog::default() }
    }

    /// Watches namespaces until shutdown. If the watch fails, it is restarted, and the last snapshot stays in use.
    ///
    /// # Errors
    /// When the cluster has gone back in time, as after a restore of etcd, or when the watch ends, which it never
    /// should.
    pub async fn run(mut self, client: Client, shutdown: CancellationToken) -> anyhow::Result<()> {
        let restore_check = self.scope.timeline.clone().follow(client.clone(), shutdown.clone());
        let api = Api::<WatchedNamespace>::all(self.scope.contact.wrap_client(client));
        let events = watch_cluster(api, watcher::Config::default().timeout(WATCH_SECONDS));
        let events = events.modify(trim_metadata).ready_chunks(BATCH);
        pin_mut!(events, restore_check);

        let mut rules = self.scope.rules.subscribe();
        let mut slow_check = interval(SLOW_CHECK_INTERVAL);
        slow_check.set_missed_tick_behavior(MissedTickBehavior::Delay);

        loop {
            tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                // invariant: `scope` holds the sender, so this never fails.
                _ = rules.changed() => {
                    let rule = rules.borrow_and_update().clone();
                    let (entering, leaving) = self.set_rule(rule.clone());
                    tracing::info!(%rule, entering, leaving, "using a new scope");
                }
                ended = &mut restore_check => return ended,
                _ = slow_check.tick() => self.scope.subscribers.warn_if_slow(),
                events = events.next() => match events {
                    Some(events) => self.process_batch(events),
                    None => anyhow::bail!("the watch of namespaces ended"),
                },
            }
        }
    }

    /// Applies a new rule. Returns how many namespaces enter the scope, and how many leave it.
    fn set_rule(&mut self, rule: ScopeRule) -> (usize, usize) {
        let is_changed = self.index.set_rule(rule);
        let changes = if is_changed { self.publish() } else { Vec::new() };
        let count = |direction| changes.iter().filter(|change| change.direction == Some(direction)).count();
        (count(Direction::Entered), count(Direction::Left))
    }

    /// Processes a batch of events: updates the index, publishes a snapshot, and then notifies subscribers.
    fn process_batch(&mut self, batch: Vec<watcher::Result<Event<WatchedNamespace>>>) {
        for event in batch {
            self.scope.contact.note(&event);
            match event {
                Ok(event) => {
                    self.scope.timeline.note(&event);
                    self.update_index(event);
                }
                Err(error) => {
                    self.watch_errors.inc();
                    if self.log.is_news(&error) {
                        tracing::warn!(%error, "the watch of namespaces failed; restarting it");
                    }
                }
            }
        }

        self.publish();
        if self.index.snapshot().is_seeded() {
            self.scope.seeded.set();
        }
    }

    fn update_index(&mut self, event: Event<WatchedNamespace>) {
        match event {
            Event::Apply(namespace) => self.index.apply(namespace),
            Event::Delete(namespace) => self.index.delete(&namespace),
            Event::Init => self.index.relist_begins(),
            Event::InitApply(namespace) => self.index.relist_holds(namespace),
            Event::InitDone => self.index.relist_done(),
        }
    }

    /// If the index has changed, publishes a snapshot and then notifies subscribers. Returns the changes.
    fn publish(&mut self) -> Vec<Change> {
        let Some(published) = self.index.publish(Timestamp::now()) else { return Vec::new() };
        self.scope.handle.publish(published.snapshot);
        self.scope.subscribers.notify(&published.changes);
        published.changes
    }
}

/// Removes metadata that is not needed here, because tenants can add hundreds of kilobytes of it. If a template uses an
/// annotation, the namespace is read again for rendering.
fn trim_metadata(namespace: &mut WatchedNamespace) {
    let metadata = &mut namespace.metadata;
    if let Some(annotations) = &mut metadata.annotations {
        annotations.retain(|key, value| is_needed_annotation(key, value));
        for (key, value) in annotations {
            // The search for mistaken keys compares only values that fit into a label.
            if key.starts_with(GUARDED_PREFIX) && value.len() > LONGEST_SHORT_VALUE {
                *value = "…".into();
            }
        }
    }
    if let Some(finalizers) = &mut metadata.finalizers {
        finalizers.retain(|finalizer| finalizer == FINALIZER);
    }
    metadata.owner_references = None;
}

/// Whether the snapshot must keep this annotation of a namespace.
fn is_needed_annotation(key: &str, value: &str) -> bool {
    // Tenants cannot set guarded keys. They are kept to find mistakes, such as a misspelled key.
    if key.starts_with(GUARDED_PREFIX) {
        return true;
    }
    // These annotations are kept at any length. Dropping a long list of exceptions would end the exceptions.
    if exception::resembles_key(key) || key == INHERITED_ANNOTATION || overrides::object_of(key).is_some() {
        return true;
    }
    SHORT_ANNOTATIONS.contains(&key) && value.len() <= LONGEST_SHORT_VALUE
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use prometheus::Registry;

    use super::*;
    use crate::testing::seen;
    use nsclass_shared::scope::{Pick, Verdict};

    fn namespace(name: &str, uid: &str, revision: u64) -> WatchedNamespace {
        seen(name, uid, revision, &BTreeMap::new())
    }

    fn broken() -> watcher::Result<Event<WatchedNamespace>> {
        Err(watcher::Error::NoResourceVersion)
    }

    fn parts() -> (Scope, ScopeTask) {
        let rule = ScopeRule::new("own", Pick::Named(["a".to_owned(), "b".to_owned()].into()));
        Scope::new(rule, None, &Registry::new()).unwrap()
    }

    #[tokio::test]
    async fn s20_the_snapshot_is_published_before_subscribers_are_notified() {
        let (scope, mut task) = parts();
        let changes = scope.subscribe("test");
        task.process_batch(vec![Ok(Event::Init), Ok(Event::InitApply(namespace("a", "1", 1)))]);
        assert_eq!((changes.backlog(), scope.handle().verdict("a")), (0, Verdict::Unknown));
        task.process_batch(vec![Ok(Event::InitDone)]);
        let change = changes.next().await;
        assert!(scope.handle().load().epoch() >= change.epoch);
        assert_eq!((&*change.namespace, change.direction), ("a", Some(Direction::Appeared)));
        assert!(scope.seeded().is_set());
    }

    #[tokio::test]
    async fn fault09_an_incomplete_list_publishes_nothing_and_the_next_complete_one_has_all_changes() {
        let (scope, mut task) = parts();
        let changes = scope.subscribe("test");
        task.process_batch(vec![Ok(Event::Init), Ok(Event::InitApply(namespace("a", "1", 1))), broken()]);
        assert!(!scope.handle().load().is_seeded() && !scope.seeded().is_set());
        assert_eq!(scope.handle().verdict("a"), Verdict::Unknown);
        let both = [Event::InitApply(namespace("a", "1", 1)), Event::InitApply(namespace("b", "2", 2))];
        let list = std::iter::once(Event::Init).chain(both).chain([Event::InitDone]).map(Ok).collect();
        task.process_batch(list);
        assert_eq!((changes.backlog(), scope.handle().load().epoch()), (2, 1));
        while changes.backlog() > 0 {
            changes.next().await;
        }
        // 410 Gone: the list begins again, and fails after the first namespace.
        task.process_batch(vec![broken(), Ok(Event::Init), Ok(Event::InitApply(namespace("a", "1", 1))), broken()]);
        assert_eq!((changes.backlog(), scope.handle().load().epoch()), (0, 1));
        assert_eq!(scope.handle().verdict("b"), Verdict::InScope);
        // The next list is complete: `b` no longer exists, and `a` was deleted and recreated.
        let list = vec![Ok(Event::Init), Ok(Event::InitApply(namespace("a", "3", 5))), Ok(Event::InitDone)];
        task.process_batch(list);
        assert_eq!(changes.backlog(), 2, "both are told, also the one that is gone");
        assert_eq!(scope.handle().verdict("b"), Verdict::Unknown);
        assert_eq!(scope.handle().load().entry("a").map(|entry| entry.uid().to_owned()), Some("3".to_owned()));
        assert_eq!(task.watch_errors.get(), 3);
    }

    #[tokio::test]
    async fn s36_a_new_rule_counts_the_namespaces_that_enter_and_leave() {
        let (_scope, mut task) = parts();
        let all = ["a", "b", "c"].map(|name| Event::InitApply(namespace(name, name, 1)));
        task.process_batch([Event::Init].into_iter().chain(all).chain([Event::InitDone]).map(Ok).collect());
        let only_c = ScopeRule::new("own", Pick::Named(["c".to_owned()].into()));
        assert_eq!([task.set_rule(only_c.clone()), task.set_rule(only_c)], [(1, 2), (0, 0)]);
    }

    #[tokio::test]
    async fn s10_a_new_rule_does_not_change_the_operators_namespace() {
        let (scope, _task) = parts();
        scope.set_rule(&ScopeRule::new("elsewhere", Pick::Every));
        assert_eq!(*scope.rules.borrow(), ScopeRule::new("own", Pick::Every));
    }
}

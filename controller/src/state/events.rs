//! Writes Kubernetes events about created, deleted, refused and repaired objects, on the namespace and on its class
//! (class.md C38).
//!
//! A reconcile queues at most one event and never waits: [`Events::record_reconcile`] drops it if the queue is full.
//! One task writes the events with a pause after each. kube's recorder combines repeated events into a series, so a
//! class gets each reason at most once a minute. Warnings are written before other events. While many namespaces are
//! queued, other events are written more slowly, and none only says that objects were created. Events that cannot be
//! written are counted and dropped. Tenants cannot read these events, and get their own in their namespace.

use std::{collections::HashMap, sync::Mutex, time::Duration};

use k8s_openapi::api::core::v1::ObjectReference;
use kube::{
    Client, ResourceExt,
    runtime::events::{Event, EventType, Recorder, Reporter},
};
use nsclass_reconcile::namespace::{Intent, Report};
use nsclass_runtime::ScopeHandle;
use nsclass_shared::{
    identity::{ObjectIdentity, rank::Rank},
    mutex::lock,
    names,
    reason::Reason,
    scope::Verdict,
    text::{first_few, with_remedy},
};
use prometheus::IntCounterVec;
use tokio::{
    sync::mpsc::{Receiver, Sender, channel},
    time::Instant,
};
use tokio_util::sync::CancellationToken;

/// The capacity of the queue of warnings, and of the queue of other events.
const QUEUE_CAPACITY: usize = 256;
/// The capacity of the queue for tenants. It is larger, because they have no other way to learn of a failure.
const TENANT_QUEUE_CAPACITY: usize = 10_000;
/// The pause after each event, so that events do not slow down reconciles.
const PAUSE: Duration = Duration::from_millis(100);
/// The pause after an event that is not a warning while [`MANY_NAMESPACES`] are queued. Most of their events are
/// dropped anyway.
const PAUSE_AMID_MANY: Duration = Duration::from_secs(1);
/// The number of queued namespaces from which on events are written more slowly.
const MANY_NAMESPACES: usize = 100;
/// The shortest time between two events with the same reason on a class. A repetition only raises the count of the
/// first.
const CLASS_PAUSE: Duration = Duration::from_mins(1);
/// The maximum length of a note. The API server accepts 1,024 bytes.
const LONGEST_NOTE: usize = 1000;

/// An event in the queue.
#[derive(Debug)]
struct Pending {
    about: ObjectReference,
    class: Option<ObjectReference>,
    summary: Summary,
}

/// The content of an event.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Summary {
    reason: String,
    action: &'static str,
    is_warning: bool,
    note: String,
}

/// The queues of events.
#[derive(Debug)]
pub struct Events {
    warnings: Sender<Pending>,
    tenants: Sender<Pending>,
    others: Sender<Pending>,
    waiting: Mutex<Option<Receivers>>,
    scope: ScopeHandle,
    /// Counts events by result.
    counts: IntCounterVec,
}

/// The receiving ends of the queues.
#[derive(Debug)]
struct Receivers {
    warnings: Receiver<Pending>,
    tenants: Receiver<Pending>,
    others: Receiver<Pending>,
}

impl Receivers {
    /// The next event to write, or `None` after the senders were dropped.
    async fn next(&mut self) -> Option<Pending> {
        tokio::select! {
            biased;
            Some(pending) = self.warnings.recv() => Some(pending),
            Some(pending) = self.tenants.recv() => Some(pending),
            pending = self.others.recv() => pending,
        }
    }
}

impl Events {
    /// Creates empty queues.
    pub(crate) fn new(scope: ScopeHandle, counts: IntCounterVec) -> Self {
        let (warnings, warning_receiver) = channel(QUEUE_CAPACITY);
        let (others, other_receiver) = channel(QUEUE_CAPACITY);
        let (tenants, tenant_receiver) = channel(TENANT_QUEUE_CAPACITY);
        let waiting = Mutex::new(Some(Receivers {
            warnings: warning_receiver,
            tenants: tenant_receiver,
            others: other_receiver,
        }));
        Self { warnings, tenants, others, waiting, scope, counts }
    }

    /// Queues the event of a reconcile, if it has one. Never waits. `class` is the name and UID of the class that the
    /// namespace has. `reason_before` is the reason of the binding's `Ready` condition before the reconcile, and
    /// `depth` the number of queued namespaces.
    pub(crate) fn record_reconcile(
        &self,
        namespace: &str,
        class: Option<(&str, Option<String>)>,
        intent: &Intent,
        report: &Report,
        reason_before: Option<&str>,
        depth: usize,
    ) {
        let Some(summary) = managed_elsewhere(intent).or_else(|| summary(report, reason_before)) else { return };
        if is_routine(&summary, report, depth) {
            return self.count("dropped");
        }
        let version = format!("{}/{}", names::GROUP, names::VERSION);
        let class = class.map(|(name, uid)| reference(&version, "NamespaceClass", name, uid));
        self.enqueue(Pending { about: self.about(namespace), class, summary });
    }

    /// Queues a warning about a namespace. Never waits.
    pub(crate) fn warn_of_namespace(&self, namespace: &str, reason: &str, note: &str) {
        self.record(self.about(namespace), reason, true, note.to_owned());
    }

    /// Queues an event in the namespace itself. These keep their order. Never waits.
    pub(crate) fn tell_tenants(&self, namespace: &str, reason: Reason, note: String) {
        let about = ObjectReference { namespace: Some(namespace.to_owned()), ..self.about(namespace) };
        let summary = summary_of(reason.as_str(), "Reconcile", reason != Reason::BindingRecorded, note);
        if self.tenants.try_send(Pending { about, class: None, summary }).is_err() {
            self.count("dropped");
        }
    }

    fn about(&self, namespace: &str) -> ObjectReference {
        let uid = self.scope.load().namespace(namespace).and_then(|namespace| namespace.uid());
        reference("v1", "Namespace", namespace, uid)
    }

    /// Queues an event about any object. Never waits.
    pub(crate) fn record(&self, about: ObjectReference, reason: &str, is_warning: bool, note: String) {
        self.enqueue(Pending { about, class: None, summary: summary_of(reason, "Reconcile", is_warning, note) });
    }

    fn enqueue(&self, pending: Pending) {
        let queue = if pending.summary.is_warning { &self.warnings } else { &self.others };
        if queue.try_send(pending).is_err() {
            self.count("dropped");
        }
    }

    /// Writes queued events until shutdown. `waiting_namespaces` returns how many namespaces are queued.
    ///
    /// # Errors
    /// Another task already writes events.
    pub(crate) async fn write(
        &self,
        client: Client,
        instance: String,
        waiting_namespaces: impl Fn() -> usize + Send + Sync,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let receivers = lock(&self.waiting).take();
        let mut waiting = receivers.ok_or_else(|| anyhow::anyhow!("another task writes events already"))?;

        let reporter = Reporter { controller: names::REPORTING_CONTROLLER.to_owned(), instance: Some(instance) };
        let new_recorder = || Recorder::new(client.clone(), reporter.clone());
        let class_recorder = new_recorder();
        let mut last_class_events = LastEvents::default();
        // A recorder ignores the text when it combines events, and keeps that of the first.
        let mut recorders_by_note: HashMap<String, Recorder> = HashMap::new();

        loop {
            let pending = tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                pending = waiting.next() => pending,
            };
            let Some(Pending { about, class, summary }) = pending else { return Ok(()) };

            if recorders_by_note.len() >= QUEUE_CAPACITY {
                recorders_by_note.clear();
            }
            let recorder = recorders_by_note.entry(summary.note.clone()).or_insert_with(new_recorder);
            self.publish(recorder, &summary, &about, class.as_ref()).await;

            if let Some(class) = &class {
                let is_due = last_class_events.record_if_due(class, &summary.reason, Instant::now());
                if is_due {
                    // The recorder combines these into one event per reason for all namespaces of the class.
                    self.publish(&class_recorder, &for_class(&summary, &about), class, None).await;
                }
            }

            tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                () = tokio::time::sleep(pause(summary.is_warning, waiting_namespaces())) => {}
            }
        }
    }

    async fn publish(
        &self,
        recorder: &Recorder,
        summary: &Summary,
        about: &ObjectReference,
        related: Option<&ObjectReference>,
    ) {
        if self.is_out_of_scope(about) {
            self.count("dropped");
            return;
        }

        let event = Event {
            type_: if summary.is_warning { EventType::Warning } else { EventType::Normal },
            reason: summary.reason.clone(),
            note: Some(summary.note.clone()),
            action: summary.action.into(),
            secondary: related.cloned(),
        };

        let written = recorder.publish(&event, about).await;
        if let Err(error) = &written {
            tracing::debug!(about = about.name, reason = summary.reason, %error, "could not write an event");
        }
        self.count(if written.is_ok() { "written" } else { "failed" });
    }

    /// Whether the event is for tenants, or about one of our own objects, in a namespace that is no longer in scope.
    /// Nothing is written there.
    fn is_out_of_scope(&self, about: &ObjectReference) -> bool {
        let is_of_ours =
            about.api_version.as_deref().is_some_and(|version| version.split('/').next() == Some(names::GROUP));
        if !is_of_ours && about.kind.as_deref() != Some("Namespace") {
            return false;
        }
        about.namespace.as_deref().is_some_and(|namespace| self.scope.verdict(namespace) != Verdict::InScope)
    }

    fn count(&self, result: &str) {
        self.counts.with_label_values(&[result]).inc();
    }
}

/// When each class, by name and UID, last got an event with each reason.
#[derive(Default)]
struct LastEvents(HashMap<[Option<String>; 3], Instant>);

impl LastEvents {
    /// Returns whether the class may get an event with this reason now. If so, records the time.
    fn record_if_due(&mut self, class: &ObjectReference, reason: &str, now: Instant) -> bool {
        self.0.retain(|_, at| now < *at + CLASS_PAUSE);
        let key = [class.name.clone(), class.uid.clone(), Some(reason.to_owned())];
        let count_before = self.0.len();
        self.0.entry(key).or_insert(now);
        self.0.len() > count_before
    }
}

/// Whether the event only says that one of very many namespaces got its objects, which its binding says too.
fn is_routine(summary: &Summary, report: &Report, depth: usize) -> bool {
    depth >= MANY_NAMESPACES && !summary.is_warning && report.deleted.is_empty()
}

/// The pause after an event while `depth` namespaces are queued.
fn pause(is_warning: bool, depth: usize) -> Duration {
    if is_warning || depth < MANY_NAMESPACES { PAUSE } else { PAUSE_AMID_MANY }
}

/// The event if another instance manages the namespace (scope.md S35).
fn managed_elsewhere(intent: &Intent) -> Option<Summary> {
    let Intent::OtherInstance(other) = intent else { return None };
    let cause = format!("instance {other} manages this namespace, so it is skipped");
    let note = with_remedy(&cause, Reason::OtherInstance.remedy());
    Some(summary_of(Reason::OtherInstance.as_str(), "Reconcile", true, note))
}

/// The most important event of a reconcile: first failures, then repairs, then created and deleted objects. A failure
/// that the binding already reports gets no new event, also after a restart.
/// Every event says what was deleted, and names all grants among that.
fn summary(report: &Report, reason_before: Option<&str>) -> Option<Summary> {
    let repairs: Vec<_> = report.repairs.iter().filter(|repair| repair.done).collect();
    let (grants, others): (Vec<_>, Vec<_>) =
        report.deleted.iter().partition(|object| Rank::of(&object.group, &object.kind) == Rank::Grant);
    let mut gone: Vec<String> = grants.into_iter().map(ObjectIdentity::readable).collect();
    if !others.is_empty() {
        gone.push(named(others));
    }
    let gone = gone.join(", ");

    // Deletions come first, because a long note is cut.
    let deleted = if gone.is_empty() { String::new() } else { format!("deleted {gone}; ") };
    if let Some(failure) = report.failures.first().filter(|failure| reason_before != Some(failure.reason.as_str())) {
        let note = with_remedy(&format!("{deleted}{}", failure.phrase()), failure.remedy());
        return Some(summary_of(failure.reason.as_str(), "Apply", true, note));
    }
    if let Some(first) = repairs.first() {
        let objects = named(repairs.iter().map(|repair| &repair.object));
        return Some(summary_of("Repaired", "Repair", true, format!("{deleted}repaired {objects}: {}", first.what)));
    }

    let created = &report.created;
    match (created.is_empty(), gone.is_empty()) {
        (true, true) => None,
        (false, true) => Some(summary_of("Created", "Apply", false, format!("created {}", named(created)))),
        (true, false) => Some(summary_of("Deleted", "Delete", false, format!("deleted {gone}"))),
        (false, false) => {
            let note = format!("created {}; deleted {gone}", named(created));
            Some(summary_of("Created", "Apply", false, note))
        }
    }
}

fn summary_of(reason: &str, action: &'static str, is_warning: bool, mut note: String) -> Summary {
    while note.len() > LONGEST_NOTE {
        note.pop();
    }
    Summary { reason: reason.to_owned(), action, is_warning, note }
}

fn for_class(summary: &Summary, namespace: &ObjectReference) -> Summary {
    let note = format!("namespace {}: {}", namespace.name.as_deref().unwrap_or_default(), summary.note);
    summary_of(&summary.reason, summary.action, summary.is_warning, note)
}

fn reference(api_version: &str, kind: &str, name: &str, uid: Option<String>) -> ObjectReference {
    ObjectReference {
        api_version: Some(api_version.to_owned()),
        kind: Some(kind.to_owned()),
        name: Some(name.to_owned()),
        uid,
        ..ObjectReference::default()
    }
}

fn named<'a>(objects: impl IntoIterator<Item = &'a ObjectIdentity>) -> String {
    first_few(objects.into_iter().map(ObjectIdentity::readable), ", ")
}

#[cfg(test)]
mod tests;

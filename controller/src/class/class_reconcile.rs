//! Reconciles classes: writes their finalizers, revisions and statuses, and limits how often.
//!
//! A [`ClassPass`] decides what to write, without I/O. The objects of a class are not applied here, but by the
//! reconcile of each namespace.

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, Mutex},
    time::Duration,
};

use futures::{FutureExt, future::join_all};
use k8s_openapi::api::apps::v1::ControllerRevision;
use kube::{
    Api, Resource, ResourceExt,
    api::{ApiResource, DynamicObject, PartialObjectMeta, Patch, PatchParams},
    runtime::watcher::{self, Event},
};
use nsclass_reconcile::{
    catalog::{has_finalizer, has_rollout},
    class::{
        Caches, ClassOutcome, ClassPass, KeptRevisions, LeaderFacts, status::FinalizerChange, without_stored_revision,
    },
    namespace::Basis,
    object::Refusal,
    rollout::{Checkpoint, history::RolloutHistory},
};
use nsclass_runtime::{Unscoped, WATCH_SECONDS, follow_watch, sentence, watch_own};
use nsclass_shared::{
    api::{
        ClassStatus, NamespaceClass, NamespaceClassBinding, NamespaceClassRevision, Revision, conditions, get_condition,
    },
    backoff::random,
    mutex::lock,
    names,
    reason::{Reason, Remark},
};
use serde_json::{Value, json};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

use crate::{
    api::{api_errors, repairs::Repairs},
    namespace::observe::now,
    state::{
        classes,
        context::Context,
        failed_writes::{Age, Write},
        retry_state, worker,
    },
};

/// The minimum time between two writes of a class's status, and between two counts of its bindings, unless it is
/// edited.
const STATUS_EVERY: Duration = Duration::from_secs(5);

/// How often a class at rest is compared with the caches. That takes no request.
const AT_REST_EVERY: Duration = Duration::from_mins(1);

/// How many classes are reconciled at the same time.
const WORKERS: usize = 16;

/// The fields of [`KeptRevisions`] that were last stored for a class. While they stay the same, no request is needed.
#[derive(Clone, Debug, PartialEq)]
struct StoredRevisions {
    last: Option<Revision>,
    used: BTreeSet<Revision>,
    checkpoint: Option<Checkpoint>,
    is_rolled_out: bool,
}

/// The UID and the generation of a class, and of each class that it includes.
type Versions = Vec<(Option<String>, Option<i64>)>;

/// What the workers remember between reconciles, by class name.
#[derive(Debug, Default)]
struct ClassMemory {
    status_written_at: Mutex<HashMap<String, Instant>>,
    bindings_counted_at: Mutex<HashMap<String, Instant>>,
    included: Mutex<HashMap<String, Versions>>,
    revisions: Mutex<HashMap<String, StoredRevisions>>,
    failures: Mutex<HashMap<String, u32>>,
    finalizer_repairs: Mutex<HashMap<String, Repairs>>,
}

/// Why the reconcile of a class has ended early.
struct NotWritten {
    write: Write,
    error: kube::Error,
}

impl From<kube::Error> for NotWritten {
    /// The status comes last, so each failed request keeps it from being written.
    fn from(error: kube::Error) -> Self {
        Self { write: Write::Status, error }
    }
}

/// Reconciles classes until shutdown.
///
/// # Errors
/// A watch of the revisions ended, which it never should.
pub(crate) async fn work(context: Arc<Context>, shutdown: CancellationToken) -> anyhow::Result<()> {
    let memory = ClassMemory::default();
    let retry_later = |name: &str| context.class_queue.add_at(name, Instant::now() + memory.next_backoff(name));
    let handle_in_span = |name: String| {
        let span = tracing::error_span!("reconcile_class", class = name);
        handle(&context, &memory, name).instrument(span)
    };

    let run_worker =
        |_| worker::work(&context.class_queue, &context.metrics.panics, &shutdown, &handle_in_span, &retry_later);
    let workers = join_all((0..WORKERS).map(run_worker)).map(Ok);
    let revisions = watch_revisions(&context, &memory, shutdown.clone());
    let old_revisions = watch_old_revisions(&context, shutdown.clone());
    tokio::try_join!(workers, revisions, old_revisions).map(drop)
}

/// Reconciles a class, and enqueues it again if that fails.
async fn handle(context: &Context, memory: &ClassMemory, name: String) {
    match reconcile(context, memory, &name).await {
        Ok(()) => {
            memory.succeeded(&name);
            context.failed_writes().remove(Write::Revision, &name);
            context.failed_writes().remove(Write::Status, &name);
        }
        Err(NotWritten { write, error }) => {
            report_failure(context, &name, write, &error).await;
            // Wait for the longer of our own backoff and the API server's Retry-After.
            let pause = memory.next_backoff(&name).max(api_errors::retry_after(&error).unwrap_or_default());
            context.class_queue.add_at(&name, Instant::now() + pause);
        }
    }
}

/// Reports a failed write in the gauge and the log. A lasting failure to store a revision also appears in the status of
/// the class (class.md C130).
async fn report_failure(context: &Context, name: &str, write: Write, error: &kube::Error) {
    // After a conflict, the watch is only a moment behind.
    if matches!(error, kube::Error::Api(status) if status.code == 409) {
        return;
    }

    let refusal = Refusal { reason: Reason::ApplyFailed, message: sentence(error) };
    if !context.failed_writes().contains(write, name) {
        tracing::warn!(class = name, error = refusal.message, "class {} not written; retrying", write.as_str());
    }
    let age = context.failed_writes().add(write, name, refusal.clone(), Instant::now());
    if write != Write::Revision {
        return;
    }

    if let Age::RecentUntil(end) = age {
        context.class_queue.add_at(name, end);
        return;
    }

    let Some(class) = context.classes.get(name) else { return };
    let Some(conditions) = without_stored_revision(&class, &refusal, now()) else { return };
    let patched = patch_status(context, &class, &json!({ "conditions": conditions })).await;
    if let Err(error) = patched {
        tracing::debug!(class = name, error = sentence(&error), "the status cannot report the revision; retrying");
    }
}

/// Has the revisions of a class checked again when one of them is deleted, or may have been (class.md C71).
async fn watch_revisions(context: &Context, memory: &ClassMemory, shutdown: CancellationToken) -> anyhow::Result<()> {
    let namespace = context.settings().config.operator_namespace.clone();
    let api: Api<PartialObjectMeta<NamespaceClassRevision>> =
        Unscoped::OwnNamespace.api(context.client.clone(), &namespace);
    let stream = watch_own(api, watcher::Config::default().labels(names::REVISION_LABEL).timeout(WATCH_SECONDS));

    follow_watch("NamespaceClassRevision", stream, &context.metrics.watch_errors, shutdown, |event| {
        let classes_to_check = match event {
            Event::Delete(revision) => revision.labels().get(names::REVISION_LABEL).cloned().into_iter().collect(),
            Event::InitDone => lock(&memory.revisions).keys().cloned().collect(),
            _ => Vec::new(),
        };
        for class in classes_to_check {
            lock(&memory.revisions).remove(&class);
            context.class_queue.add(&class);
        }
    })
    .await
}

/// Has each revision of the old kind moved, also that of a deleted class, and one that is restored later (class.md C71).
async fn watch_old_revisions(context: &Context, shutdown: CancellationToken) -> anyhow::Result<()> {
    let namespace = context.settings().config.operator_namespace.clone();
    let api: Api<PartialObjectMeta<ControllerRevision>> =
        Unscoped::OwnNamespace.api(context.client.clone(), &namespace);
    let stream = watch_own(api, watcher::Config::default().labels(names::REVISION_LABEL).timeout(WATCH_SECONDS));

    follow_watch("ControllerRevision", stream, &context.metrics.watch_errors, shutdown, |event| {
        if let Event::Apply(revision) | Event::InitApply(revision) = event
            && let Some(class) = revision.labels().get(names::REVISION_LABEL)
        {
            context.classes.revisions.note_old(class);
            context.class_queue.add(class);
        }
    })
    .await
}

async fn move_old_revisions(context: &Context, class: &str) -> Result<(), NotWritten> {
    let namespace = &context.settings().config.operator_namespace;
    let moved = context.classes.revisions.move_old(namespace, class).await;
    moved.map_err(|error| NotWritten { write: Write::Revision, error })
}

async fn reconcile(context: &Context, memory: &ClassMemory, name: &str) -> Result<(), NotWritten> {
    if !context.guard.may_write() {
        // This replica no longer leads. The next leader reconciles every class.
        return Ok(());
    }
    let Some(class) = context.classes.get(name) else {
        move_old_revisions(context, name).await?;
        context.classes.forget(name);
        context.classes.revisions.forget(name);
        memory.forget(name);
        return Ok(());
    };

    let deleting = class.metadata.deletion_timestamp.is_some();
    memory.note_included(name, included_versions(context, name));
    if let Some(next) = memory.next_count(name)
        && !deleting
        && has_finalizer(&class)
    {
        // After an edit of the class, each of its bindings enqueues it again. Counting all bindings each time would
        // take quadratic time, also if the result stays the same.
        context.class_queue.add_at(name, next);
        return Ok(());
    }

    let settings = context.settings();
    let scope = context.scope.handle().load_full();
    // Take a snapshot of the class and its includes, so that a revision's hash and specs match even after an edit.
    let basis = Basis::of_class(&context.classes, class.clone());
    let caches = Caches { catalog: &basis.over(&context.classes), scope: &scope, settings: &settings };
    let pass = ClassPass::begin(caches, &class, |visit| context.bindings.visit(visit));

    let is_definition_going = deleting && classes::definition_is_going(&context.client).await?;
    let change = pass.finalizer(is_definition_going);
    let is_delayed = throttle_finalizer_repair(context, memory, name, change);
    if is_delayed {
        return Ok(());
    }

    let class_exists = change_finalizer(context, &class, change).await?;
    // Namespaces wait only for the finalizer, so stop after adding it and let other classes get theirs. The watch
    // enqueues this class again.
    if !class_exists || change == FinalizerChange::Protect {
        return Ok(());
    }

    move_old_revisions(context, name).await?;

    let kinds = classes::kinds_of(pass.last(), &context.kinds).await?;
    let history = if pass.needs_checkpoint() {
        context.classes.revisions.history(&settings.config.operator_namespace, name).await?
    } else {
        RolloutHistory::default()
    };
    let mut leader = leader_facts(context, name, history);
    let awaited = pass.awaited(&kinds, &leader);
    leader.unhealthy = super::canaries::unhealthy(context, awaited).await;

    let outcome = pass.outcome(&kinds, &leader, now());
    write(context, memory, &class, &pass, outcome).await?;
    memory.record_count(name);
    Ok(())
}

fn included_versions(context: &Context, name: &str) -> Versions {
    let included = context.classes.included_in(name).into_iter();
    included.filter_map(|part| context.classes.get(&part)).map(|part| (part.uid(), part.metadata.generation)).collect()
}

/// Limits how often our finalizer is added again. Returns whether the class must wait; then it is enqueued for later.
fn throttle_finalizer_repair(context: &Context, memory: &ClassMemory, name: &str, change: FinalizerChange) -> bool {
    match change {
        FinalizerChange::Protect => {
            let mut repairs = lock(&memory.finalizer_repairs);
            let permit = repairs.entry(name.to_owned()).or_default().take(Instant::now());
            let Err(wait) = permit else { return false };

            tracing::warn!(class = name, ?wait, "another client keeps removing our finalizer; the next repair waits");
            context.class_queue.add_at(name, Instant::now() + wait);
            true
        }
        // Adding it again after we removed it ourselves is not a repair.
        FinalizerChange::Release => {
            lock(&memory.finalizer_repairs).remove(name);
            false
        }
        FinalizerChange::Keep => false,
    }
}

/// Adds or removes our finalizer. Returns whether the class still exists.
async fn change_finalizer(
    context: &Context,
    class: &DynamicObject,
    change: FinalizerChange,
) -> Result<bool, kube::Error> {
    let mut finalizers = class.finalizers().to_vec();
    match change {
        FinalizerChange::Keep => return Ok(true),
        FinalizerChange::Protect => finalizers.push(names::FINALIZER.to_owned()),
        FinalizerChange::Release => finalizers.retain(|finalizer| finalizer != names::FINALIZER),
    }
    let is_gone =
        change == FinalizerChange::Release && class.metadata.deletion_timestamp.is_some() && finalizers.is_empty();

    // The resourceVersion makes the patch fail if another client changed the finalizers.
    let patch = json!({ "metadata": { "resourceVersion": class.resource_version(), "finalizers": finalizers } });
    let api: Api<NamespaceClass> = Api::all(context.client.clone());
    let params = PatchParams { field_manager: Some(names::FIELD_MANAGER.into()), ..PatchParams::default() };
    match api.patch_metadata(&class.name_any(), &params, &Patch::Merge(patch)).await {
        Ok(_) => Ok(!is_gone),
        Err(kube::Error::Api(status)) if status.code == 404 => Ok(false),
        Err(error) => Err(error),
    }
}

/// The inputs of a pass that are not in the caches.
fn leader_facts(context: &Context, class: &str, history: RolloutHistory) -> LeaderFacts {
    LeaderFacts {
        removals: context.removals.waits(class),
        selecting: context.selections.classes().clone(),
        label_refused: lock(&context.selections.refused).clone(),
        history,
        // Which objects are awaited depends on the other facts.
        unhealthy: Vec::new(),
        unwritten: context.failed_writes().lasting_bindings(),
    }
}

/// Stores the revisions, schedules the next reconcile, and writes the status if that is due.
async fn write(
    context: &Context,
    memory: &ClassMemory,
    class: &DynamicObject,
    pass: &ClassPass<'_>,
    outcome: ClassOutcome,
) -> Result<(), NotWritten> {
    let name = class.name_any();
    let KeptRevisions { last, used, checkpoint, is_rolled_out, .. } = outcome.revisions.clone();
    // Record this before the requests. If a revision is deleted meanwhile, the watch removes the record again.
    let wanted = StoredRevisions { last, used, checkpoint, is_rolled_out };
    let stored_before = lock(&memory.revisions).insert(name.clone(), wanted.clone());
    if stored_before != Some(wanted) {
        let namespace = &context.settings().config.operator_namespace;
        let stored =
            context.classes.revisions.store_wanted(namespace, &name, &outcome.revisions, || pass.specs()).await;
        if let Err(error) = stored {
            lock(&memory.revisions).remove(&name);
            return Err(NotWritten { write: Write::Revision, error });
        }
        context.failed_writes().remove(Write::Revision, &name);
    }

    context.class_queue.add_at(&name, Instant::now() + AT_REST_EVERY);
    if let Some(until) = outcome.holds_until {
        let hold_time = Duration::try_from(until.duration_since(now())).unwrap_or_default();
        context.class_queue.add_at(&name, Instant::now() + hold_time);
    }
    if outcome.awaits_labels || pass.awaits_health(&outcome) {
        context.class_queue.add_at(&name, Instant::now() + STATUS_EVERY);
    }

    let Some(status) = outcome.status else { return Ok(()) };
    if let Some(next) = memory.next_write(&name) {
        context.class_queue.add_at(&name, next);
        return Ok(());
    }
    patch_status(context, class, &json!(status)).await?;
    memory.record_write(&name);

    super::rollout_log::log(&name, &ClassStatus::of(class).unwrap_or_default(), &status);
    if let Some(message) = pass.new_halt(&status) {
        warn_on_class(context, class, Remark::RolloutHalted.as_str(), message);
    }
    Ok(())
}

fn warn_on_class(context: &Context, class: &DynamicObject, reason: &'static str, message: &str) {
    // With the resourceVersion, a later event is not merged into this one.
    let mut about = class.object_ref(&ApiResource::erase::<NamespaceClass>(&()));
    about.resource_version = class.resource_version();
    context.events.record(about, reason, true, message.to_owned());
}

/// Merges `status` into the status of a class. If the class was deleted or recreated, this does nothing, because the
/// watch enqueues it again.
async fn patch_status(context: &Context, class: &DynamicObject, status: &Value) -> Result<(), kube::Error> {
    let name = class.name_any();
    let mut body = json!({ "metadata": { "uid": class.uid() }, "status": status });
    // People write the status of a rollout too. This write must not drop a promotion that the pass has not seen.
    let has_rollouts = has_rollout(&context.classes, class);
    if has_rollouts {
        body["metadata"]["resourceVersion"] = json!(class.resource_version());
    }

    let api: Api<NamespaceClass> = Api::all(context.client.clone());
    let params = PatchParams { field_manager: Some(names::STATUS_MANAGER.into()), ..PatchParams::default() };
    // This is not a server-side apply, because that fails if the stored class does not match the current schema, and
    // such a class must get its condition too. For the same reason the response is not decoded as a `NamespaceClass`.
    let request =
        kube::core::Request::new(api.resource_url()).patch_subresource("status", &name, &params, &Patch::Merge(body));
    let request = request.map_err(kube::Error::BuildRequest)?;

    match context.client.request::<DynamicObject>(request).await {
        Ok(_) => Ok(()),
        Err(kube::Error::Api(status)) if status.code == 404 || (status.code == 409 && !has_rollouts) => Ok(()),
        Err(error) => Err(error),
    }
}

/// Updates the gauge of bindings by reason.
pub(crate) fn count_bindings(context: &Context) {
    let mut counts: HashMap<&'static str, i64> = HashMap::new();
    context.bindings.visit(|binding| *counts.entry(reason_word(binding)).or_default() += 1);
    context.metrics.bindings.reset();
    for (reason, count) in counts {
        context.metrics.bindings.with_label_values(&[reason]).set(count);
    }
}

/// Updates the gauge of exceptions.
pub(crate) fn count_exceptions(context: &Context) {
    let mut counts: HashMap<(String, &'static str), i64> = HashMap::new();
    context.bindings.visit(|binding| {
        for exception in binding.status.iter().flat_map(|status| &status.exceptions) {
            *counts.entry((binding.spec.class_name.clone(), exception.state.as_str())).or_default() += 1;
        }
    });
    context.metrics.exceptions.reset();
    for ((class, state), count) in counts {
        context.metrics.exceptions.with_label_values(&[class.as_str(), state]).set(count);
    }
}

/// Updates the gauge of halted rollouts.
pub(crate) fn count_halted(context: &Context) {
    let is_halted = |class: &DynamicObject| ClassStatus::of(class).is_some_and(|status| status.halt().is_some());
    let classes = context.classes.watched().state();
    let halted = classes.iter().filter(|class| is_halted(class)).count();
    context.metrics.rollouts_halted.set(i64::try_from(halted).unwrap_or(i64::MAX));
}

/// The reason of the `Ready` condition as a metric label, limited to known reasons. A binding has no condition until
/// its first reconcile ends.
fn reason_word(binding: &NamespaceClassBinding) -> &'static str {
    let ready = binding.status.as_ref().and_then(|status| get_condition(&status.conditions, conditions::READY));
    let Some(ready) = ready else { return Reason::Applying.as_str() };
    Reason::named(&ready.reason).map_or("unknown", Reason::as_str)
}

impl ClassMemory {
    /// Allows a write at once after an edit, also of an included class. Otherwise the next edit could come before this
    /// revision is stored.
    fn note_included(&self, name: &str, versions: Versions) {
        let mut included = lock(&self.included);
        if included.get(name) != Some(&versions) {
            included.insert(name.to_owned(), versions);
            lock(&self.status_written_at).remove(name);
            lock(&self.bindings_counted_at).remove(name);
        }
    }

    fn record_write(&self, name: &str) {
        lock(&self.status_written_at).insert(name.to_owned(), Instant::now());
    }

    /// When the status may be written again, or `None` if now.
    fn next_write(&self, name: &str) -> Option<Instant> {
        next_after(&self.status_written_at, name)
    }

    fn record_count(&self, name: &str) {
        lock(&self.bindings_counted_at).insert(name.to_owned(), Instant::now());
    }

    /// When the bindings may be counted again, or `None` if now.
    fn next_count(&self, name: &str) -> Option<Instant> {
        next_after(&self.bindings_counted_at, name)
    }

    fn succeeded(&self, name: &str) {
        lock(&self.failures).remove(name);
    }

    /// Counts one more failure in a row, and returns the pause before the retry.
    fn next_backoff(&self, name: &str) -> Duration {
        let mut failures = lock(&self.failures);
        let count = failures.entry(name.to_owned()).or_default();
        *count += 1;
        retry_state::pause(*count, random())
    }

    fn forget(&self, name: &str) {
        lock(&self.status_written_at).remove(name);
        lock(&self.bindings_counted_at).remove(name);
        lock(&self.included).remove(name);
        lock(&self.finalizer_repairs).remove(name);
        lock(&self.revisions).remove(name);
        self.succeeded(name);
    }
}

/// When [`STATUS_EVERY`] will have passed since the recorded time, or `None` if it has.
fn next_after(times: &Mutex<HashMap<String, Instant>>, name: &str) -> Option<Instant> {
    let next = *lock(times).get(name)? + STATUS_EVERY;
    (next > Instant::now()).then_some(next)
}

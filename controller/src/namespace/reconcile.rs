//! Takes namespaces from the queue and reconciles them.
//!
//! A reconcile observes the namespace, runs a pass ([`namespace::reconcile`], which decides on the requests), and
//! concludes: it reports the result in metrics, events and the log, and schedules the next reconcile.

use std::{borrow::Cow, collections::BTreeSet, sync::Arc, time::Duration};

use kube::ResourceExt;
use nsclass_reconcile::{
    namespace,
    namespace::{Basis, Intent, Progress, Report, Requeue},
};
use nsclass_shared::{
    api::Override,
    api::{BindingStatus, NamespaceClassBinding, conditions, get_condition},
    backoff::random,
    scope::Verdict,
    text::first_few,
};
use tokio::{task::JoinSet, time::Instant};
use tokio_util::sync::CancellationToken;
use tracing::{Instrument, Span};

use crate::{
    namespace::{
        cluster::RealCluster,
        label::LabelOffer,
        observe::{self, ObserveError, observe},
        scope, selection, unwritten,
        workers::{Worker, Workers},
    },
    state::{
        context::{Context, class_or_empty},
        drift::PossibleDrift,
        retry_state, worker,
    },
};

/// Reconciles namespaces until shutdown, with this many workers. Reconciles in progress are completed.
///
/// # Errors
/// A task panicked outside of its reconcile. A panic inside a reconcile only causes a retry.
pub(crate) async fn work(context: Arc<Context>, workers: u16, shutdown: CancellationToken) -> anyhow::Result<()> {
    let enqueue = {
        let context = context.clone();
        move |name: &str| context.namespace_queue.add_to("a slow kind", name)
    };
    let workers = Workers::new(workers.into(), enqueue);
    let next = async || {
        let name = context.namespace_queue.next().await;
        let is_urgent = context.namespace_queue.is_urgent(&name);
        let worker = workers.next(&name, is_urgent).await;
        (worker, name)
    };

    let mut running = JoinSet::new();
    while let Some((worker, name)) = shutdown.run_until_cancelled(next()).await {
        let context = context.clone();
        let span = span(&context, &name);
        let task = async move {
            let on_panic = |name: &str| retry(&context, name, "panic");
            let reconcile = Box::pin(reconcile(&context, &name, worker));
            worker::handle_one(&context.namespace_queue, &context.metrics.panics, &name, reconcile, on_panic).await;
        };
        running.spawn(task.instrument(span));

        while let Some(ended) = running.try_join_next() {
            ended?;
        }
    }
    running.join_all().await;
    Ok(())
}

/// The span of a reconcile, with the class that the namespace requests, or else the one that it had. Its level is the
/// highest, so that warnings have these fields under every filter.
fn span(context: &Context, name: &str) -> Span {
    let scope = context.scope.handle().load();
    let class = match scope.namespace(name).map(|namespace| class_or_empty(namespace).to_owned()) {
        Some(requested) if !requested.is_empty() => Some(requested),
        _ => context.bindings.read(name, |binding| binding.spec.class_name.clone()),
    };
    tracing::error_span!("reconcile", namespace = name, class)
}

async fn reconcile(context: &Context, name: &str, mut worker: Worker) {
    let timer = context.metrics.pass_seconds.start_timer();

    // Take labels and verdict from the same snapshot. A namespace that leaves its class and the scope at the same time
    // must keep its objects.
    let scope = context.scope.handle().load_full();
    // Check the scope first (scope.md S32). Out of scope, no objects are read.
    let verdict = scope.verdict(name);
    if verdict == Verdict::OutOfScope {
        context.metrics.out_of_scope.inc();
    }

    // Read the classes before choosing the class label. If a class stops selecting the namespace between the two steps,
    // its new version must not be applied to the namespace (class.md C66).
    let cached = observe::cached(context, &scope, name).await;
    if context.guard.may_write() {
        let is_cache_outdated = selection::assign(context, &scope, name, &mut worker).await;
        if is_cache_outdated {
            // The watch enqueues the namespace again when it delivers the new version.
            return;
        }
        if verdict == Verdict::InScope {
            Box::pin(super::home::release_keys(context, name)).await;
        }
    }
    drop(scope);

    // The periodic check compares all objects. `is_check_due` also schedules the next check.
    let check_all = verdict == Verdict::InScope && context.retry_state.is_check_due(name, Instant::now());
    let possible_drift = context.drift.pass_begins(name);
    let result = match cached {
        Ok(cached) => observe_and_run(context, name, &mut worker, &cached, verdict, check_all, possible_drift).await,
        Err(why) => Err(why),
    };
    if check_all && !result.as_ref().is_ok_and(|finished| finished.pass.has_ended()) {
        // The check may not have reached all objects, so the retry repeats it.
        context.retry_state.check_now(name);
    }
    match result {
        Ok(finished) => conclude(context, name, &worker, &finished),
        Err(why) => skip_and_retry(context, name, &why),
    }
    timer.observe_duration();
}

/// A pass that ran to its end or was aborted.
struct FinishedPass {
    pass: Progress,
    /// The reason of the binding's `Ready` condition before the pass.
    reason_before: Option<String>,
    /// The longest Retry-After that the API server sent during the pass.
    retry_after: Duration,
}

/// Collects the facts about the namespace, starting from the caches, and runs a pass on these facts.
async fn observe_and_run(
    context: &Context,
    name: &str,
    worker: &mut Worker,
    cached: &Basis,
    verdict: Verdict,
    check_all: bool,
    drift: PossibleDrift,
) -> Result<FinishedPass, ObserveError> {
    let situation = observe(context, name, cached, verdict, check_all, drift.clone()).await?;
    let reason_before = ready_reason(cached.binding.as_deref());

    let label = &LabelOffer::default();
    let mut cluster = RealCluster {
        context,
        name,
        worker,
        cached,
        check_all,
        drift,
        label,
        retry_after: Duration::ZERO,
        error: None,
    };
    let pass = tokio::select! {
        pass = Box::pin(namespace::reconcile(&mut cluster, &situation)) => pass,
        never = label.serve(context, name) => match never {},
    };

    if pass.is_recorded() {
        unwritten::note_up_to_date(context, name);
        // Without a binding, there was no search.
        if cached.binding.is_some() {
            context.retry_state.note_result_stored(name);
        }
    }
    // If the new binding could not be written, the retry notices the loss again.
    if pass.report().lost && pass.binding().is_some() {
        schedule_search(context, name);
    }

    // Large removals are rate-limited, and the status of a class shows that its namespaces wait. Update that status
    // when this namespace no longer waits.
    let changed_class = context.removals.reconciled(name, &pass);
    if let Some(class) = changed_class {
        context.class_queue.add(&class);
    }
    warn_of_remaining_access(context, name, cached, &pass);
    if let Some((reason, note)) = situation.notice_for_tenants(&pass) {
        context.events.tell_tenants(name, reason, note);
    }

    match cluster.error {
        Some(error) => Err(error),
        None => Ok(FinishedPass { pass, reason_before, retry_after: cluster.retry_after }),
    }
}

/// Records warning events if the pass has left access to the namespace in place.
fn warn_of_remaining_access(context: &Context, name: &str, cached: &Basis, pass: &Progress) {
    let before = cached.binding.as_ref().and_then(|binding| binding.status.as_ref()?.remaining_access());
    let after = binding_status(pass).and_then(BindingStatus::remaining_access);
    if before.is_none()
        && let Some(message) = after
    {
        context.events.warn_of_namespace(name, conditions::ACCESS_REMAINS, message);
    }
    if let Some(note) = pass.grants_left_behind() {
        context.events.warn_of_namespace(name, "GrantsLeftBehind", &note);
    }
}

/// Reports the result of a pass, and schedules the next reconcile.
fn conclude(context: &Context, name: &str, worker: &Worker, finished: &FinishedPass) {
    let pass = &finished.pass;
    let mut report = pass.report();

    count_failures_by_reason(context, &report);
    let failures_in_a_row = context.retry_state.count_failures(name, report.requeue == Requeue::Backoff);
    let all_unsent = drop_unsent_failures(worker, &mut report);
    let has_new_reasons = remember_reasons(context, name, pass, &report, all_unsent);

    record_event(context, name, finished, &report, has_new_reasons);
    report_changes(context, name, pass, &report);
    if has_new_reasons {
        log_failures(name, pass, &report);
    }

    remember_what_to_watch(context, name, pass);
    let next_drift_check = context.drift.pass_ended(name, Some(&report), binding_status(pass));
    schedule_next_reconcile(context, name, finished, report.requeue, failures_in_a_row);
    if let Some(check) = next_drift_check {
        check.enqueue(&context.namespace_queue, name);
    }
    count_pass(context, report.requeue);
}

fn count_failures_by_reason(context: &Context, report: &Report) {
    for failure in &report.failures {
        context.metrics.failures.with_label_values(&[failure.reason.as_str()]).inc();
    }
}

/// Drops the failures of requests that the worker did not send because similar requests are slow. Only the slow
/// requests get events and log lines. Returns whether there were failures and all were dropped.
fn drop_unsent_failures(worker: &Worker, report: &mut Report) -> bool {
    let had_failures = !report.failures.is_empty();
    report.failures.retain(|failure| !worker.has_held_back(failure));
    had_failures && report.failures.is_empty()
}

/// Remembers why the namespace fails or waits, and returns whether these reasons have changed. Events and the log
/// report only such changes, and not every retry.
fn remember_reasons(context: &Context, name: &str, pass: &Progress, report: &Report, all_unsent: bool) -> bool {
    // An aborted pass or an unsent request does not show whether the earlier reasons still apply.
    if !pass.has_ended() || all_unsent {
        return false;
    }
    let mut reasons: BTreeSet<&str> = report.failures.iter().map(|failure| failure.reason.as_str()).collect();
    if pass.waits_for_turn() {
        reasons.insert(conditions::REMOVALS_WAITING);
    }
    context.retry_state.is_news(name, &Vec::from_iter(reasons).join(","))
}

/// Queues the Kubernetes event that summarizes the pass.
fn record_event(context: &Context, name: &str, finished: &FinishedPass, report: &Report, has_new_reasons: bool) {
    let pass = &finished.pass;
    // An aborted pass gets an event only if it deleted objects, because the next pass will not know of the deletions.
    if !pass.has_ended() && report.deleted.is_empty() {
        return;
    }

    let class_name = pass.binding().map(|binding| binding.spec.class_name.as_str()).filter(|class| !class.is_empty());
    let class_and_uid = class_name.map(|class| (class, context.classes.get(class).and_then(|object| object.uid())));
    let reason_before = match report.failures.first() {
        // The failure is a repeat. The binding may not show its reason, because writing the binding can fail too.
        Some(failure) if !has_new_reasons => Some(failure.reason.as_str()),
        _ => finished.reason_before.as_deref(),
    };
    let queue_depth = context.namespace_queue.depth();

    let mut announced = Cow::Borrowed(report);
    if let Some(failure) = report.failures.first()
        && let Some(why_grants_wait) = pass.wait_for_first_grants()
    {
        // A long event is cut at its end. Shorten the failure, so that the sentence about the grants fits.
        announced.to_mut().failures[0].message = format!("{:.600}; {why_grants_wait}", failure.message);
    }
    context.events.record_reconcile(name, class_and_uid, pass.intent(), &announced, reason_before, queue_depth);
}

/// Records the API groups that the namespace waits for, and whether service accounts must be watched for drift.
fn remember_what_to_watch(context: &Context, name: &str, pass: &Progress) {
    context.retry_state.waits_for(name, groups_waited_for(pass));
    if binding_status(pass).is_some_and(BindingStatus::has_account_fields) {
        context.drift.accounts_in_use.set();
    }
}

/// Enqueues a reconcile that rebuilds the inventory from the labels of the objects.
fn schedule_search(context: &Context, name: &str) {
    tracing::warn!(
        namespace = name,
        "a binding may have been lost; searching for the objects of this namespace by their labels"
    );
    context.retry_state.search(name);
    context.namespace_queue.add(name);
}

fn schedule_next_reconcile(
    context: &Context,
    name: &str,
    finished: &FinishedPass,
    requeue: Requeue,
    failures_in_a_row: u32,
) {
    match requeue {
        Requeue::Rest => schedule_check_or_forget(context, name, &finished.pass),
        Requeue::Now => context.namespace_queue.add(name),
        Requeue::Backoff => {
            let backoff = retry_state::pause(failures_in_a_row, random());
            let retry_after = finished.retry_after.min(retry_state::LONGEST_PAUSE);
            context.namespace_queue.add_at(name, Instant::now() + backoff.max(retry_after));
        }
        Requeue::At(at) => {
            reconcile_at(context, name, at);
            // The wait can take days. The queue keeps the earlier of the two times.
            schedule_check(context, name);
        }
    }
    if let Some(end) = finished.pass.next_end() {
        reconcile_at(context, name, end);
    }
}

fn reconcile_at(context: &Context, name: &str, at: jiff::Timestamp) {
    let wait = at.duration_since(jiff::Timestamp::now()).max(jiff::SignedDuration::ZERO).unsigned_abs();
    // Add a second, because the pass uses a clock of whole seconds.
    context.namespace_queue.add_at(name, Instant::now() + wait + Duration::from_secs(1));
}

/// Schedules the periodic check of a managed namespace. For any other namespace, drops the state that is kept in
/// memory.
fn schedule_check_or_forget(context: &Context, name: &str, pass: &Progress) {
    if pass.binding().is_none() {
        context.drift.forget(name);
        scope::forget(context, name);
    } else if !is_periodic(pass.intent()) {
        scope::forget(context, name);
    } else {
        schedule_check(context, name);
    }
}

fn schedule_check(context: &Context, name: &str) {
    if let Some(at) = context.retry_state.next_check(name) {
        context.namespace_queue.add_at(name, at);
    }
}

fn count_pass(context: &Context, requeue: Requeue) {
    let result = match requeue {
        Requeue::Rest => "rest",
        Requeue::Now => "again",
        Requeue::Backoff => "retry",
        Requeue::At(_) => "wait",
    };
    context.metrics.passes.with_label_values(&[result]).inc();
}

/// Ends a reconcile whose facts could not be read. A repeated cause is logged only once.
fn skip_and_retry(context: &Context, name: &str, why: &ObserveError) {
    context.bindings.read(name, |binding| context.drift.pass_ended(name, None, binding.status.as_ref()));
    context.metrics.passes.with_label_values(&["error"]).inc();

    let is_damaged = matches!(why, ObserveError::Damaged(_));
    let cause = if is_damaged { "unreadable binding" } else { "unknown state" };
    retry(context, name, cause);

    let is_new_cause = context.retry_state.is_news(name, cause);
    if is_new_cause && is_damaged {
        tracing::error!(namespace = name, %why, "reconcile skipped: could not read the binding; retrying");
    } else if is_new_cause {
        tracing::warn!(namespace = name, %why, "reconcile skipped: could not read the cluster state; retrying");
    }
}

/// Counts a failure, and enqueues the namespace with exponential backoff.
fn retry(context: &Context, name: &str, why: &str) {
    let failures_in_a_row = context.retry_state.count_failures(name, true);
    let pause = retry_state::pause(failures_in_a_row, random());
    tracing::debug!(namespace = name, why, ?pause, "retrying later");
    context.namespace_queue.add_at(name, Instant::now() + pause);
}

/// The reason of the event for a Secret or `ConfigMap` that stays although its class no longer has it.
const DATA_LEFT_BEHIND: &str = "DataLeftBehind";

/// Logs removed inventory entries, reports data that stays, and counts repairs. If another instance manages the namespace, logs a
/// warning and enqueues the class to update its status.
fn report_changes(context: &Context, name: &str, pass: &Progress, report: &Report) {
    if let Intent::OtherInstance(instance) = pass.intent() {
        tracing::warn!(namespace = name, instance, "another operator instance manages this namespace; skipping it");
        if let Some(binding) = pass.binding() {
            context.class_queue.add(&binding.spec.class_name);
        }
    }
    for note in &report.notes {
        tracing::warn!(namespace = name, note, "removed an entry from the inventory");
    }
    for entry in pass.expired_exceptions() {
        let note = format!("the time of the exception {entry} is over, so its object is no longer exempt");
        context.events.warn_of_namespace(name, "ExceptionEnded", &note);
    }
    let ended = first_few(pass.expired_overrides().map(Override::subject), ", ");
    if !ended.is_empty() {
        context.events.warn_of_namespace(
            name,
            "OverrideEnded",
            &format!("the time of the override for {ended} is over"),
        );
    }
    for (object, why) in &report.kept_with_data {
        let note = format!(
            "{} is released and not deleted, because {why}. Delete it when nobody needs its data. \
             If its item returns, the class takes it back",
            object.readable()
        );
        context.events.warn_of_namespace(name, DATA_LEFT_BEHIND, &note);
    }
    let repairs = report.repairs.iter().filter(|repair| repair.done).count();
    context.metrics.repairs.inc_by(repairs as u64);
}

fn log_failures(name: &str, pass: &Progress, report: &Report) {
    if let Some(first) = report.failures.first() {
        let object = first.object.as_ref().map(ToString::to_string);
        let reason = first.reason;
        let why = &first.message;
        tracing::warn!(namespace = name, object, %reason, why, failures = report.failures.len(), "reconcile failed");
    } else if pass.waits_for_turn() {
        tracing::info!(namespace = name, "many namespaces are losing objects of their class; waiting");
    } else {
        tracing::info!(namespace = name, "nothing fails or waits any more");
    }
}

/// The status of the binding after the pass.
fn binding_status(pass: &Progress) -> Option<&BindingStatus> {
    pass.binding()?.status.as_ref()
}

fn ready_reason(binding: Option<&NamespaceClassBinding>) -> Option<String> {
    let conditions = &binding?.status.as_ref()?.conditions;
    get_condition(conditions, conditions::READY).map(|ready| ready.reason.clone())
}

/// Whether the namespace is reconciled periodically.
fn is_periodic(intent: &Intent) -> bool {
    !matches!(intent, Intent::Nothing | Intent::OutOfScope(_) | Intent::OtherInstance(_))
}

/// The API groups of the kinds that the class needs and the API server does not serve yet.
fn groups_waited_for(pass: &Progress) -> BTreeSet<String> {
    match pass.intent() {
        Intent::Converge(goal) => goal.rendering.waiting.iter().map(|waiting| waiting.kind.group.clone()).collect(),
        _ => BTreeSet::new(),
    }
}

#[cfg(test)]
mod pushback_tests;

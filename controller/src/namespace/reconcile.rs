//! Reconciles one namespace: observes it, runs [`plan::reconcile`], and says when to do that again.

use std::{borrow::Cow, collections::BTreeSet, sync::Arc, time::Duration};

use kube::ResourceExt;
use nsclass_shared::api::conditions;
use nsclass_shared::{
    api::{BindingStatus, NamespaceClassBinding, get_condition},
    backoff::random,
    plan::{self, Intent, Progress, Report, Requeue},
    scope::Verdict,
    wanted::Basis,
};
use tokio::{task::JoinSet, time::Instant};
use tokio_util::sync::CancellationToken;

use crate::{
    namespace::cluster::RealCluster,
    namespace::observe::{self, ObserveError, observe},
    namespace::scope,
    namespace::selection,
    namespace::workers::{Worker, Workers},
    state::context::Context,
    state::drift::PossibleDrift,
    state::retry_state,
    state::worker,
};

/// Reconciles namespaces until shutdown, with this many workers. Reconciles in progress are completed.
///
/// # Errors
/// The handling of a panic has panicked.
pub async fn work(context: Arc<Context>, workers: u16, shutdown: CancellationToken) -> anyhow::Result<()> {
    let enqueue = {
        let context = context.clone();
        move |name: &str| context.namespace_queue.add_to("a slow kind", name)
    };
    let (workers, mut running) = (Workers::new(workers.into(), enqueue), JoinSet::new());
    let next = async || {
        let name = context.namespace_queue.next().await;
        (workers.next(&name, context.namespace_queue.is_urgent(&name)).await, name)
    };
    while let Some((worker, name)) = shutdown.run_until_cancelled(next()).await {
        let context = context.clone();
        running.spawn(async move {
            let panicked = |name: &str| retry(&context, name, "panic");
            let reconcile = Box::pin(reconcile(&context, &name, worker));
            worker::handle_one(&context.namespace_queue, &context.metrics.panics, &name, reconcile, panicked).await;
        });
        while let Some(ended) = running.try_join_next() {
            ended?;
        }
    }
    running.join_all().await;
    Ok(())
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
    // Read before the label is chosen, so that a class that lets the namespace go in between is not applied (class.md C66).
    let cached = observe::cached(context, &scope, name).await;
    if context.guard.may_write() && selection::assign(context, &scope, name, &mut worker).await {
        return;
    }
    drop(scope);
    let check_all = verdict == Verdict::InScope && context.retry_state.is_check_due(name, Instant::now());
    let possible_drift = context.drift.pass_begins(name);
    let ran =
        async { observe_and_run(context, name, &mut worker, (cached?, verdict), check_all, possible_drift).await };
    match ran.await {
        Ok(ran) => conclude(context, name, &worker, &ran),
        Err(why) => {
            let end = |binding: &NamespaceClassBinding| context.drift.pass_ended(name, None, binding.status.as_ref());
            context.bindings.read(name, end);
            context.metrics.passes.with_label_values(&["error"]).inc();
            let is_damaged = matches!(why, ObserveError::Damaged(_));
            let cause = if is_damaged { "unreadable binding" } else { "unknown state" };
            retry(context, name, cause);
            let is_news = context.retry_state.is_news(name, cause);
            if is_news && is_damaged {
                tracing::error!(namespace = name, %why, "reconcile skipped: could not read the binding; retrying");
            } else if is_news {
                tracing::warn!(namespace = name, %why, "reconcile skipped: could not read the cluster state; retrying");
            }
        }
    }
    timer.observe_duration();
}

/// A reconcile that is over.
struct Ran {
    pass: Progress,
    reason_before: Option<String>,
    /// The longest Retry-After of the API server.
    retry_after: Duration,
}

/// Begins from the caches.
async fn observe_and_run(
    context: &Context,
    name: &str,
    worker: &mut Worker,
    (cached, verdict): (Basis, Verdict),
    check_all: bool,
    drift: PossibleDrift,
) -> Result<Ran, ObserveError> {
    let situation = observe(context, name, (&cached, verdict), check_all, drift.clone()).await?;
    let (reason_before, retry_after) = (ready_reason(cached.binding.as_deref()), Duration::ZERO);
    let mut cluster = RealCluster {
        context,
        name,
        worker,
        cached: &cached,
        situation: &situation,
        check_all,
        drift,
        retry_after,
        error: None,
    };
    let pass = Box::pin(plan::reconcile(&mut cluster, &situation)).await;
    if let Some(class) = context.removals.reconciled(name, &pass) {
        context.class_queue.add(&class);
    }
    let [before, after] = [cached.binding.as_ref(), pass.binding()].map(|it| it?.status.as_ref()?.remaining_access());
    if let (None, Some(message)) = (before, after) {
        context.events.warn_of_namespace(name, conditions::ACCESS_REMAINS, message);
    }
    if let Some(note) = pass.grants_left_behind() {
        context.events.warn_of_namespace(name, "GrantsLeftBehind", &note);
    }
    if let Some((reason, note)) = situation.notice_for_tenants(&pass) {
        context.events.tell_tenants(name, reason, note);
    }
    cluster.error.map_or(Ok(Ran { pass, reason_before, retry_after: cluster.retry_after }), Err)
}

fn conclude(context: &Context, name: &str, worker: &Worker, Ran { pass, reason_before, retry_after }: &Ran) {
    let mut report = pass.report();
    for failure in &report.failures {
        context.metrics.failures.with_label_values(&[failure.reason.as_str()]).inc();
    }
    // A request that was not sent has no cause of its own. Only the slow ones that it waits for get events and lines in the log.
    let only_waits = report.failures.extract_if(.., |failure| worker.has_held_back(failure)).count() > 0
        && report.failures.is_empty();
    let retried = report.requeue == Requeue::Backoff;
    let failures = context.retry_state.count_failures(name, retried);
    let is_news = pass.has_ended() && !only_waits && has_new_reasons(context, name, pass, &report);
    // The next pass does not know what this one has deleted.
    if pass.has_ended() || !report.deleted.is_empty() {
        let class = pass.binding().map(|binding| binding.spec.class_name.as_str()).filter(|class| !class.is_empty());
        let class = class.map(|class| (class, context.classes.get(class).and_then(|class| class.uid())));
        // A binding that cannot be written never gets the reason.
        let repeated = report.failures.first().filter(|_| !is_news).map(|failure| failure.reason.as_str());
        let (reason_before, depth) = (repeated.or(reason_before.as_deref()), context.namespace_queue.depth());
        let mut announced = Cow::Borrowed(&report);
        if let Some((failure, wait)) = report.failures.first().zip(pass.wait_for_first_grants()) {
            // A long event is cut at its end, so the failure gives way.
            announced.to_mut().failures[0].message = format!("{:.600}; {wait}", failure.message);
        }
        context.events.record_reconcile(name, class, pass.intent(), &announced, reason_before, depth);
    }
    log_changes(context, name, pass, &report);
    if is_news {
        log_failures(name, pass, &report);
    }
    context.retry_state.waits_for(name, groups_waited_for(pass));
    let status = pass.binding().and_then(|binding| binding.status.as_ref());
    if status.is_some_and(BindingStatus::has_account_fields) {
        context.drift.accounts_in_use.set();
    }
    let suspicion = context.drift.pass_ended(name, Some(&report), status);
    if report.lost {
        tracing::warn!(
            namespace = name,
            "the binding was lost; searching for the objects of this namespace by their labels"
        );
        context.retry_state.search(name);
        context.namespace_queue.add(name);
    }
    let end = match report.requeue {
        Requeue::Rest => {
            if pass.binding().is_some() && is_periodic(pass.intent()) {
                if let Some(at) = context.retry_state.next_check(name) {
                    context.namespace_queue.add_at(name, at);
                }
            } else {
                if pass.binding().is_none() {
                    context.drift.forget(name);
                }
                scope::forget(context, name);
            }
            "rest"
        }
        Requeue::Now => {
            context.namespace_queue.add(name);
            "again"
        }
        Requeue::Backoff => {
            let pause = retry_state::pause(failures, random()).max((*retry_after).min(retry_state::LONGEST_PAUSE));
            context.namespace_queue.add_at(name, Instant::now() + pause);
            "retry"
        }
        Requeue::At(at) => {
            let wait = at.duration_since(jiff::Timestamp::now()).max(jiff::SignedDuration::ZERO).unsigned_abs();
            // Add a second, because the plan uses a clock of whole seconds.
            context.namespace_queue.add_at(name, Instant::now() + wait + Duration::from_secs(1));
            "wait"
        }
    };
    if let Some(wake) = suspicion {
        wake.enqueue(&context.namespace_queue, name);
    }
    context.metrics.passes.with_label_values(&[end]).inc();
}

fn retry(context: &Context, name: &str, why: &str) {
    let failures = context.retry_state.count_failures(name, true);
    let pause = retry_state::pause(failures, random());
    tracing::debug!(namespace = name, why, ?pause, "retrying later");
    context.namespace_queue.add_at(name, Instant::now() + pause);
}

fn log_changes(context: &Context, name: &str, pass: &Progress, report: &Report) {
    if let Intent::OtherInstance(instance) = pass.intent() {
        tracing::warn!(namespace = name, instance, "another operator instance manages this namespace; skipping it");
        if let Some(binding) = pass.binding() {
            context.class_queue.add(&binding.spec.class_name);
        }
    }
    for note in &report.notes {
        tracing::warn!(namespace = name, note, "removed an entry from the inventory");
    }
    for repair in report.repairs.iter().filter(|repair| repair.done) {
        context.metrics.repairs.inc();
        tracing::info!(namespace = name, object = %repair.object, what = repair.what, "drift repaired");
    }
}

/// Events and the log tell when the reasons change, and not of each object and retry.
fn has_new_reasons(context: &Context, name: &str, pass: &Progress, report: &Report) -> bool {
    let mut reasons: BTreeSet<&str> = report.failures.iter().map(|failure| failure.reason.as_str()).collect();
    reasons.extend(pass.waits_for_turn().then_some(conditions::REMOVALS_WAITING));
    context.retry_state.is_news(name, &Vec::from_iter(reasons).join(","))
}

fn log_failures(name: &str, pass: &Progress, report: &Report) {
    if let Some(first) = report.failures.first() {
        let (object, reason, why) = (first.object.as_ref().map(ToString::to_string), first.reason, &first.message);
        tracing::warn!(namespace = name, object, %reason, why, failures = report.failures.len(), "reconcile failed");
    } else if pass.waits_for_turn() {
        tracing::info!(namespace = name, "many namespaces are losing objects of their class; waiting");
    } else {
        tracing::info!(namespace = name, "nothing fails or waits any more");
    }
}

fn ready_reason(binding: Option<&NamespaceClassBinding>) -> Option<String> {
    let conditions = &binding?.status.as_ref()?.conditions;
    get_condition(conditions, conditions::READY).map(|ready| ready.reason.clone())
}

/// Whether the namespace is reconciled periodically.
fn is_periodic(intent: &Intent) -> bool {
    !matches!(intent, Intent::Nothing | Intent::OutOfScope(_) | Intent::OtherInstance(_))
}

fn groups_waited_for(pass: &Progress) -> BTreeSet<String> {
    match pass.intent() {
        Intent::Converge(goal) => goal.rendering.waiting.iter().map(|waiting| waiting.kind.group.clone()).collect(),
        _ => BTreeSet::new(),
    }
}

#[cfg(test)]
mod pushback_tests;

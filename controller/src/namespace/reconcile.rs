//! Reconciles one namespace: observes it, and executes the steps of a [`nsclass_shared::plan::Pass`].

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use kube::ResourceExt;
use nsclass_shared::{
    api::{BindingStatus, NamespaceClassBinding, get_condition},
    backoff::{jittered, random},
    plan::{Intent, Outcome, Pass, Report, Requeue},
    scope::Verdict,
};
use tokio::{task::JoinSet, time::Instant};
use tokio_util::sync::CancellationToken;

use crate::{
    api::api_errors::NOT_SENT,
    namespace::confirm,
    namespace::execute::execute_by,
    namespace::observe::{self, ObserveError, observe},
    namespace::scope,
    namespace::selection,
    namespace::workers::{Worker, Workers},
    state::context::Context,
    state::drift::PossibleDrift,
    state::retry_state,
    state::worker,
};

/// How often a step is retried if the API server is busy, before the reconcile continues without it.
const MOST_PUSHBACKS: u32 = 3;
/// The longest Retry-After that a worker waits for. If it is longer, the namespace goes back into the queue.
const LONGEST_WAIT: Duration = Duration::from_secs(5);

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
    // Check the scope first (scope.md S32). Out of scope, no objects are read.
    let verdict = context.scope.handle().verdict(name);
    if verdict == Verdict::OutOfScope {
        context.metrics.out_of_scope.inc();
    }
    if context.guard.may_write() && selection::assign(context, name, &mut worker).await {
        return;
    }
    let check_all = verdict == Verdict::InScope && context.retry_state.is_check_due(name, Instant::now());
    let possible_drift = context.drift.pass_begins(name);
    match plan_and_run(context, name, &mut worker, check_all, possible_drift).await {
        Ok(Ran { pass, reason_before, retry_after }) => {
            conclude(context, name, &pass, reason_before.as_deref(), retry_after);
        }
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

/// A pass that is over.
struct Ran {
    pass: Pass,
    reason_before: Option<String>,
    /// The longest Retry-After of the API server.
    retry_after: Duration,
}

/// Plans from the caches. If that would take something away and the API server says otherwise, plans from what it says
/// (class.md C53).
async fn plan_and_run(
    context: &Context,
    name: &str,
    worker: &mut Worker,
    check_all: bool,
    drift: PossibleDrift,
) -> Result<Ran, ObserveError> {
    let (cached, verdict) = observe::cached(context, name).await?;
    let (reason_before, mut retry_after) = (ready_reason(cached.binding.as_deref()), Duration::ZERO);
    let mut pass = Pass::begin(observe(context, name, (&cached, verdict), check_all, drift.clone()).await?);
    let mut ended = Ok(());
    if !run(context, name, worker, &mut pass, &mut retry_after, false).await {
        ended = async {
            let live = confirm::read(context, name, Some(&cached)).await?;
            if !cached.holds(&live, pass.binding().map(Arc::as_ref)) {
                tracing::debug!(namespace = name, "the caches are behind; planning again");
                let verdict = observe::verdict(context, name, &live);
                pass = Pass::begin(observe(context, name, (&live, verdict), check_all, drift).await?);
            }
            run(context, name, worker, &mut pass, &mut retry_after, true).await;
            Ok(())
        }
        .await;
    }
    if let Some(class) = context.removals.pass_ended(name, &pass) {
        context.class_queue.add(&class);
    }
    ended.map(|()| Ran { pass, reason_before, retry_after })
}

/// Executes the steps of a pass. Unless it `is_confirmed`, it stops before it takes something away. Returns whether it is over.
async fn run(
    context: &Context,
    name: &str,
    worker: &mut Worker,
    pass: &mut Pass,
    retry_after: &mut Duration,
    is_confirmed: bool,
) -> bool {
    while let Some(step) = pass.next_step() {
        if !is_confirmed && pass.takes_away(&step) {
            return false;
        }
        let mut outcome = execute_by(worker, context, name, &step).await;
        // Retrying here costs one more request, while a new reconcile would repeat all reads and writes. The worker
        // sends nothing while it waits, so a busy API server gets fewer requests.
        for _ in 0..MOST_PUSHBACKS {
            let Outcome::Busy { after, .. } = &outcome else { break };
            *retry_after = (*retry_after).max(*after);
            if *after > LONGEST_WAIT {
                break;
            }
            tokio::time::sleep(jittered(*after * 10 / 9, 10, random())).await;
            outcome = execute_by(worker, context, name, &step).await;
        }
        pass.record(outcome);
    }
    true
}

fn conclude(context: &Context, name: &str, pass: &Pass, reason_before: Option<&str>, retry_after: Duration) {
    let report = pass.report();
    if pass.has_ended() {
        let class = pass.binding().map(|binding| binding.spec.class_name.as_str()).filter(|class| !class.is_empty());
        let class = class.map(|class| (class, context.classes.get(class).and_then(|class| class.uid())));
        context.events.record_pass(name, class, pass, &report, reason_before, context.namespace_queue.depth());
    }
    let retried = report.requeue == Requeue::Backoff;
    let failures = context.retry_state.ended(name, report.refused.clone(), retried);
    log_report(context, name, pass, &report);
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
            let pause = retry_state::pause(failures, random()).max(retry_after.min(retry_state::LONGEST_PAUSE));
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
    let failures = context.retry_state.ended(name, context.retry_state.refused(name), true);
    let pause = retry_state::pause(failures, random());
    tracing::debug!(namespace = name, why, ?pause, "retrying later");
    context.namespace_queue.add_at(name, Instant::now() + pause);
}

fn log_report(context: &Context, name: &str, pass: &Pass, report: &Report) {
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
    for failure in &report.failures {
        context.metrics.failures.with_label_values(&[failure.reason.as_str()]).inc();
    }
    if !pass.has_ended() || (!report.failures.is_empty() && report.failures.iter().all(|it| it.message == NOT_SENT)) {
        return;
    }
    // One line when the reasons change, not one for each object and retry (class.md C55).
    let mut reasons: BTreeSet<&str> = report.failures.iter().map(|failure| failure.reason.as_str()).collect();
    reasons.extend(pass.waits_for_turn().then_some("RemovalsWaiting"));
    if !context.retry_state.is_news(name, &Vec::from_iter(reasons).join(",")) {
        return;
    }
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
    get_condition(conditions, "Ready").map(|ready| ready.reason.clone())
}

/// Whether the namespace is reconciled periodically.
fn is_periodic(intent: &Intent) -> bool {
    !matches!(intent, Intent::Nothing | Intent::OutOfScope(_) | Intent::OtherInstance(_))
}

fn groups_waited_for(pass: &Pass) -> BTreeSet<String> {
    match pass.intent() {
        Intent::Converge(goal) => goal.rendering.waiting.iter().map(|waiting| waiting.kind.group.clone()).collect(),
        _ => BTreeSet::new(),
    }
}

#[cfg(test)]
mod pushback_tests;

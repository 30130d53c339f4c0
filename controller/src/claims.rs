//! Reconciles the claims of each home.
//!
//! A **home** is the namespace in which a team creates its `NamespaceClaim`s. Each claim asks for a namespace, which
//! becomes a **member** of the home.
//!
//! A reconcile reads the home from the API server, lets [`nsclass_reconcile::claims`] decide, and sends the writes. Only
//! one worker handles a home at a time, so two claims cannot race for its limits. Claims are not cached.

mod read;
mod write;

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Result, bail};
use jiff::Timestamp;
use kube::{
    Api, ResourceExt,
    core::PartialObjectMeta,
    runtime::watcher::{Config, Event},
};
use nsclass_reconcile::claims::{Decision, Home, Rules, Usage};
use nsclass_runtime::{WATCH_SECONDS, follow_watch, sentence, watch_namespaced};
use nsclass_shared::{api::NamespaceClaim, backoff::Backoff};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::Instrument;

use crate::{
    metrics::homes::{Series, series},
    namespace::{observe::now, team},
    state::{context::Context, homes::Memory, worker},
};

const WORKERS: usize = 8;
/// The backoff after a failure, and while a home waits for something that does not enqueue it: a quota, a class or the
/// configuration.
const RETRY: Backoff = Backoff { first: Duration::from_millis(25), longest: Duration::from_secs(15) };
/// The most rounds of deciding and writing in one reconcile. Patches, creations and deletions take a round each, so
/// reaching the limit means that something undoes the writes.
const MAX_ROUNDS: usize = 5;

/// Watches claims and reconciles homes until shutdown, if claims are enabled.
pub(crate) async fn run(context: &Context, shutdown: CancellationToken) -> Result<()> {
    if !context.homes.is_open() {
        return Ok(());
    }

    let queue = &context.homes.queue;
    let api = Api::<PartialObjectMeta<NamespaceClaim>>::all(context.client.clone());
    let stream =
        watch_namespaced(api, Config::default().timeout(WATCH_SECONDS), context.scope.handle().clone(), |_| {});
    let watch = follow_watch("NamespaceClaim", stream, &context.metrics.watch_errors, shutdown.clone(), |event| {
        if let Event::Apply(claim) | Event::InitApply(claim) | Event::Delete(claim) = event {
            queue.add(&claim.namespace().unwrap_or_default());
        }
    });

    let work = |_| {
        let retry_later = |home: &str| queue.add_at(home, Instant::now() + RETRY.longest);
        let handle_in_span = |home: String| {
            let span = tracing::error_span!("reconcile_claims", namespace = home);
            handle(context, home).instrument(span)
        };
        worker::work(queue, &context.metrics.panics, &shutdown, handle_in_span, retry_later)
    };
    let workers = futures::future::join_all((0..WORKERS).map(work));
    tokio::try_join!(watch, async { Ok(workers.await) }).map(drop)
}

/// Reconciles a home, and schedules its next reconcile.
async fn handle(context: &Context, name: String) {
    let mut memory = context.homes.recall(&name);
    let decided = match read::home(context, &name).await {
        Ok(Some(home)) => reconcile(context, home, &mut memory).await,
        Ok(None) => {
            context.metrics.homes.replace(&name, &mut memory.series, Series::new());
            return context.homes.forget(&name);
        }
        Err(error) => Err(error),
    };
    let decision = decided.unwrap_or_else(|error| {
        tracing::warn!(home = name, error = sentence(error.as_ref()), "could not reconcile the claims of a home");
        Decision { is_waiting: true, ..Decision::default() }
    });

    memory.waits = if decision.is_waiting { memory.waits.saturating_add(1) } else { 0 };
    let pause = if decision.is_waiting { RETRY.after(memory.waits) } else { context.settings().periodic_pass() };
    let until_due: Duration = match decision.times.first() {
        Some(due) => Timestamp::now().duration_until(*due).try_into().unwrap_or_default(),
        None => pause,
    };
    context.homes.queue.add_at(&name, Instant::now() + pause.min(until_due));
    context.homes.remember(&name, memory);
}

/// Decides and writes until a decision has no more writes. Then writes the statuses, and returns that decision.
async fn reconcile(context: &Context, mut home: Home, memory: &mut Memory) -> Result<Decision> {
    let settings = context.settings();
    let labels: Vec<_> = home.namespace.iter().chain(home.members.values()).map(ResourceExt::labels).collect();
    let teams = team::read(context, labels).await?;
    let rules = Rules { catalog: &context.classes, teams: &teams, settings: &settings, now: now() };

    let earlier_revisions = home.earlier_revisions(rules);
    let revisions = context.classes.with_history(&settings, |history| {
        let mut revisions = BTreeMap::new();
        for (class, revision) in &earlier_revisions {
            if let Some(parsed) = history(class, *revision)? {
                revisions.insert((class.clone(), *revision), parsed);
            }
        }
        Ok(revisions)
    });
    home.revisions = revisions.await?;

    for _ in 0..MAX_ROUNDS {
        home.is_in_doubt = memory.in_doubt_until.is_some_and(|until| Instant::now() < until);
        let mut decision = home.decide(rules);
        if decision.writes.is_empty() {
            announce_expiring(context, &home, &decision, memory);
            memory.failed.retain(|name| home.failed.contains_key(name));
            memory.announced = std::mem::take(&mut decision.expiring);

            let new_series = series(&Usage::of(&home, rules), &decision);
            context.metrics.homes.replace(&home.name, &mut memory.series, new_series);
            write::statuses(context, &home, &decision).await?;
            return Ok(decision);
        }

        for (name, change) in decision.writes {
            write::execute(context, &mut home, memory, &name, change).await;
        }
    }
    bail!("its namespaces do not keep what is written to them")
}

/// Warns of each namespace that expires soon, once for each time of expiry.
fn announce_expiring(context: &Context, home: &Home, decision: &Decision, memory: &Memory) {
    for (name, at) in decision.expiring.difference(&memory.announced) {
        let note = format!(
            "namespace {name} will be deleted at {at}; to keep it, claim it again, or change spec.renewal of its claim"
        );
        write::announce(context, home, name, "Expiring", &note);
    }
}

//! Starts **write-back**, which commits objects of the cluster to Git, inside the controller, or leaves it to a
//! separate process (folders.md F68).
//!
//! There are two Leases: the controller's Lease elects the leader, and the Lease of write-back decides who may push.

use std::sync::Arc;

use nsclass_runtime::{Latch, Supervisor};
use nsclass_shared::names::writeback_lease;
use nsclass_writeback::{Process, report::Leadership};
use tokio_util::sync::CancellationToken;

use super::handover;
use crate::{
    leader::{Candidate, LeaderGuard, LeaderMetrics, LeaseApi, connect::connect},
    state::context::Context,
};

/// Starts write-back with the shared state of this process. Once the controller `leads`, it takes the Lease of
/// write-back too.
///
/// # Errors
/// The cluster does not respond, the port of the audit webhook cannot be opened, or its token cannot be read.
pub(super) async fn start_inside(
    context: &Arc<Context>,
    identity: String,
    leads: Latch,
    tasks: &mut Supervisor,
    shutdown: &CancellationToken,
) -> anyhow::Result<()> {
    let config = context.settings().config.clone();
    let guard = LeaderGuard::default();
    let clients = connect(&guard).await?;
    let metrics = LeaderMetrics::of_writeback(&context.metrics.registry)?;
    let lease = LeaseApi::new(clients.lease, &config.operator_namespace, &writeback_lease(&config.instance));

    let (client, guard) = if lease.is_forbidden().await? {
        tracing::warn!(%lease, "the controller may not use this Lease; writing back without it");
        let leads = leads.clone();
        let shutdown = shutdown.clone();
        tasks.spawn("metric of write-back", async move {
            let is_leader = shutdown.run_until_cancelled(leads.wait()).await.is_some();
            metrics.leader.set(is_leader.into());
            shutdown.cancelled().await;
            Ok(())
        });
        (context.client.clone(), context.guard.clone())
    } else {
        let timing = config.leader_election.timing();
        let candidate = Candidate { lease, identity, timing, guard: guard.clone(), standing: Arc::default(), metrics };
        tasks.spawn("lease of write-back", candidate.run(leads.clone(), shutdown.clone()));
        (clients.gated, guard)
    };

    let settings_context = context.clone();
    let events_context = context.clone();
    let process = Process {
        client,
        scope: context.scope.clone(),
        kinds: context.kinds.clone(),
        settings: Arc::new(move || settings_context.settings()),
        preconditions: vec![leads, guard.election().clone()],
        leadership: Arc::new(BothLeases { controller: context.guard.clone(), writeback: guard }),
        registry: context.metrics.registry.clone(),
        watch_errors: context.metrics.watch_errors.clone(),
        publish_event: Arc::new(move |about, reason, is_warning, note| {
            events_context.events.record(about, reason, is_warning, note);
        }),
    };
    nsclass_writeback::start(process, tasks, shutdown).await
}

/// Lets another process write back, once the controller `leads`.
pub(super) fn leave_to_writer(
    context: &Context,
    identity: String,
    leads: Latch,
    tasks: &mut Supervisor,
    shutdown: &CancellationToken,
) -> anyhow::Result<()> {
    // The gauge stays zero here, so that the alert fires if no writer runs at all.
    LeaderMetrics::of_writeback(&context.metrics.registry)?;

    let client = context.client.clone();
    let config = context.settings().config.clone();
    let shutdown = shutdown.clone();
    tasks.spawn("hand write-back over", async move {
        shutdown.run_until_cancelled(handover::offer(&client, &config, &identity, &leads)).await;
        Ok(())
    });
    Ok(())
}

/// Allows a push only while this process holds both Leases, because the next leader might push without taking the Lease
/// of write-back.
struct BothLeases {
    controller: LeaderGuard,
    writeback: LeaderGuard,
}

impl Leadership for BothLeases {
    fn begin(&self) -> Option<Box<dyn Send>> {
        Some(Box::new((self.controller.begin_write().ok()?, self.writeback.begin()?)))
    }
}

impl Leadership for LeaderGuard {
    fn begin(&self) -> Option<Box<dyn Send>> {
        Some(Box::new(self.begin_series()?))
    }
}

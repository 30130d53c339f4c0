//! The **writer**: a process that runs only write-back, which commits objects of the cluster to Git. It has its own
//! service account and Lease (folders.md F68).

use std::sync::Arc;

use anyhow::{Context as _, ensure};
use arc_swap::ArcSwap;
use nsclass_runtime::{
    Latch, Readiness, ReloadMetrics, Scope, ServedKinds, Supervisor, follow_config, listen, serve_admin, stop_on_signal,
};
use nsclass_shared::{config::Settings, names::writeback_lease};
use nsclass_writeback::{Process, report::Leadership};
use prometheus::Registry;
use tokio_util::sync::CancellationToken;

use super::{args::Args, release, reload};
use crate::{
    leader::{Candidate, LeaderGuard, LeaderMetrics, LeaseApi, Standing, connect::connect, identity},
    metrics::Metrics,
    state::events::Events,
};

/// Starts the tasks of the writer.
pub(super) async fn start(
    args: Args,
    settings: Settings,
    tasks: &mut Supervisor,
    shutdown: &CancellationToken,
) -> anyhow::Result<()> {
    let config = settings.config.clone();
    let guard = LeaderGuard::default();
    ensure!(config.writeback.enabled, "--role writeback needs writeback.enabled in the configuration");

    let clients = connect(&guard).await?;
    let address = config.controller.admin_address;
    let listener = listen(address).await.with_context(|| format!("controller.adminAddress {address}"))?;
    tracing::info!(address = %listener.local_addr()?, "starting");

    // The other metrics of the controller are not served, because they would hide that no controller runs.
    let Metrics { events: event_counts, watch_errors, .. } = Metrics::new()?;
    let registry = Registry::new();
    registry.register(Box::new(event_counts.clone()))?;
    registry.register(Box::new(watch_errors.clone()))?;

    let (scope, scope_task) = Scope::new(settings.scope.clone(), None, &registry)?;
    let client = clients.gated;
    let events = Arc::new(Events::new(scope.handle().clone(), event_counts));
    let settings = Arc::new(ArcSwap::from_pointee(settings));

    let reloads = ReloadMetrics::new(&registry)?;
    let ready = Arc::new(WriterReadiness {
        namespaces: scope.seeded().clone(),
        may_lead: Latch::default(),
        standing: Arc::default(),
        reloads,
    });
    let candidate = Candidate {
        lease: LeaseApi::new(clients.lease, &config.operator_namespace, &writeback_lease(&config.instance)),
        identity: identity(),
        timing: config.leader_election.timing(),
        guard: guard.clone(),
        standing: ready.standing.clone(),
        metrics: LeaderMetrics::of_writeback(&registry)?,
    };

    tasks.spawn("signals", stop_on_signal(shutdown.clone()));
    tasks.spawn("admin", serve_admin(listener, ready.clone(), registry.clone(), scope.routes(), shutdown.clone()));
    tasks.spawn(
        "follow the release",
        release::follow(client.clone(), config.clone(), ready.may_lead.clone(), watch_errors.clone(), shutdown.clone()),
    );
    tasks.spawn("lease", candidate.run(ready.may_lead.clone(), shutdown.clone()));

    tasks.spawn("watch namespaces", scope_task.run(client.clone(), shutdown.clone()));
    tasks.spawn("events", {
        let events = events.clone();
        let client = client.clone();
        let instance = config.instance.clone();
        let shutdown = shutdown.clone();
        async move { events.write(client, instance, || 0, shutdown).await }
    });
    tasks.spawn("follow configuration", {
        let settings = settings.clone();
        let scope = scope.clone();
        let on_change = move |changed| reload::store(&settings, &scope, changed);
        follow_config(args, config, ready.reloads.clone(), on_change, shutdown.clone())
    });

    let process = Process {
        kinds: ServedKinds::new(client.clone()),
        preconditions: vec![scope.seeded().clone(), guard.election().clone()],
        settings: Arc::new(move || settings.load_full()),
        leadership: Arc::new(guard),
        publish_event: Arc::new(move |about, reason, is_warning, note| events.record(about, reason, is_warning, note)),
        client,
        scope,
        registry,
        watch_errors,
    };
    nsclass_writeback::start(process, tasks, shutdown).await
}

impl Leadership for LeaderGuard {
    fn begin(&self) -> Option<Box<dyn Send>> {
        Some(Box::new(self.begin_series()?))
    }
}

/// The parts that `/readyz` checks.
struct WriterReadiness {
    namespaces: Latch,
    may_lead: Latch,
    standing: Arc<Standing>,
    reloads: ReloadMetrics,
}

impl Readiness for WriterReadiness {
    fn parts(&self) -> Vec<(&'static str, Result<(), String>)> {
        let require = |latch: &Latch, why: &str| if latch.is_set() { Ok(()) } else { Err(why.to_owned()) };
        vec![
            ("namespaces", require(&self.namespaces, "the first list of namespaces is not complete")),
            ("instance", require(&self.may_lead, "the Lease of the controller is not read yet, or marked as released")),
            ("lease", self.standing.ready()),
        ]
    }

    fn notes(&self) -> Vec<String> {
        self.reloads.notes()
    }

    fn facts(&self) -> Vec<String> {
        vec![self.standing.note()]
    }
}

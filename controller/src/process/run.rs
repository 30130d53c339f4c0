//! Starts the tasks of the controller and connects them.

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use arc_swap::ArcSwap;
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject},
    runtime::{WatchStreamExt, reflector::store::Writer, watcher::Config as WatchConfig},
};
use nsclass_runtime::{
    Latch, Leads, Scope, ScopeTask, ServedKinds, Supervisor, Timeline, WATCH_SECONDS, follow_config, listen,
    serve_admin, stop_on_signal, watch_cluster,
};
use nsclass_shared::{
    api::{NamespaceClass, NamespaceClassBinding},
    config::Settings,
    names,
};
use tokio_util::sync::CancellationToken;

use crate::{
    certs, claims,
    class::class_reconcile,
    leader::{Candidate, LeaderGuard, LeaseApi, Refusals, Standing, connect::connect, identity},
    licence,
    licence::usage,
    metrics::Metrics,
    namespace::{deferred_bindings, reconcile, roles, scope, team},
    process::{
        args::{Args, Role},
        definitions, duplicate_instance, gauges,
        ready::Ready,
        reload, time, writer, writer_key,
    },
    state::{
        bindings::{Bindings, Guarded},
        classes::{self, Classes},
        context::{Context, Listed, WatchedDefinition},
        drift::Drift,
        events::Events,
        homes::Homes,
        licence_gate::Gate,
        queue::WorkQueue,
        removals::Removals,
        retry_state::RetryState,
        right_contents::RightContents,
        selecting_classes::SelectingClasses,
        teams::TeamMembers,
    },
    watch::{
        account_watch, drift_watches, source_watches,
        watches::{self, BindingWatch, ClassWatch, WatchTask},
    },
};

/// How long tasks may take to end after SIGTERM.
const GRACE: Duration = Duration::from_secs(25);

/// Runs in this role until `shutdown`, SIGTERM or SIGINT.
///
/// # Errors
/// The cluster cannot be used, or a task failed.
pub async fn run(role: Role, args: Args, settings: Settings, shutdown: CancellationToken) -> anyhow::Result<()> {
    let mut tasks = Supervisor::new(shutdown.clone());
    match role {
        Role::Writeback => writer::start(args, settings, &mut tasks, &shutdown).await?,
        Role::Controller => start(args, settings, &mut tasks, &shutdown).await?,
    }
    tasks.run(GRACE).await?;
    tracing::info!("stopped");
    Ok(())
}

async fn start(
    args: Args,
    settings: Settings,
    tasks: &mut Supervisor,
    shutdown: &CancellationToken,
) -> anyhow::Result<()> {
    let guard = LeaderGuard::default();
    let clients = connect(&guard).await?;
    let client = clients.gated;
    definitions::ensure(&client, settings.config.claims).await?;

    let address = settings.config.controller.admin_address;
    let listener = listen(address).await.with_context(|| format!("controller.adminAddress {address}"))?;
    let workers = settings.config.controller.workers;
    let config = &settings.config;
    let lease = LeaseApi::new(clients.lease, &config.operator_namespace, &names::controller_lease(&config.instance));
    let refusals = Refusals::default();
    let lease = lease.reporting(refusals.clone());
    let timing = settings.config.leader_election.timing();

    let class_writer = Writer::<DynamicObject>::new(ApiResource::erase::<NamespaceClass>(&()));
    let (context, scope_task) = new_context(&client, settings, &guard, &class_writer)?;
    tracing::info!(address = %listener.local_addr()?, workers, "starting");

    tasks.spawn("signals", stop_on_signal(shutdown.clone()));
    let identity = identity();
    let leads = Latch::default();
    // This can fail, so it comes before the process can lead or be ready.
    if context.settings().config.writeback.enabled {
        writer_key::start(&context, leads.clone(), tasks, shutdown)?;
    }

    let readiness = Arc::new(Ready(context.clone()));
    let registry = context.metrics.registry.clone();
    tasks.spawn("admin", serve_admin(listener, readiness, registry, context.scope.routes(), shutdown.clone()));

    let standing = context.standing.clone();
    let candidate = Candidate { lease, identity, timing, guard, standing, metrics: context.metrics.leader.clone() };
    let may_lead = Latch::default();
    tasks.spawn("lease", candidate.run(may_lead.clone(), shutdown.clone()));

    tasks.spawn("follow the scope", {
        let changes = context.scope.subscribe("namespaces");
        let context = context.clone();
        changes.follow(move |change| scope::on_change(&context, change), shutdown.clone())
    });
    tasks.spawn("watch namespaces", scope_task.run(refusals.client_for("namespaces", &client), shutdown.clone()));
    let timelines = watch_own_kinds(&context, class_writer, &refusals, tasks, shutdown);
    tasks.spawn("follow configuration", {
        let config = context.settings().config.clone();
        let metrics = context.metrics.reloads.clone();
        let context = context.clone();
        follow_config(args, config, metrics, move |settings| reload::take(&context, settings), shutdown.clone())
    });
    tasks.spawn("watch cluster roles", roles::watch(context.clone(), shutdown.clone()));

    tasks.spawn("licence", licence::watch(context.clone(), shutdown.clone()));
    tasks.spawn("usage", usage::report(context.clone(), shutdown.clone()));
    tasks.spawn("certificates", certs::run(certificates(&context), shutdown.clone()));
    tasks.spawn("events", write_events(context.clone(), shutdown.clone()));
    tasks.spawn("count", gauges::keep_current(context.clone(), shutdown.clone()));
    tasks.spawn("start leading", start_leading(context.clone(), timelines, may_lead, leads, shutdown.clone()));
    tasks.spawn("classes", class_reconcile::work(context.clone(), shutdown.clone()));
    tasks.spawn("namespaces", reconcile::work(context.clone(), workers, shutdown.clone()));
    tasks.spawn("deferred bindings", deferred_bindings::write(context.clone(), shutdown.clone()));
    Ok(())
}

/// The state that all tasks share, and the task that keeps its scope up to date.
fn new_context(
    client: &Client,
    settings: Settings,
    guard: &LeaderGuard,
    class_writer: &Writer<DynamicObject>,
) -> anyhow::Result<(Arc<Context>, ScopeTask)> {
    let metrics = Metrics::new()?;
    scope::log_empty_selector(&settings);
    let scope_guard = guard.clone();
    let leads: Leads = Arc::new(move || scope_guard.may_write());
    let (scope, scope_task) = Scope::new(settings.scope.clone(), Some(leads), &metrics.registry)?;

    let context = Arc::new(Context {
        client: client.clone(),
        scope: scope.clone(),
        guard: guard.clone(),
        standing: Arc::new(Standing::default()),
        classes: Classes::new(client.clone(), class_writer.as_reader()),
        selections: SelectingClasses::default(),
        teams: TeamMembers::default(),
        bindings: Bindings::default(),
        kinds: ServedKinds::new(client.clone()),
        drift: Drift::default(),
        events: Events::new(scope.handle().clone(), metrics.events.clone()),
        right_contents: RightContents::default(),
        removals: Removals::default(),
        retry_state: RetryState::new(settings.periodic_pass()),
        namespace_queue: WorkQueue::default(),
        class_queue: WorkQueue::default(),
        homes: Homes::default(),
        listed: Listed { namespaces: scope.seeded().clone(), ..Listed::default() },
        licence: Gate::default(),
        certificates: Arc::default(),
        metrics,
        settings: Arc::new(ArcSwap::from_pointee(settings)),
    });
    Ok((context, scope_task))
}

/// Starts the watches of classes, bindings and CRDs. Returns the timelines of the first two.
fn watch_own_kinds(
    context: &Arc<Context>,
    class_writer: Writer<DynamicObject>,
    refusals: &Refusals,
    tasks: &mut Supervisor,
    shutdown: &CancellationToken,
) -> [Timeline; 2] {
    let client = context.client.clone();
    let config = || WatchConfig::default().timeout(WATCH_SECONDS);
    let watch_task = |kind, listed: Option<&Latch>| WatchTask {
        kind,
        listed: listed.cloned(),
        context: context.clone(),
        shutdown: shutdown.clone(),
    };

    let namespace_timeline = context.scope.timeline();
    let timelines =
        [namespace_timeline.and_of::<NamespaceClass>(), namespace_timeline.and_of::<NamespaceClassBinding>()];
    for timeline in timelines.clone() {
        tasks.spawn("follow time", timeline.follow(client.clone(), shutdown.clone()));
    }

    let [class_timeline, binding_timeline] = timelines.clone();
    tasks.spawn("watch classes", {
        let resource = ApiResource::erase::<NamespaceClass>(&());
        let api = Api::<DynamicObject>::all_with(refusals.client_for("namespaceclasses", &client), &resource);
        let stream = watch_cluster(api, config());
        let mut watch = ClassWatch::default();
        let on_event = move |context: &Context, event| {
            class_timeline.note(&event);
            watch.on_class(context, event);
        };
        let task = watch_task("NamespaceClass", Some(&context.listed.classes));
        task.run(stream.modify(classes::slim), Some(class_writer), on_event)
    });

    tasks.spawn("watch bindings", {
        let stream =
            watch_cluster(Api::<Guarded>::all(refusals.client_for("namespaceclassbindings", &client)), config());
        let task = watch_task("NamespaceClassBinding", Some(&context.listed.bindings));
        let mut watch = BindingWatch::default();
        task.run(stream, None, move |context, event| {
            binding_timeline.note(&event);
            watch.on_binding(context, event);
        })
    });

    tasks.spawn("watch definitions", {
        let stream = watch_cluster(Api::<WatchedDefinition>::all(client), config());
        watch_task("CustomResourceDefinition", None).run(stream, None, {
            let mut missing = definitions::Missing::default();
            move |context, event| {
                missing.note(context, &event);
                watches::on_crd(context, event);
            }
        })
    });
    timelines
}

/// The shared state that the certificate task uses.
fn certificates(context: &Context) -> certs::Handles {
    certs::Handles {
        client: context.client.clone(),
        guard: context.guard.clone(),
        settings: context.settings.clone(),
        report: context.certificates.clone(),
        metrics: context.metrics.certificates.clone(),
    }
}

/// Waits for the first complete list of each watch, and sets `may_lead`. Before that, an object that is missing in a
/// store may exist. After the election, it opens the queues and starts the watches of managed and of copied objects.
/// Fails if another installation of this instance leads, or if the cluster was restored from a backup. Otherwise it
/// sets `leads`.
async fn start_leading(
    context: Arc<Context>,
    timelines: [Timeline; 2],
    may_lead: Latch,
    leads: Latch,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let elected = async {
        // The election must wait for nothing else. The webhook, for example, needs its certificate from the leader.
        context.listed.wait().await;
        may_lead.set();
        context.guard.elected().await;
        context.licence.ready.wait().await;
        time::ensure_not_restored(&context, &timelines).await?;
        anyhow::Ok(duplicate_instance::ensure_none(&context).await?)
    };
    tokio::select! {
        () = shutdown.cancelled() => return Ok(()),
        checked = elected => checked?,
    }

    leads.set();
    context.removals.resume(&context.bindings, &context.settings().config);
    context.namespace_queue.open();
    context.class_queue.open();
    if context.settings().config.claims.enabled {
        context.homes.open();
    }
    watches::enqueue_everything(&context);
    tracing::info!("elected leader; queued all namespaces and classes");

    tokio::try_join!(
        drift_watches::run(context.clone(), shutdown.clone()),
        source_watches::run(context.clone(), shutdown.clone()),
        claims::run(&context, shutdown.clone()),
        team::watch(&context, shutdown.clone()),
        account_watch::run(&context, shutdown)
    )?;
    Ok(())
}

/// Writes the events that reconciles queue.
async fn write_events(context: Arc<Context>, shutdown: CancellationToken) -> anyhow::Result<()> {
    let instance = context.settings().config.instance.clone();
    let waiting = || context.namespace_queue.depth();
    context.events.write(context.client.clone(), instance, waiting, shutdown).await
}

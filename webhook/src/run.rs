//! Connects the parts of the process.

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use arc_swap::ArcSwap;
use nsclass_shared::{
    api::{ClusterWatchRuleSpec, WatchRuleSpec},
    config::Settings,
    identity::Gvk,
    runtime::{
        ClusterRoles, Listed, PairMetrics, Scope, ServedKinds, ServingPair, Supervisor, connect, follow_config, listen,
        serve_admin, stop_on_signal,
    },
};
use tokio_util::sync::CancellationToken;

use crate::{
    args::Args,
    author::Authors,
    classes::{self, Classes, ItemChecks, StoredClasses},
    http::App,
    metrics::Metrics,
    namespaces::NamespaceWarnings,
    ready::Ready,
    scope::LiveScope,
    self_check::SelfCheck,
    server,
    tls::Tls,
    validators::Validators,
    writeback,
};

/// How long tasks can take to stop. Connections were already closed before that.
const GRACE: Duration = Duration::from_secs(15);

/// Runs until `shutdown`, which `stop` triggers some time after SIGTERM or SIGINT.
///
/// # Errors
/// When there is no cluster, when it is too old, or when a task ends unexpectedly.
pub async fn run(args: Args, settings: Settings, shutdown: CancellationToken) -> anyhow::Result<()> {
    let client = connect("nsclass-webhook").await?;
    let webhook = settings.config.webhook.clone();
    let bind = async |field: &str, address| listen(address).await.with_context(|| format!("{field} {address}"));
    let admin = bind("webhook.adminAddress", webhook.admin_address).await?;
    let listener = bind("webhook.address", webhook.address).await?;
    let address = listener.local_addr()?;
    tracing::info!(address = %admin.local_addr()?, admission = %address, "starting");

    // Both are also cancelled by `shutdown`, but normally come before it.
    let (stopping, closing) = (shutdown.child_token(), shutdown.child_token());
    let metrics = Metrics::new()?;
    // The webhook has no leader election and no subscribers.
    let (managed, scope_task) = Scope::new(settings.scope.clone(), None, &metrics.registry)?;
    let scope = managed.handle().clone();
    let pair = Arc::new(ServingPair::default());
    metrics.registry.register(Box::new(PairMetrics::new(pair.clone())?))?;
    let tls = Tls::new(pair.clone(), webhook.client_ca.as_deref())?;
    let (kinds, self_check) = (ServedKinds::new(client.clone()), SelfCheck::default());
    let config = settings.config.clone();
    let settings = Arc::new(ArcSwap::from_pointee(settings));
    let mut tasks = Supervisor::new(shutdown.clone());

    let authors = Arc::new(Authors::new(client.clone(), {
        let kinds = kinds.clone();
        move |gvk: &Gvk| kinds.resource(gvk).map(|(resource, _)| resource.plural)
    }));
    let (stored, items, roles) = (StoredClasses::default(), ItemChecks::default(), ClusterRoles::default());
    let of_classes = webhook.author_checks.then(|| authors.clone());
    let of_classes = Classes::new(settings.clone(), kinds.clone(), of_classes).among(stored.clone());
    let validators = Validators::new(Arc::new(LiveScope::new(scope.clone(), client.clone())), metrics.clone())
        .with_warnings(NamespaceWarnings { settings: settings.clone(), classes: stored.clone() })
        .register(classes::PATH, of_classes.checking(items.clone()).with_roles(roles.clone(), client.clone()))
        .register(writeback::PROVIDERS, writeback::providers(settings.clone()))
        .register(writeback::TARGETS, writeback::targets(settings.clone()))
        .register(writeback::RULES, writeback::Rules::<WatchRuleSpec>::new(authors.clone(), kinds.clone()))
        .register(writeback::CLUSTER_RULES, writeback::Rules::<ClusterWatchRuleSpec>::new(authors, kinds.clone()));
    let app = App::new(validators, metrics.clone(), webhook.max_in_flight.into(), stopping.clone());

    let ready = Ready {
        scope: scope.clone(),
        kinds: kinds.clone(),
        classes: stored.clone(),
        items: items.clone(),
        pair: pair.clone(),
        self_check: self_check.clone(),
        stopping: stopping.clone(),
        reloads: metrics.reloads.clone(),
    };
    tasks.spawn("signals", signals(stopping.clone(), shutdown.clone()));
    tasks.spawn("stop", stop(stopping, closing.clone(), webhook.shutdown_delay(), shutdown.clone()));
    tasks.spawn(
        "admin",
        serve_admin(admin, Arc::new(ready), metrics.registry.clone(), managed.routes(), shutdown.clone()),
    );
    tasks.spawn("serving pair", pair.clone().follow(webhook.certificate_directory, shutdown.clone()));
    tasks.spawn("watch classes", stored.follow(client.clone(), shutdown.clone()));
    tasks.spawn("watch cluster roles", roles.follow(client.clone(), |_| (), shutdown.clone()));
    tasks.spawn("schemas", items.schemas.follow(client.clone(), shutdown.clone()));
    let home = config.operator_namespace.clone();
    tasks.spawn("watch revisions", items.revisions.follow(client.clone(), home, shutdown.clone()));
    tasks.spawn("watch namespaces", scope_task.run(client, shutdown.clone()));
    tasks.spawn("kinds", {
        let failures = metrics.discovery_failures.clone();
        let on_listed = move |listed: Listed| {
            if listed == Listed::Failed {
                failures.inc();
            }
        };
        kinds.follow(on_listed, shutdown.clone())
    });
    tasks.spawn("self check", self_check.follow(address, pair, tls.clone(), shutdown.clone()));
    tasks.spawn("follow configuration", {
        let settings = settings.clone();
        let take = move |changed: Settings| {
            if changed.config.webhook != settings.load().config.webhook {
                tracing::warn!("changed settings under webhook take effect after a restart");
            }
            managed.set_rule(&changed.scope);
            settings.store(Arc::new(changed));
        };
        follow_config(args, config, metrics.reloads.clone(), take, shutdown.clone())
    });
    tasks.spawn("admission", {
        let shutdown = shutdown.clone();
        async move {
            let served = server::serve(listener, tls, Arc::new(app), closing).await;
            shutdown.cancel();
            served
        }
    });
    tasks.run(GRACE).await?;
    tracing::info!("stopped");
    Ok(())
}

/// Begins to stop when a signal is received.
async fn signals(stopping: CancellationToken, shutdown: CancellationToken) -> anyhow::Result<()> {
    stop_on_signal(stopping).await?;
    shutdown.cancelled().await;
    Ok(())
}

/// Waits between "not ready" and closing connections, because API servers can still send requests during that time.
async fn stop(
    stopping: CancellationToken,
    closing: CancellationToken,
    delay: Duration,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    stopping.cancelled().await;
    tokio::select! {
        () = shutdown.cancelled() => {}
        () = tokio::time::sleep(delay) => {}
    }
    closing.cancel();
    shutdown.cancelled().await;
    Ok(())
}

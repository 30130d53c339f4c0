//! Builds the parts of the process and starts their tasks.
//!
//! The process stops in three stages, each with its own cancellation token:
//! 1. `stopping`, after SIGTERM or SIGINT: the process reports that it is not ready, but still answers reviews.
//! 2. `closing`, after the shutdown delay: the admission port stops accepting and completes its open connections.
//! 3. `shutdown`, after the last connection: all other tasks end.

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use arc_swap::ArcSwap;
use kube::Client;
use nsclass_runtime::{
    ClusterRoles, Listed, PairMetrics, Scope, ServedKinds, ServingPair, Supervisor, connect, follow_config, listen,
    serve_admin, stop_on_signal,
};
use nsclass_shared::{
    api::{ClusterWatchRuleSpec, WatchRuleSpec},
    config::Settings,
    identity::Gvk,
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
    teams::{self, Teams},
    tls::Tls,
    validators::Validators,
    writeback,
};

/// How long tasks can take to stop. Connections were already closed before that.
const GRACE: Duration = Duration::from_secs(15);

/// Runs until `shutdown`, which is cancelled some time after SIGTERM or SIGINT.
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

    // `shutdown` also cancels these two tokens, but they are normally cancelled first.
    let stopping = shutdown.child_token();
    let closing = shutdown.child_token();

    let metrics = Metrics::new()?;
    // The webhook has no leader election and no subscribers.
    let (scope, scope_task) = Scope::new(settings.scope.clone(), None, &metrics.registry)?;
    let pair = Arc::new(ServingPair::default());
    metrics.registry.register(Box::new(PairMetrics::new(pair.clone())?))?;
    let tls = Tls::new(pair.clone(), webhook.client_ca.as_deref())?;
    let self_check = SelfCheck::default();
    let config = settings.config.clone();
    let settings = Arc::new(ArcSwap::from_pointee(settings));
    let mut tasks = Supervisor::new(shutdown.clone());

    let caches = Caches {
        kinds: ServedKinds::new(client.clone()),
        stored_classes: StoredClasses::default(),
        items: ItemChecks::default(),
        roles: ClusterRoles::default(),
    };
    let validators = validators(&client, &settings, &scope, &caches, &metrics);
    let app = App::new(validators, metrics.clone(), webhook.max_in_flight.into(), stopping.clone());

    let Caches { kinds, stored_classes, items, roles } = caches;
    let ready = Arc::new(Ready {
        scope: scope.handle().clone(),
        kinds: kinds.clone(),
        classes: stored_classes.clone(),
        items: items.clone(),
        pair: pair.clone(),
        self_check: self_check.clone(),
        stopping: stopping.clone(),
        reloads: metrics.reloads.clone(),
    });
    metrics.add_readiness(ready.clone())?;

    tasks.spawn("signals", signals(stopping.clone(), shutdown.clone()));
    tasks.spawn("stop", close_after_delay(stopping, closing.clone(), webhook.shutdown_delay(), shutdown.clone()));
    tasks.spawn("admin", serve_admin(admin, ready, metrics.registry.clone(), scope.routes(), shutdown.clone()));

    tasks.spawn("serving pair", pair.clone().follow(webhook.certificate_directory, shutdown.clone()));
    tasks.spawn(
        "watch classes",
        stored_classes.follow(client.clone(), metrics.add_class_watch_errors()?, shutdown.clone()),
    );
    tasks.spawn("watch cluster roles", roles.follow(client.clone(), |_| (), shutdown.clone()));
    tasks.spawn("schemas", items.schemas.follow(client.clone(), shutdown.clone()));
    let operator_namespace = config.operator_namespace.clone();
    tasks.spawn("watch revisions", items.revisions.follow(client.clone(), operator_namespace, shutdown.clone()));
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
        let on_change = move |changed: Settings| apply_settings(changed, &settings, &scope);
        follow_config(args, config, metrics.reloads.clone(), on_change, shutdown.clone())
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

/// What the validators know about the cluster. Clones of the fields share their content.
struct Caches {
    kinds: ServedKinds,
    stored_classes: StoredClasses,
    items: ItemChecks,
    roles: ClusterRoles,
}

/// All validators, each at its path.
fn validators(
    client: &Client,
    settings: &Arc<ArcSwap<Settings>>,
    scope: &Scope,
    caches: &Caches,
    metrics: &Metrics,
) -> Validators {
    let Caches { kinds, stored_classes, items, roles } = caches;
    let authors = Arc::new(Authors::new(client.clone(), {
        let kinds = kinds.clone();
        move |gvk: &Gvk| kinds.resource(gvk).map(|(resource, _)| resource.plural)
    }));

    let class_authors = if settings.load().config.webhook.author_checks { Some(authors.clone()) } else { None };
    let class_validator = Classes::new(settings.clone(), kinds.clone(), class_authors)
        .with_stored_classes(stored_classes.clone())
        .with_item_checks(items.clone())
        .with_roles(roles.clone(), client.clone());

    let live_scope = Arc::new(LiveScope::new(scope.handle().clone(), client.clone()));
    Validators::new(live_scope, metrics.clone())
        .with_warnings(NamespaceWarnings { settings: settings.clone(), classes: stored_classes.clone() })
        .register(classes::PATH, class_validator)
        .register(teams::PATH, Teams { scope: scope.handle().clone(), classes: stored_classes.clone() })
        .register(writeback::PROVIDERS, writeback::providers(settings.clone()))
        .register(writeback::TARGETS, writeback::targets(settings.clone()))
        .register(writeback::RULES, writeback::Rules::<WatchRuleSpec>::new(authors.clone(), kinds.clone()))
        .register(writeback::CLUSTER_RULES, writeback::Rules::<ClusterWatchRuleSpec>::new(authors, kinds.clone()))
}

/// Puts the settings of a changed configuration file into effect.
fn apply_settings(changed: Settings, current: &ArcSwap<Settings>, scope: &Scope) {
    if changed.config.webhook != current.load().config.webhook {
        tracing::warn!("changed settings under webhook take effect after a restart");
    }
    scope.set_rule(&changed.scope);
    current.store(Arc::new(changed));
}

/// Cancels `stopping` when a signal is received. Then waits, because a supervised task must not end before `shutdown`.
async fn signals(stopping: CancellationToken, shutdown: CancellationToken) -> anyhow::Result<()> {
    stop_on_signal(stopping).await?;
    shutdown.cancelled().await;
    Ok(())
}

/// Waits between "not ready" and closing connections, because API servers can still send requests during that time.
async fn close_after_delay(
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

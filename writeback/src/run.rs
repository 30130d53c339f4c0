//! Starts the tasks of write-back.

mod setup;

use std::sync::Arc;

use nsclass_runtime::{ChangeQueue, Latch, Supervisor};
use nsclass_shared::{
    api::{ClusterWatchRule, GitProvider, GitTarget, WatchRule},
    config::Config,
    scope::Change,
};
use tokio_util::sync::CancellationToken;

use self::setup::set_up;
use crate::{
    reconcile::{self, feed::feed, objects::Cache, parts::WriteBack, process::Process},
    store::Store,
};

/// Starts write-back.
///
/// # Errors
/// If the port for the audit webhook cannot be opened, or its token cannot be read.
pub async fn start(process: Process, tasks: &mut Supervisor, shutdown: &CancellationToken) -> anyhow::Result<()> {
    let changes = process.scope.subscribe("writeback");
    let parts = set_up(process, tasks, shutdown).await?;
    spawn(&parts, changes, tasks, shutdown);
    Ok(())
}

/// Creates the key of the agreed states unless it exists, for a process that may only read it.
///
/// # Errors
/// If a request fails, or the Secret has no key.
pub async fn ensure_key(client: kube::Client, config: &Config) -> anyhow::Result<()> {
    Store::new(client, &config.operator_namespace, &config.instance).read_key().await?;
    Ok(())
}

/// Starts the tasks. `changes` are the changes of the scope.
fn spawn(parts: &Arc<WriteBack>, changes: ChangeQueue, tasks: &mut Supervisor, shutdown: &CancellationToken) {
    let client = || parts.process.client.clone();
    let scope = || Some(parts.process.scope.handle().clone());
    tasks.spawn("watch providers", feed(parts.clone(), client(), scope(), providers, shutdown.clone()));
    tasks.spawn("watch targets", feed(parts.clone(), client(), scope(), targets, shutdown.clone()));
    tasks.spawn("watch rules", feed(parts.clone(), client(), scope(), rules, shutdown.clone()));
    tasks.spawn("watch cluster rules", feed(parts.clone(), client(), None, cluster_rules, shutdown.clone()));
    tasks.spawn("follow the scope for write-back", {
        let reports = parts.reports.clone();
        let objects = parts.objects.clone();
        let touch = move |change: &Change| {
            // The namespace of a target can have been suspended or resumed.
            if change.direction.is_some() || objects.targets.has_any_in(&change.namespace) {
                reports.touch();
            }
        };
        changes.follow(touch, shutdown.clone())
    });
    tasks.spawn("write-back workers", parts.workers.clone().run(shutdown.clone()));
    tasks.spawn("write-back reconciler", reconcile::run(parts.clone(), shutdown.clone()));
}

fn providers(parts: &WriteBack) -> (&Cache<GitProvider>, &Latch) {
    (&parts.objects.providers, &parts.listed.providers)
}

fn targets(parts: &WriteBack) -> (&Cache<GitTarget>, &Latch) {
    (&parts.objects.targets, &parts.listed.targets)
}

fn rules(parts: &WriteBack) -> (&Cache<WatchRule>, &Latch) {
    (&parts.objects.rules, &parts.listed.rules)
}

fn cluster_rules(parts: &WriteBack) -> (&Cache<ClusterWatchRule>, &Latch) {
    (&parts.objects.cluster_rules, &parts.listed.cluster_rules)
}

//! Watches the `ServiceAccount` `default` of all namespaces (class.md C59). It has no marks, so the drift watches do
//! not see it.

use std::time::Duration;

use futures::TryStreamExt;
use k8s_openapi::api::core::v1::ServiceAccount;
use kube::{
    Api,
    core::PartialObjectMeta,
    runtime::watcher::{self, Event},
};
use nsclass_runtime::{FailureLog, WATCH_SECONDS, follow_watch, watch_cluster};
use nsclass_shared::{
    api::{BindingStatus, NamespaceClassBinding},
    scope::Verdict,
};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::state::context::Context;

/// The time before a repair. It limits the writes if another controller keeps undoing ours.
const PAUSE: Duration = Duration::from_secs(4);

/// The time between two reads of an account that cannot be watched.
const WITHOUT_WATCH: Duration = Duration::from_secs(30);

/// Watches until shutdown. It begins when a class first sets fields of an account, because only then must the
/// controller have the permission.
///
/// # Errors
/// The watch ended, which it never should.
pub async fn run(context: &Context, shutdown: CancellationToken) -> anyhow::Result<()> {
    let first_use = shutdown.run_until_cancelled(context.drift.accounts_in_use.wait()).await;
    if first_use.is_none() {
        return Ok(());
    }

    let api: Api<PartialObjectMeta<ServiceAccount>> = Api::all(context.client.clone());
    let stream = watch_cluster(api, watcher::Config::default().fields("metadata.name=default").timeout(WATCH_SECONDS));
    let has_fields =
        |binding: &NamespaceClassBinding| binding.status.as_ref().is_some_and(BindingStatus::has_account_fields);

    // While the watch is refused, reconciles read the accounts instead, and report if they cannot.
    let stream = stream.inspect_err(|error| {
        if FailureLog::status(error).is_some_and(|status| status.code == 403) {
            context.bindings.visit(|binding| {
                if has_fields(binding) {
                    context.namespace_queue.add_at(&binding.spec.namespace_name, Instant::now() + WITHOUT_WATCH);
                }
            });
        }
    });

    follow_watch("ServiceAccount", stream, &context.metrics.watch_errors, shutdown, |event| {
        if let Event::Apply(account) | Event::InitApply(account) = event
            && let Some(namespace) = &account.metadata.namespace
            && context.scope.handle().verdict(namespace) == Verdict::InScope
            && context.bindings.read(namespace, has_fields) == Some(true)
        {
            context.namespace_queue.add_at(namespace, Instant::now() + PAUSE);
        }
    })
    .await
}

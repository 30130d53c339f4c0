//! Watches the four kinds of write-back.

use std::sync::Arc;

use futures::{StreamExt, TryStreamExt};
use kube::{
    Api, Client, Resource,
    api::ApiResource,
    runtime::watcher::{Config, Event},
};
use nsclass_runtime::{Latch, ScopeHandle, TextObject, WATCH_SECONDS, follow_watch, watch_cluster, watch_namespaced};
use serde::de::DeserializeOwned;
use tokio_util::sync::CancellationToken;

use super::{objects::Cache, parts::WriteBack};

/// Watches a kind until shutdown and stores its objects. Changes in namespaces in `scope` trigger the reconciler
/// (scope.md S31). For a cluster-scoped kind there is no scope, and every change triggers it.
///
/// # Errors
/// If the watch stream ends unexpectedly.
pub(crate) async fn feed<K>(
    parts: Arc<WriteBack>,
    client: Client,
    scope: Option<ScopeHandle>,
    cache_of: fn(&WriteBack) -> (&Cache<K>, &Latch),
    shutdown: CancellationToken,
) -> anyhow::Result<()>
where
    K: Resource<DynamicType = ()> + DeserializeOwned + Send + Sync + 'static,
{
    let kind = K::kind(&());
    let (objects, listed) = cache_of(&parts);
    let update = |event: &Event<TextObject>| {
        if let Some(error) = objects.update(event) {
            tracing::warn!(%kind, error, "ignoring an object that cannot be parsed; correct it, or upgrade the operator");
        }
    };
    let api = Api::<TextObject>::all_with(client, &ApiResource::erase::<K>(&()));
    let config = Config::default().timeout(WATCH_SECONDS);
    let stream = match scope {
        Some(scope) => watch_namespaced(api, config, scope, update).left_stream(),
        None => watch_cluster(api, config).inspect_ok(update).right_stream(),
    };
    follow_watch(&kind, stream, &parts.process.watch_errors, shutdown, |event| {
        if matches!(event, Event::InitDone) {
            listed.set();
        }
        parts.reports.touch();
    })
    .await
}

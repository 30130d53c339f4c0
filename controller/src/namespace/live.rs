//! Reads a namespace past the caches.

use k8s_openapi::api::core::v1::Namespace;
use kube::Api;

use crate::{
    api::requests,
    state::context::{Context, WatchedNamespace},
};

/// Reads the metadata of a namespace from the API server. Returns `None` if the namespace does not exist.
pub(super) async fn live_namespace(context: &Context, name: &str) -> Result<Option<WatchedNamespace>, kube::Error> {
    let api: Api<Namespace> = Api::all(context.client.clone());
    requests::found(api.get_metadata(name).await, name)
}

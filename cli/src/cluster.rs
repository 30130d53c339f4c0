//! Runs commands that need a cluster, and reads objects and namespaces for them.

use std::future::Future;

use anyhow::Result;
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, Client,
    api::{DynamicObject, GetParams, Request},
};
use nsclass_runtime::KeepManagedFields;
use nsclass_shared::scope::WatchedNamespace;

use crate::pages;

/// How many namespaces are checked at the same time.
pub(crate) const CHECKED_AT_ONCE: usize = 16;

/// Runs a future that talks to an API server.
pub(crate) fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    // An error means that a provider is already installed.
    let _ = nsclass_certs::tls_provider().install_default();
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(work)
}

/// Reads an object with its `managedFields`, which our clients drop otherwise.
pub(crate) async fn with_managers(
    client: &Client,
    api: &Api<DynamicObject>,
    name: &str,
) -> kube::Result<DynamicObject> {
    let request = Request::new(api.resource_url()).get(name, &GetParams::default());
    let mut request = request.map_err(kube::Error::BuildRequest)?;
    request.extensions_mut().insert(KeepManagedFields);
    client.request(request).await
}

/// The namespaces that match a selector.
pub(crate) async fn matching_namespaces(client: &Client, selector: &str) -> Result<Vec<WatchedNamespace>> {
    let api = Api::<Namespace>::all(client.clone());
    pages::all(async |page| api.list_metadata(&page.labels(selector)).await).await
}

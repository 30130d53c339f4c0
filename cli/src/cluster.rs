//! Runs commands that need a cluster, and reads objects and namespaces for them.

use std::future::Future;

use anyhow::Result;
use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Api, Client,
    api::{DynamicObject, GetParams, ListParams, Request},
};
use nsclass_runtime::KeepManagedFields;
use nsclass_shared::scope::WatchedNamespace;

use crate::{output::progress, pages};

/// How many namespaces are checked at the same time.
pub(crate) const CHECKED_AT_ONCE: usize = 16;

/// Runs a future that talks to an API server.
pub(crate) fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    // An error means that a provider is already installed.
    let _ = nsclass_certs::tls_provider().install_default();
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(work)
}

/// Sends a request for each item, several at a time, and shows how far that has come. The results are in the order of
/// the items. The first error ends it.
pub(crate) async fn at_once<T, R>(what: &str, items: Vec<T>, send: impl AsyncFn(T) -> Result<R>) -> Result<Vec<R>> {
    let count = items.len();
    let is_long = count > CHECKED_AT_ONCE;
    let results =
        stream::iter(items).map(|item| send(item)).buffered(CHECKED_AT_ONCE).enumerate().map(|(done, result)| {
            if is_long {
                progress(&format!("{what}: {} of {count}", done + 1));
            }
            result
        });

    let results = results.try_collect().await;
    if is_long {
        progress("");
    }
    results
}

/// Lists the objects of one name with their `managedFields`.
pub(crate) async fn named_with_managers(
    client: &Client,
    api: &Api<DynamicObject>,
    name: &str,
) -> kube::Result<Vec<DynamicObject>> {
    let of_name = format!("metadata.name={name}");
    let list = async |page: ListParams| {
        let request = Request::new(api.resource_url()).list(&page.fields(&of_name));
        let mut request = request.map_err(kube::Error::BuildRequest)?;
        request.extensions_mut().insert(KeepManagedFields);
        client.request(request).await
    };
    pages::served(list).await
}

/// Reads an object with its `managedFields`, which our clients drop otherwise.
pub(crate) async fn with_managers(
    client: &Client,
    api: &Api<DynamicObject>,
    name: &str,
) -> kube::Result<DynamicObject> {
    send_for_managers(client, Request::new(api.resource_url()).get(name, &GetParams::default())).await
}

/// Sends a request, and keeps the `managedFields` of the object in the response.
pub(crate) async fn send_for_managers(
    client: &Client,
    request: Result<http::Request<Vec<u8>>, kube::core::request::Error>,
) -> kube::Result<DynamicObject> {
    let mut request = request.map_err(kube::Error::BuildRequest)?;
    request.extensions_mut().insert(KeepManagedFields);
    client.request(request).await
}

/// The namespaces that match a selector.
pub(crate) async fn matching_namespaces(client: &Client, selector: &str) -> Result<Vec<WatchedNamespace>> {
    let api = Api::<Namespace>::all(client.clone());
    pages::all(async |page| api.list_metadata(&page.labels(selector)).await).await
}

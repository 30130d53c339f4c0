//! Requests for one object of any kind.

use kube::{
    Api, Client, Resource,
    api::{DynamicObject, GetParams},
    core::{ApiResource, Request, Status, request},
};
use nsclass_reconcile::{namespace::is_read_whole, object::ObjectRef};
use nsclass_runtime::{KeepManagedFields, Scoped, ScopedClient, ServedKinds, Unscoped};
use nsclass_shared::{
    identity::{Gvk, ObjectIdentity},
    kinds::Scope,
};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;
use thiserror::Error;

use crate::api::seen::Seen;

/// An object could not be read, so it is unknown whether it exists.
#[derive(Error, Debug)]
#[error("{object}: {source}")]
pub struct ReadError {
    object: ObjectIdentity,
    source: kube::Error,
}

impl ReadError {
    /// The error response of the API server, or the error of the connection.
    pub(crate) fn source(&self) -> &kube::Error {
        &self.source
    }
}

/// Reads an object, most kinds without their content. Returns `None` only if the API server says that the object does
/// not exist, or does not serve its kind.
///
/// # Errors
/// The request failed, so it is unknown whether the object exists.
pub(crate) async fn read(
    client: &ScopedClient,
    kinds: &ServedKinds,
    object: &ObjectRef,
) -> Result<Scoped<Option<Seen>>, ReadError> {
    let error = |source| ReadError { object: object.identity.clone(), source };
    let Some(resource) = resource_of(kinds, object).await.map_err(error)? else {
        return Ok(Scoped::InScope(None));
    };
    match read_live(client, &object.identity, &resource).await {
        Ok(found) => Ok(found.map(Some)),
        Err(kube::Error::Api(status)) if is_definitely_absent(&status, &object.identity.name) => {
            Ok(Scoped::InScope(None))
        }
        Err(kube::Error::Api(status)) if status.code == 404 => {
            // The kind is no longer served in this scope, or the 404 comes from a proxy. Discovery tells which.
            kinds.forget_group(&object.identity.group);
            match resource_of(kinds, object).await.map_err(error)? {
                None => Ok(Scoped::InScope(None)),
                Some(_) => Err(error(kube::Error::Api(status))),
            }
        }
        Err(source) => Err(error(source)),
    }
}

/// The API resource of an object. `None` if the object cannot exist, because its kind is not served, or has another scope.
/// A CRD gets another scope only by its deletion, which deletes its objects.
pub(crate) async fn resource_of(kinds: &ServedKinds, object: &ObjectRef) -> kube::Result<Option<ApiResource>> {
    let other_scope = if object.identity.namespace.is_some() { Scope::ClusterScoped } else { Scope::Namespaced };
    let has_other_scope = |resource: &ApiResource| {
        let served = Gvk { version: resource.version.clone(), ..object.gvk() };
        kinds.resource(&served).is_some_and(|(_, scope)| scope == other_scope)
    };

    let resource = kinds.resource_in_any_version(&object.gvk()).await?;
    if !resource.as_ref().is_some_and(has_other_scope) {
        return Ok(resource);
    }
    // Only the API server can prove that.
    kinds.forget_group(&object.identity.group);
    Ok(kinds.resource_in_any_version(&object.gvk()).await?.filter(|resource| !has_other_scope(resource)))
}

/// The API for writes of the object's kind, in its namespace if it has one.
pub fn api(client: &Client, identity: &ObjectIdentity, resource: &ApiResource) -> Api<DynamicObject> {
    match &identity.namespace {
        Some(namespace) => Unscoped::Write.api_with(client.clone(), namespace, resource),
        None => Api::all_with(client.clone(), resource),
    }
}

/// Whether the API server says that the requested object does not exist. Other 404 responses, for example after the CRD
/// was deleted, do not prove that (class.md C03).
pub(crate) fn is_definitely_absent(status: &Status, name: &str) -> bool {
    status.code == 404 && status.reason == "NotFound" && status.details.as_ref().is_some_and(|d| d.name == name)
}

/// The object, or nothing if the answer proves that it does not exist.
pub(crate) fn found<T>(answer: kube::Result<T>, name: &str) -> kube::Result<Option<T>> {
    match answer {
        Err(kube::Error::Api(status)) if is_definitely_absent(&status, name) => Ok(None),
        answer => answer.map(Some),
    }
}

async fn read_live(
    client: &ScopedClient,
    object: &ObjectIdentity,
    resource: &ApiResource,
) -> Result<Scoped<Seen>, kube::Error> {
    if is_read_whole(object) || client.owner().is_some_and(|owner| object.elsewhere(owner).is_some()) {
        let found = read_whole(client, object, resource).await?;
        return Ok(found.map(|(mut seen, whole)| {
            seen.live.whole = whole;
            seen
        }));
    }
    let request = Request::new(url(object, resource)).get_metadata(&object.name, &GetParams::default());
    client.read(object.namespace.as_deref(), with_managed_fields(request)?).await
}

/// Reads an object: its decoded metadata, and all of it.
///
/// # Errors
/// The request failed.
pub(crate) async fn read_whole(
    client: &ScopedClient,
    object: &ObjectIdentity,
    resource: &ApiResource,
) -> Result<Scoped<(Seen, Value)>, kube::Error> {
    let request = Request::new(url(object, resource)).get(&object.name, &GetParams::default());
    Ok(match client.read::<Value>(object.namespace.as_deref(), with_managed_fields(request)?).await? {
        Scoped::InScope(whole) => Scoped::InScope((Seen::deserialize(&whole).map_err(kube::Error::SerdeError)?, whole)),
        Scoped::OutOfScope => Scoped::OutOfScope,
        Scoped::Unknown => Scoped::Unknown,
    })
}

/// The path of the object's kind, in its namespace if it has one.
pub fn url(object: &ObjectIdentity, resource: &ApiResource) -> String {
    DynamicObject::url_path(resource, object.namespace.as_deref())
}

/// Sends a write, and keeps the `managedFields` in its response.
///
/// # Errors
/// The request failed.
pub(crate) async fn send<T: DeserializeOwned>(
    client: &Client,
    request: Result<http::Request<Vec<u8>>, request::Error>,
) -> Result<T, kube::Error> {
    client.request(with_managed_fields(request)?).await
}

fn with_managed_fields(
    request: Result<http::Request<Vec<u8>>, request::Error>,
) -> Result<http::Request<Vec<u8>>, kube::Error> {
    let mut request = request.map_err(kube::Error::BuildRequest)?;
    request.extensions_mut().insert(KeepManagedFields);
    Ok(request)
}

//! Requests for one object of any kind.

use kube::{
    Api, Client,
    api::{DynamicObject, GetParams},
    core::{ApiResource, Request, Status, request},
};
use nsclass_shared::{
    identity::ObjectIdentity,
    plan::{LiveObject, ObjectRef, is_read_whole},
    runtime::{KeepManagedFields, ServedKinds},
};
use serde::{Deserialize, de::DeserializeOwned};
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
    pub fn source(&self) -> &kube::Error {
        &self.source
    }
}

/// Reads an object, most kinds without their content. Returns `None` only if the API server says that the object does not exist, or does not
/// serve its kind.
///
/// # Errors
/// The request failed, so it is unknown whether the object exists.
pub async fn read(client: &Client, kinds: &ServedKinds, object: &ObjectRef) -> Result<Option<LiveObject>, ReadError> {
    let error = |source| ReadError { object: object.identity.clone(), source };
    let Some(resource) = kinds.resource_in_any_version(&object.gvk()).await.map_err(error)? else { return Ok(None) };
    let (api, name) = (api(client, &object.identity, &resource), &object.identity.name);
    let found = if is_read_whole(&object.identity) {
        read_whole(client, &api, name).await
    } else {
        read_metadata(client, &api, name).await
    };
    match found {
        Ok(found) => Ok(Some(*found.live)),
        Err(kube::Error::Api(status)) if is_definitely_absent(&status, &object.identity.name) => Ok(None),
        Err(kube::Error::Api(status)) if status.code == 404 => {
            // The kind is no longer served, or the 404 comes from a proxy. Discovery tells which.
            kinds.forget_group(&object.identity.group);
            match kinds.resource_in_any_version(&object.gvk()).await.map_err(error)? {
                None => Ok(None),
                Some(_) => Err(error(kube::Error::Api(status))),
            }
        }
        Err(source) => Err(error(source)),
    }
}

/// The API for the object's kind, in its namespace if it has one.
pub fn api(client: &Client, identity: &ObjectIdentity, resource: &ApiResource) -> Api<DynamicObject> {
    match &identity.namespace {
        Some(namespace) => Api::namespaced_with(client.clone(), namespace, resource),
        None => Api::all_with(client.clone(), resource),
    }
}

/// Whether the API server says that the requested object does not exist. Other 404 responses, for example after the CRD
/// was deleted, do not prove that (class.md C03).
pub fn is_definitely_absent(status: &Status, name: &str) -> bool {
    status.code == 404 && status.reason == "NotFound" && status.details.as_ref().is_some_and(|d| d.name == name)
}

/// Reads the metadata of one object.
///
/// # Errors
/// The request failed.
pub async fn read_metadata(client: &Client, api: &Api<DynamicObject>, name: &str) -> Result<Seen, kube::Error> {
    send(client, Request::new(api.resource_url()).get_metadata(name, &GetParams::default())).await
}

async fn read_whole(client: &Client, api: &Api<DynamicObject>, name: &str) -> Result<Seen, kube::Error> {
    let whole: serde_json::Value =
        send(client, Request::new(api.resource_url()).get(name, &GetParams::default())).await?;
    let mut seen = Seen::deserialize(&whole).map_err(kube::Error::SerdeError)?;
    seen.live.whole = whole;
    Ok(seen)
}

/// Sends a request, and keeps the `managedFields` in its response.
///
/// # Errors
/// The request failed.
pub async fn send<T: DeserializeOwned>(
    client: &Client,
    request: Result<http::Request<Vec<u8>>, request::Error>,
) -> Result<T, kube::Error> {
    let mut request = request.map_err(kube::Error::BuildRequest)?;
    request.extensions_mut().insert(KeepManagedFields);
    client.request(request).await
}

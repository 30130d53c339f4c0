//! The dry run of a creation, which the controller and the plan send before an object is replaced.

use http::header::CONTENT_TYPE;
use kube::{Client, core::request::Error::BuildRequest};
use nsclass_shared::names::FIELD_MANAGER;
use serde::de::IgnoredAny;
use serde_json::Value;

/// Tries to create an object at the URL of its kind. If the name is taken, that is the last error that the API server
/// finds. An apply would find it first.
///
/// # Errors
/// The API server refuses the object, or does not answer.
pub async fn try_to_create(client: &Client, url: &str, manifest: &Value) -> kube::Result<()> {
    // The real creation is an apply, which refuses unknown fields, so the dry run is strict too.
    let url = format!("{url}?dryRun=All&fieldValidation=Strict&fieldManager={FIELD_MANAGER}");
    let request = http::Request::post(url).header(CONTENT_TYPE, "application/json").body(manifest.to_string().into());
    let request = request.map_err(|error| kube::Error::BuildRequest(BuildRequest(error)))?;
    client.request::<IgnoredAny>(request).await.map(drop)
}

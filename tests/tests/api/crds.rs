//! The operator's CRDs on a real API server: stored objects, refusals with their messages, and the columns of `kubectl get`.

mod binding;
mod class;
mod columns;
mod delay;
mod item;
mod size;
mod writeback;

use anyhow::{Result, bail, ensure};
use http::header::WARNING;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Client, Resource, ResourceExt,
    api::{PostParams, Request},
    client::Body,
    core::Status,
};
use nsclass_shared::api::{NamespaceClass, NamespaceClassBinding, crds};
use nsclass_testkit::ControlPlane;
use serde_json::{Value, json};

/// A client of the shared server, with the CRDs installed.
async fn client() -> Result<Client> {
    let plane = ControlPlane::shared("api").await?;
    plane.once("CRDs", async || plane.install_crds(&crds()).await).await?;
    Ok(plane.admin())
}

/// A class with only these resources.
fn class(name: &str, resources: &[Value]) -> Value {
    class_of(name, &json!({ "resources": resources }))
}

fn class_of(name: &str, spec: &Value) -> Value {
    json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name }, "spec": spec })
}

/// A valid item.
fn config_map(name: &str) -> Value {
    json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name }, "data": { "a": "b" } })
}

/// Creates it exactly as written here, without our types, and returns the stored object.
async fn create<K: Resource<DynamicType = ()>>(client: &Client, object: &Value) -> kube::Result<Value> {
    let request = Request::new(K::url_path(&(), None)).create(&PostParams::default(), object.to_string().into_bytes());
    client.request(request.map_err(kube::Error::BuildRequest)?).await
}

async fn create_class(client: &Client, object: &Value) -> kube::Result<Value> {
    create::<NamespaceClass>(client, object).await
}

async fn create_binding(client: &Client, object: &Value) -> kube::Result<Value> {
    create::<NamespaceClassBinding>(client, object).await
}

/// The status of a refused request.
fn refusal<T>(answer: kube::Result<T>) -> Result<Status> {
    match answer {
        Ok(_) => bail!("it was accepted"),
        Err(kube::Error::Api(status)) => Ok(*status),
        Err(other) => bail!("not a response of the server: {other}"),
    }
}

/// Checks that it was refused as invalid, with all of these words in the message.
fn ensure_refused<T>(answer: kube::Result<T>, words: &[&str]) -> Result<()> {
    let status = refusal(answer)?;
    ensure!(status.code == 422 && status.reason == "Invalid", "{} {}: {}", status.code, status.reason, status.message);
    for word in words {
        ensure!(status.message.contains(word), "{word:?} is not in {:?}", status.message);
    }
    Ok(())
}

#[tokio::test]
async fn the_server_accepts_the_crds_without_warnings() -> Result<()> {
    let client = client().await?;
    for mut crd in crds() {
        // In another group, nothing of that name exists, so the dry run checks it as a new CRD.
        crd.spec.group = "dry-run.nsclass.io".to_owned();
        crd.metadata.name = Some(format!("{}.{}", crd.spec.names.plural, crd.spec.group));
        let params = PostParams { dry_run: true, ..PostParams::default() };
        let request =
            Request::new(CustomResourceDefinition::url_path(&(), None)).create(&params, serde_json::to_vec(&crd)?)?;
        let answer = client.send(request.map(Body::from)).await?;
        let warnings: Vec<_> = answer.headers().get_all(WARNING).iter().collect();
        ensure!(answer.status() == 201 && warnings.is_empty(), "{}: {} {warnings:?}", crd.name_any(), answer.status());
    }
    Ok(())
}

//! Applies objects and waits until they take effect: CRDs until they are served, policies until they deny.
//!
//! These functions take a client, so that the demo can use them on a cluster that it did not start.

use std::{
    collections::HashMap,
    path::Path,
    sync::{LazyLock, Mutex},
};

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::{
    api::core::v1::Namespace, apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
};
use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject, GroupVersionKind, ListParams, ObjectMeta, Patch, PatchParams, PostParams},
    core::Status,
    discovery::{ApiCapabilities, Scope, pinned_kind},
};
use nsclass_shared::mutex::lock;
use serde_json::{Value, json};

use crate::eventually::eventually;

/// Field manager of the tests, which is not the operator's.
pub const TEST_ADMIN: &str = "test-admin";

/// What the classes in `deploy/examples/platforms` need of other products.
pub const STAND_INS: &str = include_str!("../stand-ins.yaml");

const BUILT_IN_GROUPS: [&str; 5] =
    ["", "apps", "admissionregistration.k8s.io", "networking.k8s.io", "rbac.authorization.k8s.io"];

/// Applies `crds` and waits until every served version of each can be listed.
///
/// # Errors
/// When the server refuses one, or does not serve it in time; with its conditions.
pub async fn install_crds(client: &Client, crds: &[CustomResourceDefinition]) -> Result<()> {
    for crd in crds {
        let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
        let params = PatchParams::apply(TEST_ADMIN).force();
        definitions
            .patch(&crd.name_any(), &params, &Patch::Apply(crd))
            .await
            .with_context(|| format!("CustomResourceDefinition {} was refused", crd.name_any()))?;
    }
    for crd in crds {
        until_served(client, crd).await?;
    }
    Ok(())
}

/// Creates the namespace `name` if it does not exist, such as the operator's own, which has its lease.
///
/// # Errors
/// When the server refuses.
pub async fn ensure_namespace(client: &Client, name: &str) -> Result<()> {
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let metadata = ObjectMeta { name: Some(name.to_owned()), ..ObjectMeta::default() };
    match namespaces.create(&PostParams::default(), &Namespace { metadata, ..Namespace::default() }).await {
        Err(kube::Error::Api(status)) if status.is_already_exists() => Ok(()),
        created => created.map(drop).with_context(|| format!("namespace {name} was refused")),
    }
}

/// Puts the operator's configuration into the `ConfigMap` that the chart would create.
///
/// # Errors
/// When the server refuses.
pub async fn apply_config(client: &Client, namespace: &str, config: &str) -> Result<()> {
    let labels = json!({ "app.kubernetes.io/name": "nsclass" });
    let map = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": { "name": "nsclass-config", "namespace": namespace, "labels": labels },
        "data": { "nsclass.yaml": config },
    });
    apply_yaml(client, &map.to_string()).await.map(drop)
}

async fn until_served(client: &Client, crd: &CustomResourceDefinition) -> Result<()> {
    let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
    let name = crd.name_any();
    eventually(format!("CustomResourceDefinition {name} is established"), async || {
        let status = definitions.get(&name).await?.status.unwrap_or_default();
        let conditions = status.conditions.unwrap_or_default();
        let established = conditions.iter().any(|it| it.type_ == "Established" && it.status == "True");
        ensure!(established, "conditions {conditions:?}");
        Ok(())
    })
    .await?;
    for version in crd.spec.versions.iter().filter(|version| version.served) {
        let gvk = GroupVersionKind::gvk(&crd.spec.group, &version.name, &crd.spec.names.kind);
        let objects: Api<DynamicObject> =
            Api::all_with(client.clone(), &ApiResource::from_gvk_with_plural(&gvk, &crd.spec.names.plural));
        eventually(format!("{name} {} is in discovery and can be listed", version.name), async || {
            pinned_kind(client, &gvk).await?;
            objects.list_metadata(&ListParams::default().limit(1)).await?;
            Ok(())
        })
        .await?;
    }
    Ok(())
}

/// Applies every document of a YAML file; see [`apply_yaml`].
///
/// # Errors
/// When the file cannot be read, or as [`apply_yaml`].
pub async fn apply_file(client: &Client, path: impl AsRef<Path>) -> Result<Vec<DynamicObject>> {
    let path = path.as_ref();
    let text = std::fs::read_to_string(path).with_context(|| format!("{} cannot be read", path.display()))?;
    apply_yaml(client, &text).await.with_context(|| format!("{} cannot be applied", path.display()))
}

/// Applies every document of `manifests` in order, with a forced server-side apply as [`TEST_ADMIN`]. After a
/// `CustomResourceDefinition`, it waits until the kind is served, so that its objects can follow in the same text. Namespaced
/// objects without a namespace go to `default`.
///
/// # Errors
/// At the first document that is not an object, whose kind is not served, or that the server refuses.
pub async fn apply_yaml(client: &Client, manifests: &str) -> Result<Vec<DynamicObject>> {
    apply_yaml_as(client, TEST_ADMIN, manifests).await
}

/// Like [`apply_yaml`], with another field manager.
///
/// # Errors
/// As [`apply_yaml`].
pub async fn apply_yaml_as(client: &Client, manager: &str, manifests: &str) -> Result<Vec<DynamicObject>> {
    let options = serde_saphyr::options! { legacy_octal_numbers: true };
    let documents: Vec<Value> = serde_saphyr::from_multiple_with_options(manifests, options)?;
    let mut applied = Vec::new();
    for (index, document) in documents.into_iter().enumerate().filter(|(_, document)| !document.is_null()) {
        let place = || format!("document {}", index + 1);
        let object: DynamicObject = serde_json::from_value(document.clone()).with_context(place)?;
        let params = PatchParams::apply(manager).force();
        applied.push(apply(client, &object, &params).await.with_context(place)?);
        if object.types.is_some_and(|types| types.kind == "CustomResourceDefinition") {
            until_served(client, &serde_json::from_value(document)?).await?;
        }
    }
    Ok(applied)
}

/// Checks with a dry run that the server accepts an object, as [`apply_yaml`] would apply it.
///
/// # Errors
/// When it is not an object, its kind is not served, or the server refuses it.
pub async fn ensure_accepted(client: &Client, object: &Value) -> Result<()> {
    let object: DynamicObject = serde_json::from_value(object.clone())?;
    let params = PatchParams { dry_run: true, ..PatchParams::apply(TEST_ADMIN).force() };
    apply(client, &object, &params).await.map(drop)
}

async fn apply(client: &Client, object: &DynamicObject, params: &PatchParams) -> Result<DynamicObject> {
    let types = object.types.as_ref().context("no apiVersion and kind")?;
    let name = object.metadata.name.as_deref().with_context(|| format!("{}: no metadata.name", types.kind))?;
    let gvk = GroupVersionKind::try_from(types)?;
    let (resource, capabilities) = discovered(client, &gvk)
        .await
        .with_context(|| format!("{} {} is not served", types.api_version, types.kind))?;
    let api: Api<DynamicObject> = match capabilities.scope {
        Scope::Cluster => Api::all_with(client.clone(), &resource),
        Scope::Namespaced => {
            let namespace = object.namespace().unwrap_or_else(|| "default".to_owned());
            Api::namespaced_with(client.clone(), &namespace, &resource)
        }
    };
    api.patch(name, params, &Patch::Apply(object)).await.with_context(|| format!("{} {name} was refused", types.kind))
}

/// Asks discovery only once for a kind that every API server has.
async fn discovered(client: &Client, gvk: &GroupVersionKind) -> kube::Result<(ApiResource, ApiCapabilities)> {
    static KNOWN: LazyLock<Mutex<HashMap<GroupVersionKind, (ApiResource, ApiCapabilities)>>> =
        LazyLock::new(Mutex::default);
    if let Some(known) = lock(&KNOWN).get(gvk) {
        return Ok(known.clone());
    }

    let found = pinned_kind(client, gvk).await?;
    if gvk.version == "v1" && BUILT_IN_GROUPS.contains(&gvk.group.as_str()) {
        lock(&KNOWN).insert(gvk.clone(), found.clone());
    }
    Ok(found)
}

/// Repeats `action` until the rule called `rule` denies it, and returns the denial: a new policy takes a moment to take effect.
///
/// Use an action that can be repeated, such as a dry run.
///
/// # Errors
/// At the deadline, when it is still allowed or fails for another reason.
pub async fn until_rule_denies<T, F>(rule: &str, mut action: F) -> Result<Status>
where
    F: AsyncFnMut() -> kube::Result<T>,
{
    eventually(format!("{rule:?} denies it"), async || match action().await {
        Ok(_) => bail!("it was allowed"),
        Err(kube::Error::Api(status)) if matches!(status.code, 400..=499) && status.message.contains(rule) => {
            Ok(*status)
        }
        Err(other) => Err(other).context("it failed for another reason"),
    })
    .await
}

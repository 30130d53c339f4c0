//! The items and checks of the tests of deletions.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{core::v1::ConfigMap, rbac::v1::ClusterRole};
use kube::{Api, ResourceExt};
use nsclass_testkit::World;
use serde_json::{Value, json};

/// An item with a `ConfigMap` that has one value.
pub(crate) fn config_map(name: &str, value: &str) -> Value {
    super::classes::config_map(name, &json!({ "value": value }))
}

/// An item with a `ClusterRole` that is named after its namespace.
pub(crate) fn cluster_role() -> Value {
    json!({
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "ClusterRole",
        "metadata": { "name": "reader-of-{{ .Namespace.Name }}" },
        "rules": [{ "apiGroups": [""], "resources": ["namespaces"], "resourceNames": ["{{ .Namespace.Name }}"], "verbs": ["get"] }],
    })
}

/// The `ConfigMap`s of a namespace of the world.
pub(crate) fn config_maps(world: &World, namespace: &str) -> Api<ConfigMap> {
    Api::namespaced(world.client(), &world.name(namespace))
}

/// The `ClusterRole` of a namespace of the world, from the item [`cluster_role`].
pub(crate) async fn role_of(world: &World, namespace: &str) -> Result<Option<ClusterRole>> {
    let roles: Api<ClusterRole> = Api::all(world.client());
    Ok(roles.get_opt(&format!("reader-of-{}", world.name(namespace))).await?)
}

/// The names in the inventory of a namespace of the world.
pub(crate) async fn inventory(world: &World, namespace: &str) -> Result<Vec<String>> {
    let status = world.binding(namespace).await?.context("no binding")?.status.context("no status")?;
    Ok(status.inventory.into_iter().map(|entry| entry.name).collect())
}

/// Checks whether the namespace has our finalizer.
pub(crate) async fn ensure_held(world: &World, namespace: &str, held: bool) -> Result<()> {
    let live = world.namespaces().get(&world.name(namespace)).await?;
    let there = live.finalizers().iter().any(|f| f == "nsclass.io/finalizer");
    ensure!(there == held, "finalizers: {:?}", live.finalizers());
    Ok(())
}

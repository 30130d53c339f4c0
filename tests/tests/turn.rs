//! A control plane that tests use one after another, because each starts and stops controllers of its own.

use std::ops::Deref;
use std::sync::Arc;

use anyhow::{Result, ensure};
use k8s_openapi::api::apps::v1::ControllerRevision;
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace, Secret};
use k8s_openapi::api::rbac::v1::ClusterRole;
use kube::api::{ApiResource, DeleteParams, DynamicObject, ListParams, Patch, PatchParams};
use kube::{Api, Client, Resource, ResourceExt};
use nsclass_shared::api::{NamespaceClassBinding, crds, v1alpha1::NamespaceClass};
use nsclass_shared::names::{CLASS_LABEL, MANAGED_LABEL};
use nsclass_testkit::{ControlPlane, OPERATOR_NAMESPACE, eventually};
use serde_json::json;
use tokio::sync::{Mutex, OwnedMutexGuard};

/// The use of a control plane with the operator's CRDs, on which no controller runs and no class exists.
///
/// Take it before starting a controller, so that the controller is dropped first. Classes may have only `ConfigMap`s and `ClusterRole`s.
/// A test that changes CRDs, admission or the API server needs a control plane of its own.
pub(crate) struct Turn {
    cp: &'static ControlPlane,
    _exclusive: OwnedMutexGuard<()>,
}

impl Deref for Turn {
    type Target = ControlPlane;

    fn deref(&self) -> &ControlPlane {
        self.cp
    }
}

impl Turn {
    /// Waits until no other test has a turn on the control plane of `suite`. Then removes what the last one left, even if it failed.
    pub(crate) async fn take(suite: &'static str) -> Result<Self> {
        let cp = ControlPlane::shared(suite).await?;
        let turns =
            cp.once("turns", async || cp.install_crds(&crds()).await.map(|()| Arc::new(Mutex::new(())))).await?;
        let exclusive = Arc::clone(&*turns).lock_owned().await;
        let client = cp.admin();
        eventually("nothing is left of the previous test", async || {
            let found = remove_leftovers(&client).await?;
            ensure!(found == 0, "{found} objects were left");
            Ok(())
        })
        .await?;
        Ok(Self { cp, _exclusive: exclusive })
    }
}

/// Returns how many objects it found.
async fn remove_leftovers(client: &Client) -> Result<usize> {
    let all = ListParams::default();
    let managed = all.clone().labels(MANAGED_LABEL);
    let own = all.clone().fields(&format!("metadata.namespace={OPERATOR_NAMESPACE},metadata.name!=kube-root-ca.crt"));
    Ok(release_namespaces(client).await?
        + delete::<NamespaceClass>(client, &all).await?
        + delete::<NamespaceClassBinding>(client, &all).await?
        + delete::<ConfigMap>(client, &managed).await?
        + delete::<ClusterRole>(client, &managed).await?
        + delete::<ConfigMap>(client, &own).await?
        + delete::<ControllerRevision>(client, &own).await?
        + delete::<Lease>(client, &own).await?
        + delete::<Secret>(client, &own).await?)
}

/// Removes class labels and finalizers. The namespaces stay, because deleting one takes seconds.
async fn release_namespaces(client: &Client) -> Result<usize> {
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let mut bound = namespaces.list_metadata(&ListParams::default()).await?.items;
    bound.retain(|namespace| namespace.labels().contains_key(CLASS_LABEL) || !namespace.finalizers().is_empty());
    let release = Patch::Merge(json!({ "metadata": { "finalizers": null, "labels": { CLASS_LABEL: null } } }));
    for namespace in &bound {
        namespaces.patch_metadata(&namespace.name_any(), &PatchParams::default(), &release).await?;
    }
    Ok(bound.len())
}

/// Deletes the selected objects of a kind in all namespaces, despite their finalizers.
async fn delete<K: Resource<DynamicType = ()>>(client: &Client, selected: &ListParams) -> Result<usize> {
    let kind = ApiResource::erase::<K>(&());
    let everywhere: Api<DynamicObject> = Api::all_with(client.clone(), &kind);
    let found = everywhere.list_metadata(selected).await?.items;
    let release = Patch::Merge(json!({ "metadata": { "finalizers": null } }));
    for object in &found {
        let api = match object.namespace() {
            Some(namespace) => Api::namespaced_with(client.clone(), &namespace, &kind),
            None => everywhere.clone(),
        };
        if !object.finalizers().is_empty() {
            api.patch_metadata(&object.name_any(), &PatchParams::default(), &release).await?;
        }
        api.delete(&object.name_any(), &DeleteParams::default()).await?;
    }
    Ok(found.len())
}

//! `lock.yaml` for objects of every kind, as with `policies.lock: All`. The test applies it to one namespace, so that other tests are not
//! affected.

use anyhow::{Result, ensure};
use nsclass_testkit::{eventually, policies};
use serde_json::json;

use crate::policies::{
    ask::Ask,
    lock::POLICY,
    marks::marked,
    stage::{Stage, at},
};

/// Locks every object of a class in this namespace.
pub(crate) async fn lock_all(stage: &Stage, room: &str) -> Result<()> {
    let there = json!({ "namespaceSelector": { "matchLabels": { "kubernetes.io/metadata.name": room } } });
    stage.cp.apply_yaml(&policies::binding_of("lock", room, &there).to_string()).await.map(drop)
}

#[tokio::test]
async fn only_the_operator_can_change_locked_objects_except_for_subresources() -> Result<()> {
    let stage = Stage::open("lock-all").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    let tenant = stage.editor("tenant").await?;
    let manager = stage.editor("manager").await?;
    manager.may_manage(&[&room]).await?;

    let path = at(&room, "/configmaps/ours");
    Ask::post(at(&room, "/configmaps"), marked(&stage, "ConfigMap", &room, "ours", &json!({})))
        .done(&stage.admin)
        .await?;
    let edit = Ask::merge(&path, json!({ "data": { "a": "b" } }));
    edit.clone().dry().done(&tenant.client).await?;
    lock_all(&stage, &room).await?;
    let says = ["is locked", &*stage.name("class"), &*tenant.user, "verb manage", &*room];
    eventually("the lock takes effect", async || edit.clone().dry().denied(&tenant.client, POLICY, &says).await)
        .await?;
    edit.denied(&tenant.client, POLICY, &says).await?;
    Ask::delete(&path).denied(&tenant.client, POLICY, &says).await?;
    Ask::delete(at(&room, "/configmaps?labelSelector=nsclass.io/managed"))
        .denied(&tenant.client, POLICY, &says)
        .await?;
    edit.done(&manager.client).await?;

    // Copies, objects without marks, and new objects are not locked.
    let mut copy = marked(&stage, "ConfigMap", &room, "ours", &json!({}));
    copy["metadata"]["name"] = json!("copy");
    Ask::post(at(&room, "/configmaps"), copy).done(&tenant.client).await?;
    Ask::merge(at(&room, "/configmaps/copy"), json!({ "data": { "a": "b" } })).done(&tenant.client).await?;
    Ask::delete(at(&room, "/configmaps/copy")).done(&tenant.client).await?;

    // Subresources such as status and scale can be written by other clients.
    let template = json!({ "metadata": { "labels": { "app": "web" } }, "spec": { "containers": [{ "name": "web", "image": "web" }] } });
    let spec = json!({ "selector": { "matchLabels": { "app": "web" } }, "template": template });
    let deployment = json!({ "apiVersion": "apps/v1", "spec": spec });
    let deployments = format!("/apis/apps/v1/namespaces/{room}/deployments");
    Ask::post(&deployments, marked(&stage, "Deployment", &room, "web", &deployment)).done(&stage.admin).await?;
    let scale = json!({ "spec": { "replicas": 2 } });
    Ask::merge(format!("{deployments}/web"), scale.clone())
        .denied(&tenant.client, POLICY, &["apps/Deployment"])
        .await?;
    Ask::merge(format!("{deployments}/web/scale"), scale).done(&tenant.client).await?;
    eventually("the deployment controller updates it", async || {
        let live = stage.live(&format!("{deployments}/web")).await?;
        ensure!(live["metadata"]["generation"] == live["status"]["observedGeneration"], "{live}");
        Ok(())
    })
    .await?;
    Ask::delete(at(&room, "")).done(&tenant.client).await?;
    stage.gone("pay").await
}

#[tokio::test]
async fn locked_pods_can_be_evicted() -> Result<()> {
    let stage = Stage::open("lock-evict").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    lock_all(&stage, &room).await?;
    let tenant = stage.editor("tenant").await?;
    let account = json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": "web" } });
    Ask::post(at(&room, "/serviceaccounts"), account).done(&stage.admin).await?;
    let spec = json!({ "spec": { "serviceAccountName": "web", "containers": [{ "name": "web", "image": "web" }] } });
    Ask::post(at(&room, "/pods"), marked(&stage, "Pod", &room, "web", &spec)).done(&stage.admin).await?;
    let delete = Ask::delete(at(&room, "/pods/web"));
    eventually("the lock takes effect", async || delete.clone().dry().denied(&tenant.client, POLICY, &[]).await)
        .await?;
    let eviction = json!({ "apiVersion": "policy/v1", "kind": "Eviction", "metadata": { "name": "web" } });
    Ask::post(at(&room, "/pods/web/eviction"), eviction).done(&tenant.client).await?;
    ensure!(Ask::get(at(&room, "/pods/web")).send(&stage.admin).await?.is_err(), "it still exists");
    Ok(())
}

#[tokio::test]
async fn locked_objects_of_a_terminating_namespace_can_be_deleted() -> Result<()> {
    let stage = Stage::open("lock-end").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    lock_all(&stage, &room).await?;
    let tenant = stage.editor("tenant").await?;
    let mut held = marked(&stage, "ConfigMap", &room, "held", &json!({}));
    held["metadata"]["finalizers"] = json!(["example.com/hold"]);
    Ask::post(at(&room, "/configmaps"), held).done(&stage.admin).await?;
    let delete = Ask::delete(at(&room, "/configmaps/held"));
    eventually("the lock takes effect", async || delete.clone().dry().denied(&tenant.client, POLICY, &[]).await)
        .await?;
    Ask::delete(at(&room, "")).done(&tenant.client).await?;
    eventually("the policy sees that the namespace is terminating", async || delete.done(&tenant.client).await).await?;
    let remove_finalizers = json!({ "metadata": { "finalizers": null } });
    Ask::merge(at(&room, "/configmaps/held"), remove_finalizers).done(&tenant.client).await?;
    stage.gone("pay").await
}

//! The policies do not block controllers that copy labels, the deletion of a namespace, garbage collection, or tools that apply unmanaged
//! objects.

use anyhow::{Result, ensure};
use nsclass_shared::names::{CLASS_LABEL, OBJECT_ANNOTATION};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::policies::{
    ask::Ask,
    marks::marked,
    stage::{Stage, at, namespace},
};

const APPS: &str = "/apis/apps/v1/namespaces";

#[tokio::test]
async fn controllers_can_copy_the_marks_of_services_and_deployments() -> Result<()> {
    let stage = Stage::open("copies").await?;
    let room = stage.namespace_with("pay", json!({})).await?;
    let ports = json!({ "spec": { "selector": { "app": "web" }, "ports": [{ "port": 80 }] } });
    Ask::post(at(&room, "/services"), marked(&stage, "Service", &room, "web", &ports)).done(&stage.admin).await?;
    let template = json!({ "metadata": { "labels": { "app": "web" } }, "spec": { "containers": [{ "name": "web", "image": "web" }] } });
    let spec = json!({ "selector": { "matchLabels": { "app": "web" } }, "template": template });
    let deployment = marked(&stage, "Deployment", &room, "web", &json!({ "apiVersion": "apps/v1", "spec": spec }));
    Ask::post(format!("{APPS}/{room}/deployments"), deployment).done(&stage.admin).await?;

    // The first copies labels, the second also annotations.
    let first = async |path: String, check: &dyn Fn(&Value) -> bool| {
        eventually(format!("{path} has a copy"), async || {
            let list = Ask::get(&path).done(&stage.admin).await?;
            ensure!(list["items"].get(0).is_some_and(check), "{list}");
            Ok(())
        })
        .await
    };
    let slices = format!("/apis/discovery.k8s.io/v1/namespaces/{room}/endpointslices");
    first(slices, &|slice| slice["metadata"]["labels"]["nsclass.io/managed"] == "true").await?;
    let of = format!("apps/Deployment/{room}/web");
    first(format!("{APPS}/{room}/replicasets"), &|set| set["metadata"]["annotations"][OBJECT_ANNOTATION] == *of)
        .await?;
    // The copies continue down to the pods, and the deployment's status is written.
    eventually("the deployment controller writes its status", async || {
        let live = stage.live(&format!("{APPS}/{room}/deployments/web")).await?;
        ensure!(
            live["status"]["unavailableReplicas"] == 1 || live["status"]["conditions"].is_array(),
            "{}",
            live["status"]
        );
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a_namespace_with_a_class_and_managed_objects_can_be_deleted() -> Result<()> {
    let stage = Stage::open("ends").await?;
    let metadata = json!({
        "labels": { CLASS_LABEL: stage.name("class"), "var.nsclass.io/team": "blue" },
        "annotations": { "nsclass.io/suspend": "true" },
    });
    let room = stage.namespace_with("pay", metadata).await?;
    let owner = Ask::post(at(&room, "/configmaps"), marked(&stage, "ConfigMap", &room, "owner", &json!({})))
        .done(&stage.admin)
        .await?;
    // Garbage collection deletes managed objects like any other.
    let mut child = marked(&stage, "ConfigMap", &room, "child", &json!({}));
    child["metadata"]["ownerReferences"] = json!([
        { "apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner["metadata"]["uid"] },
    ]);
    Ask::post(at(&room, "/configmaps"), child).done(&stage.admin).await?;
    let tenant = stage.editor("tenant").await?;
    Ask::delete(at(&room, "/configmaps/owner")).done(&tenant.client).await?;
    eventually("the child is deleted", async || {
        ensure!(Ask::get(at(&room, "/configmaps/child")).send(&stage.admin).await?.is_err(), "it still exists");
        Ok(())
    })
    .await?;
    Ask::post(at(&room, "/configmaps"), marked(&stage, "ConfigMap", &room, "last", &json!({})))
        .done(&stage.admin)
        .await?;
    Ask::delete(at(&room, "")).done(&tenant.client).await?;
    stage.gone("pay").await
}

#[tokio::test]
async fn tools_can_apply_unmanaged_objects() -> Result<()> {
    let stage = Stage::open("tools").await?;
    let tenant = stage.editor("tenant").await?;
    let labels = json!({ CLASS_LABEL: stage.name("class"), "var.nsclass.io/team": "blue" });
    let room = stage
        .namespace_with("pay", json!({ "labels": labels, "annotations": { "nsclass.io/suspend": "true" } }))
        .await?;
    // kubectl annotate and label with other keys.
    let annotated = json!({ "metadata": { "annotations": { "note": "x" }, "labels": { "note": "x" } } });
    Ask::strategic(at(&room, ""), annotated).done(&tenant.client).await?;
    // A chart with the namespace and an object of its own, applied twice by another manager.
    for _ in 0..2 {
        let chart = namespace(json!({ "name": room, "labels": { "app.kubernetes.io/managed-by": "Helm" } }));
        Ask::apply(at(&room, ""), "helm", chart).done(&tenant.client).await?;
        let map = json!({
            "apiVersion": "v1", "kind": "ConfigMap", "data": { "a": "b" },
            "metadata": { "name": "chart", "labels": { "app.kubernetes.io/managed-by": "Helm" } },
        });
        Ask::apply(at(&room, "/configmaps/chart"), "helm", map).done(&tenant.client).await?;
    }
    // A managed object is written back unchanged, and then with a changed field.
    Ask::post(at(&room, "/configmaps"), marked(&stage, "ConfigMap", &room, "ours", &json!({})))
        .done(&stage.admin)
        .await?;
    let mut read: Value = stage.live(&at(&room, "/configmaps/ours")).await?;
    read["data"] = json!({ "a": "b" });
    Ask::put(at(&room, "/configmaps/ours"), read).done(&tenant.client).await?;
    Ok(())
}

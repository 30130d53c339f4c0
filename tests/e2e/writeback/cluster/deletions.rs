//! A document stays unless its object is gone, and somebody has asked to remove it (folders.md F50).

use anyhow::{Result, ensure};
use k8s_openapi::api::{core::v1::Event, rbac::v1::Role};
use kube::api::{DeleteParams, ListParams, Patch, PatchParams};
use nsclass_shared::api::WatchRule;
use nsclass_testkit::{eventually, git_server::Fault};
use serde_json::json;

use crate::helpers::writeback::{SETTINGS, Stage};

#[tokio::test]
async fn f50_a_deletion_keeps_its_document_until_the_remedy_of_the_event_is_followed() -> Result<()> {
    let stage = Stage::open("f50-request").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.put("pay", "three", "new").await?;
    stage.file_says(&format!("apps/{}/core/configmaps/three.yaml", stage.name("pay")), "level: new").await?;

    stage.maps("pay").delete("one", &DeleteParams::default()).await?;
    stage.has_event("DocumentKept", "delete it in Git, or annotate the object with nsclass.io/prune=true").await?;
    ensure!(stage.origin.files()?["apps/settings.yaml"] == SETTINGS);

    stage.put("pay", "one", "info").await?;
    stage.prune("one").await?;
    eventually("the document is removed", async || {
        ensure!(!stage.origin.files()?["apps/settings.yaml"].contains("name: one"));
        Ok(())
    })
    .await?;
    ensure!(!stage.origin.git(["log", "-p"])?.contains("nsclass.io/prune"));
    Ok(())
}

#[tokio::test]
async fn f50_an_object_with_an_unusual_name_is_found_when_it_is_back_without_its_label() -> Result<()> {
    let stage = Stage::open("f50-name").await?;
    let _writer = stage.writer().await?;
    stage.provider("pay", json!({})).await?;
    stage.target("pay", "apps", json!({ "prune": "Always" })).await?;
    let (name, labels) = ("Site Admins#1", json!({ "tier": "web" }));
    let spec = json!({
        "targetRef": { "name": "apps" }, "author": { "user": "test-admin", "groups": ["system:masters"] },
        "rules": [{ "apiGroups": ["rbac.authorization.k8s.io"], "resources": ["roles"], "labelSelector": { "matchLabels": labels } }],
    });
    stage.make::<WatchRule>("pay", "web", spec).await?;
    stage.ready().await?;
    let path = format!("/apis/rbac.authorization.k8s.io/v1/namespaces/{}/roles", stage.name("pay"));
    stage.post(&path, &json!({ "metadata": { "name": name, "labels": labels } })).await?;
    eventually("it has a document", async || {
        ensure!(stage.origin.files()?.values().any(|text| text.contains(name)));
        Ok(())
    })
    .await?;
    let before = stage.origin.tip()?;
    stage.server.fault(Fault::Broken);
    stage.of::<Role>("pay").delete(name, &DeleteParams::default()).await?;
    stage.post(&path, &json!({ "metadata": { "name": name } })).await?;
    stage.server.fault(Fault::None);
    eventually("an event says that its document stays", async || {
        let events = json!(stage.of::<Event>("pay").list(&ListParams::default()).await?.items).to_string();
        ensure!(events.contains("the change of its existence"), "{events}");
        Ok(())
    })
    .await?;
    ensure!(stage.origin.tip()? == before);
    Ok(())
}

#[tokio::test]
async fn f50_an_object_that_is_back_without_its_label_keeps_its_document_and_an_event_says_so() -> Result<()> {
    let stage = Stage::open("f50-label").await?;
    let _writer = stage.writer().await?;
    stage.provider("pay", json!({})).await?;
    stage.target("pay", "apps", json!({ "prune": "Always" })).await?;
    let spec = json!({
        "targetRef": { "name": "apps" }, "author": { "user": "test-admin", "groups": ["system:masters"] },
        "rules": [{ "apiGroups": [""], "resources": ["configmaps"], "labelSelector": { "matchLabels": { "tier": "web" } } }],
    });
    stage.make::<WatchRule>("pay", "web", spec).await?;
    stage.ready().await?;
    let names = ["left", "right"];
    for name in names {
        stage.put("pay", name, "first").await?;
        let label = Patch::Merge(json!({ "metadata": { "labels": { "tier": "web" } } }));
        stage.maps("pay").patch(name, &PatchParams::default(), &label).await?;
    }
    eventually("both have a document", async || {
        ensure!(stage.origin.files()?.values().filter(|text| text.contains("tier: web")).count() == 2);
        Ok(())
    })
    .await?;
    let before = stage.origin.tip()?;
    stage.server.fault(Fault::Broken);
    for name in names {
        stage.maps("pay").delete(name, &DeleteParams::default()).await?;
        stage.put("pay", name, "again").await?;
    }
    stage.server.fault(Fault::None);
    eventually("each object has its own event", async || {
        let events = json!(stage.of::<Event>("pay").list(&ListParams::default()).await?.items).to_string();
        ensure!(names.iter().all(|it| events.contains(&format!("{it}: the change of its existence"))), "{events}");
        Ok(())
    })
    .await?;
    ensure!(stage.origin.tip()? == before);
    Ok(())
}

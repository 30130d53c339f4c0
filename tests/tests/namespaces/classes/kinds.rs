//! CRDs that are installed and deleted (class.md C37, fault 12).

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{Api, api::DeleteParams};
use nsclass_testkit::{eventually, holds_for, served};
use serde_json::{Value, json};

use crate::helpers::classes::{
    Stage, class_says, config_map, ensure_maps, follows, items, objects, of_controller, says,
};

/// The CRD of a namespaced kind, in a group that only this test uses.
fn definition(group: &str) -> Result<CustomResourceDefinition> {
    Ok(serde_json::from_value(served::definition(group, "Widget"))?)
}

fn widget(group: &str) -> Value {
    json!({ "apiVersion": format!("{group}/v1"), "kind": "Widget", "metadata": { "name": "w" }, "spec": { "size": 3 } })
}

#[tokio::test]
async fn fault12_a_kind_is_applied_once_its_crd_exists_and_its_deletion_blocks_nothing() -> Result<()> {
    let world = Stage::open("fault12").await?;
    let group = format!("{}.example", world.name("later"));
    let class = world
        .class("std", json!({ "resources": [widget(&group), config_map("a", &json!({}))], "optOutDelay": "0s" }))
        .await?;
    world.namespace("pay").of_class("std").create().await?;
    let message = world.not_ready("pay", "KindNotFound").await?;
    says(&message, &["Widget w", &format!("does not serve {group}/v1/Widget"), "install the CRD"])?;
    ensure_maps(&world, "pay", &["a"]).await?;
    let mark = world.mark().await?;
    holds_for(Duration::from_secs(4), "the rest stays", async || ensure_maps(&world, "pay", &["a"]).await).await?;
    let asked = of_controller(&world.cp.audit().since(mark).await?).filter(|r| r.uri.contains(&group));
    ensure!(asked.len() <= 2, "it sends requests while it waits:\n{asked}");

    let crd = definition(&group)?;
    world.cp.install_crds(std::slice::from_ref(&crd)).await?;
    follows(&world, "pay", &class).await?;
    let widgets = objects(&world, "pay", &format!("{group}/v1"), "Widget", "widgets");
    ensure!(widgets.get("w").await?.data["spec"]["size"] == 3, "{:?}", widgets.get("w").await?.data);

    let definitions: Api<CustomResourceDefinition> = Api::all(world.client());
    let name = format!("widgets.{group}");
    definitions.delete(&name, &DeleteParams::default()).await?;
    eventually("the CRD is deleted", async || {
        ensure!(definitions.get_opt(&name).await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;
    // Leaving the class and deleting the namespace do not wait for the kind.
    world.leave("pay").await?;
    world.unbound("pay").await?;
    ensure_maps(&world, "pay", &[]).await
}

#[tokio::test]
async fn fault12_objects_are_applied_again_after_their_crd_was_recreated() -> Result<()> {
    let world = Stage::open("fault12-back").await?;
    let group = format!("{}.example", world.name("back"));
    let crd = definition(&group)?;
    world.cp.install_crds(std::slice::from_ref(&crd)).await?;
    let class = |v: &str| items(&[widget(&group), config_map("a", &json!({ "v": v }))]);
    world.class("std", class("1")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let definitions: Api<CustomResourceDefinition> = Api::all(world.client());
    let name = format!("widgets.{group}");
    definitions.delete(&name, &DeleteParams::default()).await?;
    eventually("the CRD is deleted", async || {
        ensure!(definitions.get_opt(&name).await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;
    let edited = world.class("std", class("2")).await?;
    says(&world.not_ready("pay", "KindNotFound").await?, &["Widget w"])?;
    world.cp.install_crds(&[crd]).await?;
    follows(&world, "pay", &edited).await?;
    let widgets = objects(&world, "pay", &format!("{group}/v1"), "Widget", "widgets");
    eventually("the widget exists again", async || {
        widgets.get("w").await?;
        Ok(())
    })
    .await
}

#[tokio::test]
async fn bad08_an_unknown_kind_or_version_is_a_warning() -> Result<()> {
    let world = Stage::open("bad08-kind").await?;
    let typo = json!({ "apiVersion": "v1", "kind": "ConfgMap", "metadata": { "name": "x" } });
    let old = json!({ "apiVersion": "policy/v1beta1", "kind": "PodDisruptionBudget", "metadata": { "name": "x" } });
    world.class("std", items(&[typo, old, config_map("a", &json!({}))])).await?;
    world.namespace("pay").of_class("std").create().await?;
    let message = world.not_ready("pay", "KindNotFound").await?;
    says(&message, &["does not serve v1/ConfgMap", "does not serve policy/v1beta1/PodDisruptionBudget"])?;
    ensure_maps(&world, "pay", &["a"]).await?;
    // The kind may be installed later, so the class is accepted.
    let status = class_says(&world, "std", |_| Ok(())).await?;
    let is_accepted = status.conditions.iter().any(|it| it.type_ == "Accepted" && it.status == "True");
    ensure!(is_accepted, "{:?}", status.conditions);
    Ok(())
}

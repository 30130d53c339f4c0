//! Drift watches: one for each kind in use, and no retry storm when a kind is not served (class.md C34, fault 12).

use std::time::Duration;

use anyhow::{Result, ensure};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api,
    api::{DeleteParams, DynamicObject},
};
use nsclass_testkit::{
    audit::{Mark, Requests},
    eventually, holds_for, served,
};
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, items, objects, of_controller};

/// The CRD of a namespaced kind, in a group that only this test uses.
fn definition(group: &str) -> Result<CustomResourceDefinition> {
    Ok(serde_json::from_value(served::definition(group, "Widget"))?)
}

fn widget(group: &str) -> Value {
    json!({ "apiVersion": format!("{group}/v1"), "kind": "Widget", "metadata": { "name": "w" }, "spec": { "size": 3 } })
}

fn widgets(world: &Stage, short: &str, group: &str) -> Api<DynamicObject> {
    objects(world, short, &format!("{group}/v1"), "Widget", "widgets")
}

/// The controller's requests for the kind.
async fn of_kind(world: &Stage, since: Mark, group: &str) -> Result<Requests> {
    let of_controller = of_controller(&world.cp.audit().since(since).await?);
    Ok(of_controller.on(&format!("widgets.{group}")).filter(|r| r.namespace.is_empty()))
}

async fn remove_definition(world: &Stage, name: &str) -> Result<()> {
    let definitions: Api<CustomResourceDefinition> = Api::all(world.client());
    definitions.delete(name, &DeleteParams::default()).await?;
    eventually("the CRD is deleted", async || {
        ensure!(definitions.get_opt(name).await?.is_none(), "it still exists");
        Ok(())
    })
    .await
}

/// Deletes the widget and waits until it is created again, which proves that the kind is watched.
async fn is_watched(world: &Stage, short: &str, group: &str) -> Result<()> {
    let widgets = widgets(world, short, group);
    let before = widgets.get("w").await?.metadata.uid;
    widgets.delete("w", &DeleteParams::default()).await?;
    eventually("the widget is created again", async || {
        ensure!(widgets.get("w").await?.metadata.uid != before, "it is still the old object");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c34_each_kind_in_use_has_one_watch() -> Result<()> {
    let world = Stage::open("c34-watch").await?;
    let group = format!("{}.example", world.name("watch"));
    world.cp.install_crds(&[definition(&group)?]).await?;
    let mark = world.mark().await?;
    world.class("std", json!({ "resources": [widget(&group)], "optOutDelay": "0s" })).await?;
    for short in ["pay", "shop"] {
        world.namespace(short).of_class("std").create().await?;
        world.ready(short, "std").await?;
    }
    is_watched(&world, "pay", &group).await?;
    is_watched(&world, "shop", &group).await?;
    let asked = of_kind(&world, mark, &group).await?;
    ensure!(asked.verb("list").len() == 1, "expected one list of the kind:\n{asked}");
    ensure!(asked.iter().all(|r| r.uri.contains("labelSelector=nsclass.io%2Fmanaged%3Dtrue")), "{asked:?}");
    // No namespace has such an object any more: the watch ends and is not restarted.
    for short in ["pay", "shop"] {
        world.leave(short).await?;
        world.unbound(short).await?;
    }
    world
        .operator
        .program()
        .eventually("the watch ends", async || {
            let log = world.operator.log()?;
            ensure!(log.lines().any(|l| l.contains("stopped the drift watch") && l.contains(&group)), "not logged");
            Ok(())
        })
        .await?;
    Ok(())
}

#[tokio::test]
async fn fault12_the_objects_of_a_watched_kind_return_with_its_crd() -> Result<()> {
    let world = Stage::open("fault12-watch").await?;
    let (group, name) = (format!("{}.example", world.name("gone")), "widgets");
    let crd = definition(&group)?;
    world.cp.install_crds(std::slice::from_ref(&crd)).await?;
    let resources = items(&[widget(&group), config_map("a", &json!({}))]);
    world.class("std", json!({ "resources": resources["resources"], "optOutDelay": "0s" })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    is_watched(&world, "pay", &group).await?;
    let mark = world.mark().await?;
    remove_definition(&world, &format!("{name}.{group}")).await?;
    world.not_ready("pay", "KindNotFound").await?;
    let there = async || {
        world.not_ready("pay", "KindNotFound").await?;
        Ok(())
    };
    holds_for(Duration::from_secs(4), "the other objects are kept", there).await?;
    let asked = of_kind(&world, mark, &group).await?;
    ensure!(asked.len() <= 4, "a kind that is not served is requested too often:\n{asked}");
    // The CRD is installed again: the object is applied and watched without an edit.
    let mark = world.mark().await?;
    world.cp.install_crds(&[crd]).await?;
    world.ready("pay", "std").await?;
    eventually("the widget exists", async || Ok(widgets(&world, "pay", &group).get("w").await?)).await?;
    eventually("the kind is watched again", async || {
        let asked = of_kind(&world, mark, &group).await?;
        ensure!(!asked.verb("list").accepted().is_empty(), "{asked}");
        Ok(())
    })
    .await?;
    is_watched(&world, "pay", &group).await?;
    let asked = of_kind(&world, mark, &group).await?;
    ensure!(asked.verb("list").len() <= 3, "it is listed too often:\n{asked}");
    // After the CRD is deleted for good, it blocks nothing.
    remove_definition(&world, &format!("{name}.{group}")).await?;
    world.leave("pay").await?;
    world.unbound("pay").await?;
    world.delete_namespace("pay").await?;
    world.gone("pay").await
}

//! Protection against mistakes: the limit on removals (class.md C47) and suspension (C39), on the real control plane.

mod edits;
mod labels;
mod restarts;
mod suspend;
mod undo;

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures::future::try_join_all;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{Api, api::ListParams};
use nsclass_shared::api::{ClassStatus, get_condition};
use nsclass_testkit::{ControlPlane, World, eventually, holds_for, nsclass};
use serde_json::{Value, json};

/// A class with these `ConfigMap`s.
fn class(maps: &[&str]) -> Value {
    let items: Vec<Value> = maps
        .iter()
        .map(|name| json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name }, "data": {} }))
        .collect();
    json!({ "resources": items, "optOutDelay": "0s" })
}

/// Creates namespaces `n0`, `n1`, … with the class `std`, and waits until they are Ready.
async fn fill(world: &World, count: usize) -> Result<Vec<String>> {
    let names: Vec<String> = (0..count).map(|n| format!("n{n}")).collect();
    try_join_all(names.iter().map(|name| world.namespace(name).of_class("std").create())).await?;
    try_join_all(names.iter().map(|name| world.ready(name, "std"))).await?;
    Ok(names)
}

/// The namespaces that have the `ConfigMap`.
async fn having(world: &World, names: &[String], map: &str) -> Result<Vec<String>> {
    let mut found = Vec::new();
    for name in names {
        let maps: Api<ConfigMap> = Api::namespaced(world.client(), &world.name(name));
        let list = maps.list(&ListParams::default().fields(&format!("metadata.name={map}"))).await?;
        found.extend(list.items.first().filter(|m| m.metadata.deletion_timestamp.is_none()).map(|_| name.clone()));
    }
    Ok(found)
}

/// Waits until exactly `count` of the namespaces have the `ConfigMap`, and checks that this stays so.
async fn settles_at(world: &World, names: &[String], map: &str, count: usize) -> Result<Vec<String>> {
    eventually(format!("{count} namespaces have {map}"), async || {
        let found = having(world, names, map).await?;
        ensure!(found.len() == count, "{found:?}");
        Ok(())
    })
    .await?;
    holds_for(Duration::from_secs(2), "no more are deleted", async || {
        let found = having(world, names, map).await?;
        ensure!(found.len() == count, "{found:?}");
        Ok(())
    })
    .await?;
    having(world, names, map).await
}

/// Waits until the class `std` says that this many namespaces wait for removals; returns the message.
async fn waiting(world: &World, count: usize) -> Result<String> {
    eventually(format!("the class says that {count} namespaces wait"), async || {
        let status = status(world).await?;
        let waiting = get_condition(&status.conditions, "RemovalsWaiting").context("no condition")?;
        ensure!(waiting.status == "True" && waiting.message.starts_with(&format!("{count} ")), "{}", waiting.message);
        Ok(waiting.message.clone())
    })
    .await
}

/// Waits until the class `std` says that no namespace waits.
async fn no_namespace_waits(world: &World) -> Result<()> {
    eventually("the class says that no namespace waits", async || {
        let status = status(world).await?;
        let waiting = get_condition(&status.conditions, "RemovalsWaiting").context("no condition")?;
        ensure!(waiting.status == "False", "{}", waiting.message);
        Ok(())
    })
    .await
}

async fn status(world: &World) -> Result<ClassStatus> {
    let class = world.classes().get(&world.name("std")).await?;
    serde_json::from_value(class.data["status"].clone()).context("no status")
}

/// Lifts the limit on removals of a class, with the command from its condition.
async fn allow_removals(cp: &ControlPlane, world: &World, class: &str) -> Result<()> {
    let said = nsclass(cp, &["allow-removals", &world.name(class), "--for", "1h"]).await?;
    ensure!(said.contains("removals are not limited until"), "{said}");
    Ok(())
}

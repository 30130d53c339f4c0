//! The number of requests for a namespace, and none without changes (class.md C30, C31).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kube::ResourceExt;
use nsclass_testkit::holds_for;
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, ensure_maps, follows, for_objects, items};

/// A policy that denies all ingress, as an admin may write it: an apply that changes nothing still raises its resourceVersion.
fn deny_all() -> Value {
    json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
        "spec": { "podSelector": {}, "policyTypes": ["Ingress"], "ingress": [] },
    })
}

#[tokio::test]
async fn c31_applying_n_objects_takes_n_plus_two_requests() -> Result<()> {
    let world = Stage::open("c31").await?;
    let class = |v: &str| items(&[deny_all(), config_map("a", &json!({ "v": v })), config_map("b", &json!({}))]);
    world.class("std", class("1")).await?;
    // A second namespace, so that the class has its finalizer before requests are counted.
    world.namespace("before").of_class("std").create().await?;
    world.ready("before", "std").await?;
    let mark = world.mark().await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let first = world.asked(mark, "pay").await?;
    ensure!(first.len() == 3 + 2 && first.writes().len() == 5, "not N + 2:\n{first}");
    let mark = world.mark().await?;
    let edited = world.class("std", class("2")).await?;
    follows(&world, "pay", &edited).await?;
    let edit = world.asked(mark, "pay").await?;
    ensure!(edit.len() == 1 + 1, "expected one apply and one write of the binding:\n{edit}");
    let mark = world.mark().await?;
    holds_for(Duration::from_secs(5), "the objects stay", async || ensure_maps(&world, "pay", &["a", "b"]).await)
        .await?;
    let rest = world.asked(mark, "pay").await?;
    ensure!(rest.is_empty(), "unexpected requests:\n{rest}");
    // The binding has one writer, so the server stores no managedFields for it. They would double its size.
    let record = world.bindings().get(&world.name("pay")).await?;
    ensure!(record.managed_fields().is_empty(), "{:?}", record.managed_fields());
    Ok(())
}

#[tokio::test]
async fn c30_the_binding_is_written_before_applies_and_after_deletions() -> Result<()> {
    let world = Stage::open("c30").await?;
    world.class("std", items(&[config_map("kept", &json!({ "v": "1" })), config_map("old", &json!({}))])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let mark = world.mark().await?;
    let next = items(&[deny_all(), config_map("kept", &json!({ "v": "2" })), config_map("new", &json!({}))]);
    let edited = world.class("std", next).await?;
    follows(&world, "pay", &edited).await?;
    let asked = world.asked(mark, "pay").await?;
    let records = asked.on("namespaceclassbindings.nsclass.io").writes();
    let (applies, deletes) = (for_objects(&asked).verb("patch"), for_objects(&asked).verb("delete"));
    ensure!(records.len() == 2 && applies.len() == 3 && deletes.len() == 1, "{asked}");
    let (union, end) = (records.iter().next().context("union")?, records.iter().last().context("end")?);
    let delete = deletes.iter().next().context("delete")?;
    for apply in applies.iter() {
        ensure!(union.answered <= apply.received && apply.answered <= delete.received, "{apply:?}");
    }
    ensure!(delete.name == "old" && delete.answered <= end.received, "{delete:?}, {end:?}");
    ensure_maps(&world, "pay", &["kept", "new"]).await
}

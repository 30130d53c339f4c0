//! Includes with `when` and with selectors (class.md C61).

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::{ENFORCE, Object, POLICY, QUOTA, annotated, deny, item, level, map};
use crate::helpers::classes::{Stage, class_says, ensure_maps, items, refused, says};

#[tokio::test]
async fn c61_the_first_item_whose_condition_matches_counts() -> Result<()> {
    let world = Stage::open("c61-first").await?;
    let quota = |pods: &str| item(QUOTA, "compute", json!({ "spec": { "hard": { "pods": pods } } }));
    world.class("base", items(&[quota("1")])).await?;
    let sizes = [
        annotated(quota("3"), "when", "var.nsclass.io/size=large"),
        annotated(quota("2"), "when", "var.nsclass.io/size"),
    ];
    world.class("std", json!({ "includes": [world.name("base")], "resources": sizes })).await?;
    world.namespace("pay").of_class("std").create().await?;
    let compute = Object(&world, "pay", QUOTA, "compute");
    let first = compute.has("/spec/hard/pods", json!("1")).await?;
    for (size, pods) in [(Some("large"), "3"), (Some("medium"), "2"), (None, "1")] {
        world.label("pay", "var.nsclass.io/size", size).await?;
        ensure!(compute.has("/spec/hard/pods", json!(pods)).await?["metadata"]["uid"] == first["metadata"]["uid"]);
    }
    world.ready("pay", "std").await?;

    world.class("hidden", items(&[quota("1"), sizes[0].clone()])).await?;
    world.class("twice", items(&[sizes[0].clone(), sizes[0].clone()])).await?;
    world.class("large", items(&sizes[..1])).await?;
    world.class("siblings", json!({ "includes": [world.name("base"), world.name("large")] })).await?;
    for class in ["hidden", "twice", "siblings"] {
        says(&refused(&world, class).await?, &["is the same object as"])?;
    }
    Ok(())
}

#[tokio::test]
async fn c61_c66_a_broken_include_leaves_no_namespace_open() -> Result<()> {
    let world = Stage::open("c61-broken").await?;
    let (key, value, base) = ("var.nsclass.io/broken", world.name("std"), items(&[deny(), map("included")]));
    world.class("base", base.clone()).await?;
    let spec = json!({
        "includes": [world.name("base")], "resources": [map("own")], "namespaceSelector": { "matchLabels": { key: value } },
        "namespaceMetadata": { "labels": { ENFORCE: "restricted" } },
    });
    world.class("std", spec).await?;
    world.namespace("old").label(key, &value).create().await?;
    world.ready("old", "std").await?;
    class_says(&world, "std", |status| status.revision.map(drop).context("no revision")).await?;
    world.delete_class("base").await?;
    refused(&world, "std").await?;

    world.namespace("new").label(key, &value).create().await?;
    says(&world.not_ready("new", "ClassInvalid").await?, &["only the guardrails", &world.name("base")])?;
    ensure!(!Object(&world, "new", POLICY, "deny").get().await?.is_null() && level(&world, "new").await?.is_some());
    ensure_maps(&world, "new", &[]).await?;
    ensure_maps(&world, "old", &["included", "own"]).await?;
    world.class("base", base).await?;
    world.ready("new", "std").await?;
    ensure_maps(&world, "new", &["included", "own"]).await
}

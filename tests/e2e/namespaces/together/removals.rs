//! The pace looks at the result, and whether to delete is decided when deleting (class.md C47, C51).

use anyhow::{Result, ensure};
use nsclass_shared::api::get_condition;
use nsclass_testkit::{eventually, nsclass};
use serde_json::{Value, json};

use super::{ENFORCE, MAP, Object, POLICY, annotated, deny, level, map};
use crate::helpers::classes::{Stage, ensure_maps, follows, items, says};

const SHORTS: [&str; 4] = ["a", "b", "c", "d"];

async fn fill(world: &Stage, spec: Value) -> Result<()> {
    world.class("std", spec).await?;
    for short in SHORTS {
        world.namespace(short).of_class("std").create().await?;
        world.ready(short, "std").await?;
    }
    Ok(())
}

/// Gives all namespaces this class. Returns the only one that waits, and what its binding says.
async fn change(world: &Stage, class: &str, spec: Value) -> Result<(&'static str, String)> {
    let (written, mut waiting) = (world.class(class, spec).await?, Vec::new());
    for short in SHORTS {
        world.join(short, class).await?;
        world.ready(short, class).await?;
        let status = follows(world, short, &written).await?.status.unwrap_or_default();
        waiting.extend(get_condition(&status.conditions, "RemovalsWaiting").map(|it| (short, it.message.clone())));
    }
    ensure!(waiting.len() == 1, "{waiting:?}");
    Ok(waiting.remove(0))
}

#[tokio::test]
async fn c47_an_edit_that_takes_the_last_guardrail_of_a_kind_is_paced() -> Result<()> {
    let world = Stage::open("c47-last").await?;
    fill(&world, items(&[deny(), map("a"), map("b")])).await?;
    let (short, message) = change(&world, "std", items(&[map("a"), map("b")])).await?;
    says(&message, &["NetworkPolicy deny", "waits until 20"])?;
    ensure!(!Object(&world, short, POLICY, "deny").get().await?.is_null());
    Ok(())
}

#[tokio::test]
async fn c47_the_pod_security_level_waits_for_its_turn() -> Result<()> {
    let world = Stage::open("c47-level").await?;
    let spec = |key: &str| json!({ "resources": [map("a")], "namespaceMetadata": { "labels": { key: "restricted" } } });
    fill(&world, spec(ENFORCE)).await?;
    let (short, message) = change(&world, "next", spec("tier")).await?;
    says(&message, &[&world.name("std"), ENFORCE])?;
    for other in SHORTS {
        ensure!(level(&world, other).await?.is_some() == (other == short), "{other}");
    }
    Ok(())
}

#[tokio::test]
async fn c51_orphan_keeps_what_already_waits() -> Result<()> {
    let world = Stage::open("c51-waits").await?;
    let spec = |items: [Value; 2]| json!({ "includes": [world.name("base")], "resources": items });
    let included = [map("included"), annotated(map("unwanted"), "on-delete", "Delete")];
    world.class("base", items(&included)).await?;
    fill(&world, spec([map("annotated"), map("plain")])).await?;
    let (short, _) = change(&world, "next", items(&[deny()])).await?;
    world.class("base", json!({ "resources": included, "onDelete": "Orphan" })).await?;
    world.class("std", spec([annotated(map("annotated"), "on-delete", "Orphan"), map("plain")])).await?;
    nsclass(world.cp, &["allow-removals", &world.name("std"), "--for", "1h"]).await?;
    eventually("nothing waits", async || {
        ensure!(!world.ready(short, "next").await?.is_losing());
        Ok(())
    })
    .await?;
    ensure_maps(&world, short, &["annotated", "included"]).await
}

#[tokio::test]
async fn c51_a_copy_that_becomes_the_source_stays() -> Result<()> {
    let world = Stage::open("c51-source").await?;
    let spec = |short| items(&[deny(), annotated(map("ca"), "from", &format!("{}/ca", world.name(short)))]);
    world.namespace("old").create().await?;
    Object(&world, "old", MAP, "ca").create(json!({ "data": { "a": "1" } })).await?;
    fill(&world, spec("old")).await?;
    follows(&world, "a", &world.class("std", spec("a")).await?).await?;
    Object(&world, "a", MAP, "ca").patch(json!({ "data": { "a": "2" } })).await?;
    Object(&world, "b", MAP, "ca").has("/data/a", json!("2")).await.map(drop)
}

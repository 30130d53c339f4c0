//! Another controller keeps changing a field (class.md C35, fault 15).

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use kube::api::{DeleteParams, Patch, PatchParams};
use nsclass_shared::api::get_condition;
use nsclass_testkit::{eventually, eventually_within, holds_for};
use serde_json::json;

use crate::helpers::classes::{Stage, config_map, for_objects, items, maps};

#[tokio::test]
async fn fault15_a_repeated_change_is_repaired_with_backoff_and_reported() -> Result<()> {
    let world = Stage::open("fault15").await?;
    world
        .class("std", items(&[config_map("a", &json!({ "k": "ours" })), config_map("b", &json!({ "k": "1" }))]))
        .await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let mark = world.mark().await?;
    let (maps, over, flips) = (maps(&world, "pay"), Arc::new(AtomicBool::new(false)), Arc::new(AtomicUsize::new(0)));
    // Like a controller that wants another value: it writes whenever it finds ours.
    let rival = tokio::spawn({
        let (maps, over, flips) = (maps.clone(), over.clone(), flips.clone());
        async move {
            let params = PatchParams { field_manager: Some("rival".into()), ..PatchParams::default() };
            while !over.load(Ordering::Relaxed) {
                let is_theirs = maps.get("a").await?.data.is_some_and(|data| data["k"] == "theirs");
                if !is_theirs {
                    maps.patch("a", &params, &Patch::Merge(json!({ "data": { "k": "theirs" } }))).await?;
                    flips.fetch_add(1, Ordering::Relaxed);
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
            anyhow::Ok(())
        }
    });
    let said = async || {
        let binding = world.binding("pay").await?.context("no binding")?;
        let said = get_condition(&binding.status.context("no status")?.conditions, "Ready").cloned();
        let said = said.context("no condition Ready")?;
        ensure!(said.status == "False" && said.reason == "Drifted", "{said:?}");
        ensure!(said.message.contains("ConfigMap a: \"rival\" changed .data.k"), "{}", said.message);
        Ok(binding.metadata.resource_version)
    };
    let first = eventually("the conflict is reported", said).await?;
    // A few more repairs at once, then one after 2 s and one after 4 s. Other objects of the namespace are repaired as usual.
    let before = flips.load(Ordering::Relaxed);
    maps.patch("b", &PatchParams::default(), &Patch::Merge(json!({ "data": { "k": "2" } }))).await?;
    holds_for(Duration::from_secs(10), "the conflict is reported once", async || {
        ensure!(said().await? == first, "written again");
        Ok(())
    })
    .await?;
    let rounds = flips.load(Ordering::Relaxed) - before;
    ensure!((1..=6).contains(&rounds), "{rounds} rounds in ten seconds");
    let asked = world.asked(mark, "pay").await?;
    let (writes, records) = (for_objects(&asked).writes().named("a"), asked.on("namespaceclassbindings.nsclass.io"));
    ensure!(writes.len() <= 9 && records.writes().len() <= 2, "{asked}");
    let data = maps.get("b").await?.data.context("no data")?;
    ensure!(data["k"] == "1", "another object was not repaired: {data:?}");
    over.store(true, Ordering::Relaxed);
    rival.await??;
    eventually("the field is set back once more", async || {
        let data = maps.get("a").await?.data.context("no data")?;
        ensure!(data["k"] == "ours", "{data:?}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c35_repeated_deletions_of_an_object_make_the_namespace_not_ready() -> Result<()> {
    let world = Stage::open("c35-deleted").await?;
    world.class("std", items(&[config_map("a", &json!({})), config_map("b", &json!({}))])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let (maps, over) = (maps(&world, "pay"), Arc::new(AtomicBool::new(false)));
    let rival = tokio::spawn({
        let (maps, over) = (maps.clone(), over.clone());
        async move {
            while !over.load(Ordering::Relaxed) {
                if maps.get_opt("a").await?.is_some() {
                    maps.delete("a", &DeleteParams::default()).await?;
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
            anyhow::Ok(())
        }
    });
    let said = async || {
        let conditions = world.binding("pay").await?.context("no binding")?.status.context("no status")?.conditions;
        let ready = get_condition(&conditions, "Ready").context("no condition Ready")?;
        ensure!(ready.status == "False" && ready.reason == "Drifted", "{ready:?}");
        ensure!(ready.message.contains("ConfigMap a: it was deleted"), "{}", ready.message);
        Ok(())
    };
    eventually("it is reported", said).await?;
    holds_for(Duration::from_secs(10), "it is still reported", said).await?;
    over.store(true, Ordering::Relaxed);
    rival.await??;
    eventually_within(Duration::from_secs(200), "after a minute without drift it is Ready", async || {
        let conditions = world.binding("pay").await?.context("no binding")?.status.context("no status")?.conditions;
        let ready = get_condition(&conditions, "Ready").context("no condition Ready")?;
        ensure!(ready.status == "True" && maps.get_opt("a").await?.is_some(), "{ready:?}");
        Ok(())
    })
    .await
}

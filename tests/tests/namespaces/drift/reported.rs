//! `drift: Report` and `drift: Ignore`, and the change back to `Repair` (class.md C34).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kube::{
    ResourceExt,
    api::{DeleteParams, ObjectMeta, Patch, PatchParams, PostParams},
};
use nsclass_testkit::{eventually, holds_for};
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, for_objects, maps, says};

fn class(drift: &str) -> Value {
    json!({ "drift": drift, "resources": [config_map("a", &json!({ "k": "1" })), config_map("b", &json!({ "k": "1" }))] })
}

async fn change(world: &Stage) -> Result<()> {
    let change = Patch::Merge(json!({ "data": { "k": "2" } }));
    maps(world, "pay").patch("a", &PatchParams::default(), &change).await?;
    maps(world, "pay").delete("b", &DeleteParams::default()).await?;
    Ok(())
}

async fn healed(world: &Stage) -> Result<()> {
    eventually("both objects match the class", async || {
        for name in ["a", "b"] {
            let data = maps(world, "pay").get(name).await?.data.context("no data")?;
            ensure!(data["k"] == "1", "{data:?}");
        }
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c34_report_reports_drift_and_repair_undoes_it_later() -> Result<()> {
    let world = Stage::open("c34-report").await?;
    world.class("std", class("Report")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let mark = world.mark().await?;
    change(&world).await?;
    let both = async || {
        let message = world.not_ready("pay", "Drifted").await?;
        says(&message, &["ConfigMap a: ", "changed .data.k", "ConfigMap b: it was deleted", "drift: Report"])
    };
    eventually("both are reported", both).await?;
    let asked = for_objects(&world.asked(mark, "pay").await?);
    ensure!(asked.writes().is_empty(), "an object was written:\n{asked}");
    let mark = world.mark().await?;
    holds_for(Duration::from_secs(2), "it stays", both).await?;
    let rest = world.asked(mark, "pay").await?;
    ensure!(rest.is_empty(), "unexpected requests:\n{rest}");
    world.class("std", class("Repair")).await?;
    healed(&world).await?;
    world.ready("pay", "std").await?;
    Ok(())
}

#[tokio::test]
async fn c34_drift_is_no_longer_reported_after_a_manual_repair() -> Result<()> {
    let world = Stage::open("c34-over").await?;
    world.class("std", class("Report")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let (maps, before) = (maps(&world, "pay"), maps(&world, "pay").get("b").await?);
    change(&world).await?;
    eventually("both are reported", async || {
        says(&world.not_ready("pay", "Drifted").await?, &["ConfigMap a: ", "ConfigMap b: "])
    })
    .await?;
    // Both are restored by hand: the field keeps its new manager, and the object has a new UID.
    let back = Patch::Merge(json!({ "data": { "k": "1" } }));
    maps.patch("a", &PatchParams::default(), &back).await?;
    let mut again = before.clone();
    again.metadata = ObjectMeta {
        name: before.metadata.name,
        labels: before.metadata.labels,
        annotations: before.metadata.annotations,
        ..ObjectMeta::default()
    };
    let again = maps.create(&PostParams::default(), &again).await?;
    let status = world.ready("pay", "std").await?.status.context("no status")?;
    let recorded = status.inventory.iter().find(|entry| entry.name == "b").context("no entry")?;
    ensure!(Some(&recorded.uid) == again.uid().as_ref(), "{recorded:?}");
    // The next difference is reported, and resolved, in the same way.
    let change = Patch::Merge(json!({ "data": { "k": "2" } }));
    for name in ["a", "b"] {
        maps.patch(name, &PatchParams::default(), &change).await?;
        says(&world.not_ready("pay", "Drifted").await?, &[&format!("ConfigMap {name}: "), "changed .data.k"])?;
        maps.patch(name, &PatchParams::default(), &back).await?;
        world.ready("pay", "std").await?;
    }
    Ok(())
}

#[tokio::test]
async fn c34_ignore_reports_no_change_and_repair_undoes_drift_later() -> Result<()> {
    let world = Stage::open("c34-ignore").await?;
    world.class("std", class("Ignore")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let mark = world.mark().await?;
    change(&world).await?;
    holds_for(Duration::from_secs(2), "it stays", async || {
        let binding = json!(world.binding("pay").await?);
        ensure!(!binding.to_string().contains("Drifted"), "{binding}");
        ensure!(maps(&world, "pay").get_opt("b").await?.is_none(), "it was created again");
        Ok(())
    })
    .await?;
    let writes = for_objects(&world.asked(mark, "pay").await?).writes();
    ensure!(writes.is_empty(), "unexpected requests:\n{writes}");
    world.class("std", class("Repair")).await?;
    healed(&world).await
}

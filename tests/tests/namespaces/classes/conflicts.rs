//! Fields that other managers own (class.md C31, C37).

use anyhow::{Result, ensure};
use kube::api::{Patch, PatchParams};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, follows, maps, says};

fn class(drift: &str, value: &str) -> Value {
    json!({ "resources": [config_map("a", &json!({ "k": value }))], "drift": drift })
}

#[tokio::test]
async fn c37_with_drift_report_a_field_of_another_manager_is_a_conflict() -> Result<()> {
    let world = Stage::open("c37-conflict").await?;
    world.class("std", class("Report", "1")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let theirs = Patch::Apply(config_map("a", &json!({ "k": "theirs" })));
    maps(&world, "pay").patch("a", &PatchParams::apply("tenant-tool").force(), &theirs).await?;
    world.class("std", class("Report", "2")).await?;
    let message = world.not_ready("pay", "ApplyConflict").await?;
    says(&message, &["ConfigMap a", "\"tenant-tool\" owns .data.k", "drift: Repair"])?;
    let value =
        async || Ok::<_, anyhow::Error>(maps(&world, "pay").get("a").await?.data.unwrap_or_default()["k"].clone());
    ensure!(value().await? == "theirs", "the field was overwritten");

    // The object has missed an edit, so it is no longer known whether the class or the team set the key first (C34).
    let mut repairing = class("Repair", "2");
    world.class("std", repairing.clone()).await?;
    eventually("the remedy is another one", async || {
        says(&world.not_ready("pay", "ApplyConflict").await?, &["adoption: Adopt"])
    })
    .await?;
    repairing["adoption"] = json!("Adopt");
    follows(&world, "pay", &world.class("std", repairing).await?).await?;
    ensure!(value().await? == "2", "the field was not overwritten");
    Ok(())
}

//! `gate.mode: Hybrid`: new namespaces wait for a licence.

use anyhow::{Context, Result, ensure};
use jiff::{SignedDuration, Timestamp};
use kube::api::DeleteParams;
use nsclass_shared::api::{ClassStatus, get_condition};
use nsclass_testkit::{eventually, install::apply_config};

use crate::licence::stage::{Stage, class};

const EFFECT: &str = "existing namespaces are reconciled, and new ones wait for a licence";

#[tokio::test]
async fn s60_without_a_licence_existing_namespaces_are_reconciled_and_new_ones_wait() -> Result<()> {
    let stage = Stage::open("s60-absent").await?;
    stage.team("old").await?;
    let _operator = stage.run_gated("Hybrid").await?;
    stage.ready("old", "std").await?;
    stage.until_after_installation().await?;
    stage.team("new").await?;
    // This one enters the scope later.
    stage.namespace("moved").of_class("std").create().await?;
    stage.scope("moved", true).await?;
    for name in ["new", "moved"] {
        stage.waits(name, EFFECT).await?;
        stage.has_nothing(name).await?;
    }

    let event = stage.event("LicenceAbsent").await?;
    ensure!(event.type_.as_deref() == Some("Warning"), "{event:?}");
    eventually("the class names the namespaces that wait", async || {
        let class = stage.classes().get(&stage.name("std")).await?;
        let status: ClassStatus = serde_json::from_value(class.data["status"].clone())?;
        let condition = get_condition(&status.conditions, "LicenceRequired").context("no condition")?;
        ensure!(["new", "moved"].iter().all(|name| condition.message.contains(&stage.name(name))), "{condition:?}");
        Ok(())
    })
    .await?;
    apply_config(&stage.client(), &stage.operator(), &stage.config("Hybrid").to_string()).await?;
    let shown = stage.nsclass(&["licence", "show"]).await?;
    ensure!(shown.starts_with("gate.mode Hybrid: no valid licence: ") && shown.contains(EFFECT), "{shown}");

    stage.class("std", class("2")).await?;
    stage.follows("old", "2").await?;
    stage.maps("old").delete("about", &DeleteParams::default()).await?;
    stage.follows("old", "2").await?;
    stage.has_nothing("new").await?;

    stage.put("licence", &stage.valid()?).await?;
    for name in ["new", "moved"] {
        stage.ready(name, "std").await?;
    }
    stage.event("LicenceValid").await?;
    Ok(())
}

#[tokio::test]
async fn s60_after_expiry_older_namespaces_are_reconciled_also_by_the_next_leader() -> Result<()> {
    let stage = Stage::open("s60-expiry").await?;
    let operator = stage.run_gated("Hybrid").await?;
    stage.until_after_installation().await?;
    stage.team("older").await?;
    stage.namespace("without-class").create().await?;
    let now = Timestamp::from_second(Timestamp::now().as_second())?;
    let expiry = now + SignedDuration::from_secs(5);
    stage.put("licence", &stage.issue(now - SignedDuration::from_hours(1), expiry)?).await?;
    stage.event("LicenceExpired").await?;
    stage.until_after(expiry).await?;
    stage.team("newer").await?;
    stage.waits("newer", &format!("the licence of Team Blue expired at {expiry}; {EFFECT}")).await?;
    stage.scope("without-class", true).await?;
    stage.join("without-class", "std").await?;
    for name in ["older", "without-class"] {
        stage.ready(name, "std").await?;
    }
    operator.program().terminate().await?;

    // Without the expired licence, namespaces keep their class.
    stage.withdraw("licence").await?;
    let _operator = stage.run_gated("Hybrid").await?;
    stage.class("std", class("2")).await?;
    stage.follows("older", "2").await?;
    stage.waits("newer", "no valid licence").await?;
    stage.has_nothing("newer").await
}

//! A class uses a kind before its CRD is installed.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{Operator, World, eventually_within, served};
use serde_json::json;

/// Discovery lists a new kind after about a second. A controller that relied on it too early would wait for ten seconds.
const MOMENTS: Duration = Duration::from_secs(6);

/// Six times, because it depends on milliseconds whether discovery is updated before the last event of a CRD.
#[tokio::test]
async fn c32_an_item_is_applied_soon_after_its_crd_is_installed() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c32");
    for round in 0..6 {
        let group = format!("late-{round}.example.com");
        let short = format!("late-{round}");
        let probe = json!({ "apiVersion": format!("{group}/v1"), "kind": "Probe", "metadata": { "name": "web" } });
        let other = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "other" } });
        world.class(&short, json!({ "resources": [probe, other] })).await?;
        world.namespace(&short).of_class(&short).create().await?;
        let message = world.not_ready(&short, "KindNotFound").await?;
        ensure!(message.contains("Probe web"), "{message}");
        let binding = world.binding(&short).await?.context("no binding")?;
        ensure!(binding.status.context("no status")?.inventory.len() == 1, "the other item waits too");

        cp.apply_yaml(&served::definition(&group, "Probe").to_string()).await?;
        eventually_within(MOMENTS, format!("round {round}: the Probe is applied"), async || {
            let status = world.binding(&short).await?.context("no binding")?.status.context("no status")?;
            ensure!(status.inventory.len() == 2 && status.inventory.iter().all(|it| !it.uid.is_empty()), "{status:?}");
            Ok(())
        })
        .await?;
    }
    Ok(())
}

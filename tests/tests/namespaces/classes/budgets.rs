//! Classes that are too large (bad input 9).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::{Api, api::ListParams};
use nsclass_testkit::eventually_within;
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, ensure_maps, follows, for_objects, items, refused, says};

#[tokio::test]
async fn bad09_a_class_of_more_than_a_megabyte_is_not_accepted() -> Result<()> {
    let world = Stage::open("bad09-bytes").await?;
    let large = |i: usize| config_map(&format!("a-{i}"), &json!({ "text": "x".repeat(200_000) }));
    world.class("std", items(&(0..6).map(large).collect::<Vec<_>>())).await?;
    world.namespace("pay").of_class("std").create().await?;
    let parts = ["spec.resources", "a class can have at most 1048576", "split the class"];
    says(&world.not_ready("pay", "ClassInvalid").await?, &parts)?;
    says(&refused(&world, "std").await?, &parts)?;
    ensure_maps(&world, "pay", &[]).await
}

#[tokio::test]
async fn bad09_nothing_is_applied_if_old_and_new_objects_exceed_the_inventory() -> Result<()> {
    let world = Stage::open("bad09-union").await?;
    // Old guardrails are kept until all new ones are applied, so the objects of both classes count.
    let policy = |name: &str, selector: Value| {
        json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": name },
            "spec": { "podSelector": selector },
        })
    };
    let many = |prefix: &str, count: usize| -> Vec<Value> {
        (0..count).map(|i| policy(&format!("{prefix}-{i}"), json!({}))).collect()
    };
    let failing = |prefix: &str| {
        let mut all = many(prefix, 99);
        all.push(policy(&format!("{prefix}-bad"), json!(1)));
        items(&all)
    };
    let class = world.class("a", items(&many("a", 100))).await?;
    world.class("b", failing("b")).await?;
    world.class("c", failing("c")).await?;
    world.class("d", items(&many("d", 1))).await?;
    world.namespace("pay").of_class("a").create().await?;
    follows(&world, "pay", &class).await?;
    for (short, total, failing) in [("b", 200, 1), ("c", 300, 2)] {
        world.join("pay", short).await?;
        eventually_within(Duration::from_mins(2), format!("{total} objects"), async || {
            let status = world.binding("pay").await?.context("binding")?.status.context("status")?;
            let ready = status.conditions.first().context("condition")?;
            ensure!(
                status.objects == total && ready.reason == "InvalidManifest",
                "{} {}",
                status.objects,
                ready.reason
            );
            let failed = status.inventory.iter().filter(|e| e.uid.is_empty()).count();
            ensure!(failed == failing, "{failed} without UID");
            Ok(())
        })
        .await?;
    }
    let mark = world.mark().await?;
    world.join("pay", "d").await?;
    says(&world.not_ready("pay", "InventoryTooLarge").await?, &["301", "300", "two steps"])?;
    // Until the switch, the old class is retried. That reads both refused objects, and applies its own.
    let asked = for_objects(&world.asked(mark, "pay").await?);
    let unexpected =
        asked.filter(|it| !matches!((&*it.verb, &*it.name), ("get", "b-bad") | ("get" | "patch", "c-bad")));
    ensure!(unexpected.is_empty(), "{unexpected}");
    let policies: Api<NetworkPolicy> = Api::namespaced(world.client(), &world.name("pay"));
    ensure!(policies.list(&ListParams::default()).await?.items.len() == 298, "objects are missing");
    Ok(())
}

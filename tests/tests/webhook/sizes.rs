//! Large classes.

use anyhow::{Context, Result, ensure};
use kube::api::{Patch, PatchParams};
use nsclass_testkit::{
    ControlPlane, eventually, lacks,
    webhook::{ServingFiles, Webhook},
};
use serde_json::{Value, json};

use crate::{
    helpers::webhook::{Stage, config_map, denied, says},
    webhook::raw::{RawClient, review},
};

/// Items with this many `<` in total. Each is encoded in six bytes on the way to a webhook.
fn full(bytes: usize) -> Vec<Value> {
    const EACH: usize = 200_000;
    (0..bytes.div_ceil(EACH))
        .map(|i| {
            let mut map = config_map(&format!("m{i}"));
            map["data"] = json!({ "x": "<".repeat(EACH.min(bytes - i * EACH)) });
            map
        })
        .collect()
}

#[tokio::test]
async fn bad02_the_webhook_handles_the_largest_update_of_a_class() -> Result<()> {
    let stage = Stage::unasked("bad02").await?;
    // Nearly as many `<` as etcd can store, where each also needs six bytes.
    stage.create("std", &full(230_000)).await??;
    stage.ask().await?;
    let update = async |bytes: usize| {
        let patch = Patch::Merge(json!({ "spec": { "resources": full(bytes) } }));
        let params = PatchParams { dry_run: true, ..PatchParams::default() };
        stage.classes().patch(&stage.name("std"), &params, &patch).await
    };
    // On a busy machine, an unoptimised webhook can miss the deadline for a review of this size.
    eventually("nearly the largest class is allowed", async || Ok(update(1_000_000).await?)).await?;
    eventually("a larger one is denied", async || {
        says(&denied(update(1_150_000).await)?.message, &["spec.resources", "at most 1048576"])
    })
    .await?;
    let error = update(1_400_000).await.map(drop).err().context("it was allowed")?.to_string();
    says(&error, &["failed calling webhook", "9437184"])
}

#[tokio::test]
async fn bad09_too_many_items_or_bytes_are_denied_with_the_limit() -> Result<()> {
    let stage = Stage::open("bad09").await?;
    let many: Vec<Value> = (0..101).map(|i| config_map(&format!("m{i}"))).collect();
    let error = stage.create("many", &many).await?.map(drop).err().context("101 items were allowed")?;
    says(&error.to_string(), &["100"])?;
    says(&stage.refused("huge", &full(1_200_000)).await?.message, &["1048576", "split the class"])
}

#[tokio::test]
async fn a11_32_concurrent_large_reviews_stay_within_the_memory_limit() -> Result<()> {
    // A webhook of its own: large reviews could displace those of other tests.
    let (cp, files) = (ControlPlane::shared("webhook").await?, ServingFiles::new()?);
    let webhook = Webhook::start(cp, &files, "").await?;
    let client = RawClient::of(&webhook, &files)?;
    // On a busy machine some bodies arrive too slowly, and some wait too long for memory. That is an error and no decision.
    let answers = client.post_all(&review(&full(900_000)), 32).await;
    ensure!(answers.iter().all(|status| [200, 408, 503, 504].contains(status)), "{answers:?}");
    ensure!(client.post(&review(&full(100))).await? == 200, "a small review after them failed");
    ensure_within_memory_limit(&webhook)
}

/// Checks that the webhook has never needed more memory than the chart gives its container.
pub(super) fn ensure_within_memory_limit(webhook: &Webhook) -> Result<()> {
    if !lacks(std::fs::metadata("/proc/self").context("the peak of memory is read from /proc")) {
        let peak = webhook.program().peak_memory()?;
        ensure!(peak < 128.0, "{peak} MB at the peak");
    }
    Ok(())
}

//! Targets and rules enter and leave the scope.

use std::time::Duration;

use anyhow::{Result, ensure};
use kube::api::{Patch, PatchParams};
use nsclass_shared::api::GitProvider;
use nsclass_testkit::{eventually, holds_for};
use serde_json::json;

use crate::helpers::writeback::Stage;

#[tokio::test]
async fn f54_s25_rules_are_pending_while_their_target_is_out_of_scope() -> Result<()> {
    let stage = Stage::open("f54-target").await?;
    stage.managed_namespace("git").await?;
    let _writer = stage.writer().await?;
    stage.provider("git", json!({})).await?;
    stage.target("git", "apps", json!({ "allowedNamespaces": [stage.name("pay")] })).await?;
    let target = json!({ "name": "apps", "namespace": stage.name("git") });
    stage.rule("pay", "maps", &["configmaps"], target).await?;
    stage.until("WatchRule", "pay", "maps", "Ready", "True", "Streaming").await?;
    stage.until("GitTarget", "git", "apps", "Ready", "True", "Pushed").await?;

    stage.manage("git", false).await?;
    let status = stage.until("WatchRule", "pay", "maps", "Ready", "False", "Pending").await?;
    ensure!(status["conditions"].to_string().contains("is not managed by this operator"), "{status:#}");
    let commits = stage.commits()?;
    stage.put("pay", "one", "debug").await?;
    holds_for(Duration::from_secs(3), "nothing is written for a target that is not managed", async || {
        ensure!(stage.commits()? == commits, "{:?}", stage.origin.log()?);
        Ok(())
    })
    .await?;

    stage.manage("git", true).await?;
    stage.until("WatchRule", "pay", "maps", "Ready", "True", "Streaming").await?;
    stage.file_says("apps/settings.yaml", "level: debug # or debug").await?;
    Ok(())
}

#[tokio::test]
async fn f54_s24_a_rule_out_of_scope_is_not_reconciled_and_catches_up_later() -> Result<()> {
    let stage = Stage::open("f54-rule").await?;
    let writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    let managed = async || writer.metric("nsclass_scope_namespaces{verdict=\"InScope\"}").await;
    let before = managed().await?;
    stage.manage("pay", false).await?;
    eventually("the writer knows that it is out of scope", async || {
        ensure!(managed().await? < before, "not yet");
        Ok(())
    })
    .await?;
    for (kind, name) in [("GitProvider", "origin"), ("GitTarget", "apps"), ("WatchRule", "maps")] {
        stage.until(kind, "pay", name, "Ready", "Unknown", "OutOfScope").await?;
    }
    let mark = stage.cp.audit().mark().await?;
    let commits = stage.commits()?;
    stage.put("pay", "one", "debug").await?;
    holds_for(Duration::from_secs(3), "nothing is written", async || {
        ensure!(stage.commits()? == commits, "{:?}", stage.origin.log()?);
        Ok(())
    })
    .await?;
    let namespace = stage.name("pay");
    let requests = stage.cp.audit().since(mark).await?.filter(|request| request.namespace == namespace);
    let ours = requests.by_agent("nsclass-controller").writes();
    ensure!(ours.is_empty(), "unexpected requests:\n{ours}");
    ensure!(
        writer.metric("nsclass_writeback_targets_not_ready{reason=\"OutOfScope\"}").await.is_err(),
        "a target that is out of scope counts as not ready, which raises an alert"
    );
    stage.manage("pay", true).await?;
    stage.file_says("apps/settings.yaml", "level: debug # or debug").await?;
    stage.ready().await?;
    Ok(())
}

#[tokio::test]
async fn f54_a_change_that_is_dropped_when_its_target_leaves_the_scope_is_written_when_it_returns() -> Result<()> {
    let stage = Stage::open("f54-pending").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    // With a commit window of ten minutes, the change is still queued when the namespace leaves the scope.
    let providers: kube::Api<GitProvider> = stage.of("pay");
    let window = |window: &str| Patch::Merge(json!({ "spec": { "commit": { "window": window } } }));
    providers.patch("origin", &PatchParams::default(), &window("10m")).await?;
    let commits = stage.commits()?;
    stage.put("pay", "one", "debug").await?;
    holds_for(Duration::from_secs(2), "the change waits", async || {
        ensure!(stage.commits()? == commits, "{:?}", stage.origin.log()?);
        Ok(())
    })
    .await?;
    // The writer must drop the queued change, and not commit it early.
    stage.manage("pay", false).await?;
    holds_for(Duration::from_secs(4), "nothing is written for a target that is not managed", async || {
        ensure!(stage.commits()? == commits, "{:?}", stage.origin.log()?);
        Ok(())
    })
    .await?;
    providers.patch("origin", &PatchParams::default(), &window("1s")).await?;
    // The writer then finds that the live object differs from Git, and commits it once.
    stage.manage("pay", true).await?;
    stage.file_says("apps/settings.yaml", "level: debug # or debug").await?;
    stage.ready().await?;
    ensure!(stage.commits()? == commits + 1, "{:?}", stage.origin.log()?);
    Ok(())
}

//! `nsclass.io/suspend` stops the commits of a target.

use std::time::Duration;

use anyhow::{Result, ensure};
use kube::api::{Patch, PatchParams};
use nsclass_shared::{
    api::{GitProvider, GitTarget},
    names::SUSPEND_ANNOTATION,
};
use nsclass_testkit::{holds_for, nsclass};
use serde_json::json;

use crate::helpers::writeback::{SETTINGS, Stage};

async fn stays_at(stage: &Stage, commits: usize) -> Result<()> {
    holds_for(Duration::from_secs(3), "nothing is committed", async || {
        ensure!(stage.commits()? == commits, "{:?}", stage.origin.log()?);
        Ok(())
    })
    .await
}

#[tokio::test]
async fn f54_a_suspended_namespace_commits_no_queued_edit_and_later_only_what_still_differs() -> Result<()> {
    let stage = Stage::open("f54-suspend").await?;
    let namespace = stage.name("pay");
    let writer = stage.writer().await?;
    stage.wire().await?;
    stage.ready().await?;
    let commits = stage.commits()?;
    let set_window = async |window: &str| {
        let patch = Patch::Merge(json!({ "spec": { "commit": { "window": window } } }));
        stage.of::<GitProvider>("pay").patch("origin", &PatchParams::default(), &patch).await
    };
    set_window("10m").await?;
    stage.put("pay", "one", "emergency").await?;
    stays_at(&stage, commits).await?;

    nsclass(stage.cp, &["suspend", "--namespace", &namespace]).await?;
    for (kind, name) in [("GitProvider", "origin"), ("GitTarget", "apps"), ("WatchRule", "maps")] {
        let status = stage.until(kind, "pay", name, "Ready", "Unknown", "Suspended").await?;
        ensure!(status.to_string().contains(&format!("nsclass resume --namespace {namespace}")), "{status:#}");
    }
    set_window("1s").await?;
    writer.program().terminate().await?;
    let writer = stage.writer().await?;
    stays_at(&stage, commits).await?;
    let not_ready = writer.metric("nsclass_writeback_targets_not_ready{reason=\"Suspended\"}").await;
    ensure!(not_ready.is_err(), "it would raise an alert");

    let person = stage.origin.person("admin")?;
    person.write("apps/settings.yaml", &SETTINGS.replacen("level: info", "level: pushed", 1))?;
    person.push("Change the first level")?;
    stage.put("pay", "one", "info").await?;
    stage.put("pay", "two", "lasting").await?;
    nsclass(stage.cp, &["resume", "--namespace", &namespace]).await?;
    let file = stage.file_says("apps/settings.yaml", "lasting").await?;
    ensure!(file.contains("level: pushed"), "{file}");
    stage.ready().await?;
    let history = stage.origin.git(["log", "--patch", "main"])?;
    ensure!(!history.contains("emergency"), "{history}");
    Ok(())
}

#[tokio::test]
async fn f54_a_target_in_another_namespace_goes_on_until_it_is_suspended_itself() -> Result<()> {
    let stage = Stage::open("f54-suspend-other").await?;
    let home = stage.managed_namespace("git").await?;
    let _writer = stage.writer().await?;
    stage.provider("git", json!({})).await?;
    stage.target("git", "apps", json!({ "allowedNamespaces": [stage.name("pay")] })).await?;
    stage.rule("pay", "maps", &["configmaps"], json!({ "name": "apps", "namespace": home })).await?;
    stage.until("GitTarget", "git", "apps", "Ready", "True", "Pushed").await?;

    let said = nsclass(stage.cp, &["suspend", "--namespace", &stage.name("pay")]).await?;
    ensure!(said.contains("Those in other namespaces go on"), "{said}");
    stage.put("pay", "one", "first").await?;
    stage.file_says("apps/settings.yaml", "level: first").await?;

    let annotate = async |value: Option<&str>| {
        let patch = Patch::Merge(json!({ "metadata": { "annotations": { SUSPEND_ANNOTATION: value } } }));
        stage.of::<GitTarget>("git").patch("apps", &PatchParams::default(), &patch).await
    };
    annotate(Some("true")).await?;
    stage.until("GitTarget", "git", "apps", "Ready", "Unknown", "Suspended").await?;
    let commits = stage.commits()?;
    stage.put("pay", "one", "second").await?;
    let said = nsclass(stage.cp, &["resume", "--namespace", &home]).await?;
    ensure!(said.contains("GitTarget apps is still suspended"), "{said}");
    stays_at(&stage, commits).await?;
    annotate(None).await?;
    stage.file_says("apps/settings.yaml", "level: second").await.map(drop)
}

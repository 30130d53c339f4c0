//! A target whose branch follows a base branch (folders.md F65 to F67).

use std::{fs, os::unix::fs::PermissionsExt};

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Event;
use kube::api::ListParams;
use nsclass_testkit::{Operator, eventually, git_server::Person, says};
use serde_json::{Value, json};

use crate::helpers::writeback::{SETTINGS, Stage};

const FILE: &str = "apps/settings.yaml";

/// A target on the branch `live`, with a live change to `debug`. The server refuses forced pushes.
async fn start(prefix: &str, options: Value) -> Result<(Stage, Operator, Person)> {
    let stage = Stage::open(prefix).await?;
    let person = stage.origin.person("reviewer")?;
    stage.origin.git(["config", "receive.denyNonFastForwards", "true"])?;
    // The base need not be the default branch.
    stage.origin.git(["symbolic-ref", "HEAD", "refs/heads/other"])?;
    let writer = stage.writer().await?;
    let provider = json!({ "branches": ["live", "next"], "baseBranches": ["main", "gone"], "pushOptions": options });
    stage.provider("pay", provider).await?;
    stage.target("pay", "apps", json!({ "branch": "live", "baseBranch": "main" })).await?;
    stage.rule("pay", "maps", &["configmaps"], json!({ "name": "apps" })).await?;
    stage.until("GitTarget", "pay", "apps", "Ready", "True", "Pushed").await?;
    stage.put("pay", "one", "debug").await?;
    Ok((stage, writer, person))
}

fn with_level(level: &str) -> String {
    SETTINGS.replace("level: info # or", &format!("level: {level} # or"))
}

/// Waits until the branch contains the base, and the file has this text. Returns the last commit message.
async fn until_branch_has(stage: &Stage, text: &str) -> Result<String> {
    eventually("the branch has followed", async || {
        stage.origin.git(["merge-base", "--is-ancestor", "main", "live"])?;
        let found = stage.origin.git(["show", &format!("live:{FILE}")])?;
        ensure!(found == text, "{found}");
        Ok(stage.origin.git(["log", "-1", "--format=%B", "live"])?.trim().to_owned())
    })
    .await
}

fn squash(person: &Person) -> Result<()> {
    person.git(["fetch", "--quiet"])?;
    person.git(["merge", "--squash", "origin/live"]).map(drop)
}

#[tokio::test]
async fn f66_squash_merges_lose_no_later_change_and_undo_no_revert() -> Result<()> {
    let (stage, _writer, person) = start("f66-squash", json!([])).await?;
    until_branch_has(&stage, &with_level("debug")).await?;
    assert_eq!(stage.commits()?, 1, "the base is never written");

    squash(&person)?;
    stage.put("pay", "one", "trace").await?;
    until_branch_has(&stage, &with_level("trace")).await?;
    person.push("Take the first change")?;
    assert_eq!(until_branch_has(&stage, &with_level("trace")).await?, "Merge main into live");

    squash(&person)?;
    person.git(["commit", "-m", "Take the second change"])?;
    person.write(FILE, &with_level("debug"))?;
    person.push("Revert it")?;
    assert_eq!(until_branch_has(&stage, &with_level("debug")).await?, "Merge main into live");

    stage.origin.git(["branch", "-D", "live"])?;
    stage.put("pay", "three", "new").await?;
    until_branch_has(&stage, &with_level("debug")).await?;
    assert_eq!(stage.origin.git(["rev-parse", "live^"])?.trim(), stage.origin.tip()?);
    Ok(())
}

#[tokio::test]
async fn f66_the_base_wins_each_kind_of_conflict_and_other_changes_stay() -> Result<()> {
    let (stage, _writer, person) = start("f66-conflict", json!([])).await?;
    until_branch_has(&stage, &with_level("debug")).await?;
    person.git(["fetch", "--quiet"])?;
    person.git(["checkout", "live"])?;
    person.write(FILE, &(with_level("debug") + "# Reviewed.\n"))?;
    for path in ["README.md", "added", "notes/file", "only \"h\u{e9}re\""] {
        person.write(path, "branch\n")?;
    }
    person.git(["add", "-A"])?;
    person.git(["commit", "-m", "Edit the branch"])?;
    person.git(["push", "origin", "live"])?;
    person.git(["checkout", "main"])?;
    person.write(FILE, &with_level("warn"))?;
    person.remove("README.md")?;
    person.write("added", "base\n")?;
    person.write("notes", "base\n")?;
    person.push("Edit the base")?;

    let text = with_level("warn") + "# Reviewed.\n";
    says(&until_branch_has(&stage, &text).await?, &["README.md\nadded\napps/settings.yaml\nnotes/file"])?;
    let mut expected = stage.origin.files()?;
    expected.extend([(FILE.into(), text), ("only \"h\u{e9}re\"".into(), "branch\n".into())]);
    assert_eq!(stage.origin.files_of("live")?, expected);
    eventually("an event names the file", async || {
        let events = stage.of::<Event>("pay").list(&ListParams::default().fields("reason=MergeConflict")).await?;
        says(&json!(events.items).to_string(), &[FILE, "keeps those of main"])
    })
    .await
}

#[tokio::test]
async fn f67_push_options_go_with_live_changes_only() -> Result<()> {
    let options = json!(["merge_request.create", "merge_request.title=Live changes"]);
    let (stage, _writer, person) = start("f67-options", options).await?;
    let status = stage.until("GitTarget", "pay", "apps", "Ready", "False", "PushRefused").await?;
    says(&status.to_string(), &["remove spec.pushOptions"])?;
    let hook = stage.origin.path().join("hooks/pre-receive");
    fs::write(&hook, "#!/bin/sh\necho \"$GIT_PUSH_OPTION_0,$GIT_PUSH_OPTION_1\" >>options\n")?;
    fs::set_permissions(hook, fs::Permissions::from_mode(0o755))?;
    stage.origin.git(["config", "receive.advertisePushOptions", "true"])?;
    until_branch_has(&stage, &with_level("debug")).await?;

    person.git(["fetch", "--quiet"])?;
    person.git(["merge", "--no-ff", "--no-commit", "origin/live"])?;
    person.push("Merge the request")?;
    assert_eq!(until_branch_has(&stage, &with_level("debug")).await?, "Merge the request");
    let received = fs::read_to_string(stage.origin.path().join("options"))?;
    assert_eq!(received, "merge_request.create,merge_request.title=Live changes\n,\n,\n");
    Ok(())
}

#[tokio::test]
async fn f65_a_base_that_cannot_be_followed_is_reported() -> Result<()> {
    let (stage, _writer, _) = start("f65-refused", json!([])).await?;
    for (path, branch, base, reason) in [
        ("b", "live", "unlisted", "BranchNotAllowed"),
        ("c", "live", "gone", "TargetConflict"),
        ("d", "next", "gone", "BranchNotFound"),
    ] {
        stage.target("pay", path, json!({ "branch": branch, "baseBranch": base })).await?;
        stage.until("GitTarget", "pay", path, "Ready", "False", reason).await?;
    }
    Ok(())
}

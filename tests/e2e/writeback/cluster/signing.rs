//! Signed commits, and Secrets that stop their provider (folders.md F69).

use std::{fs, os::unix::fs::PermissionsExt};

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::Secret;
use kube::api::{Patch, PatchParams};
use nsclass_shared::api::GitProvider;
use nsclass_testkit::{eventually, git_server::KeyPair, says};
use serde_json::{Value, json};

use crate::helpers::writeback::Stage;

/// Moves the branch to another commit during the next push, which then loses the race.
const RACE: &str = "#!/bin/sh
[ -e raced ] && exit 0
touch raced
unset GIT_QUARANTINE_PATH GIT_OBJECT_DIRECTORY GIT_ALTERNATE_OBJECT_DIRECTORIES
git update-ref refs/heads/live $(git -c user.name=Rival -c user.email=rival@example.com commit-tree -m Race -p live 'live^{tree}')
";

/// Patches the Secret. An edit of the provider has it read again at once.
async fn change_secret(stage: &Stage, patch: Value) -> Result<()> {
    let secret = stage.of::<Secret>("pay").patch("git", &PatchParams::default(), &Patch::Merge(patch)).await?;
    let edit = json!({ "spec": { "commit": { "window": "0s", "message": secret.metadata.resource_version } } });
    Ok(stage.of::<GitProvider>("pay").patch("origin", &PatchParams::default(), &Patch::Merge(edit)).await.map(drop)?)
}

#[tokio::test]
async fn f69_every_commit_is_signed_also_a_merge_and_after_a_lost_race() -> Result<()> {
    let (stage, key) = (Stage::open("f69-signed").await?, KeyPair::new("")?);
    let signers = stage.origin.path().join("signers");
    fs::write(&signers, format!("operator@example.com {}\n", key.public))?;
    stage.origin.git(["config", "gpg.ssh.allowedSignersFile", &signers.to_string_lossy()])?;
    stage.origin.git(["config", "gpg.ssh.program", &key.programs.join("ssh-keygen").to_string_lossy()])?;
    stage.provider("pay", json!({ "branches": ["live"], "baseBranches": ["main"] })).await?;
    change_secret(&stage, json!({ "stringData": { "signing.key": key.private.trim().replace('\n', "\r\n") } })).await?;
    let writer = stage.writer_with_programs(std::slice::from_ref(&key.programs)).await?;
    stage.target("pay", "apps", json!({ "branch": "live", "baseBranch": "main" })).await?;
    stage.rule("pay", "maps", &["configmaps"], json!({ "name": "apps" })).await?;
    stage.ready().await?;
    let has = async |words: &str| eventually(words, async || stage.origin.git(["grep", words, "live"])).await;
    stage.put("pay", "one", "first").await?;
    has("level: first").await?;

    let hook = stage.origin.path().join("hooks/pre-receive");
    fs::write(&hook, RACE)?;
    fs::set_permissions(hook, fs::Permissions::from_mode(0o755))?;
    for name in ["a", "b", "c", "d"] {
        stage.put("pay", name, &format!("of-{name}")).await?;
    }
    has("level: of-d").await?;
    let person = stage.origin.person("reviewer")?;
    person.write("README.md", "From the base.\n")?;
    person.push("Edit the base")?;
    has("From the base").await?;

    let history = stage.origin.git(["log", "--patch", "--format=raw", "main..live"])?;
    says(&history, &["Race", "Merge main into live"])?;
    let ours = stage.origin.git(["rev-list", "--committer=operator@example.com", "live"])?;
    ensure!(ours.lines().count() == 6, "{history}");
    for commit in ours.lines() {
        stage.origin.git(["verify-commit", commit])?;
    }
    let fingerprint = stage.origin.git(["log", "-1", "--format=%GF", ours.lines().next().context("no commit")?])?;
    let status = stage.status("GitProvider", "pay", "origin").await?.to_string();
    says(&status, &["signed with the key SHA256:", fingerprint.trim()])?;
    let shown = format!("{history}{}{}", writer.log()?, stage.pushed_but_not_built().await?);
    ensure!(key.private.lines().all(|line| line.len() < 20 || !shown.contains(line)), "the key is shown");
    Ok(())
}

#[tokio::test]
async fn f69_a_key_that_cannot_be_used_stops_the_provider_and_nothing_is_pushed() -> Result<()> {
    let (stage, key) = (Stage::open("f69-unusable").await?, KeyPair::new("")?);
    let _writer = stage.writer_with_programs(std::slice::from_ref(&key.programs)).await?;
    stage.wire().await?;
    stage.ready().await?;
    says(&stage.status("GitProvider", "pay", "origin").await?.to_string(), &["commits are not signed"])?;
    let commits = stage.commits()?;
    let is_refused = async |words: &str| {
        eventually(words, async || {
            says(&stage.status("GitProvider", "pay", "origin").await?.to_string(), &["SecretInvalid", words])
        })
        .await
    };
    let damaged = key.private.replace(key.private.lines().nth(3).context("a short key")?, "");
    for (value, words) in [
        (&key.public, "is not a private key"),
        (&KeyPair::new("phrase")?.private, "passphrase"),
        (&damaged, "cannot sign commits"),
    ] {
        change_secret(&stage, json!({ "stringData": { "signing.key": value } })).await?;
        is_refused(words).await?;
        stage.put("pay", "one", "trace").await?;
    }
    ensure!(stage.commits()? == commits, "{:?}", stage.origin.log()?);
    change_secret(&stage, json!({ "stringData": { "signing.key": key.private } })).await?;
    stage.file_says("apps/settings.yaml", "level: trace").await?;

    change_secret(
        &stage,
        json!({ "data": { "username": null, "password": null }, "stringData": { "githubAppID": "1" } }),
    )
    .await?;
    is_refused("GitHub App are not supported").await
}

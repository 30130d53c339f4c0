//! Secrets are encrypted with the real `sops`, and decrypted with the key of their recipient (folders.md F39).

use std::{
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{
    assets::{self, AGE, SOPS},
    eventually,
    git_server::Origin,
};
use nsclass_writeback::branch::{Message, seal::Sealer};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::helpers::repositories::{FILES, Live, Stage, Wanted, id, local};

const PATH: &str = "apps/team-a/core/secrets/pass.yaml";

/// A recipient with a private key.
struct Recipient {
    sops: PathBuf,
    dir: TempDir,
    public: String,
}

impl Recipient {
    async fn new() -> Result<Self> {
        let sops = tokio::task::spawn_blocking(|| assets::find(&SOPS)).await??.join("sops");
        let keygen = tokio::task::spawn_blocking(|| assets::find(&AGE)).await??.join("age-keygen");
        let dir = tempfile::tempdir()?;
        let made = Command::new(keygen).arg("-o").arg(dir.path().join("key")).output()?;
        let said = String::from_utf8(made.stderr)?;
        let public = said.split_whitespace().find(|word| word.starts_with("age1")).context("no public key")?.to_owned();
        Ok(Self { sops, dir, public })
    }

    fn sealer(&self) -> Option<Sealer> {
        Sealer::new(self.sops.clone(), std::slice::from_ref(&self.public))
    }

    /// Decrypts a file.
    fn opens(&self, text: &str) -> Result<Value> {
        let path = self.dir.path().join("sealed.yaml");
        std::fs::write(&path, text)?;
        let read = |path: &Path| {
            let key = self.dir.path().join("key");
            Command::new(&self.sops)
                .args(["decrypt", "--output-type", "json"])
                .arg(path)
                .env("SOPS_AGE_KEY_FILE", key)
                .output()
        };
        let output = read(&path)?;
        ensure!(output.status.success(), "{}\n{text}", String::from_utf8_lossy(&output.stderr));
        Ok(serde_json::from_slice(&output.stdout)?)
    }
}

fn secret(version: &str, password: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Secret", "type": "Opaque",
        "metadata": { "name": "pass", "namespace": "team-a", "uid": "u", "resourceVersion": version, "labels": { "b": "yes", "a": "1" }, "annotations": { "example.com/copy": password } },
        "data": { "password": password, "user": "Ym90", "empty": "" },
    })
}

#[tokio::test]
async fn f39_a_secret_is_encrypted_for_its_recipients() -> Result<()> {
    let recipient = Recipient::new().await?;
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let wanted = || Wanted { sealer: recipient.sealer(), ..Wanted::default() };
    let stage = Stage::start(local(&origin)?, &live, wanted()).await?;
    let scratch = Live::with(&[]);
    let put = async |stage: &Stage, version: &str, password: &str| {
        let change = scratch.put(id("secrets", "pass"), secret(version, password));
        stage.worker.send(Message::Change(change)).await
    };
    let reads = async |password: &str| {
        eventually("the recipient can decrypt it", async || {
            let files = origin.files()?;
            let text = files.get(PATH).context("no file yet")?;
            ensure!(!text.contains(password) && !text.contains("Ym90"), "in clear: {text}");
            let opened = recipient.opens(text)?;
            ensure!(opened["data"]["password"] == password && opened["data"]["user"] == "Ym90", "{opened}");
            ensure!(opened["metadata"]["annotations"]["example.com/copy"] == password, "{opened}");
            ensure!(opened["metadata"]["uid"].is_null() && opened["type"] == "Opaque", "{opened}");
            Ok(())
        })
        .await
    };
    put(&stage, "1", "c2VzYW1lLW9wZW4=").await?;
    reads("c2VzYW1lLW9wZW4=").await?;
    let report = stage.report("pushed", |report| report.synced.reason.as_str() == "NotBuilt").await?;
    ensure!(report.refused.count == 0, "{report:?}");
    let commits = origin.log()?.len();
    // Without a change, and after a restart, nothing is encrypted again.
    put(&stage, "1", "c2VzYW1lLW9wZW4=").await?;
    stage.stop().await?;
    let stage = Stage::start(local(&origin)?, &live, wanted()).await?;
    put(&stage, "1", "c2VzYW1lLW9wZW4=").await?;
    stage.set("one", "debug").await?;
    stage.arrived(&origin).await?;
    ensure!(origin.log()?.len() == commits + 1, "{:?}", origin.log()?);

    put(&stage, "2", "YW5vdGhlcg==").await?;
    reads("YW5vdGhlcg==").await?;
    let all = origin.git(["log", "-p", "--all"])?;
    ensure!(!all.contains("c2VzYW1lLW9wZW4") && !all.contains("YW5vdGhlcg"), "in clear, once");
    ensure!(!stage.recorder.everything().contains("YW5vdGhlcg"), "the password was reported");
    let change = scratch.remove(&id("secrets", "pass")).context("it was live")?;
    stage.worker.send(Message::Change(change)).await?;
    eventually("its file is deleted", async || {
        ensure!(!origin.files()?.contains_key(PATH), "still there");
        Ok(())
    })
    .await?;
    stage.stop().await
}

#[tokio::test]
async fn f39_without_sops_a_secret_is_not_written_and_counted() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let sealer = Sealer::new("/nowhere/sops".into(), &["age1x".to_owned()]);
    let stage = Stage::start(local(&origin)?, &live, Wanted { sealer, ..Wanted::default() }).await?;
    let scratch = Live::with(&[]);
    stage.worker.send(Message::Change(scratch.put(id("secrets", "pass"), secret("1", "c2VzYW1l")))).await?;
    stage.set("one", "debug").await?;
    stage.arrived(&origin).await?;
    stage.report("the Secret is counted", |report| report.refused.secrets == 1).await?;
    ensure!(!origin.files()?.contains_key(PATH));
    stage.stop().await
}

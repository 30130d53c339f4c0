//! Names that Git refuses: many servers accept a tree with such a name, but it cannot be checked out.

use anyhow::{Context, Result, ensure};
use nsclass_testkit::git_server::Origin;
use nsclass_writeback::{branch::Message, spec::path::unsafe_name};
use serde_json::json;

use crate::helpers::repositories::{FILES, Live, Stage, Wanted, id, local};

/// Spellings of `.git`, and similar names that are allowed.
fn spellings() -> Vec<String> {
    let names = [".git", ".GIT", "git~1", "GiT~1", "git~2", ".gitx", "gitx~1", ".github", "git"];
    let ends = ["", " ", ".", ". .", ":x", " ::$INDEX_ALLOCATION", "\\x", ".x", "x", "-x", "\u{200d}", "\u{feff}."];
    let invisible = ["\u{200c}", "\u{202e}", "\u{206a}", "\u{feff}", "\u{200b}", "\u{301}"];
    let mut all: Vec<String> = names.iter().flat_map(|name| ends.map(|end| format!("{name}{end}"))).collect();
    all.extend(invisible.iter().flat_map(|odd| [format!("{odd}.git"), format!(".g{odd}it"), format!(".git{odd}")]));
    all
}

#[tokio::test]
async fn bad20_names_that_git_refuses_are_refused_in_paths() -> Result<()> {
    let person = Origin::with(FILES)?.person("jane")?;
    for protect in ["core.protectNTFS", "core.protectHFS"] {
        person.git(["config", protect, "true"])?;
    }
    let object = person.git(["rev-parse", "HEAD:README.md"])?.trim().to_owned();
    let mut refused = 0;
    for name in spellings() {
        let entry = format!("100644,{object},apps/{name}/a.yaml");
        if person.git(["update-index", "--add", "--cacheinfo", &entry]).is_err() {
            refused += 1;
            ensure!(unsafe_name(&name).is_some(), "git refuses {name:?}");
        }
    }
    ensure!(refused > 30, "git refuses only {refused}");
    Ok(())
}

#[tokio::test]
async fn bad20_an_object_whose_name_git_refuses_is_not_written() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted::default()).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    let mut role = id("roles", "git~1:reader");
    role.group = "rbac.authorization.k8s.io".into();
    let value = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "rules": [],
        "metadata": { "name": "git~1:reader", "namespace": "team-a" },
    });
    stage.worker.send(Message::Change(live.put(role, value))).await?;
    stage.set("one", "debug").await?;
    let report =
        stage.report("one object is refused", |report| report.refused.count == 1 && report.pending == 0).await?;
    let refused = report.refused.first.first().context("none is named")?;
    ensure!(refused.message.contains("Windows short name"), "{refused:?}");
    ensure!(origin.files()?["apps/settings.yaml"].contains("level: debug"), "the other change waits");
    origin.person("jane")?.read("README.md")?;
    stage.stop().await
}

#[tokio::test]
async fn f56_a_repository_with_sha256_names_is_refused_with_that_cause() -> Result<()> {
    let origin = Origin::empty()?;
    std::fs::remove_dir_all(origin.path())?;
    let mut init = std::process::Command::new("git");
    ensure!(
        init.args(["init", "-q", "--bare", "-b", "main", "--object-format=sha256"])
            .arg(origin.path())
            .status()?
            .success()
    );
    let tree = origin.git(["hash-object", "-w", "-t", "tree", "/dev/null"])?;
    let commit = origin.git([
        "-c",
        "user.name=a",
        "-c",
        "user.email=a@example.com",
        "commit-tree",
        "-m",
        "Begin",
        tree.trim(),
    ])?;
    origin.git(["update-ref", "refs/heads/main", commit.trim()])?;
    let stage = Stage::start(local(&origin)?, &Live::with(&[("one", "info")]), Wanted::default()).await?;
    stage.report("the cause is named", |report| report.synced.message.contains("has SHA-256 names")).await?;
    stage.stop().await
}

//! Invalid, missing and deleted folders.

use anyhow::{Result, ensure};
use nsclass_testkit::{eventually, git_server::Origin};

use crate::helpers::repositories::{FILES, KUSTOMIZATION, Live, Stage, Wanted, local};

#[tokio::test]
async fn f21_an_invalid_folder_is_not_written_until_it_is_valid_again() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted::default()).await?;
    stage.report("valid", |report| report.synced.reason.as_str() == "Pushed").await?;
    let ann = origin.person("ann")?;
    ann.write("apps/kustomization.yaml", &format!("{KUSTOMIZATION}namePrefix: x-\n"))?;
    ann.push("Prefix")?;
    // It is validated again before every write.
    stage.set("one", "debug").await?;
    stage.delete("two").await?;
    let report = stage.report("refused", |report| report.repository_valid.status == Some(false)).await?;
    ensure!(report.repository_valid.reason.as_str() == "UnsupportedKustomization", "{report:?}");
    ensure!(report.repository_valid.message.starts_with("kustomization.yaml: "), "{report:?}");
    ensure!(report.repository_valid.message.contains("namePrefix"), "{report:?}");
    ensure!(report.synced.reason.as_str() == "FolderNotValid", "{report:?}");
    ensure!(origin.log()?.len() == 2, "{:?}", origin.log()?);

    ann.write("apps/kustomization.yaml", KUSTOMIZATION)?;
    ann.push("No prefix")?;
    stage.arrived(&origin).await?;
    let report =
        stage.report("caught up", |report| report.synced.reason.as_str() == "Pushed" && report.pending == 0).await?;
    ensure!(report.repository_valid.status == Some(true) && report.documents == 1, "{report:?}");
    ensure!(!origin.files()?["apps/settings.yaml"].contains("two"), "the deletion was kept too");
    stage.stop().await
}

#[tokio::test]
async fn fault_a_deleted_folder_is_not_written_again() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted::default()).await?;
    stage.report("valid", |report| report.synced.reason.as_str() == "Pushed").await?;
    let ann = origin.person("ann")?;
    ann.remove("apps")?;
    ann.push("Clean up")?;
    eventually("it is reported, and all objects are compared again", async || {
        let (notices, report) = (stage.recorder.notices(), stage.recorder.last());
        ensure!(notices.iter().any(|notice| notice.reason == "FolderGone"), "{notices:?}");
        ensure!(report.is_some_and(|report| report.documents == 0 && report.synced.reason.as_str() == "Pushed"));
        Ok(())
    })
    .await?;
    ensure!(origin.files()?.keys().eq(["README.md"]), "{:?}", origin.log()?);
    stage.stop().await
}

#[tokio::test]
async fn f56_the_first_commit_goes_to_an_empty_repository() -> Result<()> {
    let origin = Origin::empty()?;
    let live = Live::with(&[("one", "info")]);
    let stage = Stage::start(local(&origin)?, &live, Wanted::default()).await?;
    eventually("the first commit arrives", async || origin.tip()).await?;
    stage.arrived(&origin).await?;
    stage.set("one", "debug").await?;
    stage.arrived(&origin).await?;
    ensure!(origin.log()?.len() == 2 && origin.files()?.len() == 1, "{:?}", origin.log()?);
    stage.stop().await
}

#[tokio::test]
async fn bad20_a_missing_branch_is_created_only_if_the_provider_allows_it() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::changed();
    let wanted = |creates_branches| Wanted { branch: "live", creates_branches, ..Wanted::default() };
    let stage = Stage::start(local(&origin)?, &live, wanted(false)).await?;
    let report = stage.report("refused", |report| report.repository_valid.status == Some(false)).await?;
    ensure!(report.repository_valid.reason.as_str() == "BranchNotFound", "{report:?}");
    ensure!(report.repository_valid.message.contains("createBranches"), "{report:?}");
    ensure!(origin.git(["branch", "--list"])?.trim() == "* main");
    stage.stop().await?;

    let stage = Stage::start(local(&origin)?, &live, wanted(true)).await?;
    eventually("the branch is created from the default branch", async || {
        let files = origin.files_of("live")?;
        ensure!(files["apps/settings.yaml"].contains("level: debug # or debug"), "{files:?}");
        ensure!(files.len() == 3, "{files:?}");
        Ok(())
    })
    .await?;
    ensure!(origin.log()?.len() == 1, "main must not change");
    stage.stop().await
}

#[tokio::test]
async fn bad20_a_path_that_is_a_file_is_reported() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let live = Live::changed();
    let stage = Stage::start(local(&origin)?, &live, Wanted { path: "README.md", ..Wanted::default() }).await?;
    let report = stage.report("refused", |report| report.repository_valid.status == Some(false)).await?;
    ensure!(report.repository_valid.reason.as_str() == "NoDirectory", "{report:?}");
    ensure!(origin.log()?.len() == 1);
    stage.stop().await
}

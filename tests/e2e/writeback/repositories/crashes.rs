//! The worker is killed.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{
    eventually,
    git_server::{Fault, Https, Origin},
};

use crate::helpers::repositories::{FILES, Leads, Live, Stage, Wanted, https, local};

#[tokio::test]
async fn fault_a_killed_worker_loses_and_repeats_no_change() -> Result<()> {
    enum When {
        InWindow,
        InPush,
        AfterPush,
    }
    for when in [When::InWindow, When::InPush, When::AfterPush] {
        let origin = Origin::with(FILES)?;
        let server = Https::start(&origin).await?;
        let directory = tempfile::tempdir()?;
        let live = Live::with(&[("one", "info"), ("two", "info")]);
        let wanted = |window| Wanted { window, directory: Some(directory.path().to_owned()), ..Wanted::default() };
        let window = if matches!(when, When::InWindow) { Duration::from_mins(10) } else { Duration::ZERO };
        let stage = Stage::start(https(&server)?, &live, wanted(window)).await?;
        stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
        match when {
            When::InWindow => {
                stage.set("one", "debug").await?;
                stage.taken().await?;
            }
            When::InPush => {
                server.fault(Fault::HangOnPush);
                stage.set("one", "debug").await?;
                eventually("the push has started", async || {
                    ensure!(server.pushes() > 0);
                    Ok(())
                })
                .await?;
            }
            When::AfterPush => {
                stage.set("one", "debug").await?;
                stage.arrived(&origin).await?;
            }
        }
        stage.kill().await;
        server.fault(Fault::None);
        live.change_unseen("info", "debug");
        let stage = Stage::start(https(&server)?, &live, wanted(Duration::ZERO)).await?;
        stage.arrived(&origin).await?;
        stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed" && report.pending == 0).await?;
        ensure!(origin.log()?.len() == 2, "{:?}", origin.log()?);
        stage.stop().await?;
    }
    Ok(())
}

#[tokio::test]
async fn fault_a_replaced_leader_pushes_nothing_and_the_next_one_does() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let server = Https::start(&origin).await?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let leads = Arc::new(Leads(AtomicBool::new(true)));
    let wanted = Wanted { leads: leads.clone(), window: Duration::from_secs(1), ..Wanted::default() };
    let old = Stage::start(https(&server)?, &live, wanted).await?;
    old.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    old.set("one", "debug").await?;
    leads.0.store(false, Ordering::SeqCst);
    let report = old.report("the change waits", |report| report.pending == 1).await?;
    ensure!(report.synced.reason.as_str() == "Pending" && server.pushes() == 0, "{report:?}");
    live.change_unseen("info", "debug");
    let new = Stage::start(https(&server)?, &live, Wanted::default()).await?;
    new.arrived(&origin).await?;
    let log = origin.log()?;
    ensure!(log.len() == 2 && log[0].subject == "reconciled 1 object of team-a/prod", "{log:?}");
    // When the old leader is elected again, its change is already committed.
    leads.0.store(true, Ordering::SeqCst);
    old.report("nothing waits", |report| report.pending == 0).await?;
    ensure!(origin.log()? == log, "{:?}", origin.log()?);
    old.stop().await?;
    new.stop().await
}

#[tokio::test]
async fn fault_a_locked_or_damaged_clone_is_repaired() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let directory = tempfile::tempdir()?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let wanted = || Wanted { directory: Some(directory.path().to_owned()), ..Wanted::default() };
    let stage = Stage::start(local(&origin)?, &live, wanted()).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    stage.stop().await?;
    let copy = directory.path().read_dir()?.next().context("a copy")??.path().join("repository.git");
    std::fs::write(copy.join("shallow.lock"), "")?;
    std::fs::create_dir_all(copy.join("refs/nsclass"))?;
    std::fs::write(copy.join("refs/nsclass/tip.lock"), "")?;
    live.change_unseen("info", "debug");
    let stage = Stage::start(local(&origin)?, &live, wanted()).await?;
    stage.arrived(&origin).await?;
    stage.stop().await?;
    // All Git objects are lost as well.
    std::fs::remove_dir_all(copy.join("objects"))?;
    std::fs::create_dir_all(copy.join("objects"))?;
    live.change_unseen("debug", "trace");
    let stage = Stage::start(local(&origin)?, &live, wanted()).await?;
    stage.arrived(&origin).await?;
    ensure!(origin.log()?.len() == 3, "{:?}", origin.log()?);
    stage.stop().await
}

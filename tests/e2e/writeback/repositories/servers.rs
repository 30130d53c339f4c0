//! Git servers that reject pushes, hang, crash or return errors.

use std::time::Duration;

use anyhow::{Result, ensure};
use nsclass_testkit::git_server::{BROKEN, Fault, Https, Origin};
use nsclass_writeback::{change::Remote, spec::url::RepositoryUrl};

use crate::helpers::repositories::{FILES, Live, Stage, Wanted, https};

async fn begun(wanted: Wanted) -> Result<(Origin, Https, Stage)> {
    let origin = Origin::with(FILES)?;
    let server = Https::start(&origin).await?;
    let live = Live::with(&[("one", "info"), ("two", "info")]);
    let stage = Stage::start(https(&server)?, &live, wanted).await?;
    stage.report("pushed", |report| report.synced.reason.as_str() == "Pushed").await?;
    Ok((origin, server, stage))
}

/// Checks that the change was committed exactly once.
fn arrived_once(origin: &Origin) -> Result<()> {
    let log = origin.log()?;
    ensure!(log.len() == 2 && log[0].subject == "[UPDATE] v1/configmaps team-a/one", "{log:?}");
    Ok(())
}

#[tokio::test]
async fn fault_a_refused_push_is_reported_and_retried() -> Result<()> {
    let (origin, _server, stage) = begun(Wanted::default()).await?;
    origin.refuse_pushes(Some("only on weekdays"))?;
    stage.set("one", "debug").await?;
    let report =
        stage.report("the refusal is reported", |report| report.synced.reason.as_str() == "PushRefused").await?;
    ensure!(report.synced.message.contains("only on weekdays") && report.pending == 1, "{report:?}");
    ensure!(report.repository_valid.status == Some(true), "{report:?}");
    origin.refuse_pushes(None)?;
    stage.arrived(&origin).await?;
    arrived_once(&origin)?;
    stage.stop().await
}

#[tokio::test]
async fn fault_a_hanging_push_is_aborted_and_retried() -> Result<()> {
    let (origin, server, stage) = begun(Wanted { transfer: Duration::from_secs(8), ..Wanted::default() }).await?;
    server.fault(Fault::HangOnPush);
    stage.set("one", "debug").await?;
    let report = stage.report("it is reported", |report| report.synced.reason.as_str() == "TimedOut").await?;
    ensure!(report.pending == 1, "{report:?}");
    server.fault(Fault::None);
    stage.arrived(&origin).await?;
    arrived_once(&origin)?;
    stage.stop().await
}

#[tokio::test]
async fn fault_a_push_to_a_crashing_server_is_retried_without_duplicates() -> Result<()> {
    for fault in [Fault::DieBeforePush, Fault::DieAfterPush] {
        let (origin, server, stage) = begun(Wanted::default()).await?;
        server.fault(fault.clone());
        stage.set("one", "debug").await?;
        stage.report("it is reported", |report| report.synced.reason.as_str() == "ServerUnreachable").await?;
        server.fault(Fault::None);
        stage.report("and over", |report| report.synced.reason.as_str() == "Pushed" && report.pending == 0).await?;
        stage.arrived(&origin).await?;
        arrived_once(&origin)?;
        stage.stop().await?;
    }
    Ok(())
}

#[tokio::test]
async fn fault_the_response_of_a_broken_server_is_not_in_the_status() -> Result<()> {
    let (origin, server, stage) = begun(Wanted::default()).await?;
    server.fault(Fault::Broken);
    let report = stage.report("it is reported", |report| report.synced.status == Some(false)).await?;
    ensure!(
        report.repository_valid.status == Some(true) && report.synced.reason.as_str() == "ServerUnreachable",
        "{report:?}"
    );
    // Otherwise a user could use the status to read the responses of internal servers.
    ensure!(report.synced.message.ends_with("(HTTP status 500)"), "{report:?}");
    ensure!(!stage.recorder.everything().contains(BROKEN.trim()), "{}", stage.recorder.everything());
    stage.set("one", "debug").await?;
    server.fault(Fault::None);
    stage.arrived(&origin).await?;
    arrived_once(&origin)?;
    stage.stop().await
}

#[tokio::test]
async fn f55_loopback_addresses_need_allow_local() -> Result<()> {
    let origin = Origin::with(FILES)?;
    let server = Https::start(&origin).await?;
    let allowed = https(&server)?;
    let url = RepositoryUrl::parse(&server.url(), false).map_err(|fault| anyhow::anyhow!("{fault}"))?;
    let live = Live::changed();
    let stage = Stage::start(Remote { url, ..allowed.clone() }, &live, Wanted::default()).await?;
    let report = stage.report("it is reported", |report| report.synced.reason.as_str() == "LocalNotAllowed").await?;
    ensure!(report.synced.message.contains("writeback.allowLocal"), "{report:?}");
    ensure!(server.requests() == 0, "the server was asked {} times", server.requests());
    stage.correct(allowed);
    stage.arrived(&origin).await?;
    stage.stop().await
}

#[tokio::test]
async fn f55_redirects_are_not_followed() -> Result<()> {
    let (origin, server, stage) = begun(Wanted::default()).await?;
    let other = Https::start(&origin).await?;
    let to = other.url();
    server.fault(Fault::Redirect(to.trim_end_matches("/apps.git").to_owned()));
    stage.set("one", "debug").await?;
    let report = stage.report("it is reported", |report| report.synced.reason.as_str() == "Redirected").await?;
    ensure!(report.synced.message.contains("not followed"), "{report:?}");
    ensure!(other.requests() == 0 && other.shown().is_empty(), "the other server was asked {} times", other.requests());
    ensure!(!server.shown().is_empty(), "the first server must get the credentials");
    server.fault(Fault::None);
    stage.arrived(&origin).await?;
    stage.stop().await
}

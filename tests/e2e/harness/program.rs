//! Programs of the workspace.

use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use nsclass_testkit::{
    ControlPlane, GENEROUS, Program, eventually,
    webhook::{ServingFiles, Webhook},
};
use tokio::time::timeout;

use crate::harness::ps;

#[tokio::test]
async fn standard_output_and_error_of_a_program_are_separate() -> Result<()> {
    let program = Program::named("control-plane").arg("--help").start().await?;
    let status = program.wait(GENEROUS).await?;
    ensure!(status.success() && program.stdout()?.contains("Usage: control-plane"), "{status}: {program:?}");
    ensure!(program.stderr()?.is_empty(), "{}", program.stderr()?);
    Ok(())
}

#[tokio::test]
async fn a_wait_for_an_ended_program_fails_at_once_with_the_end_of_its_log() -> Result<()> {
    let program = Program::named("control-plane").arg("--no-such-flag").start().await?;
    program.wait(GENEROUS).await?;
    let Err(error) = program.ensure_running() else { bail!("it runs") };
    let message = error.to_string();
    let waited = program
        .eventually("a state that an ended program cannot reach", async || Err::<(), _>(anyhow!("not yet")))
        .await;
    ensure!(waited.is_err_and(|error| error.to_string() == message), "expected the error {message}");
    // A wait that knows no program ends too, when its probe notices the end.
    let mut probes = 0;
    let probe = async || {
        probes += 1;
        program.ensure_running().context("the probe has failed")
    };
    let Err(error) = eventually("it runs again", probe).await else { bail!("it runs") };
    ensure!(probes == 1 && error.root_cause().to_string() == message, "after {probes} probes: {error:#}");
    ensure!(
        message.starts_with("control-plane ended (exit status: 2)") && message.contains("--no-such-flag"),
        "{message}"
    );
    Ok(())
}

#[tokio::test]
async fn the_error_for_an_unknown_program_suggests_a_similar_name() -> Result<()> {
    let Err(error) = Program::named("controll-plane").start().await else { bail!("it started") };
    let message = format!("{error:#}");
    ensure!(
        message.contains("no bin target named `controll-plane`") && message.contains("`control-plane`"),
        "{message}"
    );
    Ok(())
}

#[tokio::test]
async fn a_program_can_be_paused_and_resumed() -> Result<()> {
    let _slot = ControlPlane::reserve().await?;
    let program = Program::named("control-plane").start().await?;
    let state = || -> Result<char> {
        let all = ps::running()?;
        Ok(all.iter().find(|entry| entry.pid == program.pid()).context("it ended")?.state)
    };
    program.pause()?;
    ensure!(state()? == 'T', "it is not paused yet");
    // A second pause has nothing to wait for.
    program.pause()?;
    program.resume()?;
    program
        .eventually("it is resumed, and becomes ready", async || {
            ensure!(program.stdout()?.contains("export KUBECONFIG="), "state {}", state()?);
            Ok(())
        })
        .await?;
    ensure!(program.terminate().await?.success(), "{program:?}");
    Ok(())
}

/// Each thread gets the signal at another time, so one try would prove little.
#[tokio::test]
async fn a_paused_program_answers_no_further_request() -> Result<()> {
    let files = ServingFiles::new()?;
    let webhook = Webhook::start(ControlPlane::shared("harness").await?, &files, "").await?;
    for attempt in 0..300 {
        webhook.get("/readyz").await?;
        webhook.program().pause()?;
        let answer = timeout(Duration::from_millis(20), webhook.get("/readyz")).await;
        ensure!(answer.is_err(), "attempt {attempt}: {answer:?}");
        webhook.program().resume()?;
    }
    Ok(())
}

//! A test says when its controller has crashed.

use std::{panic::AssertUnwindSafe, thread, time::Duration};

use anyhow::{Context, Result, bail, ensure};
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, eventually, holds_for, says};
use rustix::process::{Pid, Signal, kill_process};

async fn error_of_a_wait() -> Result<String> {
    let waited =
        eventually("something that the controller would do", async || -> Result<()> { bail!("not yet") }).await;
    Ok(format!("{:#}", waited.err().context("the wait has succeeded")?))
}

#[tokio::test]
async fn a_crash_ends_each_wait_with_the_log_and_fails_a_test_that_does_not_wait() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    kill_process(Pid::from_raw(operator.program().pid().try_into()?).context("no process id")?, Signal::ABORT)?;

    says(&error_of_a_wait().await?, &["nsclass-controller ended", "SIGABRT", "the end of its log"])?;
    let held = holds_for(Duration::ZERO, "nothing is written", async || Ok(())).await;
    ensure!(held.is_err(), "a controller that has crashed writes nothing");
    ensure!(std::panic::catch_unwind(AssertUnwindSafe(|| drop(operator))).is_err(), "the test would pass");
    Ok(())
}

#[tokio::test]
async fn every_end_of_a_shared_controller_is_named_in_the_other_tests() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = cp.once("operator", async || Operator::start(&cp, OperatorOptions::default()).await).await?;
    operator.program().kill()?;

    let other_test = || {
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
            cp.once::<Operator>("operator", async || bail!("it is set up already")).await?;
            error_of_a_wait().await
        })
    };
    let error = thread::scope(|scope| scope.spawn(other_test).join()).ok().context("it has panicked")??;
    says(&error, &["nsclass-controller ended", "SIGKILL"])
}

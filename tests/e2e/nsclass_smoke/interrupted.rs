//! An interrupted run removes its objects.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kube::{ResourceExt, api::ListParams};
use nsclass_shared::names::FINALIZER;
use nsclass_testkit::{ControlPlane, GENEROUS, Operator, OperatorOptions, World, eventually};
use rustix::process::{Pid, Signal, kill_process};

use crate::nsclass_smoke::stage::{end, ensure_clean, ensure_says, made, start};

#[tokio::test]
async fn after_ctrl_c_or_sigterm_everything_is_deleted() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    // The operator does not manage the namespace, so the run waits.
    let config = "scope: { namespaces: [elsewhere] }".to_owned();
    let operator = Operator::start(&cp, OperatorOptions { config, ..OperatorOptions::default() }).await?;
    for signal in [Signal::INT, Signal::TERM] {
        let program = start(&cp, &[]).await?;
        eventually("class and namespace are created", async || {
            program.ensure_running()?;
            let made = made(&cp).await?;
            ensure!(made.len() == 2, "{made:?}");
            Ok(())
        })
        .await?;
        let pid = Pid::from_raw(i32::try_from(program.pid())?).context("no process")?;
        kill_process(pid, signal)?;
        let result = end(&program).await?;
        ensure_says(&result, 130, &["interrupted", "everything that was created is deleted"])?;
        ensure_clean(&cp).await?;
    }
    operator.program().ensure_running()
}

#[tokio::test]
async fn everything_is_deleted_even_if_the_operator_dies() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "dies");
    let program = start(&cp, &["--timeout", "5"]).await?;
    // Checks without pauses: a run takes a second or two, and the controller must be killed before it ends.
    let protected = async {
        loop {
            let classes = world.classes().list_metadata(&ListParams::default()).await?;
            if classes.iter().any(|class| class.finalizers().iter().any(|it| it == FINALIZER)) {
                return anyhow::Ok(());
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(GENEROUS, protected).await.context("the class is never bound")??;
    operator.program().kill()?;
    let result = end(&program).await?;
    ensure_says(&result, 1, &["FAILED", "Remedy: ", "everything that was created is deleted"])?;
    ensure_clean(&cp).await
}

//! The disk of the worker is full.

use std::process::Command;

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{git_server::Origin, lacks};

use crate::helpers::repositories::{FILES, Live, Stage, Wanted, local};

/// Set if this process has a mount namespace of its own.
const CONTAINED: &str = "NSCLASS_WRITEBACK_SUITE_CONTAINED";

#[tokio::test]
async fn fault_a_full_disk_is_reported_and_writes_continue_when_there_is_space() -> Result<()> {
    if std::env::var_os(CONTAINED).is_none() {
        return contained("fault_a_full_disk_is_reported_and_writes_continue_when_there_is_space").await;
    }
    let disk = tempfile::tempdir()?;
    let mount = |options: &str| -> Result<()> {
        let status = Command::new("mount").args(["-t", "tmpfs", "-o", options, "tmpfs"]).arg(disk.path()).status()?;
        ensure!(status.success(), "mount {options}: {status}");
        Ok(())
    };
    mount("size=2m")?;
    let mut noise = String::new();
    noise.extend((0..60_000_u64).map(|n| format!("{:x}", n.wrapping_mul(0x9e37_79b9_7f4a_7c15))));
    let origin = Origin::with(&[FILES, &[("noise.txt", &noise[..])]].concat())?;
    let fill = disk.path().join("fill");
    std::fs::write(&fill, vec![7_u8; 1_800_000])?;
    let live = Live::changed();
    let wanted = Wanted { directory: Some(disk.path().join("copies")), ..Wanted::default() };
    let stage = Stage::start(local(&origin)?, &live, wanted).await?;
    let report = stage.report("it is reported", |report| report.synced.reason.as_str() == "DiskFull").await?;
    ensure!(report.synced.message.contains("writeback.directory"), "{report:?}");
    std::fs::remove_file(&fill)?;
    stage.arrived(&origin).await?;
    stage.stop().await?;
    ensure!(Command::new("umount").arg(disk.path()).status()?.success());
    Ok(())
}

/// Runs one test of this binary where it may mount.
async fn contained(test: &str) -> Result<()> {
    let trial = unshare().args(["mount", "-t", "tmpfs", "tmpfs"]).arg(std::env::temp_dir()).output().await;
    if lacks(trial.ok().filter(|it| it.status.success()).ok_or("it mounts a small disk, which needs user namespaces")) {
        return Ok(());
    }
    let (_, module) = module_path!().split_once("::").context("no module")?;
    let (test, binary) = (format!("{module}::{test}"), std::env::current_exe()?);
    let mut command = unshare();
    command.arg(binary).args(["--exact", &test, "--nocapture"]).env(CONTAINED, "1");
    let output = command.output().await?;
    let said = [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat();
    ensure!(output.status.success() && said.contains("1 passed"), "{said}");
    Ok(())
}

fn unshare() -> tokio::process::Command {
    let mut command = tokio::process::Command::new("unshare");
    command.args(["--user", "--map-root-user", "--mount", "--"]);
    command
}

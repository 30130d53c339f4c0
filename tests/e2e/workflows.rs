//! The workflows for GitHub.

use std::{fs, process::Command};

use anyhow::{Result, ensure};
use nsclass_testkit::assets;

const WORKFLOWS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../.github/workflows");
const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/examples/pull-requests/workflow.yaml");

#[test]
fn actionlint_accepts_the_workflows() -> Result<()> {
    let files = fs::read_dir(WORKFLOWS)?.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
    ensure!(!files.is_empty(), "there are no workflows");
    // Without the linters that it would call, which not every machine has.
    let mut actionlint = Command::new(assets::find(&assets::ACTIONLINT)?.join("actionlint"));
    let output = actionlint.args(["-shellcheck=", "-pyflakes="]).args(files).arg(EXAMPLE).output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    Ok(())
}

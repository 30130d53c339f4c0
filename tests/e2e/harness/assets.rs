//! Programs that are found or built.

use std::process::Command;

use anyhow::{Result, ensure};
use nsclass_testkit::assets::{self, KUSTOMIZE};

#[tokio::test]
async fn kustomize_has_the_version_that_its_directory_names() -> Result<()> {
    let dir = tokio::task::spawn_blocking(|| assets::find(&KUSTOMIZE)).await??;
    let output = Command::new(dir.join("kustomize")).arg("version").output()?;
    ensure!(output.status.success(), "{output:?}");
    let said = String::from_utf8(output.stdout)?;
    let version = said.trim().trim_start_matches('v');
    ensure!(dir.to_string_lossy().contains(&format!("/kustomize-{version}-")), "{} says {said:?}", dir.display());
    Ok(())
}

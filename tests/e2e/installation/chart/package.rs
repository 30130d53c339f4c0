//! The packaged chart of `cargo dist-files`.

use std::fs;

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{ScratchDir, helm::RELEASE};

use crate::installation::chart::stage::helm;

#[test]
fn the_packaged_chart_renders_the_same_manifests() -> Result<()> {
    let dir = ScratchDir::new("nsclass-package-")?;
    helm()?.package(dir.path())?;
    let package = fs::read_dir(dir.path())?.next().context("helm package created no file")??.path();
    let package = package.to_str().context("the path is not UTF-8")?;
    let [name, namespace] = RELEASE;
    let rendered = helm()?.run(["template", name, package, "--namespace", namespace, "--no-hooks"])?.ok()?;
    ensure!(rendered == helm()?.manifests()?, "{rendered}");
    Ok(())
}

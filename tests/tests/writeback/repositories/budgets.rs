//! Repositories and files that are too large.

use anyhow::{Result, ensure};
use nsclass_manifests::limits::Limits;
use nsclass_testkit::git_server::Origin;

use crate::helpers::repositories::{FILES, Live, Stage, Wanted, local};

/// Text that does not compress well.
fn noise(bytes: usize) -> String {
    let mut state = 1_u64;
    let mut text = String::with_capacity(bytes + 16);
    while text.len() < bytes {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        text.extend([format!("{:016x}", state ^ state >> 29)]);
    }
    text
}

#[tokio::test]
async fn f56_a_repository_that_is_too_large_is_reported() -> Result<()> {
    let origin = Origin::with(&[FILES, &[("noise.txt", &*noise(6 << 20))]].concat())?;
    let live = Live::changed();
    let wanted = Wanted { repository_bytes: 1 << 20, ..Wanted::default() };
    let stage = Stage::start(local(&origin)?, &live, wanted).await?;
    let report = stage.report("refused", |report| report.synced.reason.as_str() == "TooLarge").await?;
    ensure!(report.synced.message.contains("writeback.repositoryMegabytes"), "{report:?}");
    ensure!(origin.log()?.len() == 1);
    stage.stop().await
}

#[tokio::test]
async fn f56_a_file_that_is_too_large_makes_the_folder_invalid() -> Result<()> {
    let large = format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: big, namespace: a}}\ndata: {{x: '{}'}}\n",
        noise(70_000)
    );
    let origin = Origin::with(&[FILES, &[("apps/big.yaml", &*large)]].concat())?;
    let live = Live::changed();
    let limits = Limits { file_bytes: 65_536, ..Limits::default() };
    let stage = Stage::start(local(&origin)?, &live, Wanted { limits, ..Wanted::default() }).await?;
    let report = stage.report("refused", |report| report.repository_valid.status == Some(false)).await?;
    ensure!(report.repository_valid.reason.as_str() == "TooLarge", "{report:?}");
    ensure!(report.repository_valid.message.starts_with("big.yaml: it is larger than 65536 bytes"), "{report:?}");
    ensure!(origin.log()?.len() == 1);
    stage.stop().await
}

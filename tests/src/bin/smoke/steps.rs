//! The steps, in their order.

mod classes;
pub mod image;
mod install;
mod metrics;
mod outage;
mod platforms;
mod protected;
mod readme;
mod rights;
mod rolling;
mod rotation;
mod takeover;
mod tenant;
mod uninstall;
mod upgrade;
mod writeback;

use anyhow::Result;

use crate::stage::Stage;

/// Plays all steps.
///
/// # Errors
/// At the first check that fails, and when a request fails.
pub async fn play(stage: &Stage<'_>) -> Result<()> {
    readme::play(stage).await?;
    install::play(stage).await?;
    classes::play(stage).await?;
    protected::play(stage).await?;
    tenant::play(stage).await?;
    metrics::play(stage).await?;
    takeover::play(stage).await?;
    rolling::play(stage).await?;
    rotation::play(stage).await?;
    outage::play(stage).await?;
    upgrade::play(stage).await?;
    platforms::play(stage).await?;
    uninstall::play(stage).await?;
    rights::play(stage).await?;
    writeback::play(stage).await?;
    stage.screen.end_step();
    let (steps, checks, seconds) = stage.screen.count();
    stage.screen.say(&format!("{steps} steps, {checks} checks passed, {seconds:.0} s."));
    Ok(())
}

//! The steps of the demo, in their order.

mod agree;
mod claims;
mod copies;
mod edit;
mod end_class;
mod end_namespace;
mod faulty_class;
mod fill;
mod late_kind;
mod leave;
pub mod licence;
mod move_in;
mod operator;
pub mod playground;
mod project;
mod protected;
mod rollout;
mod scope;
mod switch;
mod takeover;
mod tenant;
pub mod tour;
mod writeback;

use anyhow::Result;

use crate::{demo::Demo, stage::Stage};

/// Plays all steps.
///
/// # Errors
/// At the first check that fails, and when a request fails.
pub async fn play(demo: &Demo<'_>, stage: &Stage) -> Result<()> {
    operator::start(demo, stage).await?;
    classes(demo, stage).await?;
    demo.screen.end_step();
    Ok(())
}

/// Plays write-back.
///
/// # Errors
/// As [`play`].
pub async fn play_writeback(demo: &Demo<'_>, stage: &Stage) -> Result<()> {
    operator::start(demo, stage).await?;
    operator::start_writer(demo, stage).await?;
    writeback::play(demo).await?;
    demo.screen.end_step();
    Ok(())
}

async fn classes(demo: &Demo<'_>, stage: &Stage) -> Result<()> {
    fill::play(demo).await?;
    late_kind::play(demo).await?;
    switch::play(demo).await?;
    edit::play(demo).await?;
    leave::play(demo).await?;
    end_namespace::play(demo).await?;
    end_class::play(demo).await?;
    if let Some(plane) = &stage.plane {
        tenant::play(demo, plane).await?;
        faulty_class::play(demo).await?;
        rollout::play(demo, plane).await?;
        copies::play(demo, plane).await?;
        project::play(demo, plane).await?;
        protected::play(demo, plane).await?;
        claims::play(demo, plane).await?;
        move_in::play(demo, plane).await?;
    }
    scope::play(demo, stage).await?;
    agree::play(demo, stage).await?;
    takeover::play(demo, stage).await
}

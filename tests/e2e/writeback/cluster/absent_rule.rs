//! A target without a rule. The warning comes after a minute.

use anyhow::Result;
use serde_json::json;

use crate::helpers::writeback::Stage;

#[tokio::test]
async fn a_target_that_no_rule_uses_gets_a_warning() -> Result<()> {
    let stage = Stage::open("f20-unused").await?;
    let _writer = stage.writer().await?;
    stage.wire().await?;
    stage.target("pay", "unused", json!({})).await?;

    stage.has_event("NoRules", "for a minute").await
}

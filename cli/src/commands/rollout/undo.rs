//! `nsclass rollout undo` (class.md C74).
//!
//! ```text
//! read ──Facts──▶ decide ──Undo──▶ write ──Outcome of each class──▶ report
//! ```
//! All rules are in `decide.rs`, which does no I/O. `history.rs` says what the marks on classes and revisions mean.

mod commit;
mod decide;
mod facts;
mod guardrails;
mod history;
mod refusal;
mod report;
#[cfg(test)]
mod tests;
mod write;

use std::process::ExitCode;

use anyhow::{Result, anyhow};
use kube::Client;

use super::Class;
use super::revision::RevisionName;
use crate::output::{Output, Style};
use facts::Facts;

pub(super) async fn run(
    client: &Client,
    class: &Class,
    named: Option<RevisionName>,
    dry_run: bool,
    out: &mut Output,
) -> Result<ExitCode> {
    let facts = Facts::read(client, class).await?;
    let undo = decide::decide(&facts, named).map_err(|refusal| anyhow!(refusal.message(&class.name)))?;
    if let Some(error) = &facts.list_error {
        let text = format!("the undo can also change other classes, which cannot be listed: {error}");
        out.complain(Style::Warning, "warning", &text);
    }
    let outcomes = write::all(client, &undo, dry_run).await?;
    report::print(&facts, &undo, &outcomes, dry_run, out)
}

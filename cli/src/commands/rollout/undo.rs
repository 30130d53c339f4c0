//! `nsclass rollout undo` (class.md C74).
//!
//! ```text
//! read ──Facts──▶ decide ──Undo──▶ write ──Outcome of each class──▶ report
//! ```
//! All rules are in `decide.rs`, which does no I/O. `history.rs` says what the marks on classes and revisions mean.

mod commit;
mod decide;
mod difference;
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
use nsclass_reconcile::catalog::Catalog;
use nsclass_runtime::sentence;

use super::{Class, revision::RevisionName};
use crate::output::{Output, Style};
use facts::Facts;
use history::History;
use nsclass_shared::api::NamespaceClassRevision;

pub(super) async fn run(
    client: &Client,
    class: &Class,
    named: Option<RevisionName>,
    dry_run: bool,
    out: &mut Output,
) -> Result<ExitCode> {
    let facts = Facts::read(client, class).await?;
    let histories = History::of_all(&facts);
    let undo = decide::decide(&facts, &histories, named).map_err(|refusal| anyhow!(refusal.message(&class.name)))?;
    if let Some(error) = &facts.list_error {
        let text = format!("the undo can also change other classes, which cannot be listed: {error}");
        out.complain(Style::Warning, "warning", &text);
    }
    let outcomes = write::all(client, &undo, dry_run).await?;
    report::print(&facts, &histories, &undo, &outcomes, dry_run, out)
}

/// A revision as `nsclass rollout history` lists it.
pub(super) struct Listed {
    pub(super) stored: NamespaceClassRevision,
    pub(super) is_finished: bool,
    /// Whether an undo without `--to-revision` would restore it now.
    pub(super) is_undo_target: bool,
}

/// The revisions of a class with the states that an undo goes by. If the class was deleted or cannot be read, these
/// states come from the `stored` revisions alone, and no undo is possible.
pub(super) async fn list(
    client: &Client,
    class: &Class,
    stored: Vec<NamespaceClassRevision>,
    out: &Output,
) -> Vec<Listed> {
    let facts = Facts::read(client, class).await.unwrap_or_else(|error| {
        out.complain(Style::Warning, "warning", &format!("no revision is marked for an undo: {}", sentence(&*error)));
        Facts { name: class.name.clone(), revisions: [(class.name.clone(), stored)].into(), ..Facts::default() }
    });
    listed(&facts)
}

fn listed(facts: &Facts) -> Vec<Listed> {
    let histories = History::of_all(facts);
    let target = match decide::decide(facts, &histories, None) {
        Ok(undo) if facts.classes.get(&facts.name).is_some() && !undo.changes.is_empty() => {
            Some(undo.target.spec.number)
        }
        _ => None,
    };
    let history = &histories[&*facts.name];
    let with_state = |stored: &NamespaceClassRevision| Listed {
        stored: stored.clone(),
        is_finished: history.is_finished(stored),
        is_undo_target: target == Some(stored.spec.number),
    };
    history.stored.iter().map(with_state).collect()
}

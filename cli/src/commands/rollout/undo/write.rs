//! Sends the writes of an undo. A class is changed only while its spec is the one that was read.

use anyhow::{Context, Result};
use kube::{
    Client, ResourceExt,
    api::{DynamicObject, PostParams},
};
use nsclass_reconcile::{catalog::spec_of_revision, rollout::undo::UndoMark};
use nsclass_shared::{
    api::Revision,
    names::{RESTORED_ANNOTATION, TAKEN_BACK_ANNOTATION, UNDO_ANNOTATION},
};
use serde_json::Value;

use super::decide::{ClassChange, Pace, Undo};
use crate::{
    classes::classes,
    cluster::with_managers,
    commands::rollout::appliers::{Applied, UNDO_MANAGER, gitops_tool, hand_back, last_applied_after_undo},
    conflict::write_while_unchanged,
    managers::LAST_APPLIED,
    revisions::hash,
};

/// What became of one change.
pub(super) enum WriteOutcome {
    Created,
    /// Flux or Argo CD manages the class, so it was not changed.
    ToCommit(Applied),
    Restored {
        /// The answer of the API server, if the user may not lift the pace.
        missing_right: Option<String>,
        /// Whether the next server-side apply meets no conflict.
        is_handed_back: bool,
    },
}

/// Returns one outcome for each change. Several classes are tried first, so that a refusal leaves all as they are.
pub(super) async fn all(client: &Client, undo: &Undo<'_>, dry_run: bool) -> Result<Vec<WriteOutcome>> {
    if !dry_run && undo.changes.len() > 1 {
        write_changes(client, undo, true).await.context("nothing was changed")?;
    }
    write_changes(client, undo, dry_run).await
}

async fn write_changes(client: &Client, undo: &Undo<'_>, dry_run: bool) -> Result<Vec<WriteOutcome>> {
    let params = PostParams { dry_run, field_manager: Some(UNDO_MANAGER.to_owned()) };
    let mut outcomes = Vec::new();
    let mut written = Vec::new();
    for change in &undo.changes {
        let outcome =
            write_change(client, undo, change, &params).await.with_context(|| failure(undo, change, &written))?;
        if !dry_run && !matches!(outcome, WriteOutcome::ToCommit(_)) {
            written.push(change.name.as_str());
        }
        outcomes.push(outcome);
    }
    Ok(outcomes)
}

fn failure(undo: &Undo<'_>, change: &ClassChange, written: &[&str]) -> String {
    let cause = format!("NamespaceClass {} cannot be restored", change.name);
    if written.is_empty() {
        return cause;
    }
    format!(
        "the undo has restored only {}. To complete it, run it again with --to-revision {}. {cause}",
        written.join(", "),
        undo.target.spec.number
    )
}

async fn write_change(
    client: &Client,
    undo: &Undo<'_>,
    change: &ClassChange,
    params: &PostParams,
) -> kube::Result<WriteOutcome> {
    let api = classes(client);
    let Some(class) = change.before.as_deref() else {
        api.create(params, &change.after).await?;
        return Ok(WriteOutcome::Created);
    };
    if let Some(applied) = Applied::of(class) {
        return Ok(WriteOutcome::ToCommit(applied));
    }

    let replace = async |lifts_pace: bool| {
        let read = async || with_managers(client, &api, &change.name).await;
        let basis = |class: &DynamicObject| (class.data["spec"].clone(), gitops_tool(class));
        let write = async |class: DynamicObject| {
            api.replace(&change.name, params, &restored(undo, class, change.spec(), lifts_pace)).await.map(drop)
        };
        write_while_unchanged(class.clone(), read, basis, write).await
    };
    let lifts_pace = undo.pace == Pace::Lifted;
    let missing_right = match replace(lifts_pace).await {
        Ok(()) => None,
        Err(kube::Error::Api(status)) if lifts_pace && status.code == 403 => {
            replace(false).await?;
            Some(status.message.clone())
        }
        Err(error) => return Err(error),
    };

    let is_handed_back = hand_back(client, class, params.dry_run).await;
    Ok(WriteOutcome::Restored { missing_right, is_handed_back })
}

/// The class with this spec, and with the marks of the undo.
pub(super) fn restored(undo: &Undo<'_>, mut class: DynamicObject, spec: &Value, lifts_pace: bool) -> DynamicObject {
    let name = class.name_any();
    if lifts_pace {
        let hash_of = |spec: &Value| Revision::of_spec(&spec_of_revision(spec));
        let undone = [&class.data["spec"]].into_iter().chain(undo.undone.iter().filter_map(|specs| specs.get(&name)));
        let mark = UndoMark::new(&class, undone.map(hash_of), hash_of(spec));
        class.annotations_mut().insert(UNDO_ANNOTATION.to_owned(), mark.to_string());
    } else {
        // The next undo must not take the mark of an earlier undo for that of this one.
        class.annotations_mut().remove(UNDO_ANNOTATION);
    }

    if let Some(record) = last_applied_after_undo(&class, spec) {
        class.annotations_mut().insert(LAST_APPLIED.to_owned(), record);
    }
    if let Some(target) = hash(undo.target) {
        class.annotations_mut().insert(RESTORED_ANNOTATION.to_owned(), target.to_string());
    }
    class.annotations_mut().insert(TAKEN_BACK_ANNOTATION.to_owned(), undo.taken_back.clone());

    class.data["spec"] = spec.clone();
    class.metadata.managed_fields = None;
    class
}

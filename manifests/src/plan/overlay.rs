//! Edits the files of an overlay (folders.md F72 to F78): proposes an edit, lets kustomize render, and compares. Only
//! the comparison must be right. Where to edit is a guess: the value that supplies the field, or else a patch.

mod compare;
mod create;
pub(super) mod difference;
mod generator;
mod images;
mod in_place;
mod markers;
mod merge;
mod operations;
pub(super) mod overrides;
mod parts;
mod patch;
mod propose;
pub(super) mod reach;
mod remove;
mod wanted;
mod write;

use std::{collections::BTreeMap, sync::Arc};

use super::{Change, FileChange, Inputs, Override, Plan, Refusal};
use crate::{folder::Folder, judge::judge_overlay, overlay::Overlay, path::FolderPath};
use wanted::{Need, need};

/// New bytes by path in the repository, or `None` for a deleted file.
type Changes = BTreeMap<FolderPath, Option<Arc<[u8]>>>;

/// Plans the changes of an overlay.
pub(super) fn plan(
    inputs: &Inputs<'_>,
    overlay: &Overlay,
    changes: &[Change],
    is_last: &[bool],
) -> Result<Plan, Refusal> {
    let mut plan = Plan::default();

    let mut pending = Vec::new();
    for (at, change) in changes.iter().enumerate().filter(|(at, _)| is_last[*at]) {
        let is_pending = need(inputs, overlay, change).and_then(|need| match need {
            Need::Nothing => Ok(false),
            Need::Edit(_) => Ok(true),
            Need::Document(new) => create::admit(inputs, overlay, &new).map(|()| true),
        });
        match is_pending {
            Ok(true) => pending.push(at),
            Ok(false) => {}
            Err(refusal) => plan.refused.push((at, refusal)),
        }
    }
    if pending.is_empty() {
        return Ok(plan);
    }

    let mut folder = inputs.folder.clone();
    let mut write = |indexes: &[usize]| -> Result<(), Refusal> {
        let changes: Vec<&Change> = indexes.iter().map(|at| &changes[*at]).collect();
        let current = folder.overlay.as_deref().unwrap_or(overlay);
        folder = apply(&Inputs { folder: &folder, ..*inputs }, current, &changes, &mut plan.overrides)?;
        Ok(())
    };
    let written_together = write(&pending);
    if let Err(refusal) = written_together {
        if pending.len() == 1 {
            return Err(refusal);
        }
        let refused = write_separately(&pending, write);
        plan.refused.extend(refused);
        plan.refused.sort_by_key(|(at, _)| *at);
    }

    plan.files = changed(overlay, folder.overlay.as_deref().unwrap_or(overlay));
    plan.folder = (!plan.files.is_empty()).then_some(folder);
    Ok(plan)
}

/// Writes the changes one by one, so that each object gets the form of patch that suits it. Returns the refused ones.
fn write_separately(
    pending: &[usize],
    mut write: impl FnMut(&[usize]) -> Result<(), Refusal>,
) -> Vec<(usize, Refusal)> {
    let mut refused = Vec::new();
    for at in pending {
        let outcome = write(&[*at]);
        if let Err(refusal) = outcome {
            refused.push((*at, refusal));
        }
    }

    // Objects that share a value can only change together.
    let refused_indexes: Vec<usize> = refused.iter().map(|(at, _)| *at).collect();
    if refused_indexes.is_empty() || refused_indexes == pending {
        return refused;
    }
    let written_together = write(&refused_indexes);
    if written_together.is_ok() { Vec::new() } else { refused }
}

/// Returns the folder with all of these changes, and adds to `overrides`.
fn apply(
    inputs: &Inputs<'_>,
    overlay: &Overlay,
    changes: &[&Change],
    overrides: &mut Vec<Override>,
) -> Result<Folder, Refusal> {
    let mut wanted = Vec::new();
    let mut missing = Vec::new();
    for change in changes {
        match need(inputs, overlay, change)? {
            Need::Nothing => {}
            Need::Edit(object) => wanted.push(*object),
            Need::Document(new) => missing.push(new),
        }
    }

    if !missing.is_empty() {
        // No object is missing after this, so the second pass only edits.
        let (folder, overlay) = create::add(inputs, overlay, &missing)?;
        return apply(&Inputs { folder: &folder, ..*inputs }, &overlay, changes, overrides);
    }
    if wanted.is_empty() {
        return Ok(inputs.folder.clone());
    }

    let edited = propose::edit(inputs.policy, overlay, &wanted)?;
    overrides.extend(edited.overrides);
    Ok(judge_overlay(edited.overlay, inputs.kinds, inputs.options))
}

/// The files that differ, by their path in the folder.
fn changed(old: &Overlay, new: &Overlay) -> BTreeMap<FolderPath, FileChange> {
    let change = |path: &FolderPath| {
        let before = old.files.get(path).cloned();
        let after = new.files.get(path).cloned();
        let path = FolderPath::new(path.below(old.directory())?).ok()?;
        (before != after).then_some((path, FileChange { before, after }))
    };
    new.own.editable().filter_map(change).collect()
}

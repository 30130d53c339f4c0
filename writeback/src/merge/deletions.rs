//! Finds deleted objects, and guards their documents (folders.md F50).
//!
//! Kubernetes does not say who has deleted an object, so a document is removed only on request ([`is_requested`]).
//!
//! A watch reports a deletion, or [`find`] sees it in a list. If the object has a document, the deletion first
//! waits in the agreed state, and is counted with all other deletions of its target ([`many`]). Only a later batch
//! removes the document, or reports that it stays.
//!
//! A terminating object waits and counts in the same way, but keeps its document. When it is gone, it waits once more,
//! because a tool that deletes in waves begins the next wave at that moment.

mod many;

use nsclass_manifests::{appliers::TOOLS, identity::LiveId};
use serde::Deserialize;
use serde_json::Value;

use super::{
    agreed::{Agreed, ORPHAN_DELAY},
    documents::{Documents, includers},
    key::{ABSENT, Key},
    options::Inputs,
    record::{ROOT, Record},
};
use crate::change::{Prune, Resync};

/// The fields of `spec` that make Kubernetes or Argo Workflows delete an object when it has finished.
const TIME_TO_LIVE: [&str; 2] = ["ttlSecondsAfterFinished", "ttlStrategy"];

/// Whether the target or the object has asked that its document be removed. An object that was never seen has no record.
pub(super) fn is_requested(prune: Prune, record: Option<&Record>) -> bool {
    match prune {
        Prune::Never => false,
        Prune::OnEvent => record.is_some_and(|record| record.asks_to_prune),
        Prune::Always => true,
    }
}

/// Whether the document, or the object when it was last seen, has such a field or is a hook. Then no person needs to
/// have deleted the object. A hook needs no policy for that: by default, Argo CD and Helm delete it before its next run.
pub(super) fn deletes_itself(key: &Key, document: Option<&Value>, record: Option<&Record>) -> bool {
    let has_field = |path: &[&str]| {
        let stated = document.map(|document| path.iter().fold(document, |value, name| &value[name]));
        let live = record.and_then(|record| record.field(path.iter().fold(ROOT, |hash, name| key.text(hash, name))));
        stated.is_some_and(|value| !value.is_null()) || live.is_some_and(|field| field.live != ABSENT)
    };

    let mut hooks = TOOLS.iter().filter_map(|tool| tool.hook);
    TIME_TO_LIVE.into_iter().any(|name| has_field(&["spec", name]))
        || hooks.any(|hook| has_field(&["metadata", "annotations", hook]))
}

/// Returns the deleted objects that do not wait yet, and lets old orphans wait. The objects of the list must be
/// compared already.
pub(super) fn find(inputs: &Inputs<'_>, agreed: &mut Agreed, list: &Resync) -> Vec<LiveId> {
    for id in &list.unselected {
        agreed.clear_findings(id);
        agreed.update(id, |record| record.is_unselected = true);
    }
    agreed.listed.extend(list.streamed.iter().cloned());

    let existing = list.existing();
    let is_absent = |id: &&LiveId| list.covers(id) && !existing.contains(*id);
    let noted: Vec<_> = agreed.conflicts.keys().chain(agreed.foreign.keys()).filter(is_absent).cloned().collect();
    for id in noted.iter().filter(|id| inputs.folder.find(id).is_none()) {
        agreed.clear_findings(id);
    }

    let mut documents = Documents::new(inputs.folder);
    // If the selectors have changed since the object was seen, only its document can tell whether they select it.
    let mut is_selected = |id: &LiveId, record: &Record| {
        inputs.basis.filter(|basis| record.selection != Some(inputs.key.text(ROOT, &basis.selectors()))).is_none_or(
            |basis| {
                let labels = documents
                    .take(id)
                    .and_then(|document| Deserialize::deserialize(&document["metadata"]["labels"]).ok());
                basis.selection.picks(&labels.unwrap_or_default())
            },
        )
    };
    let mut deleted = Vec::new();
    for (id, record) in agreed.records.clone().iter().filter(|(id, _)| is_absent(id)) {
        let is_followed = !record.is_unselected && is_applied(inputs, id, record) && is_selected(id, record);
        let is_known_as_gone = agreed.missing.contains_key(id) && !agreed.terminating.contains_key(id);
        if !is_followed {
            agreed.clear_findings(id);
            agreed.set(id, None);
        } else if !is_known_as_gone || inputs.prune == Prune::Never {
            deleted.push(id.clone());
        }
    }

    for id in inputs.folder.documents().iter().filter_map(|document| document.live.as_ref()).filter(is_absent) {
        if agreed.records.contains_key(id) || agreed.missing.contains_key(id) {
            continue;
        }
        let since = agreed.orphans.get(id).copied().unwrap_or(inputs.now);
        agreed.clear_findings(id);
        agreed.orphans.insert_mut(id.clone(), since);
        if is_old_orphan(inputs, agreed, id) && !deletes_itself(inputs.key, documents.take(id).as_ref(), None) {
            agreed.begin_wait(inputs, id);
        }
    }
    deleted
}

/// Judges the waiting deletions together with those that are still queued. Returns whether it has found a conflict.
pub(super) fn guard(inputs: &Inputs<'_>, agreed: &mut Agreed) -> bool {
    // A commit can have edited the document of an orphan meanwhile, which starts its hour again.
    for id in agreed.missing.clone().keys() {
        if !agreed.records.contains_key(id) && !is_old_orphan(inputs, agreed, id) {
            agreed.missing.remove_mut(id);
        }
    }

    agreed.extend_waits(inputs);
    many::hold(inputs, agreed)
}

/// Whether the object has a document, and no commit has taken that out of its kustomization.
fn is_applied(inputs: &Inputs<'_>, id: &LiveId, record: &Record) -> bool {
    inputs.folder.find(id).is_some() && !record.is_switched_off(&includers(inputs.key, inputs.folder, id))
}

/// Whether `prune: Always` removes this document, whose object was never seen.
fn is_old_orphan(inputs: &Inputs<'_>, agreed: &Agreed, id: &LiveId) -> bool {
    inputs.prune == Prune::Always && agreed.orphans.get(id).is_some_and(|since| *since + ORPHAN_DELAY <= inputs.now)
}

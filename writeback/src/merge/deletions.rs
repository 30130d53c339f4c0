//! Finds the deleted objects in a complete list (folders.md F50).

use nsclass_manifests::identity::LiveId;

use super::{
    agreed::{Agreed, Conflict, ORPHAN_DELAY},
    options::Inputs,
};
use crate::change::{Prune, Resync};

/// So many objects can always be missing. More are a conflict if they are also more than half of the target.
const FEW: usize = 3;

/// Returns the objects that count as deleted now. The objects of the list must be compared already.
pub(super) fn find(inputs: &Inputs<'_>, agreed: &mut Agreed, list: &Resync) -> Vec<LiveId> {
    for id in &list.unselected {
        agreed.clear_findings(id);
        agreed.update(id, |record| record.is_unselected = true);
    }
    agreed.listed.extend(list.streamed.iter().cloned());
    let existing = list.existing();
    let is_absent = |id: &&LiveId| list.covers(id) && !existing.contains(*id);
    for id in agreed.conflicts.clone().keys().filter(is_absent).filter(|id| inputs.folder.find(id).is_none()) {
        agreed.clear_findings(id);
    }
    for (id, record) in agreed.records.clone().iter().filter(|(id, _)| is_absent(id)) {
        if record.is_unselected || inputs.prune == Prune::Never || inputs.folder.find(id).is_none() {
            agreed.clear_findings(id);
            agreed.set(id, None);
        } else {
            agreed.missing.insert_mut(id.clone());
        }
    }
    for id in inputs.folder.documents().iter().filter_map(|document| document.live.as_ref()).filter(is_absent) {
        if agreed.records.contains_key(id) {
            continue;
        }
        let since = agreed.orphans.get(id).copied().unwrap_or(inputs.now);
        agreed.clear_findings(id);
        agreed.orphans.insert_mut(id.clone(), since);
        let is_old = inputs.options.is_mirror || since + ORPHAN_DELAY <= inputs.now;
        if inputs.prune == Prune::Always && is_old || inputs.options.is_mirror && list.deleted.contains(id) {
            agreed.missing.insert_mut(id.clone());
        }
    }
    release(inputs, agreed)
}

/// Returns the missing objects as soon as it is certain that they are not most of the target.
fn release(inputs: &Inputs<'_>, agreed: &mut Agreed) -> Vec<LiveId> {
    let missing: Vec<LiveId> = agreed.missing.iter().cloned().collect();
    if missing.is_empty() {
        return missing;
    }
    let (mut present, mut unlisted, mut gone) = (0, 0, missing.len());
    for (id, _) in agreed.records.iter().filter(|(id, record)| !record.is_unselected && !agreed.missing.contains(id)) {
        if agreed.conflicts.get(id) == Some(&Conflict::ManyDeleted) {
            gone += 1;
        } else if agreed.listed.iter().any(|listed| listed.covers(id)) {
            present += 1;
        } else if inputs.watched.is_none_or(|watched| watched.iter().any(|watched| watched.covers(id))) {
            unlisted += 1;
        }
    }
    let are_many = |gone: usize, present: usize| gone > FEW && gone > present && !inputs.options.is_mirror;
    if !are_many(gone + unlisted, present) {
        return missing;
    }
    if are_many(gone, present + unlisted) {
        for id in missing {
            agreed.clear_findings(&id);
            // Otherwise the last ones would be deleted while an applier restores the others.
            let mut record = agreed.records.get(&id).cloned().unwrap_or_default();
            record.is_held = true;
            agreed.set(&id, Some(record));
            agreed.conflicts.insert_mut(id, Conflict::ManyDeleted);
        }
    }
    Vec::new()
}

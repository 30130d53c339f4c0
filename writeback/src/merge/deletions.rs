//! Finds the deleted objects in a complete list (folders.md F50).

use std::collections::BTreeMap;

use nsclass_manifests::identity::LiveId;
use serde::Deserialize;
use serde_json::Value;

use super::{
    agreed::{Agreed, ORPHAN_DELAY},
    conflict::Conflict,
    documents::{Documents, includers},
    key::{ABSENT, Key},
    options::Inputs,
    record::{ROOT, Record},
};
use crate::change::{Prune, Resync, Streamed};

/// So many objects can always be missing. More are a conflict if they are also more than half of the target or of a
/// namespace.
const FEW: usize = 3;

/// The fields of `spec` that make Kubernetes or Argo Workflows delete an object when it has finished.
const TIME_TO_LIVE: [&str; 2] = ["ttlSecondsAfterFinished", "ttlStrategy"];

/// Whether the document, or the object when it was last seen, has such a field. Then no person needs to have deleted
/// the object.
pub(super) fn deletes_itself(key: &Key, document: Option<&Value>, record: Option<&Record>) -> bool {
    TIME_TO_LIVE.iter().any(|name| {
        let live = record.and_then(|record| record.field(key.text(key.text(ROOT, "spec"), name)));
        document.is_some_and(|document| !document["spec"][name].is_null())
            || live.is_some_and(|field| field.live != ABSENT)
    })
}

/// Returns the objects that count as deleted now. The objects of the list must be compared already.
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
        inputs.basis.filter(|basis| record.selection != inputs.key.text(ROOT, &basis.selectors())).is_none_or(|basis| {
            let labels =
                documents.take(id).and_then(|document| Deserialize::deserialize(&document["metadata"]["labels"]).ok());
            basis.selection.picks(&labels.unwrap_or_default())
        })
    };
    for (id, record) in agreed.records.clone().iter().filter(|(id, _)| is_absent(id)) {
        let is_applied =
            inputs.folder.find(id).is_some() && !record.is_switched_off(&includers(inputs.key, inputs.folder, id));
        if record.is_unselected || inputs.prune == Prune::Never || !is_applied || !is_selected(id, record) {
            agreed.clear_findings(id);
            agreed.set(id, None);
        } else if !deletes_itself(inputs.key, None, Some(record)) {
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
        if inputs.prune == Prune::Always
            && since + ORPHAN_DELAY <= inputs.now
            && !deletes_itself(inputs.key, documents.take(id).as_ref(), None)
        {
            agreed.missing.insert_mut(id.clone());
        }
    }
    release(inputs, agreed)
}

/// How many objects are gone, are present, and wait for their list.
#[derive(Clone, Copy, Default)]
struct Count {
    gone: usize,
    present: usize,
    unlisted: usize,
}

/// Returns the missing objects as soon as it is certain that they are not most of the target or of their namespace.
fn release(inputs: &Inputs<'_>, agreed: &mut Agreed) -> Vec<LiveId> {
    let mut missing: Vec<LiveId> = agreed.missing.iter().cloned().collect();
    if missing.is_empty() {
        return missing;
    }
    let mut all = Count::default();
    let mut namespaces = BTreeMap::<_, Count>::new();
    let others = agreed
        .records
        .iter()
        .filter(|(id, record)| record.hidden.is_none() && !record.is_unselected && !agreed.missing.contains(id));
    for id in others.map(|(id, _)| id).chain(&missing) {
        let around = Streamed::around(id);
        let conflict = agreed.conflicts.get(id);
        for count in [&mut all, namespaces.entry(id.namespace.clone()).or_default()] {
            if agreed.missing.contains(id)
                || matches!(conflict, Some(Conflict::ManyDeleted | Conflict::NamespaceDeleted))
            {
                count.gone += 1;
            } else if agreed.listed.contains(&around) {
                count.present += 1;
            } else if inputs.watched.is_none_or(|watched| watched.contains(&around)) {
                count.unlisted += 1;
            }
        }
    }
    let are_many = |gone: usize, present: usize| gone > FEW && gone > present;
    missing.retain(|id| {
        let counts = [all, namespaces[&id.namespace]];
        if counts.iter().any(|count| are_many(count.gone, count.present + count.unlisted)) {
            agreed.hold(id, Conflict::ManyDeleted);
        }
        !counts.iter().any(|count| are_many(count.gone + count.unlisted, count.present))
    });
    missing
}

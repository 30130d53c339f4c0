//! Keeps the documents if many objects are gone (folders.md F50).

use std::{collections::BTreeMap, sync::Arc};

use nsclass_manifests::identity::LiveId;

use super::{deletes_itself, is_applied, is_requested};
use crate::{
    change::Streamed,
    merge::{Agreed, Inputs, Record, conflict::Conflict},
};

/// More deleted objects than this are many, if they are also more than half of the target or of a namespace.
const FEW: usize = 3;

/// Makes a conflict of each deletion that is one of many, and lets a deletion wait for a list if it may be one.
/// A deletion without a request counts for the others, but is no conflict, because its document stays anyway.
/// Returns whether it has found a conflict.
pub(super) fn hold(inputs: &Inputs<'_>, agreed: &mut Agreed) -> bool {
    let in_conflict = agreed.conflicts.iter().filter(|(_, conflict)| **conflict == Conflict::ObjectDeleted);
    let deleted: Vec<LiveId> = agreed.missing.keys().chain(in_conflict.map(|(id, _)| id)).cloned().collect();
    if deleted.is_empty() {
        return false;
    }

    let mut best_case = Counts::default();
    let mut worst_case = Counts::default();
    let orphans = agreed.missing.keys().filter(|id| !agreed.records.contains_key(*id));
    for id in agreed.records.keys().chain(orphans) {
        let Some(state) = state_of(inputs, agreed, id) else { continue };
        let record = agreed.records.get(id);
        best_case.add(id, record, state == State::Gone);
        worst_case.add(id, record, state != State::Exists);
    }

    let mut has_held = false;
    for id in &deleted {
        let is_counted = state_of(inputs, agreed, id).is_some();
        let is_requested = is_requested(inputs.prune, agreed.records.get(id));
        if is_counted && is_requested && best_case.is_one_of_many(id) {
            agreed.hold(id, Conflict::ManyDeleted);
            has_held = true;
        } else if let Some(missing) = agreed.missing.get_mut(id) {
            missing.needs_list = is_counted && worst_case.is_one_of_many(id) && !best_case.is_one_of_many(id);
        }
    }
    has_held
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Exists,
    /// Gone or terminating.
    Gone,
    /// Its kind has not been listed since the watch started or failed.
    Unlisted,
}

/// `None` if the object does not count, because its deletion would remove no document, or belongs to an earlier burst.
fn state_of(inputs: &Inputs<'_>, agreed: &Agreed, id: &LiveId) -> Option<State> {
    if agreed.has_outlasted_its_burst(id) {
        return None;
    }

    let kind = Streamed::around(id);
    let record = agreed.records.get(id);
    let is_watched = inputs.watched.is_none_or(|watched| watched.contains(&kind));
    let has_document = record.is_none_or(|record| !record.is_unselected && is_applied(inputs, id, record));
    if !is_watched || !has_document || deletes_itself(inputs.key, None, record) {
        return None;
    }

    let is_reported = agreed.conflicts.get(id).is_some_and(Conflict::is_deletion);
    if is_reported || agreed.missing.contains_key(id) || inputs.present.is_deleted(id) {
        return Some(State::Gone);
    }

    // A user of this crate can send changes without ever sending a list.
    let expects_lists = inputs.options.owner.is_some() || !agreed.listed.is_empty();
    let is_listed = agreed.listed.contains(&kind) && !inputs.present.interrupted.contains(&kind);
    Some(if expects_lists && !is_listed { State::Unlisted } else { State::Exists })
}

#[derive(Default)]
struct Counts {
    target: Count,
    namespaces: BTreeMap<Option<Arc<str>>, Count>,
    /// How many of the deleted objects Flux or Argo CD had applied.
    gone_from_gitops: usize,
}

impl Counts {
    fn add(&mut self, id: &LiveId, record: Option<&Record>, is_gone: bool) {
        self.target.add(is_gone);
        self.namespaces.entry(id.namespace.clone()).or_default().add(is_gone);
        if is_gone && record.is_some_and(|record| record.is_from_gitops) {
            self.gone_from_gitops += 1;
        }
    }

    fn is_one_of_many(&self, id: &LiveId) -> bool {
        // A Kustomization or an Application can be any share of its target, so no proportion shows that it was pruned.
        let may_be_pruned = self.gone_from_gitops > 1;
        let namespace = self.namespaces.get(&id.namespace);
        may_be_pruned || self.target.has_lost_most() || namespace.is_some_and(Count::has_lost_most)
    }
}

#[derive(Default)]
struct Count {
    gone: usize,
    existing: usize,
}

impl Count {
    fn add(&mut self, is_gone: bool) {
        if is_gone {
            self.gone += 1;
        } else {
            self.existing += 1;
        }
    }

    fn has_lost_most(&self) -> bool {
        self.gone > FEW && self.gone > self.existing
    }
}

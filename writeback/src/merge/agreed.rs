//! The agreed state of a target.

mod waiting;

use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    sync::Arc,
    time::{Duration, Instant},
};

use nsclass_manifests::{folder::Folder, identity::LiveId};
use nsclass_shared::{names::ADD_ANNOTATION, text::few};
use rpds::{RedBlackTreeMapSync as Map, RedBlackTreeSetSync as Set};
use serde_json::Value;

use super::{
    conflict::{Conflict, sentences},
    documents::{Documents, content, includers},
    hidden::Hidden,
    key::{ABSENT, Key, UNKNOWN},
    record::{ROOT, Record},
    shape::visit,
};
use crate::change::{Basis, Streamed};
use waiting::Missing;

/// How long a document waits for an applier before `prune: Always` removes it.
pub(super) const ORPHAN_DELAY: Duration = Duration::from_hours(1);
/// The maximum number of different conflicts in a message.
const MAX_SHOWN: usize = 10;

/// The part of the agreed state that is stored.
pub(crate) type Records = Map<LiveId, Record>;

/// The agreed state. Clones share what they have in common, so that each attempt to push can have its own.
#[derive(Clone, Debug, Default)]
pub(crate) struct Agreed {
    pub(crate) records: Records,
    pub(crate) conflicts: Map<LiveId, Conflict>,
    /// What was listed completely since its watch started.
    pub(crate) listed: BTreeSet<Streamed>,
    /// Where and how it was listed.
    pub(super) bases: BTreeMap<Streamed, Arc<Basis>>,
    /// The states of objects without a document. A commit can add one, or move it in from another folder.
    pub(super) foreign: Records,
    /// Deleted objects whose documents wait until it is known how much of the target is gone.
    pub(crate) missing: Map<LiveId, Missing>,
    /// The UIDs of terminating objects that are not in conflict. Each also waits in `missing` until its burst is over.
    pub(super) terminating: Map<LiveId, String>,
    /// When the last deletion of an object with a document was seen.
    pub(super) last_deletion: Option<Instant>,
    /// Documents whose object was never seen, and since when they are unchanged.
    pub(super) orphans: Map<LiveId, Instant>,
    /// The objects with a document for which an event has said that a class manages them.
    pub(super) left_to_class: Set<LiveId>,
}

/// Begins the group in the name of the record with what an object has hidden. No API group does.
const HIDDEN: &str = "~";

fn of_hidden(id: &LiveId) -> LiveId {
    LiveId { group: format!("{HIDDEN}{}", id.group).into(), ..id.clone() }
}

/// Whether a record is one with hidden places or values. These outlive their target.
pub(crate) fn hides(record: &Record) -> bool {
    record.hidden.as_ref().is_some_and(|hidden| hidden.hides())
}

impl Agreed {
    /// Whether the rules for this object select by labels.
    pub(crate) fn has_selectors(&self, id: &LiveId) -> bool {
        self.bases.get(&Streamed::around(id)).is_some_and(|basis| !basis.selectors().is_empty())
    }

    /// The records to store before changes of these objects are pushed on top of `tip`.
    pub(crate) fn before_push<'i>(&self, ids: impl Iterator<Item = &'i LiveId>, tip: &str) -> Records {
        ids.fold(self.records.clone(), |records, id| {
            let record = records.get(id).cloned().unwrap_or_default();
            records.insert(id.clone(), Record { pushing: Some(tip.into()), ..record })
        })
    }

    /// Continues with stored records. If the branch has moved since a push began, the push may have arrived, and a
    /// person may have reverted it. Then nothing is agreed about its objects.
    pub(crate) fn restore(stored: &Records, tip: &str) -> Self {
        let mut records = stored.clone();
        for (id, record) in stored {
            let Some(parent) = &record.pushing else { continue };
            let record = Record { pushing: None, ..record.clone() };
            if **parent != *tip {
                records.insert_mut(id.clone(), Record::default());
            } else if record == Record::default() {
                records.remove_mut(id);
            } else {
                records.insert_mut(id.clone(), record);
            }
        }
        Self { records, ..Self::default() }
    }

    /// Notes commits of others to a valid folder. `edited` is `None` if the previous folder is not known.
    pub(crate) fn follow(&mut self, key: &Key, folder: &Folder, edited: Option<&[LiveId]>, now: Instant) {
        // If a document comes back, a late applier can still delete its object.
        for (id, record) in self.records.clone().iter().filter(|(_, record)| record.hidden.is_none()) {
            if folder.find(id).is_none() || record.is_switched_off(&includers(key, folder, id)) {
                self.update(id, |record| record.is_held = true);
            }
        }
        let mut documents = Documents::new(folder);
        let only = edited.map(HashSet::<&LiveId>::from_iter);
        let ids = folder.documents().iter().filter_map(|placed| placed.live.as_ref());
        for id in ids.filter(|id| only.as_ref().is_none_or(|only| only.contains(id))) {
            let Some(document) = documents.take(id) else { continue };
            self.observe(key, id, &document, None);
            let document = content(document);
            self.update(id, |record| withdraw(key, record, &document));
        }
        let all: Vec<LiveId> = self.orphans.keys().cloned().collect();
        for id in edited.unwrap_or(&all) {
            if folder.find(id).is_some() && !self.records.contains_key(id) {
                self.orphans.insert_mut(id.clone(), now);
            } else {
                self.orphans.remove_mut(id);
            }
        }
    }

    /// Learns what a document hides.
    pub(super) fn observe(&mut self, key: &Key, id: &LiveId, document: &Value, live: Option<&Value>) {
        self.learn(id, |hidden| hidden.observe(key, document, live));
    }

    pub(super) fn learn(&mut self, id: &LiveId, learn: impl FnOnce(&mut Hidden)) {
        let mut hidden = self.hidden(id).cloned().unwrap_or_default();
        learn(&mut hidden);
        let hidden = (hidden != Hidden::default()).then(|| Box::new(hidden));
        self.set(&of_hidden(id), hidden.map(|hidden| Record { hidden: Some(hidden), ..Record::default() }));
    }

    pub(super) fn hidden(&self, id: &LiveId) -> Option<&Hidden> {
        self.records.get(&of_hidden(id))?.hidden.as_deref()
    }

    /// Whether an object shows that the variables of the folder are replaced.
    pub(super) fn is_substituted(&self) -> bool {
        self.all_hidden().any(|hidden| hidden.is_substituted)
    }

    /// What each object has hidden.
    pub(super) fn all_hidden(&self) -> impl Iterator<Item = &Hidden> {
        let first = LiveId { group: HIDDEN.into(), resource: "".into(), namespace: None, name: "".into() };
        self.records.range(first..).filter_map(|(_, record)| record.hidden.as_deref())
    }

    /// Whether a document without an object has become old enough for `prune: Always` between these times.
    pub(crate) fn has_new_orphans(&self, from: Instant, to: Instant) -> bool {
        self.orphans.values().any(|since| (from..to).contains(&(*since + ORPHAN_DELAY)))
    }

    /// Drops the findings about objects that are no longer watched. Their records stay for the next rule.
    pub(crate) fn retain_watched(&mut self, watched: &BTreeSet<Streamed>) {
        self.listed.retain(|listed| watched.contains(listed));
        let ids =
            self.conflicts.keys().chain(self.missing.keys()).chain(self.terminating.keys()).chain(self.foreign.keys());
        let ids = ids.filter(|id| !watched.contains(&Streamed::around(id)));
        for id in ids.cloned().collect::<Vec<_>>() {
            self.clear_findings(&id);
        }
    }

    /// Says how many of the watched objects have a document, and how to add one. Those that can never get one, such as the objects of a
    /// controller, do not count.
    pub(crate) fn coverage(&self, folder: &Folder) -> String {
        let selected = self.records.iter().filter(|(_, record)| !record.is_unselected).map(|(id, _)| id);
        let known = selected.chain(self.foreign.keys());
        let watched: Vec<_> = known.filter(|id| self.listed.contains(&Streamed::around(id))).collect();
        let with_document = watched.iter().filter(|id| folder.find(id).is_some()).count();
        let counts = format!("{with_document} of {} watched objects have a document", watched.len());
        match watched.len() - with_document {
            0 => counts,
            rest => format!(
                "{counts}, and {rest} without. To add a hand-made object, annotate it with {ADD_ANNOTATION}=true"
            ),
        }
    }

    /// Whether a rule selects this object, and it existed when it was last compared.
    pub(crate) fn is_live(&self, id: &LiveId) -> bool {
        self.records.get(id).is_some_and(|record| !record.is_unselected && !record.is_held)
    }

    /// The message about all conflicts, if there are any.
    pub(crate) fn conflict_message(&self) -> Option<String> {
        let count = Some(self.conflicts.size()).filter(|count| *count > 0)?;
        let objects = if count == 1 { "object is" } else { "objects are" };
        let named = few(sentences(self.conflicts.iter()), MAX_SHOWN, ". ");
        Some(format!("{count} {objects} in conflict. {named}"))
    }

    /// The sentences about the conflicts that an earlier state did not have.
    pub(crate) fn conflicts_since(&self, earlier: &Self) -> Vec<String> {
        sentences(self.conflicts.iter().filter(|(id, conflict)| earlier.conflicts.get(*id) != Some(conflict)))
    }

    /// Keeps the document of a deleted object. Otherwise the last ones would go while an applier restores the others.
    pub(super) fn hold(&mut self, id: &LiveId, conflict: Conflict) {
        self.clear_findings(id);
        let record = self.records.get(id).cloned().unwrap_or_default();
        self.set(id, Some(Record { is_held: true, ..record }));
        self.conflicts.insert_mut(id.clone(), conflict);
    }

    pub(super) fn clear_findings(&mut self, id: &LiveId) {
        self.conflicts.remove_mut(id);
        self.missing.remove_mut(id);
        self.terminating.remove_mut(id);
        self.foreign.remove_mut(id);
        self.orphans.remove_mut(id);
        self.left_to_class.remove_mut(id);
    }

    pub(super) fn set(&mut self, id: &LiveId, record: Option<Record>) {
        match record {
            _ if self.records.get(id) == record.as_ref() => {}
            Some(record) => self.records.insert_mut(id.clone(), record),
            None => drop(self.records.remove_mut(id)),
        }
    }

    pub(super) fn update(&mut self, id: &LiveId, change: impl FnOnce(&mut Record)) {
        if let Some(mut record) = self.records.get(id).cloned() {
            change(&mut record);
            self.set(id, Some(record));
        }
    }
}

/// Notes the new values of a changed document, and the live fields that it no longer has.
fn withdraw(key: &Key, record: &mut Record, document: &Value) {
    if key.value(ROOT, Some(document)) == record.document {
        return;
    }
    let mut stated: HashSet<_> = record.withdrawn.iter().copied().collect();
    let mut changed = Vec::new();
    visit(key, ROOT, document, &mut |path, value| {
        // The second path is that of the order of a list.
        stated.extend([path, key.text(path, "")]);
        let hash = key.value(path, Some(value));
        if record.field(path).is_none_or(|field| field.shape == 0 && field.git != hash) {
            changed.push(hash);
        }
    });
    // The next commit can come before this one is applied.
    record.remember(changed);
    let agreed = record
        .fields
        .iter()
        .filter(|field| field.git != ABSENT && field.live != ABSENT && (field.live != UNKNOWN || field.shape != 0));
    record.withdrawn.extend(agreed.map(|field| field.path).filter(|path| !stated.contains(path)));
}

//! The agreed state of a target.

use std::{
    collections::BTreeSet,
    fmt,
    time::{Duration, Instant},
};

use nsclass_manifests::{folder::Folder, identity::LiveId};
use nsclass_shared::text::{few, first_few};
use rpds::{RedBlackTreeMapSync as Map, RedBlackTreeSetSync as Set};

use super::record::Record;
use crate::change::Streamed;

/// How long a document waits for an applier before `prune: Always` removes it.
pub(super) const ORPHAN_DELAY: Duration = Duration::from_secs(3600);
/// The maximum number of objects in a message.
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
    /// Objects that a list lacks. They wait for the lists of other kinds, which tell how much of the target is gone.
    pub(crate) missing: Set<LiveId>,
    /// Documents whose object was never seen, and since when they are unchanged.
    pub(super) orphans: Map<LiveId, Instant>,
}

/// Why a live change is not written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Conflict {
    Fields(Vec<String>),
    Encrypted,
    DocumentDeleted,
    ObjectDeleted,
    ManyDeleted,
}

impl fmt::Display for Conflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Fields(paths) => write!(f, "Git and the live object disagree on {:.600}", first_few(paths, ", ")),
            Self::Encrypted => f.write_str("both the encrypted document and the live object have changed"),
            Self::DocumentDeleted => f.write_str("its document was deleted, but the live object has changed"),
            Self::ObjectDeleted => f.write_str("the live object is gone, but its document may still be needed"),
            Self::ManyDeleted => f.write_str("the live object is gone, like most objects of this target"),
        }
    }
}

impl Agreed {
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
    pub(crate) fn follow(&mut self, folder: &Folder, edited: Option<&[LiveId]>, now: Instant) {
        // If a deleted document comes back, a late applier can still delete its object.
        for (id, _) in self.records.clone().iter().filter(|(id, _)| folder.find(id).is_none()) {
            self.update(id, |record| record.is_held = true);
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

    /// Whether a document without an object has become old enough for `prune: Always` between these times.
    pub(crate) fn has_new_orphans(&self, from: Instant, to: Instant) -> bool {
        self.orphans.values().any(|since| (from..to).contains(&(*since + ORPHAN_DELAY)))
    }

    /// Drops the findings about objects that are no longer watched. Their records stay for the next rule.
    pub(crate) fn retain_watched(&mut self, watched: &BTreeSet<Streamed>) {
        self.listed.retain(|listed| watched.contains(listed));
        let ids = self.conflicts.keys().chain(&self.missing).filter(|id| !watched.iter().any(|one| one.covers(id)));
        for id in ids.cloned().collect::<Vec<_>>() {
            self.clear_findings(&id);
        }
    }

    /// The message about all conflicts, if there are any.
    pub(crate) fn conflict_message(&self) -> Option<String> {
        let count = Some(self.conflicts.size()).filter(|count| *count > 0)?;
        let objects = if count == 1 { "object is" } else { "objects are" };
        let named = few(self.conflicts.iter().map(|(id, conflict)| format!("{id}: {conflict}")), MAX_SHOWN, ". ");
        Some(format!("{count} {objects} in conflict; apply the folder, or commit the live state. {named}"))
    }

    pub(super) fn clear_findings(&mut self, id: &LiveId) {
        self.conflicts.remove_mut(id);
        self.missing.remove_mut(id);
        self.orphans.remove_mut(id);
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

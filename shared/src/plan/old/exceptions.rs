//! Objects that a class does not manage in one namespace (class.md C77).
//!
//! An exception is taken out of the rendering and of the inventory before anything is planned, so no other rule sees it.
//! The binding records it before its object is released. That record is the only right to take the object back.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::prune::PruneTask;
use super::tasks::Tasks;
use super::{ClassState, Desired, Intent, Rendering, Situation, Waiting, host};
use crate::api::ExceptionState::{Active, Ending, Ignored, NoMatch};
use crate::api::{Adoption, BindingStatus, Exception, Host, InventoryEntry, OnDelete};
use crate::identity::GroupKind;
use crate::names::{EXCEPT_ANNOTATION, HOME_LABEL};

/// The most exceptions without effect that a binding records, and the most characters of each.
const MOST_UNUSED: usize = 50;
const LONGEST_UNUSED: usize = 320;

use super::Exceptions;
impl Exceptions {
    fn covers_entry(&self, entry: &InventoryEntry) -> bool {
        self.covers_object(&entry.identity())
    }
}

/// Whether `KIND/NAME` or `KIND.GROUP/NAME` names an object. The letter case of the kind does not matter.
fn names(entry: &str, kind: &GroupKind, name: &str) -> bool {
    let Some((word, _)) = entry.split_once('/').filter(|(_, named)| *named == name) else { return false };
    let (word, group) = word.split_once('.').unwrap_or((word, &kind.group));
    word.eq_ignore_ascii_case(&kind.kind) && group == kind.group
}

fn names_desired(entry: &str, desired: &Desired) -> bool {
    names(entry, &desired.identity.group_kind(), &desired.identity.name)
}

/// The recorded exceptions whose objects others may have changed.
fn released(status: Option<&BindingStatus>) -> impl Iterator<Item = &str> + Clone {
    let recorded = status.into_iter().flat_map(|status| &status.exceptions);
    recorded.filter(|it| matches!(it.state, Active | Ending)).map(|it| it.object.as_str())
}

impl Situation {
    /// Whether exceptions are released now. While writes rest, they wait like everything else.
    fn releases(&self, intent: &Intent) -> bool {
        intent.namespace().is_some() && (!self.observed.rests() || matches!(intent, Intent::Leave(..)))
    }
}

impl Tasks {
    /// Takes the exceptions out of the inventory, for [`Self::plan_exceptions`].
    pub(super) fn set_exceptions_aside(&mut self, situation: &Situation) -> Vec<InventoryEntry> {
        let releases = situation.releases(&self.intent);
        self.inventory.extract_if(.., |entry| releases && situation.exceptions.covers_entry(entry)).collect()
    }

    /// Releases the objects of new exceptions, and takes those of ended ones back.
    pub(super) fn plan_exceptions(&mut self, situation: &Situation, aside: Vec<InventoryEntry>) {
        let (exceptions, observed) = (&situation.exceptions, &situation.observed);
        for task in self.prunes.iter_mut().filter(|task| exceptions.covers_entry(task.entry())) {
            *task = PruneTask::release(task.entry().clone());
        }
        if !situation.releases(&self.intent) {
            let status = observed.status().filter(|_| !matches!(self.intent, Intent::Renew(_)));
            self.exceptions = status.map(|status| status.exceptions.clone()).unwrap_or_default();
            return;
        }
        self.exceptions = self.records(situation, &aside);
        let restored = situation.unrecorded.iter().map(|it| InventoryEntry::reserved(&it.identity, &it.version));
        self.prunes.extend(restored.filter(|entry| exceptions.covers_entry(entry)).map(PruneTask::release));
        // DIFFERENCE: exceptions are released in the order of the inventory.
        for entry in aside.into_iter().rev() {
            // Without `applied`, a later pass looks whether the object still has its marks.
            let entry = InventoryEntry { applied: String::new(), class: String::new(), ..entry };
            self.prunes.push_front(PruneTask::release(entry.clone()));
            let at = self.inventory.partition_point(|other| other.identity() < entry.identity());
            self.inventory.insert(at, entry);
        }
        if exceptions.covers_entry(&account()) {
            for entry in self.fields.entries.iter_mut().filter(|entry| entry.id.kind == Host::ServiceAccount) {
                entry.class.clear();
                self.fields.leaving.insert(entry.id.clone(), OnDelete::Orphan);
            }
        }
        for task in &mut self.applies {
            if released(observed.status()).any(|entry| names_desired(entry, task.desired())) {
                task.take_back();
            }
        }
    }

    /// The exceptions for the binding.
    fn records(&self, situation: &Situation, aside: &[InventoryEntry]) -> Vec<Exception> {
        let (Exceptions { entries, is_claimed }, status) = (&situation.exceptions, situation.observed.status());
        let has_account = status.is_some_and(BindingStatus::has_account_fields);
        let recorded: Vec<_> = aside.iter().cloned().chain(has_account.then(account)).collect();
        let in_class = self.rendering().map_or(&[][..], |rendering| &rendering.excepted);
        let is_active = |entry: &str| {
            // Without the whole class, what was released and what is released now counts.
            let was_ours = || {
                released(status).any(|it| it == entry)
                    || recorded.iter().any(|it| names(entry, &it.group_kind(), &it.name))
            };
            !is_claimed
                && (in_class.iter().any(|(kind, name)| names(entry, kind, name)) || (!self.knows_class() && was_ours()))
        };
        let (active, unused): (Vec<&str>, Vec<&str>) = entries.iter().map(String::as_str).partition(|it| is_active(it));
        let ended = released(status).filter(|entry| *is_claimed || !entries.contains(*entry));
        let unused = unused.into_iter().take(MOST_UNUSED).map(|entry| Exception {
            object: entry.chars().take(LONGEST_UNUSED).collect(),
            state: if *is_claimed { Ignored } else { NoMatch },
        });
        let all = active.into_iter().map(|entry| (entry, Active)).chain(ended.map(|entry| (entry, Ending)));
        all.map(|(entry, state)| Exception { object: entry.to_owned(), state }).chain(unused).collect()
    }

    fn rendering(&self) -> Option<&Rendering> {
        if let Intent::Converge(goal) = &self.intent { Some(&goal.rendering) } else { None }
    }

    /// Whether all objects of the class are known by kind and name.
    fn knows_class(&self) -> bool {
        self.rendering().is_some_and(|rendering| {
            rendering.partial.is_none()
                && rendering.unserved.is_empty()
                && rendering.waiting.iter().all(|item| item.name.is_some())
        })
    }

    /// The exceptions to record now: without the ended ones whose objects are ours again.
    pub(super) fn open_exceptions(&self) -> Vec<Exception> {
        let is_open = |exception: &&Exception| {
            let (Some(rendering), Ending) = (self.rendering(), exception.state) else { return true };
            let entry = exception.object.as_str();
            let is_ours = |it: &Desired| self.inventory.iter().any(|e| e.is(&it.identity) && !e.applied.is_empty());
            let is_set = |account: &Desired| {
                self.fields.entries.iter().any(|field| field.id.kind == Host::ServiceAccount && !field.pending)
                    || host::fields(Host::ServiceAccount, &account.manifest).is_ok_and(|fields| fields.is_empty())
            };
            let objects = rendering.desired.iter().filter(|it| names_desired(entry, it)).map(is_ours);
            let fields = rendering.account.iter().filter(|it| names_desired(entry, it)).map(is_set);
            let waits = |item: &Waiting| item.name.as_ref().is_some_and(|name| names(entry, &item.kind, name));
            let is_done = objects.chain(fields).reduce(|all, one| all && one).unwrap_or(self.knows_class());
            !is_done || rendering.waiting.iter().any(waits)
        };
        self.exceptions.iter().filter(is_open).cloned().collect()
    }

    /// Whether there is an exception that must be recorded before its object is released.
    pub(super) fn begins_exception(&self, stored: Option<&BindingStatus>) -> bool {
        self.exceptions.iter().any(|it| it.state == Active && !released(stored).any(|entry| entry == it.object))
    }

    /// Whether an object may be taken back.
    pub(super) fn ends_exception(&self) -> bool {
        self.rendering().is_some() && self.exceptions.iter().any(|exception| exception.state == Ending)
    }
}

/// The `ServiceAccount` `default`, of which a class sets only fields.
fn account() -> InventoryEntry {
    InventoryEntry::reserved(&Host::ServiceAccount.identity(""), "v1")
}

//! Tracks the objects that may have drifted, by namespace.
//!
//! A **suspect** is an object that differed from its inventory entry. It stays a suspect until a reconcile finds it
//! correct or repairs it. A repair starts a **conflict**, which counts the repairs of the object and slows them down.
//! From the second repair on, the conflict is **contested**, and the binding reports it.

use std::collections::{BTreeMap, HashMap};

use nsclass_reconcile::namespace::{Report, Suspect};
use nsclass_shared::{
    api::InventoryEntry,
    identity::{ObjectIdentity, rank::Rank},
    reason::Reason,
};
use tokio::time::Instant;

use super::{PossibleDrift, Wake, conflict::Conflict, object_state::ObjectState};

/// The maximum number of states that are kept of one object during a reconcile. The reconcile itself causes a few, and
/// a single state that is not ours is enough to detect drift.
const MAX_DEFERRED: usize = 16;

/// The suspects by namespace. Namespaces without drift are missing.
#[derive(Debug, Default)]
pub(super) struct Suspects {
    namespaces: HashMap<String, NamespaceDrift>,
}

#[derive(Debug, Default)]
struct NamespaceDrift {
    suspects: BTreeMap<ObjectIdentity, SuspectState>,
    conflicts: BTreeMap<ObjectIdentity, Conflict>,
    /// The states that were reported during the current reconcile, or `None` if no reconcile is running.
    deferred: Option<BTreeMap<ObjectIdentity, Vec<ObjectState>>>,
    /// When the first of the repairs that the current reconcile leaves out is due.
    skipped_repair: Option<Instant>,
}

#[derive(Debug, Default, PartialEq)]
struct SuspectState {
    /// The last reported state, to ignore repetitions.
    seen: Option<ObjectState>,
    /// The current reconcile checks this state. Reset if another state is reported.
    is_being_checked: bool,
    /// Its repair failed. The backoff of the namespace decides when to retry, not further changes.
    failed: bool,
}

impl Suspects {
    /// Begins a reconcile. Returns the objects to check, and those that other clients keep changing.
    pub(super) fn begin(&mut self, namespace: &str, now: Instant) -> PossibleDrift {
        let tracked = self.namespaces.entry(namespace.to_owned()).or_default();
        tracked.deferred.get_or_insert_default();
        let suspects = &tracked.suspects;
        // Keep the expired conflict of a suspect. The longest pause between repairs ends just when the conflict
        // expires, and the delayed repair must still count towards that conflict.
        tracked.conflicts.retain(|object, conflict| conflict.over() > now || suspects.contains_key(object));
        tracked.skipped_repair = tracked.next_repair(now);

        let mut drift = PossibleDrift::default();
        for (object, suspect) in &mut tracked.suspects {
            suspect.is_being_checked = true;
            let waits = tracked.conflicts.get(object).is_some_and(|conflict| conflict.due() > now);
            drift.suspects.insert(object.clone(), Suspect { seen: true, waits });
        }

        let contested = tracked.conflicts.iter().filter(|(_, conflict)| conflict.is_contested());
        drift.contested = contested.map(|(object, conflict)| (object.clone(), conflict.what().to_owned())).collect();
        drift
    }

    /// Ends a reconcile, and compares the states that were reported during it with the inventory that it wrote.
    pub(super) fn end(
        &mut self,
        namespace: &str,
        report: Option<&Report>,
        inventory: &[InventoryEntry],
        now: Instant,
    ) -> Option<Wake> {
        let tracked = self.namespaces.get_mut(namespace)?;

        let mut wake = None;
        if let Some(report) = report {
            tracked.update_suspects(report);
            wake = tracked.count_repairs(report, now);
        }

        if tracked.conflicts.values().any(|conflict| conflict.is_contested() && conflict.over() <= now) {
            // The binding may still report this conflict.
            wake = Some(Wake::Now);
        }
        tracked.conflicts.retain(|_, conflict| conflict.over() > now);

        for (object, states) in tracked.deferred.take().unwrap_or_default() {
            if let Some(entry) = inventory.iter().find(|entry| entry.is(&object)) {
                for state in states {
                    wake = earlier(wake, tracked.note(&object, state, entry, now));
                }
            }
        }

        tracked.suspects.retain(|object, _| inventory.iter().any(|entry| entry.is(object)));
        tracked.conflicts.retain(|object, _| inventory.iter().any(|entry| entry.is(object)));

        let later = tracked.next_deadline(now).map(Wake::At);
        if tracked.suspects.is_empty() && tracked.conflicts.is_empty() {
            self.namespaces.remove(namespace);
        }
        earlier(wake, later)
    }

    /// Keeps a state until the current reconcile ends. Returns the state if no reconcile is running.
    pub(super) fn defer_during_pass(
        &mut self,
        namespace: &str,
        object: &ObjectIdentity,
        state: ObjectState,
    ) -> Option<ObjectState> {
        let Some(deferred) = self.namespaces.get_mut(namespace).and_then(|tracked| tracked.deferred.as_mut()) else {
            return Some(state);
        };
        let states = deferred.entry(object.clone()).or_default();
        let state = state.in_any_revision();
        if states.len() < MAX_DEFERRED && !states.contains(&state) {
            states.push(state);
        }
        None
    }

    /// Compares a state with the object's inventory entry. Returns when the namespace must be reconciled, if it must.
    pub(super) fn note(
        &mut self,
        namespace: &str,
        object: &ObjectIdentity,
        state: ObjectState,
        entry: &InventoryEntry,
        now: Instant,
    ) -> Option<Wake> {
        if !self.namespaces.contains_key(namespace) && !state.differs_from(entry) {
            return None;
        }
        self.namespaces.entry(namespace.to_owned()).or_default().note(object, state, entry, now)
    }

    /// Drops the state of a namespace without managed objects.
    pub(super) fn forget(&mut self, namespace: &str) {
        self.namespaces.remove(namespace);
    }
}

impl NamespaceDrift {
    /// Drops the suspects that a reconcile has cleared, and marks those that it failed to repair.
    fn update_suspects(&mut self, report: &Report) {
        for object in &report.cleared {
            if self.suspects.get(object).is_some_and(|suspect| suspect.is_being_checked) {
                self.suspects.remove(object);
            }
        }

        for failure in &report.failures {
            let Some(object) = &failure.object else { continue };
            if failure.reason == Reason::Drifted {
                // The class does not repair drift, so the object stays a suspect until it changes. A watch may not have
                // reported it.
                self.suspects.entry(object.clone()).or_default();
            }
            if let Some(suspect) = self.suspects.get_mut(object) {
                suspect.failed = failure.reason.is_retried();
            }
        }
    }

    /// Starts or continues a conflict for each repair. Returns a wake-up if the binding does not report one yet.
    fn count_repairs(&mut self, report: &Report, now: Instant) -> Option<Wake> {
        let mut wake = None;
        for repair in report.repairs.iter().filter(|repair| repair.done) {
            let Some(conflict) = self.conflicts.get_mut(&repair.object) else {
                let is_exact = Rank::of(&repair.object.group, &repair.object.kind).is_exact();
                self.conflicts.insert(repair.object.clone(), Conflict::new(&repair.what, is_exact, now));
                continue;
            };
            // This reconcile reported no conflict in the binding yet. The next one does.
            if !conflict.is_contested() {
                wake = Some(Wake::Now);
            }
            conflict.again(&repair.what, now);
        }
        wake
    }

    /// When the next conflict ends, or the next delayed repair is due.
    fn next_deadline(&self, now: Instant) -> Option<Instant> {
        let conflict_ends = self.conflicts.values().filter(|conflict| conflict.is_contested()).map(Conflict::over);
        // A skipped repair can be overdue by now. The queue has dropped its time when this reconcile was enqueued.
        conflict_ends.chain(self.skipped_repair).chain(self.next_repair(now)).min()
    }

    /// When the first repair that must still wait is due.
    fn next_repair(&self, now: Instant) -> Option<Instant> {
        let repair_times = self.suspects.keys().filter_map(|object| self.conflicts.get(object)).map(Conflict::due);
        repair_times.filter(|due| *due > now).min()
    }

    fn note(
        &mut self,
        object: &ObjectIdentity,
        state: ObjectState,
        entry: &InventoryEntry,
        now: Instant,
    ) -> Option<Wake> {
        let suspect = self.suspects.get(object);
        // A suspect that matches again must be checked too: either a condition is outdated, or a client hides a change.
        let is_unchanged = match suspect {
            Some(suspect) => suspect.seen.as_ref() == Some(&state),
            None => !state.differs_from(entry),
        };
        if is_unchanged {
            return None;
        }

        let failed = suspect.is_some_and(|suspect| suspect.failed);
        if suspect.is_none() && self.conflicts.get(object).is_some_and(|conflict| conflict.over() <= now) {
            self.conflicts.remove(object);
        }
        self.suspects.insert(object.clone(), SuspectState { seen: Some(state), is_being_checked: false, failed });

        if failed {
            return None;
        }
        match self.conflicts.get(object).map(Conflict::due) {
            Some(due) if due > now => Some(Wake::At(due)),
            _ => Some(Wake::Now),
        }
    }
}

fn earlier(a: Option<Wake>, b: Option<Wake>) -> Option<Wake> {
    match (a, b) {
        (Some(Wake::At(a)), Some(Wake::At(b))) => Some(Wake::At(a.min(b))),
        (Some(Wake::Now), _) | (_, Some(Wake::Now)) => Some(Wake::Now),
        (a, b) => a.or(b),
    }
}

#[cfg(test)]
mod tests;

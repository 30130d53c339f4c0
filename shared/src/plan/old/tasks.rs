//! Plans which objects to apply and to prune.

use std::collections::VecDeque;

use super::{
    Convergence, Desired, Failure, Intent, Observed, Situation, Waiting,
    apply::ApplyTask,
    host_fields::HostFields,
    look::{self, Found},
    prune::PruneTask,
};
use crate::{
    api::{Exception, Host, InventoryEntry, MAX_INVENTORY, OnDelete},
    class::rank::Rank,
    identity::ObjectIdentity,
    reason::Reason,
};

/// The stages of a pass, in order (class.md C30).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    /// Read what the plan depends on.
    Look,
    /// Remove the label that allows to create pods, if the namespace has not earned it.
    Unmark,
    /// Ask whether the namespace can be emptied now.
    Pace,
    /// Write the inventory ahead.
    Reserve,
    /// Add our finalizer to the namespace, if there are cluster-scoped objects.
    Hold,
    /// Apply the guardrails.
    Guard,
    /// Record that a paced removal begins, unless that was written ahead.
    Announce,
    /// Set and remove fields of the namespace and of its account.
    Fields,
    /// Check that quotas are enforced, before the first grants.
    Access,
    /// Apply the other objects.
    Apply,
    Prune,
    /// Check that new quotas are enforced.
    Quotas,
    /// Set or remove the label that allows to create pods.
    Mark,
    /// Remove our finalizer, if there are no cluster-scoped objects left.
    Free,
    /// Write the result to the binding.
    Settle,
    Over,
    /// The observed state was outdated.
    Aborted,
}

/// The tasks of a pass, and its first stage.
#[derive(Clone, Debug)]
pub(super) struct Tasks {
    pub(super) first: Stage,
    pub(super) intent: Intent,
    /// The inventory to write ahead.
    pub(super) inventory: Vec<InventoryEntry>,
    pub(super) fields: HostFields,
    pub(super) exceptions: Vec<Exception>,
    pub(super) applies: VecDeque<ApplyTask>,
    pub(super) prunes: VecDeque<PruneTask>,
    pub(super) failures: Vec<Failure>,
}

/// What to do with objects that are no longer in the class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stale {
    Prune,
    /// Keep them until the namespace can be emptied.
    Keep,
}

/// Plans the tasks for `intent`.
pub(super) fn tasks(situation: &Situation, intent: Intent, found: &Found, stale: Stale) -> Tasks {
    let observed = &situation.observed;
    let mut plan = Tasks {
        inventory: observed.status().map(|status| status.inventory.clone()).unwrap_or_default(),
        fields: HostFields::plan(observed, &intent, found),
        failures: look::report_unrecorded(situation, &intent, found),
        ..Tasks::none(intent)
    };
    plan.set_going(false);
    let excepted = plan.set_exceptions_aside(situation);
    plan.update_records(situation);
    match plan.intent.clone() {
        Intent::Nothing | Intent::OtherInstance(_) | Intent::AwaitProtection => plan.first = Stage::Over,
        Intent::Hold(_, reason, message) => {
            plan.failures.push(Failure { object: None, reason, message });
            plan.protect(observed);
        }
        Intent::Depart(..) => plan.protect(observed),
        Intent::OutOfScope(_) | Intent::Adopt(_) => plan.first = Stage::Settle,
        Intent::Rebuild(inventory, _) => {
            plan.inventory = inventory;
            plan.first = Stage::Settle;
        }
        Intent::Damaged(message) => {
            plan.failures.push(Failure { object: None, reason: Reason::InventoryCorrupted, message });
            plan.first = Stage::Settle;
        }
        Intent::Collect => {
            // Objects in the namespace were deleted with it.
            plan.inventory.retain(InventoryEntry::is_cluster_scoped);
            plan.fields.entries.clear();
            plan.prune(|_| true, OnDelete::Delete);
        }
        Intent::Terminate(_) => plan.prune(InventoryEntry::is_cluster_scoped, OnDelete::Delete),
        Intent::Renew(namespace) => {
            // The fields may come back from a backup, with earlier values.
            let is_restored = |host| host == Host::ServiceAccount || namespace.metadata.is_some();
            plan.fields.entries.retain(|entry| is_restored(entry.id.kind));
            plan.fields.entries.iter_mut().for_each(|entry| entry.pending = true);
            for entry in plan.inventory.iter_mut().filter(|e| !e.is_cluster_scoped()) {
                entry.renewed = entry.was_created();
                entry.uid.clear();
                entry.applied.clear();
            }
            plan.prune(InventoryEntry::is_cluster_scoped, OnDelete::Delete);
        }
        Intent::Leave(_, departure) => {
            let fields = plan.fields.entries.iter();
            plan.fields.leaving =
                fields.map(|it| (it.id.clone(), it.on_delete.unwrap_or(departure.on_delete))).collect();
            plan.prune(|_| true, departure.on_delete);
            plan.inventory.iter_mut().for_each(|entry| entry.applied.clear());
            plan.first = Stage::Reserve;
        }
        Intent::Converge(goal) => plan.converge(observed, &goal, stale),
    }
    plan.plan_exceptions(situation, excepted);
    // DIFFERENCE: a field that was found is never removed, so its release is no deletion.
    for entry in plan.fields.entries.iter().filter(|it| it.found) {
        plan.fields.leaving.entry(entry.id.clone()).and_modify(|rule| *rule = OnDelete::Orphan);
    }
    plan
}

impl Tasks {
    /// No tasks.
    pub(super) fn none(intent: Intent) -> Self {
        Self {
            first: Stage::Prune,
            intent,
            inventory: Vec::new(),
            fields: HostFields::default(),
            exceptions: Vec::new(),
            applies: VecDeque::new(),
            prunes: VecDeque::new(),
            failures: Vec::new(),
        }
    }

    /// Records what the classes say now, because a later pass may not be able to find it out.
    fn update_records(&mut self, situation: &Situation) {
        for entry in &mut self.inventory {
            entry.recreate |= situation.regranted.iter().any(|object| entry.is(object));
            if let Intent::Converge(goal) = &self.intent {
                entry.revoked = goal.rendering.revokes(entry);
            }
            if self.intent.old_withdraws(entry) {
                // Only the annotation of its item keeps a withdrawn grant.
                if !std::mem::take(&mut entry.from).is_empty() || entry.on_delete.is_none() {
                    entry.on_delete = Some(OnDelete::Delete);
                }
            } else if situation.spared.iter().any(|object| entry.is(object)) {
                // Without a class, the record would look like the annotation of an item.
                if entry.on_delete.replace(OnDelete::Orphan).is_none() {
                    situation.observed.bound_class().unwrap_or_default().clone_into(&mut entry.from);
                }
            }
        }
        let spared = situation.spared_fields.intersection(&self.fields.stale).collect::<Vec<_>>();
        for entry in self.fields.entries.iter_mut().filter(|entry| spared.contains(&&entry.id)) {
            entry.on_delete = Some(OnDelete::Orphan);
        }
    }

    /// Repairs existing objects, but does not update them (class.md C02, C50).
    fn protect(&mut self, observed: &Observed) {
        self.first = Stage::Reserve;
        if !observed.rests() {
            self.applies = observed.protected.iter().filter_map(|last| self.repair(observed, last)).collect();
            self.order_applies();
        }
    }

    /// The task to restore an object as last applied. Only needed if the inventory has the same hash and a change was
    /// seen.
    fn repair(&self, observed: &Observed, last: &Desired) -> Option<ApplyTask> {
        let stored = self.inventory.iter().find(|entry| entry.is(&last.identity))?;
        let suspect = observed.suspects.get(&last.identity)?;
        let is_same = !stored.uid.is_empty() && stored.rendered_hash() == Some(&last.hash);
        is_same.then(|| ApplyTask::begin(last.clone(), Some(stored), Some(suspect), None))
    }

    fn converge(&mut self, observed: &Observed, goal: &Convergence, stale: Stale) {
        let desired = &goal.rendering.desired;
        let is_new = |desired: &&Desired| !self.inventory.iter().any(|entry| entry.is(&desired.identity));
        let union = self.inventory.len() + desired.iter().filter(is_new).count();
        if union > MAX_INVENTORY {
            let reason = Reason::InventoryTooLarge;
            let message =
                format!("old and new objects together are {union}, but an inventory can have at most {MAX_INVENTORY}");
            self.failures.push(Failure { object: None, reason, message: message.clone() });
            self.intent = Intent::Hold(goal.namespace.clone(), reason, message);
            self.first = Stage::Settle;
            return;
        }
        self.first = Stage::Reserve;
        self.failures.extend(goal.rendering.waiting.iter().chain(&goal.rendering.left_out).map(Waiting::failure));
        let stored = |d: &Desired| self.inventory.iter().find(|e| e.is(&d.identity));
        let apply = |d: &Desired| {
            let (refused, suspect) = (observed.refused.get(&d.identity), observed.suspects.get(&d.identity));
            ApplyTask::begin(d.clone(), stored(d), suspect, refused)
        };
        let repairs = goal.rendering.waiting.iter().filter(|waiting| !waiting.withdrawn).filter_map(|waiting| {
            let last = waiting.last.as_ref()?;
            // A grant follows its class with the last values. Otherwise a tenant could keep it by removing a label.
            let follows = waiting.reason == Reason::RenderFailed && last.rank() == Rank::Grant;
            if follows && stored(last).is_some_and(|it| !it.uid.is_empty() && it.rendered_hash() != Some(&last.hash)) {
                return Some(apply(last));
            }
            self.repair(observed, last)
        });
        self.applies = desired.iter().map(apply).chain(repairs).collect();
        self.reserve(goal);
        match goal.rendering.partial.clone() {
            Some(message) => self.failures.insert(0, Failure { object: None, reason: Reason::ClassInvalid, message }),
            None => self.drop_stale(observed, goal, stale),
        }
        self.order_applies();
    }

    /// Plans the removal of objects and fields that are no longer in the class. The entries of those that must wait
    /// record the class whose pace applies.
    fn drop_stale(&mut self, observed: &Observed, goal: &Convergence, stale: Stale) {
        let is_wanted = |e: &InventoryEntry| goal.rendering.desired.iter().any(|desired| e.is(&desired.identity));
        let waits = |e: &InventoryEntry| goal.rendering.keeps(e);
        let is_stale = |e: &InventoryEntry| !is_wanted(e) && (goal.rendering.revokes(e) || !waits(e));
        let goes = |e: &InventoryEntry| {
            is_stale(e) && (stale == Stale::Prune || goal.rendering.withdraws(e) || e.is_default_account())
        };
        self.prune(goes, goal.departing);
        let bound = observed.bound_class().unwrap_or(&goal.class);
        // What an edit takes out of a class with `Orphan` is deleted, so that class is not asked again.
        let is_asked = bound != goal.class || goal.facts.on_delete == OnDelete::Delete;
        // Record this now, because the binding can have another class in the next pass.
        let record = |on_delete: &mut Option<OnDelete>, from: &mut String, rule: OnDelete| {
            if on_delete.replace(rule).is_none() && is_asked {
                bound.clone_into(from);
            }
        };
        for entry in self.inventory.iter_mut().filter(|e| is_stale(e)) {
            let rule = entry.on_delete(goal.departing);
            record(&mut entry.on_delete, &mut entry.from, rule);
            if goes(entry) {
                entry.applied.clear();
            } else if entry.class.is_empty() {
                bound.clone_into(&mut entry.class);
            }
        }
        // What a waiting item keeps is not the new class's yet, so the previous one still protects it.
        for entry in self.inventory.iter_mut().filter(|e| goal.departing == OnDelete::Orphan && !is_wanted(e)) {
            if entry.on_delete.is_none() {
                record(&mut entry.on_delete, &mut entry.from, OnDelete::Orphan);
            }
        }
        let HostFields { entries, stale: stale_fields, leaving, .. } = &mut self.fields;
        let item_waits = |host: Host| waits(&InventoryEntry::reserved(&host.identity(&observed.name), "v1"));
        for entry in entries.iter_mut().filter(|it| stale_fields.contains(&it.id) && !item_waits(it.id.kind)) {
            let rule = entry.on_delete.unwrap_or(goal.departing);
            record(&mut entry.on_delete, &mut entry.from, rule);
            if stale == Stale::Prune {
                leaving.insert(entry.id.clone(), rule);
            } else if entry.class.is_empty() {
                bound.clone_into(&mut entry.class);
            }
        }
    }

    /// Adds the new objects to the inventory.
    fn reserve(&mut self, goal: &Convergence) {
        for desired in &goal.rendering.desired {
            let from = goal.rendering.included.get(&desired.identity).cloned().unwrap_or_default();
            match entry_of(&mut self.inventory, &desired.identity) {
                Some(entry) => {
                    entry.on_delete = desired.settings.on_delete;
                    entry.from = from;
                    entry.class.clear();
                }
                None => self.inventory.push(InventoryEntry {
                    on_delete: desired.settings.on_delete,
                    from,
                    ..InventoryEntry::reserved(&desired.identity, &desired.version)
                }),
            }
        }
        // If a kind is no longer served, its objects are gone. Clearing `applied` makes a later pass check them when
        // the kind is served again.
        let unserved = goal.rendering.waiting.iter().filter(|waiting| waiting.reason == Reason::KindNotFound);
        for waiting in unserved {
            self.inventory.iter_mut().filter(|e| waiting.keeps(e)).for_each(|entry| entry.applied.clear());
        }
        self.inventory.sort_by_cached_key(InventoryEntry::identity);
    }

    fn order_applies(&mut self) {
        self.applies.make_contiguous().sort_by_key(|task| task.desired().rank());
        for task in self.applies.iter().filter(|task| task.creates()) {
            forget_uid(&mut self.inventory, &task.desired().identity);
        }
    }

    /// Plans the removal of the selected entries: grants first, guardrails last (class.md C32).
    fn prune(&mut self, select: impl Fn(&InventoryEntry) -> bool, class: OnDelete) {
        let selected = self.inventory.iter().filter(|e| select(e));
        self.prunes = selected.map(|e| PruneTask::begin(e.clone(), class)).collect();
        self.prunes.make_contiguous().sort_by_key(|task| std::cmp::Reverse(task.rank()));
    }
}

/// The entry of an object, if it has one.
pub(super) fn entry_of<'a>(
    inventory: &'a mut [InventoryEntry],
    identity: &ObjectIdentity,
) -> Option<&'a mut InventoryEntry> {
    inventory.iter_mut().find(|entry| entry.is(identity))
}

/// Clears the UID of an object that is about to be recreated. Returns whether there was one. `applied` is kept, because
/// it shows that the name was ours.
pub(super) fn forget_uid(inventory: &mut [InventoryEntry], identity: &ObjectIdentity) -> bool {
    let Some(entry) = entry_of(inventory, identity).filter(|e| !e.uid.is_empty()) else {
        return false;
    };
    entry.uid.clear();
    true
}

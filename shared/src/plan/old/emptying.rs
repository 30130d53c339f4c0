//! Detects whether a pass would empty its namespace (class.md C47). Ordinary changes are not slowed down, such as
//! removing one of several items from a class, or deleting a namespace.

use std::collections::BTreeMap;

use super::{Intent, Observed, prune::PruneTask, tasks::Tasks};
use crate::{
    api::{BindingStatus, FieldId, InventoryEntry},
    class::rank::Rank,
    identity::{GroupKind, ObjectIdentity},
};

/// Returns the class whose pace applies, if the planned removals empty the namespace. Only the result counts, not its cause:
/// the namespace would lose more than half of what its class gave it, the last guardrail of a kind, or its Pod Security
/// level. A new object compensates for an old one of the same kind, and a new field for an old one. Withdrawn grants are
/// always removed immediately.
pub(super) fn emptied_class(observed: &Observed, tasks: &Tasks) -> Option<String> {
    let (desired, requested) = match &tasks.intent {
        _ if observed.unpaced || (tasks.prunes.is_empty() && tasks.fields.leaving.is_empty()) => return None,
        Intent::Leave(..) => (&[][..], ""),
        Intent::Converge(goal) => (&goal.rendering.desired[..], goal.class.as_str()),
        _ => return None,
    };
    let is_exception = |entry: &InventoryEntry| {
        tasks.prunes.iter().any(|task| task.is_exception() && entry.is(&task.entry().identity()))
    };
    let recorded = observed.status().into_iter().flat_map(|status| &status.inventory);
    let inventory: Vec<&InventoryEntry> = recorded.filter(|entry| !is_exception(entry)).collect();
    let removed = || tasks.removed();
    let new = desired.iter().map(|it| &it.identity).filter(|object| !inventory.iter().any(|entry| entry.is(object)));
    let had = count(inventory.iter().filter(|entry| entry.was_created()).map(|entry| entry.group_kind()));
    let (goes, comes) = (count(removed().map(InventoryEntry::group_kind)), count(new.map(ObjectIdentity::group_kind)));
    let of = |counts: &BTreeMap<GroupKind, usize>, kind: &GroupKind| counts.get(kind).copied().unwrap_or_default();
    let is_last = |(kind, goes): (&GroupKind, &usize)| {
        Rank::of(&kind.group, &kind.kind) == Rank::Restriction
            && of(&had, kind) <= *goes
            && !desired.iter().any(|it| kind.is(&it.identity.group, &it.identity.kind))
    };
    let opens = goes.iter().any(is_last) || tasks.fields.removed().any(|field| field.id.is_guardrail());
    // What already waits keeps waiting, even if something else was created in the meantime. An entry without a UID counts
    // too, because a pass can have created its object and then broken off.
    let is_waiting = |task: &PruneTask| {
        task.may_delete() && !task.entry().class.is_empty() && !tasks.intent.old_withdraws(task.entry())
    };
    let waits = tasks.prunes.iter().any(is_waiting) || tasks.fields.removed().any(|it| !it.class.is_empty());

    let lost: usize = goes.iter().map(|(kind, goes)| goes.saturating_sub(of(&comes, kind))).sum();
    let had: usize = had.values().sum();
    let new_fields = tasks.fields.entries.iter().filter(|field| field.pending).count();
    let lost_fields = tasks.fields.removed().count().saturating_sub(new_fields);
    // Objects are also counted alone, so that many labels do not outweigh them.
    let loses_most = 2 * lost > had || 2 * (lost + lost_fields) > had + tasks.fields.entries.len() - new_fields;
    // What was waiting can be wanted again, and then its class has no say.
    let goes = |entry: &&InventoryEntry| tasks.prunes.iter().any(|task| entry.is(&task.entry().identity()));
    let waiting = inventory.into_iter().filter(goes).map(|entry| &*entry.class);
    let fields = tasks.fields.entries.iter().filter(|field| tasks.fields.leaving.contains_key(&field.id));
    let waiting = waiting.chain(fields.map(|field| &*field.class));
    let class = waiting.chain(observed.bound_class()).find(|class| !class.is_empty());
    (opens || waits || loses_most).then(|| class.unwrap_or(requested).to_owned())
}

impl Tasks {
    /// The objects that the pass deletes, except for withdrawn grants.
    fn removed(&self) -> impl Iterator<Item = &InventoryEntry> {
        let deleted = self.prunes.iter().filter(|task| task.deletes()).map(PruneTask::entry);
        // DIFFERENCE: what a deleted namespace loses is not marked `going`.
        let deleted = deleted.filter(|_| self.intent.namespace().is_some());
        deleted.filter(|entry| !self.intent.old_withdraws(entry))
    }

    /// Whether the binding says of everything that the pass removes that its removal has begun. What is left of an interrupted
    /// removal can look larger than the whole did, and the namespace would wait although it has lost something.
    pub(super) fn has_begun(&self, status: Option<&BindingStatus>) -> bool {
        let Some(BindingStatus { inventory, fields, .. }) = status else { return false };
        let objects = self.removed().map(|gone| inventory.iter().any(|it| it.going && it.is(&gone.identity())));
        let fields = self.fields.removed().map(|gone| fields.iter().any(|it| it.going && it.id == gone.id));
        objects.chain(fields).reduce(|all, one| all && one).unwrap_or_default()
    }

    /// Records whether the removal has begun. Nothing else is marked.
    pub(super) fn set_going(&mut self, going: bool) {
        let objects: Vec<ObjectIdentity> = self.removed().map(InventoryEntry::identity).collect();
        let fields: Vec<FieldId> = self.fields.removed().map(|entry| entry.id.clone()).collect();
        for entry in &mut self.inventory {
            entry.going = going && objects.iter().any(|object| entry.is(object));
        }
        for entry in &mut self.fields.entries {
            entry.going = going && fields.contains(&entry.id);
        }
    }

    /// Whether the pass removes several things, so that it can be interrupted between them.
    pub(super) fn removes_several(&self) -> bool {
        self.removed().count() + self.fields.removed().count() > 1
    }
}

fn count(kinds: impl Iterator<Item = GroupKind>) -> BTreeMap<GroupKind, usize> {
    let mut counts = BTreeMap::new();
    kinds.for_each(|kind| *counts.entry(kind).or_default() += 1);
    counts
}

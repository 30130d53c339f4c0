//! Records what happened to the objects of a pass.

use super::Pass;
use crate::class::rank::Rank;
use crate::identity::ObjectIdentity;
use crate::plan::old::apply::{Applied, ApplyTask, Owner};
use crate::plan::old::host_fields::enforces;
use crate::plan::old::prune::{PruneTask, Pruned};
use crate::plan::old::tasks::{Stage, entry_of, forget_uid};
use crate::plan::old::{Failure, Intent, Outcome, Refused, Repair};
use crate::reason::Reason;

impl Pass {
    /// A failed item does not affect other items (class.md C36), with one exception: old guardrails are kept until the
    /// new ones are applied.
    pub(super) fn keep_restrictions(&mut self) {
        let Intent::Converge(goal) = &self.tasks.intent else { return };
        let restricts = |object: &ObjectIdentity| Rank::of(&object.group, &object.kind) == Rank::Restriction;
        let failed = self
            .tasks
            .failures
            .iter()
            .filter(|failure| failure.reason != Reason::Unrecorded)
            .filter_map(|failure| failure.object.as_ref())
            .any(restricts);
        let restricted = !failed && !goal.rendering.lacks_guardrail();
        self.lacks_guardrails |= !restricted;
        if !restricted {
            let prunes = std::mem::take(&mut self.tasks.prunes).into_iter();
            let (kept, others): (Vec<PruneTask>, Vec<PruneTask>) =
                prunes.partition(|task| task.rank() == Rank::Restriction && !task.is_exception());
            self.tasks.prunes = others.into();
            self.kept.extend(kept.iter().map(|task| task.entry().identity()));
            self.tasks.fields.leaving.retain(|field, _| !enforces(field));
        }
    }

    pub(super) fn record_apply(&mut self, outcome: Outcome) {
        let Some(namespace) = self.tasks.intent.namespace() else { return };
        let owner = Owner { namespace: &self.situation.observed.name, uid: &namespace.uid };
        let Some(task) = self.tasks.applies.front_mut() else { return };
        task.record(outcome, owner);
        self.lost |= self.situation.observed.binding.is_none() && task.was_ours();
        if task.creates() && forget_uid(&mut self.tasks.inventory, &task.desired().identity) {
            // DIFFERENCE: after the write, the pass goes on with this object and does not repeat the stages in between.
            self.resume = Some(self.stage);
            self.stage = Stage::Reserve;
        }
    }

    pub(super) fn end_apply(&mut self, task: &ApplyTask) {
        let desired = task.desired();
        self.note_drift(task);
        match task.ended() {
            Some(Applied::Now { uid, fields }) => {
                if let Some(entry) = entry_of(&mut self.tasks.inventory, &desired.identity) {
                    entry.record_applied(&desired.version, uid.clone(), &desired.hash, fields);
                }
            }
            Some(Applied::Failed(failure)) => {
                match (entry_of(&mut self.tasks.inventory, &desired.identity), failure.reason) {
                    // The apply can have succeeded nevertheless.
                    (Some(entry), Reason::ApplyFailed) if !entry.uid.is_empty() => entry.applied.clear(),
                    // The object is ours, and each retry looks whether admission still changes it.
                    (Some(entry), Reason::AdmissionChanged) => {
                        entry.applied.clear();
                        entry.uid = task.updated_uid().unwrap_or(&entry.uid).to_owned();
                    }
                    // It has come back from a backup. Without its UID, its removal would not count for the pace.
                    (Some(entry), _) if entry.uid.is_empty() && task.was_ours() => {
                        entry.applied.clear();
                        task.updated_uid().unwrap_or_default().clone_into(&mut entry.uid);
                    }
                    _ => {}
                }
                // DIFFERENCE: an entry with a UID is not `renewed`.
                if let Some(entry) = entry_of(&mut self.tasks.inventory, &desired.identity) {
                    entry.renewed &= entry.uid.is_empty();
                }
                // Do not remember the refusal if a change by others can be the cause, because they can undo it.
                if failure.reason == Reason::InvalidManifest && !task.compared() {
                    let Failure { reason, message, .. } = failure.clone();
                    self.refused
                        .insert(desired.identity.clone(), Refused { hash: desired.hash.clone(), reason, message });
                }
                self.tasks.failures.push(failure.clone());
            }
            Some(Applied::Unchanged | Applied::Waits) | None => {}
        }
    }

    fn note_drift(&mut self, task: &ApplyTask) {
        let object = &task.desired().identity;
        let ended = task.ended();
        if let Some(what) = task.repair() {
            let done = matches!(ended, Some(Applied::Now { .. }));
            self.repairs.push(Repair { object: object.clone(), what: what.to_owned(), done });
        } else if task.created() && matches!(ended, Some(Applied::Now { .. })) {
            self.created.push(object.clone());
        }
        if matches!(ended, Some(Applied::Now { .. })) || (task.compared() && ended == Some(&Applied::Unchanged)) {
            self.cleared.push(object.clone());
        }
    }

    pub(super) fn record_prune(&mut self, outcome: Outcome) {
        // Objects to prune belong to the namespace for which the inventory was written.
        let recorded = self.stored.as_ref().and_then(|b| b.status.as_ref()).map_or("", |s| &s.observed_namespace_uid);
        let owner = Owner { namespace: &self.situation.observed.name, uid: recorded };
        if let Some(task) = self.tasks.prunes.front_mut() {
            task.record(outcome, owner);
        }
    }

    pub(super) fn end_prune(&mut self, task: &PruneTask) {
        self.has_deleted |= task.deleted();
        if task.still_grants() {
            // DIFFERENCE: a guardrail whose UID was not recorded stays too.
            self.tasks.prunes.retain(|later| later.rank() != Rank::Restriction || !later.may_delete());
            self.tasks.fields.keep_guardrail();
        }
        match task.ended() {
            Some(Pruned::Gone) => {
                if task.deleted() {
                    self.deleted.push(task.entry().identity());
                }
                self.drop_entry(&task.entry().identity());
            }
            Some(Pruned::Dropped(note)) => {
                self.notes.push(note.clone());
                self.drop_entry(&task.entry().identity());
            }
            Some(Pruned::Stays(failure)) => self.tasks.failures.push(failure.clone()),
            None => {}
        }
    }

    fn drop_entry(&mut self, identity: &ObjectIdentity) {
        self.tasks.inventory.retain(|entry| !entry.is(identity));
    }
}

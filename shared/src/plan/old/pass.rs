//! The state machine of a pass. Its stages have the order of class.md C30.

mod guardrails;
mod namespace;
mod objects;

use std::{collections::BTreeMap, sync::Arc};

use super::{
    Failure, Intent, NamespaceState, ObjectRef, Outcome, Refused, Repair, Report, Requeue, Situation, Step,
    apply::ApplyTask,
    binding_status,
    emptying::emptied_class,
    host,
    host_fields::must_read,
    intent,
    look::{self, Found},
    protected,
    prune::PruneTask,
    tasks::{Stage, Stale, Tasks, tasks},
};
use crate::class_pass::status::NamespaceSummary;
use crate::{
    api::{BindingStatus, Host, InventoryEntry, NamespaceClassBinding},
    class::rank::Rank,
    identity::ObjectIdentity,
    reason::Reason,
};
use jiff::Timestamp;

/// One reconcile of a namespace. The [module](super) describes how to use it.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub struct Pass {
    situation: Situation,
    /// The last known binding on the server.
    stored: Option<Arc<NamespaceClassBinding>>,
    stage: Stage,
    resume: Option<Stage>,
    /// What is left to do, and the records to write next.
    tasks: Tasks,
    /// What this stage has yet to read.
    reads: Vec<ObjectRef>,
    found: Found,
    /// Whether the namespace has the label `nsclass.io/protected`.
    is_protected: bool,
    /// Whether a guardrail of the class could not be applied.
    lacks_guardrails: bool,
    has_read_quotas: bool,
    /// Old guardrails that are kept until the new ones are applied.
    kept: Vec<ObjectIdentity>,
    created: Vec<ObjectIdentity>,
    deleted: Vec<ObjectIdentity>,
    repairs: Vec<Repair>,
    cleared: Vec<ObjectIdentity>,
    notes: Vec<String>,
    refused: BTreeMap<ObjectIdentity, Refused>,
    requeue: Option<Requeue>,
    /// When the namespace can be emptied.
    turn: Option<Timestamp>,
    /// Whether the pace let the namespace be emptied now.
    had_turn: bool,
    /// Whether it continues a removal that an earlier pass began.
    continues: bool,
    has_deleted: bool,
    /// Whether objects of ours existed without a binding.
    lost: bool,
}

impl Pass {
    /// Begins a pass from a [`Situation`], or only from what was [observed](super::Observed).
    pub fn begin(situation: impl Into<Situation>) -> Self {
        let situation = situation.into();
        let observed = &situation.observed;
        let intent = intent(observed);
        let is_read = |host: &Host| {
            must_read(*host, observed, &intent)
                || (*host == Host::Namespace && protected::is_in_doubt(observed, &intent))
        };
        let hosts = Host::ALL.into_iter().filter(is_read).map(|host| host::object(host, &observed.name));
        let mut pass = Self {
            // DIFFERENCE: reads go in the order of their list.
            reads: hosts
                .chain(look::unrecorded(&situation, &intent).into_iter().cloned())
                .collect::<Vec<_>>()
                .into_iter()
                .rev()
                .collect(),
            found: Found::new(),
            stored: observed.binding.clone(),
            is_protected: matches!(&observed.namespace, NamespaceState::Present(namespace) if namespace.protected),
            stage: Stage::Look,
            resume: None,
            tasks: Tasks::none(intent),
            situation,
            lacks_guardrails: false,
            has_read_quotas: false,
            kept: Vec::new(),
            created: Vec::new(),
            deleted: Vec::new(),
            repairs: Vec::new(),
            cleared: Vec::new(),
            notes: Vec::new(),
            refused: BTreeMap::new(),
            requeue: None,
            turn: None,
            had_turn: false,
            continues: false,
            has_deleted: false,
            lost: false,
        };
        if pass.reads.is_empty() {
            pass.advance();
        }
        pass
    }

    /// The purpose of the pass.
    pub fn intent(&self) -> &Intent {
        &self.tasks.intent
    }

    /// The next request, or nothing when the pass is over.
    pub fn next_step(&mut self) -> Option<Step> {
        loop {
            let step = match self.stage {
                Stage::Look | Stage::Access | Stage::Quotas => self.reads.last().cloned().map(Step::Read),
                Stage::Unmark => self.unmark(),
                Stage::Pace if self.continues => None,
                Stage::Pace => {
                    emptied_class(&self.situation.observed, &self.tasks).map(|class| Step::AskPace { class })
                }
                Stage::Reserve => self.reservation().map(|b| Step::WriteBinding(b.into())),
                Stage::Hold => self.add_finalizer(),
                Stage::Announce => self.announcement().map(|b| Step::WriteBinding(b.into())),
                Stage::Fields => self.tasks.fields.step(&self.situation.observed.name),
                Stage::Guard | Stage::Apply => self.applying().and_then(ApplyTask::step),
                Stage::Prune => self.tasks.prunes.front().and_then(PruneTask::step),
                Stage::Mark => self.mark_protected(),
                Stage::Free => self.remove_finalizer(),
                Stage::Settle => self.write_result(),
                Stage::Over | Stage::Aborted => return None,
            };
            if step.is_some() {
                return step;
            }
            self.advance();
        }
    }

    /// Records the outcome of the last step.
    pub fn record(&mut self, outcome: Outcome) {
        let outcome = if let Outcome::Busy { refusal, .. } = outcome { Outcome::Refused(refusal) } else { outcome };
        if outcome == Outcome::Stale && self.stage != Stage::Fields {
            // Wait before the next pass, because the watch that delivers the current state can be broken.
            self.requeue = Some(Requeue::Backoff);
            self.stage = Stage::Aborted;
            return;
        }
        match self.stage {
            Stage::Pace => self.record_turn(&outcome),
            Stage::Reserve | Stage::Announce | Stage::Settle => self.record_binding(outcome),
            Stage::Look => self.found.extend(self.reads.pop().map(|object| (object.identity, look::found(outcome)))),
            Stage::Access | Stage::Quotas => self.record_quota(outcome),
            Stage::Fields => self.tasks.fields.record(outcome),
            Stage::Unmark | Stage::Hold | Stage::Mark | Stage::Free => self.record_namespace(outcome),
            Stage::Guard | Stage::Apply => self.record_apply(outcome),
            Stage::Prune => self.record_prune(outcome),
            Stage::Over | Stage::Aborted => {}
        }
    }

    /// Whether the step that [`Self::next_step`] has just returned takes something away. The caller must first
    /// [confirm](crate::wanted::Basis) what the pass began with (class.md C53).
    pub fn takes_away(&self, step: &Step) -> bool {
        match step {
            // It overwrites what others have made of the object.
            _ if self.tasks.ends_exception() => true,
            Step::Delete { .. } | Step::Disown { .. } | Step::Revoke { .. } => true,
            Step::MarkProtected { protected, .. } => !protected,
            // The record of a namespace that is said to be another one.
            Step::DeleteBinding(_) => {
                matches!(self.tasks.intent, Intent::Collect)
                    && self.situation.observed.namespace != NamespaceState::Gone
            }
            // A field can be released by a write of the binding alone.
            _ => matches!(self.stage, Stage::Fields | Stage::Settle) && !self.tasks.fields.leaving.is_empty(),
        }
    }

    pub fn takes_away_objects(&self, step: &Step) -> bool {
        self.takes_away(step)
            && (self.tasks.ends_exception()
                || !matches!(self.stage, Stage::Fields | Stage::Settle)
                || matches!(self.tasks.intent, Intent::Collect))
    }

    /// The report, after [`Self::next_step`] returned nothing.
    pub fn report(&self) -> Report {
        let requeue = self.requeue.unwrap_or_else(|| match &self.tasks.intent {
            Intent::Depart(_, departure) => Requeue::At(self.turn.unwrap_or(departure.gone.at.0)),
            _ if self.tasks.failures.iter().any(|f| f.reason.is_retried() || f.reason == Reason::Applying) => {
                Requeue::Backoff
            }
            _ => self.turn.map_or(Requeue::Rest, Requeue::At),
        });
        Report {
            // It is no problem that Kubernetes needs more time.
            failures: self.tasks.failures.iter().filter(|f| f.reason != Reason::Applying).cloned().collect(),
            notes: self.notes.clone(),
            refused: self.refused.clone(),
            requeue,
            lost: self.lost,
            created: self.created.clone(),
            deleted: self.deleted.clone(),
            repairs: self.repairs.clone(),
            cleared: self.cleared.clone(),
        }
    }

    /// The last binding that was written or deferred.
    pub fn binding(&self) -> Option<&Arc<NamespaceClassBinding>> {
        self.stored.as_ref()
    }

    /// Whether the pass was completed. It is aborted if the observed state was outdated.
    pub fn has_ended(&self) -> bool {
        self.stage != Stage::Aborted
    }

    /// Whether the namespace waits to be emptied.
    pub fn waits_for_turn(&self) -> bool {
        self.turn.is_some()
    }

    /// Whether it deleted something, or the binding says that the next pass may.
    pub(super) fn removal_has_begun(&self) -> bool {
        let status = self.stored.as_ref().and_then(|binding| binding.status.as_ref());
        self.has_deleted || status.is_some_and(BindingStatus::is_removing)
    }

    /// Whether the API server accepted a deletion, even if finalizers still keep the object.
    pub fn has_deleted(&self) -> bool {
        self.has_deleted
    }

    fn record_turn(&mut self, outcome: &Outcome) {
        if let Outcome::Wait(turn) = outcome {
            return self.wait(*turn);
        }
        self.had_turn = true;
        self.advance();
    }

    /// Plans again without deletions, so that new objects are still applied.
    fn wait(&mut self, turn: Timestamp) {
        let intent = match self.tasks.intent.clone() {
            Intent::Leave(namespace, departure) => Intent::Depart(namespace, departure),
            intent => intent,
        };
        self.tasks = tasks(&self.situation, intent, &self.found, Stale::Keep);
        (self.stage, self.turn) = (self.tasks.first, Some(turn));
    }

    /// The binding to write ahead, if it changed. Before an object is created or recreated, its entry is written
    /// without a UID. Before an object is deleted, `applied` of its entry is cleared, so that a later pass that needs
    /// the object checks whether it still exists.
    fn reservation(&self) -> Option<NamespaceClassBinding> {
        let stored = self.stored.as_ref().and_then(|b| b.status.as_ref()).map_or(&[][..], |s| &s.inventory);
        let is_recorded = |entry: &InventoryEntry| {
            let identity = entry.identity();
            stored.iter().any(|s| {
                s.is(&identity)
                    && s.on_delete == entry.on_delete
                    && (s.applied.is_empty() || !entry.applied.is_empty())
                    && (s.uid.is_empty() || !entry.uid.is_empty())
            })
        };
        let fields = self.stored.as_ref().and_then(|b| b.status.as_ref()).map_or(&[][..], |s| &s.fields);
        let grows = self.tasks.inventory.iter().any(|entry| !is_recorded(entry))
            || self.tasks.fields.entries.iter().any(|entry| entry.pending && !fields.contains(entry))
            || self.tasks.begins_exception(self.stored.as_ref().and_then(|b| b.status.as_ref()));
        match &self.tasks.intent {
            Intent::Converge(goal) => (grows || self.stored.is_none())
                .then(|| binding_status::reserved(&self.situation.observed, self.stored.as_deref(), goal, &self.tasks)),
            Intent::Leave(..) | Intent::Hold(..) | Intent::Depart(..) if grows => {
                self.stored.as_ref().map(|stored| binding_status::announced(stored, &self.tasks))
            }
            _ => None,
        }
    }

    /// The binding that says that a paced removal has begun. It is not written again for a removal that the API server keeps
    /// refusing.
    fn announcement(&self) -> Option<NamespaceClassBinding> {
        let stored = self.stored.as_ref().filter(|_| self.had_turn && self.tasks.removes_several())?;
        let refused = [Reason::DeleteFailed, Reason::Forbidden, Reason::KindUnreachable];
        let is_needless = self.tasks.has_begun(stored.status.as_ref()) || NamespaceSummary::of(stored).says(&refused);
        (!is_needless).then(|| binding_status::announced(stored, &self.tasks))
    }

    fn write_result(&self) -> Option<Step> {
        let goes = matches!(self.tasks.intent, Intent::Collect | Intent::Leave(..))
            && self.tasks.inventory.is_empty()
            && self.tasks.fields.entries.is_empty();
        match (&self.stored, goes && !self.tasks.failures.iter().any(|f| f.object.is_none())) {
            (Some(stored), true) => Some(Step::DeleteBinding(stored.clone())),
            (None, true) => None,
            _ => {
                let settled = binding_status::settled(
                    &self.situation.observed,
                    self.stored.as_deref(),
                    binding_status::End {
                        tasks: &self.tasks,
                        switching: self.is_protected && self.switch_failed(),
                        kept: &self.kept,
                        turn: self.turn,
                    },
                )?;
                match &self.stored {
                    Some(stored) if **stored == settled => None,
                    Some(stored) if binding_status::only_confirms(stored, &settled) => {
                        Some(Step::RecordSuccess(settled.into()))
                    }
                    _ => Some(Step::WriteBinding(settled.into())),
                }
            }
        }
    }

    fn advance(&mut self) {
        self.stage = match self.stage {
            Stage::Look => {
                self.tasks = tasks(&self.situation, self.tasks.intent.clone(), &self.found, Stale::Prune);
                self.continues = self.tasks.has_begun(self.situation.observed.status());
                Stage::Unmark
            }
            Stage::Unmark => Stage::Pace,
            Stage::Pace => {
                self.tasks.set_going(true);
                self.tasks.first
            }
            Stage::Reserve => self.resume.take().unwrap_or(Stage::Hold),
            Stage::Hold => Stage::Guard,
            Stage::Guard | Stage::Apply if self.applying().is_some() => {
                if let Some(task) = self.tasks.applies.pop_front() {
                    self.end_apply(&task);
                }
                return;
            }
            Stage::Guard => {
                self.keep_restrictions();
                self.tasks.set_going(true);
                Stage::Announce
            }
            Stage::Announce => {
                if self.tasks.prunes.iter().any(|task| task.rank() == Rank::Grant && task.deletes()) {
                    self.tasks.fields.postpone_guardrail();
                }
                Stage::Fields
            }
            Stage::Fields => {
                self.lacks_guardrails |= self.tasks.fields.lacks_metadata;
                self.has_deleted |= self.tasks.fields.has_removed();
                self.tasks.failures.append(&mut self.tasks.fields.failures);
                self.reads = self.quotas_before_access();
                Stage::Access
            }
            Stage::Access => {
                self.withhold_access();
                Stage::Apply
            }
            Stage::Apply => Stage::Prune,
            Stage::Prune => {
                if let Some(task) = self.tasks.prunes.pop_front() {
                    self.end_prune(&task);
                    return;
                }
                if self.tasks.fields.resume() {
                    // The stages in between have nothing left to do.
                    self.stage = Stage::Fields;
                    return;
                }
                if !self.has_deleted && !self.continues {
                    // Otherwise all namespaces could go at once when the API server accepts deletions again.
                    self.tasks.set_going(false);
                }
                self.reads = self.new_quotas();
                Stage::Quotas
            }
            Stage::Quotas => Stage::Mark,
            Stage::Mark => Stage::Free,
            Stage::Free => Stage::Settle,
            Stage::Settle | Stage::Over => Stage::Over,
            Stage::Aborted => Stage::Aborted,
        };
    }

    fn record_binding(&mut self, outcome: Outcome) {
        match outcome {
            Outcome::BindingWritten(binding) | Outcome::BindingDeferred(binding) => {
                self.stored = Some(binding);
                self.advance();
            }
            Outcome::Refused(refusal) => {
                // Without the write ahead, nothing else can be done.
                let message = format!("binding: {}", refusal.message);
                self.tasks.failures.push(Failure { object: None, reason: refusal.reason, message });
                self.requeue = Some(Requeue::Backoff);
                self.stage = Stage::Over;
            }
            _ => {
                self.stored = None;
                self.stage = Stage::Over;
            }
        }
        if self.stage == Stage::Over
            && self.requeue.is_none()
            && matches!(self.tasks.intent, Intent::Renew(_) | Intent::Rebuild(..) | Intent::Adopt(_))
            && self.tasks.failures.is_empty()
        {
            self.requeue = Some(Requeue::Now);
        }
    }

    /// The object that this stage applies next.
    fn applying(&self) -> Option<&ApplyTask> {
        self.tasks
            .applies
            .front()
            .filter(|task| self.stage == Stage::Apply || task.desired().rank() == Rank::Restriction)
    }
}

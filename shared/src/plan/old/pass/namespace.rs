//! The steps of a pass for our finalizer and for the label `nsclass.io/protected` on the namespace.

use super::Pass;
use crate::api::InventoryEntry;
use crate::config::NamespaceFinalizer;
use crate::plan::old::tasks::Stage;
use crate::plan::old::{Failure, Intent, NamespaceState, ObjectRef, Outcome, Step, look, protected};
use crate::reason::Reason;

impl Pass {
    pub(super) fn add_finalizer(&self) -> Option<Step> {
        let Intent::Converge(goal) = &self.tasks.intent else { return None };
        (self.needs_finalizer() && !goal.namespace.held)
            .then(|| Step::HoldNamespace { uid: goal.namespace.uid.clone() })
    }

    /// Our finalizer is only needed while the inventory has cluster-scoped objects (class.md C42).
    fn needs_finalizer(&self) -> bool {
        self.situation.observed.namespace_finalizer == NamespaceFinalizer::WhenOwed
            && self.tasks.inventory.iter().any(InventoryEntry::is_cluster_scoped)
    }

    pub(super) fn remove_finalizer(&self) -> Option<Step> {
        let namespace = match &self.tasks.intent {
            Intent::Converge(goal) => &goal.namespace,
            Intent::Terminate(namespace) | Intent::Leave(namespace, _) => namespace,
            _ => return None,
        };
        (namespace.held && !self.needs_finalizer()).then(|| Step::FreeNamespace { uid: namespace.uid.clone() })
    }

    pub(super) fn unmark(&self) -> Option<Step> {
        let is_unearned =
            self.is_protected && protected::is_unearned(&self.situation.observed, &self.tasks.intent, &self.found);
        is_unearned.then(|| self.set_protected(false))?
    }

    /// Marks the namespace when all guardrails exist, until it leaves its class (class.md C67).
    pub(super) fn mark_protected(&self) -> Option<Step> {
        let has_earned = if self.is_protected { !self.switch_failed() } else { !self.lacks_guardrails };
        match &self.tasks.intent {
            Intent::Converge(_) => self.set_protected(self.situation.observed.mark_protected && has_earned),
            Intent::Leave(..) => self.set_protected(false),
            _ => None,
        }
    }

    pub(super) fn switch_failed(&self) -> bool {
        self.lacks_guardrails && protected::is_switching(&self.situation.observed)
    }

    fn set_protected(&self, protected: bool) -> Option<Step> {
        let NamespaceState::Present(namespace) = &self.situation.observed.namespace else { return None };
        (self.is_protected != protected).then(|| Step::MarkProtected { uid: namespace.uid.clone(), protected })
    }

    /// The quotas of a namespace that is about to be marked.
    pub(super) fn new_quotas(&self) -> Vec<ObjectRef> {
        match &self.tasks.intent {
            Intent::Converge(goal)
                if !self.is_protected && !self.has_read_quotas && self.mark_protected().is_some() =>
            {
                protected::quotas(goal)
            }
            _ => Vec::new(),
        }
    }

    pub(super) fn record_quota(&mut self, outcome: Outcome) {
        let Some(quota) = self.reads.pop() else { return };
        let (reason, message) = match look::found(outcome) {
            Ok(Some(live)) if protected::is_enforced(&live) => return,
            Ok(_) => (Reason::Applying, "it has no status yet, so it limits nothing".to_owned()),
            Err(refusal) => (refusal.reason, refusal.message),
        };
        self.lacks_guardrails = true;
        self.tasks.failures.push(Failure::of(&quota.identity, reason, message));
    }

    /// Records the outcome of a change of the namespace itself. A failure does not end the pass: without the finalizer,
    /// objects are still deleted because of the binding, and everything is retried.
    pub(super) fn record_namespace(&mut self, outcome: Outcome) {
        let is_label = matches!(self.stage, Stage::Unmark | Stage::Mark);
        if let Outcome::Refused(refusal) = outcome {
            let what = if is_label { "namespace label nsclass.io/protected" } else { "namespace finalizer" };
            let message = format!("{what}: {}", refusal.message);
            self.tasks.failures.push(Failure { object: None, reason: refusal.reason, message });
        } else if is_label {
            self.is_protected = !self.is_protected;
        }
        self.advance();
    }
}

//! Holds the first grants of a namespace back until its guardrails work (class.md C79).

use super::Pass;
use crate::class::rank::Rank;
use crate::plan::old::{Failure, Intent, ObjectRef, protected};
use crate::reason::Reason;

impl Pass {
    /// Whether the pass would give the first access to a namespace that must be guarded before.
    fn gives_first_access(&self) -> bool {
        let is_grant = |group: &str, kind: &str| Rank::of(group, kind) == Rank::Grant;
        let inventory = self.situation.observed.status().map_or(&[][..], |status| &status.inventory);
        self.situation.guardrails_first
            && matches!(self.tasks.intent, Intent::Converge(_))
            && self.tasks.applies.iter().any(|task| task.desired().rank() == Rank::Grant)
            && !inventory.iter().any(|entry| is_grant(&entry.group, &entry.kind) && !entry.uid.is_empty())
    }

    /// The quotas that must have a status before that.
    pub(super) fn quotas_before_access(&mut self) -> Vec<ObjectRef> {
        self.has_read_quotas = self.gives_first_access() && !self.lacks_guardrails;
        match &self.tasks.intent {
            Intent::Converge(goal) if self.has_read_quotas => protected::quotas(goal),
            _ => Vec::new(),
        }
    }

    pub(super) fn withhold_access(&mut self) {
        if self.lacks_guardrails && self.gives_first_access() {
            self.tasks.applies.retain(|task| task.desired().rank() != Rank::Grant);
            let message = "roles and role bindings wait until the guardrails work".to_owned();
            self.tasks.failures.push(Failure { object: None, reason: Reason::Applying, message });
        }
    }
}

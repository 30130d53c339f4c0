//! Names of earlier releases, for programs that were written against them. The product does not use this file.

use nsclass_shared::plan::{Pass, Report};

use crate::state::{events::Events, removals::Removals};

impl Removals {
    /// See [`Self::reconciled`].
    pub fn pass_ended(&self, namespace: &str, pass: &Pass) -> Option<String> {
        self.reconciled(namespace, pass.progress())
    }
}

impl Events {
    /// See [`Self::record_reconcile`].
    pub fn record_pass(
        &self,
        namespace: &str,
        class: Option<(&str, Option<String>)>,
        pass: &Pass,
        report: &Report,
        reason_before: Option<&str>,
        depth: usize,
    ) {
        self.record_reconcile(namespace, class, pass.intent(), report, reason_before, depth);
    }
}

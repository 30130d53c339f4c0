//! Names of earlier releases, for programs that were written against them. The product does not use this file.
#![allow(deprecated, reason = "old names refer to each other")]

use std::collections::BTreeMap;

use nsclass_shared::{
    identity::ObjectIdentity,
    plan::{Pass, Refused},
    reconcile::namespace::Report,
};

use crate::state::{events::Events, removals::Removals, retry_state::RetryState};

impl RetryState {
    /// Whether a search is due. Resets it.
    #[deprecated(since = "0.9.0", note = "use `RetryState::needs_search`")]
    pub fn is_search_due(&self, namespace: &str) -> bool {
        let is_due = self.needs_search(namespace);
        self.note_search_complete(namespace);
        self.note_result_stored(namespace);
        is_due
    }

    /// Nothing, because every refusal is retried.
    #[deprecated(since = "0.4.0", note = "every refusal is retried; leave the call out")]
    pub fn refused(&self, _namespace: &str) -> BTreeMap<ObjectIdentity, Refused> {
        BTreeMap::new()
    }

    /// See [`Self::count_failures`].
    #[deprecated(since = "0.4.0", note = "use `RetryState::count_failures`")]
    pub fn ended(&self, namespace: &str, _refused: BTreeMap<ObjectIdentity, Refused>, retry: bool) -> u32 {
        self.count_failures(namespace, retry)
    }
}

impl Removals {
    /// See [`Self::reconciled`].
    #[deprecated(since = "0.4.0", note = "use `Removals::reconciled`")]
    pub fn pass_ended(&self, namespace: &str, pass: &Pass) -> Option<String> {
        self.reconciled(namespace, pass.progress())
    }
}

impl Events {
    /// See [`Self::record_reconcile`].
    #[deprecated(since = "0.4.0", note = "use `Events::record_reconcile`")]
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

//! What a pass has done so far.

use std::{collections::BTreeMap, sync::Arc};

use jiff::Timestamp;
use nsclass_shared::{
    api::Override,
    api::{BindingStatus, ExceptionState, NamespaceClassBinding},
    identity::ObjectIdentity,
    reason::Reason,
};

use crate::{
    catalog::Successor,
    inventory::fate::{Decision, Fate},
    namespace::{
        input::{intent::Intent, situation::Situation},
        record::Records,
        status::report::{Report, Requeue},
    },
};

/// What a pass has done. It is complete also if the pass ended early, because the pace must know whether a removal has
/// begun.
#[derive(Clone, Debug)]
pub struct Progress {
    pub(crate) intent: Intent,
    /// The last known binding on the server.
    pub(crate) binding: Option<Arc<NamespaceClassBinding>>,
    /// Its `requeue` is `Rest` unless the way in which the pass ended decides.
    pub(crate) report: Report,
    /// When it is the turn of the namespace, if it waits for that.
    pub(crate) turn: Option<Timestamp>,
    /// Whether the API server accepted a deletion, even if finalizers still keep the object.
    pub(crate) has_deleted: bool,
    /// The class that the objects of a deleted one wait for.
    pub(crate) successor: Option<Successor>,
    /// The grants that were released under `Orphan`, in words.
    pub(crate) left_behind: Vec<String>,
    /// What the first grants wait for, in words.
    pub(crate) awaited: Option<String>,
    pub(crate) decisions: BTreeMap<ObjectIdentity, Decision>,
    /// The exceptions whose time is over, and that were still active before the pass.
    expiring: Vec<String>,
    /// The overrides whose time is over, and that the objects still had before the pass.
    expiring_overrides: Vec<Override>,
    next_end: Option<Timestamp>,
    now: Timestamp,
    early_end: Option<EarlyEnd>,
}

/// Why a pass has not stored its result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum EarlyEnd {
    Aborted,
    BindingRefused,
}

fn is_active(binding: Option<&NamespaceClassBinding>, entry: &str) -> bool {
    let mut recorded =
        binding.and_then(|binding| binding.status.as_ref()).into_iter().flat_map(|status| &status.exceptions);
    recorded.any(|exception| exception.object == entry && exception.state == ExceptionState::Active)
}

fn overrides_in(binding: Option<&NamespaceClassBinding>) -> impl Iterator<Item = &Override> {
    binding.into_iter().flat_map(|binding| &binding.status).flat_map(|status| &status.overrides)
}

impl Progress {
    /// Before the first request.
    pub(crate) fn new(situation: &Situation) -> Self {
        let is_over = |it: &&Override| it.until.as_ref().is_some_and(|until| until.0 <= situation.observed.now);
        let was_active = |entry: &&String| is_active(situation.observed.binding.as_deref(), entry);
        Self {
            expiring: situation.exceptions.over.iter().filter(was_active).cloned().collect(),
            expiring_overrides: overrides_in(situation.observed.binding.as_deref()).filter(is_over).cloned().collect(),
            next_end: situation.exceptions.next_end().into_iter().chain(situation.next_end_of_override).min(),
            intent: situation.intent(),
            binding: situation.observed.binding.clone(),
            report: Report {
                failures: Vec::new(),
                notes: Vec::new(),
                lost: false,
                requeue: Requeue::Rest,
                created: Vec::new(),
                deleted: Vec::new(),
                kept_with_data: Vec::new(),
                repairs: Vec::new(),
                cleared: Vec::new(),
            },
            turn: None,
            has_deleted: false,
            successor: situation.awaited_successor().cloned(),
            left_behind: Vec::new(),
            awaited: None,
            now: situation.observed.now,
            early_end: None,
            decisions: BTreeMap::new(),
        }
    }

    /// The purpose of the pass.
    pub fn intent(&self) -> &Intent {
        &self.intent
    }

    /// The last binding that was observed, written or deferred.
    pub fn binding(&self) -> Option<&Arc<NamespaceClassBinding>> {
        self.binding.as_ref()
    }

    /// Whether the pass ran to its end. It is aborted if the observed state was outdated.
    pub fn has_ended(&self) -> bool {
        self.early_end != Some(EarlyEnd::Aborted)
    }

    /// Whether the binding has the result of the pass, or the pass had nothing to record.
    pub fn is_recorded(&self) -> bool {
        self.early_end.is_none()
    }

    /// Whether a large removal waits for the turn of the namespace.
    pub fn waits_for_turn(&self) -> bool {
        self.turn.is_some()
    }

    /// A sentence that names the grants which the pass has left behind under `Orphan`, with their subjects.
    pub fn grants_left_behind(&self) -> Option<String> {
        let grants = self.left_behind.join("; ");
        (!grants.is_empty()).then(|| format!("no longer managed, and still in effect: {grants}"))
    }

    /// The exceptions whose time is over, and whose end this pass has recorded.
    pub fn expired_exceptions(&self) -> impl Iterator<Item = &String> {
        self.expiring.iter().filter(|entry| !is_active(self.binding.as_deref(), entry))
    }

    /// The same for overrides.
    pub fn expired_overrides(&self) -> impl Iterator<Item = &Override> {
        self.expiring_overrides.iter().filter(|old| overrides_in(self.binding.as_deref()).all(|new| new != *old))
    }

    /// When the next exception or override ends, so that another pass is due. A plan does not look that far, so this is not in the report.
    pub fn next_end(&self) -> Option<Timestamp> {
        self.next_end.filter(|_| self.binding.is_some())
    }

    /// A sentence that says what the first grants wait for, if a failure makes them wait. It names only guardrails of
    /// the namespace.
    pub fn wait_for_first_grants(&self) -> Option<&str> {
        let has_failed = self.report.failures.iter().any(|failure| failure.reason != Reason::Applying);
        if has_failed { self.awaited.as_deref() } else { None }
    }

    /// The fates of the recorded objects that the class does not have, or that leave it.
    pub fn decisions(&self) -> &BTreeMap<ObjectIdentity, Decision> {
        &self.decisions
    }

    /// What has failed and changed, and when to reconcile again.
    pub fn report(&self) -> Report {
        let mut report = self.report.clone();
        if !self.is_recorded() {
            // These objects can have an edit that the binding lacks, so the next pass must look at them again.
            report.cleared.clear();
        }
        let is_retried =
            report.failures.iter().any(|failure| failure.reason.is_retried() || failure.reason == Reason::Applying);
        report.requeue = match &self.intent {
            _ if report.requeue != Requeue::Rest => report.requeue,
            Intent::LeaveLater(_, departure) => {
                let at = self.turn.unwrap_or(departure.gone.at.0);
                // A retry comes within a minute, and must not delay the removal. After its time, only a successor holds
                // that back.
                let left = at.duration_since(self.now).as_secs();
                if left <= 0 || (is_retried && left > 60) { Requeue::Backoff } else { Requeue::At(at) }
            }
            _ if is_retried => Requeue::Backoff,
            _ => self.turn.map_or(Requeue::Rest, Requeue::At),
        };
        // It is no problem that Kubernetes needs more time.
        report.failures.retain(|failure| failure.reason != Reason::Applying);
        report
    }

    /// Whether the pass deleted something, or the binding says that the next pass may.
    pub(crate) fn removal_has_begun(&self) -> bool {
        let status = self.binding.as_ref().and_then(|binding| binding.status.as_ref());
        self.has_deleted || status.is_some_and(BindingStatus::is_removing)
    }

    pub(crate) fn note_fates(&mut self, records: &Records) {
        for object in
            records.objects.iter().filter(|record| record.lifecycle.is_stale || record.lifecycle.fate() != Fate::Keep)
        {
            self.decisions.insert(object.identity.clone(), object.lifecycle.decision);
        }
    }

    /// A pass that only prepares the binding is followed by another at once.
    pub(crate) fn note_result_stored(&mut self) {
        let only_prepares = matches!(self.intent, Intent::Renew(_) | Intent::Rebuild(..) | Intent::TakeOverBinding(_));
        if only_prepares && self.report.failures.is_empty() {
            self.report.requeue = Requeue::Now;
        }
    }

    /// The next pass comes after a pause, because the watch that delivers the current state can be broken.
    pub(crate) fn abort(&mut self) {
        self.early_end = Some(EarlyEnd::Aborted);
        self.retry_later();
    }

    pub(crate) fn note_not_recorded(&mut self) {
        self.early_end = Some(EarlyEnd::BindingRefused);
        self.retry_later();
    }

    pub(crate) fn retry_later(&mut self) {
        self.report.requeue = Requeue::Backoff;
    }
}

//! Reports the state of the repository and its targets after each change.

use std::{collections::BTreeSet, sync::Arc};

use super::{Tip, Waiting, Worker};
use crate::{
    branch::target_state::{Reported, TargetState},
    change::{TargetKey, batch::Work},
    report::{RepositoryReport, State, StateReason, TargetReport, verdict},
    spec::WritebackReason,
};

impl Worker {
    /// Sends the reports that have changed.
    pub(super) fn send_reports(&mut self) {
        self.conflicts.set(self.targets.values().map(|entry| entry.agreed.conflicts.size()).sum());

        let reachable = match &self.fetch_error {
            Some(error) => verdict::failed(error),
            None => state(Some(true), WritebackReason::Reachable, "the repository was read successfully"),
        };
        let tip = if let Tip::At(commit) = &self.tip { Some(commit.clone()) } else { None };
        let report = Arc::new(RepositoryReport { reachable, tip });
        if self.reported.as_ref() != Some(&report) {
            self.reported = Some(report.clone());
            self.settings.reports.repository(&self.key, report);
        }

        let unbatched = self.targets_with_unbatched_edits();
        let reports: Vec<_> = self.targets.iter().map(|(key, entry)| (key.clone(), self.report(key, entry))).collect();
        for (key, report) in reports {
            // With pending changes, the report already says that they wait, or why they do.
            let has_waiting_edits = report.pending == 0 && unbatched.contains(&key);
            self.send_report(&key, Reported { report, has_waiting_edits });
        }
    }

    /// Adds to the last report of a target that edits wait, before a fetch or a push can take long (folders.md F80).
    pub(super) fn report_waiting_edits(&mut self) {
        let mut keys = self.targets_with_unbatched_edits();
        let batches = self.batches.iter().filter(|batch| matches!(batch.work, Work::Changes(_)));
        keys.extend(batches.map(|batch| batch.target.clone()));

        for key in keys {
            let Some(last) = self.targets.get(&key).and_then(|entry| entry.reported.as_ref()) else { continue };
            if last.report.pending == 0 && !last.has_waiting_edits {
                self.send_report(&key, Reported { report: last.report.clone(), has_waiting_edits: true });
            }
        }
    }

    /// The targets with changes that are in the open window, or wait for their author.
    fn targets_with_unbatched_edits(&self) -> BTreeSet<TargetKey> {
        let without_author = self.waiting.iter().filter_map(|waiting| match waiting {
            Waiting::Change(change, _) => Some(&change.target),
            Waiting::Resync(..) => None,
        });
        without_author.chain(self.window.target()).cloned().collect()
    }

    /// Sends the report of a target if it has changed.
    fn send_report(&mut self, key: &TargetKey, reported: Reported) {
        let Some(entry) = self.targets.get_mut(key) else { return };
        if entry.reported.as_ref() == Some(&reported) {
            return;
        }

        let mut report = reported.report.clone();
        if reported.has_waiting_edits {
            report.synced.message = with_waiting_edits(&report.synced, entry);
        }
        entry.reported = Some(reported);
        self.settings.reports.target(key, Arc::new(report));
    }

    fn report(&self, key: &TargetKey, entry: &TargetState) -> TargetReport {
        // A deletion in a batch of its own still counts as waiting.
        let batches =
            self.batches.iter().filter(|batch| batch.target == *key && !matches!(batch.work, Work::Deletions(_)));
        let queued: usize = batches.map(|batch| batch.len()).sum();
        let pending = queued + entry.agreed.deletion_times().count();
        TargetReport {
            generation: entry.spec.generation,
            repository_valid: entry.valid.clone(),
            synced: self.synced(entry, pending),
            revision: self.tip.commit().map(str::to_owned),
            last_push: entry.last_push.clone(),
            documents: entry.judged.as_ref().map_or(0, |judged| judged.folder.documents().len()),
            pending,
            refused: entry.refusals(),
        }
    }

    fn synced(&self, entry: &TargetState, pending: usize) -> State {
        if let Some(error) = self.fetch_error.as_ref().or(self.push_error.as_ref()) {
            return verdict::failed(error);
        }
        if let Some(error) = &entry.store_error {
            let message = format!("nothing is pushed, because the operator cannot read or save the state: {error}");
            return state(Some(false), WritebackReason::StateUnavailable, message);
        }
        if entry.writable().is_none() {
            let message = "nothing is written until RepositoryValid is True; then all missed changes are written";
            return state(Some(false), WritebackReason::FolderNotValid, message);
        }

        if pending > 0 || entry.needed_resync.is_some() {
            return state(None, WritebackReason::Pending, "changes are waiting to be pushed");
        }

        if let Some(mut message) = entry.agreed.conflict_message() {
            if !entry.refused.is_empty() {
                message = format!("{message}. {}", entry.refusals().sentence());
            }
            return state(Some(false), WritebackReason::Conflict, message);
        }
        if !entry.refused.is_empty() {
            return state(Some(false), WritebackReason::ObjectsRefused, entry.refusals().sentence());
        }
        if let Some(message) = entry.unbuilt_message() {
            return state(Some(false), WritebackReason::NotBuilt, message);
        }

        let is_listed = entry.watched.as_ref().is_none_or(|watched| watched.is_subset(&entry.agreed.listed));
        if !is_listed || !entry.agreed.missing.is_empty() {
            return state(
                None,
                WritebackReason::Incomplete,
                "some kinds are not compared with the folder yet; see the condition Streaming",
            );
        }

        state(Some(true), WritebackReason::Pushed, format!("all changes are pushed; {}", entry.coverage()))
    }
}

/// The message of a state while edits wait for their commit. It does not count them, because each new message costs a
/// write of the status.
fn with_waiting_edits(synced: &State, entry: &TargetState) -> String {
    if synced.reason == StateReason::Writeback(WritebackReason::Pushed) {
        format!("edits are waiting for their commit; {}", entry.coverage())
    } else {
        format!("{}. New edits are waiting for their commit", synced.message)
    }
}

fn state(status: Option<bool>, reason: WritebackReason, message: impl Into<String>) -> State {
    State { status, reason: StateReason::Writeback(reason), message: message.into() }
}

//! After which refusal a [`Write`] sends its apply again. Each kind of refusal leads to one more try at most.

use kube::core::Status;
use nsclass_shared::reason::Reason;
use serde_json::Value;

use super::{
    Write, calico, custom,
    transfer::{Forced, ends_rolling_updates},
};
use crate::request::{Outcome, Purpose};

/// Why a refused apply is tried again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Retry {
    /// Calico refuses the precondition of a creation.
    Precondition,
    /// The manifest may be invalid only together with a field of the live object.
    Invalid,
    /// Another manager holds a field that the edit changes.
    Conflict,
    /// An entry of `managedFields` has another version of the kind. Ours is moved first, and then all.
    Version(Forced),
}

impl Write<'_> {
    /// The outcome of the write, or `None` if it is tried again. `error` is the API server's response to a refused apply.
    pub(super) fn after_apply(&mut self, mut outcome: Outcome, error: Option<&Status>) -> Option<Outcome> {
        if outcome == Outcome::PreconditionFailed && !self.was_read && self.required_version().is_some() {
            self.needs_object = true;
            return None;
        }

        if let Outcome::Applied { left_out, .. } = &mut outcome {
            *left_out = self.transfer.left_out();
        }
        let Outcome::Refused(refusal) = &mut outcome else { return Some(outcome) };
        if error.is_some_and(custom::is_about_a_version) {
            // Waiting does not help, although the code is 500.
            refusal.reason = Reason::InvalidManifest;
        }
        if refusal.reason == Reason::InvalidManifest
            && let Some(warning) = self.warning()
        {
            refusal.message = format!("{}; {warning}", refusal.message);
        }

        let retry = self.retry_after(refusal.reason, error).filter(|retry| !self.retries.contains(retry));
        let Some(retry) = retry else { return Some(outcome) };
        self.retries.push(retry);
        if retry != Retry::Precondition {
            self.needs_object = true;
            self.refused = Some(outcome);
        }
        None
    }

    fn retry_after(&self, reason: Reason, error: Option<&Status>) -> Option<Retry> {
        if self.is_creation() {
            return error
                .is_some_and(|error| calico::refuses_version(self.object, error))
                .then_some(Retry::Precondition);
        }
        if error.is_some_and(custom::is_about_a_version) {
            return Some(Retry::Version(if self.forced_entries().is_none() { Forced::Ours } else { Forced::All }));
        }

        let can_empty_a_list = || custom::is_custom(self.object) && custom::has_empty_list(self.manifest);
        match (reason, self.cause.purpose) {
            (Reason::InvalidManifest, Purpose::Repair(_)) => Some(Retry::Invalid),
            (Reason::InvalidManifest, Purpose::Converge) if !self.was_read => {
                (ends_rolling_updates(self.manifest) || can_empty_a_list()).then_some(Retry::Invalid)
            }
            (Reason::ApplyConflict, Purpose::Converge) if !self.was_read || self.ignores() => Some(Retry::Conflict),
            _ => None,
        }
    }

    /// The entries that get the version of the item, after a request has failed for the version of an entry.
    pub(super) fn forced_entries(&self) -> Option<Forced> {
        [Forced::All, Forced::Ours].into_iter().find(|forced| self.retries.contains(&Retry::Version(*forced)))
    }

    /// Moves our entry to the version of `live`, or else all entries. Returns false if that has been tried.
    pub(super) fn move_more_entries(&mut self, live: &Value) -> bool {
        for forced in [Forced::Ours, Forced::All] {
            if self.retries.contains(&Retry::Version(forced)) {
                continue;
            }
            self.retries.push(Retry::Version(forced));
            let has_moved = self.transfer.move_to_version_of(live, forced);
            if has_moved {
                return true;
            }
        }
        false
    }
}

//! Builds the requests that give an object the content of its manifest (class.md C31, C148, C149).
//!
//! A [`Write`] says whether the object must be read first, which patches come before the apply, what the apply contains,
//! and what follows a refusal. It does no I/O. The controller sends its requests, and the plan sends them as dry runs:
//!
//! ```text
//! loop {
//!     if write.needs_object() { write.prepare(read()) }
//!     while let Some(patch) = write.next_patch() { send(patch), or else write.after_refused_patch(…) }
//!     if let Some(outcome) = write.after_apply(send(write.apply())) { return outcome }
//! }
//! ```
//!
//! | file | its rule |
//! | --- | --- |
//! | `transfer.rs` | which fields move between the entries of `managedFields`, so that the apply removes or keeps them |
//! | `correction.rs` | how an object is compared with its manifest, or made equal to it |
//! | `pull_secrets.rs` | the image pull secrets of others stay in a `ServiceAccount` |
//! | `pod_account.rs` | a workload loses the account that its item has dropped |
//! | `calico.rs` | where the API server of Calico differs |

mod calico;
mod correction;
mod pod_account;
pub(super) mod pull_secrets;
pub(super) mod transfer;

use kube::core::{
    Status,
    params::{Patch, PatchParams, ValidationDirective},
};
use serde_json::{
    Value, json,
    value::{RawValue, to_raw_value},
};

use super::pass::{
    cluster::{Cause, Purpose},
    step::{Outcome, Precondition, Refusal},
};
use crate::{api_error::Action, identity::ObjectIdentity, json::ApplyBody, names::FIELD_MANAGER, reason::Reason};
use pull_secrets::has_pull_secrets;
use transfer::{Transfer, ends_rolling_updates, our_fields};

/// The parameters and the body of a PATCH.
type Request = (PatchParams, Patch<Box<RawValue>>);

/// The creation or update of one object by a server-side apply, with the requests that the apply depends on.
#[derive(Debug)]
pub struct Write<'a> {
    object: &'a ObjectIdentity,
    manifest: &'a Value,
    precondition: &'a Precondition,
    force: bool,
    purpose: Purpose<'a>,
    /// Why the object must be read before the next request.
    read: Option<Read>,
    was_read: bool,
    /// What is applied, without the precondition.
    body: Value,
    /// Calico has refused the precondition of a creation.
    omits_precondition: bool,
    transfer: Transfer,
    /// The patch that is still to be sent before the apply.
    patch: Option<Value>,
    /// Whether a refused apply has been prepared again.
    was_retried: bool,
}

#[derive(Debug)]
enum Read {
    /// The apply depends on the live object.
    First,
    /// The apply was refused with this outcome, and a field of the live object can be the cause.
    AfterRefusal(Outcome),
}

impl<'a> Write<'a> {
    /// The write for a [`Step::Apply`](super::Step::Apply). `may_be_shared` is false only if it is known that no other
    /// manager holds a field of ours.
    pub fn new(
        object: &'a ObjectIdentity,
        manifest: &'a Value,
        precondition: &'a Precondition,
        force: bool,
        cause: Cause<'a>,
        may_be_shared: bool,
    ) -> Self {
        let is_update = *precondition != Precondition::Absent;
        let is_edit = cause.purpose == Purpose::Converge;
        let depends_on_live =
            has_pull_secrets(object) || pod_account::can_stay(object, manifest) || (is_edit && may_be_shared);

        Self {
            object,
            manifest,
            precondition,
            force,
            purpose: cause.purpose,
            read: (is_update && depends_on_live).then_some(Read::First),
            was_read: false,
            body: with_entries_of_others(object, manifest, &Value::Null),
            omits_precondition: false,
            transfer: Transfer::default(),
            patch: None,
            was_retried: false,
        }
    }

    /// Whether [`Self::prepare`] comes before the next request.
    pub fn needs_object(&self) -> bool {
        self.read.is_some()
    }

    /// Builds the next requests from the whole live object, with its `managedFields`.
    ///
    /// # Errors
    /// The outcome of the write, if there is nothing more to send.
    pub fn prepare(&mut self, live: &Value) -> Result<(), Outcome> {
        if !matches!(self.precondition, Precondition::Uid(uid) if live["metadata"]["uid"] == **uid) {
            return Err(Outcome::PreconditionFailed);
        }
        let read = self.read.take();
        self.was_read = true;

        self.body = with_entries_of_others(self.object, self.manifest, live);
        pod_account::replace_old(self.object, &mut self.body, live, &our_fields(live));

        self.transfer = match (self.purpose, &read) {
            (Purpose::Converge, _) => Transfer::for_edit(live, &self.body),
            (Purpose::Repair(_), Some(Read::AfterRefusal(_))) => Transfer::for_repair(live, &self.body),
            // An adoption removes nothing, and a repair begins with the apply alone.
            _ => Transfer::default(),
        };
        self.patch = self.transfer.patch().cloned();

        match read {
            Some(Read::AfterRefusal(outcome)) if self.patch.is_none() => Err(outcome),
            _ => Ok(()),
        }
    }

    /// The next request that comes before the apply.
    pub fn next_patch(&mut self) -> Option<Request> {
        let patch = self.patch.take()?;
        let params = PatchParams { field_manager: Some(FIELD_MANAGER.into()), ..PatchParams::default() };
        Some((params, Patch::Merge(encoded(&patch))))
    }

    /// Takes note that the request of [`Self::next_patch`] has failed.
    ///
    /// # Errors
    /// The outcome of the write, if it cannot go on.
    pub fn after_refused_patch(&mut self, outcome: Outcome) -> Result<(), Outcome> {
        // Admission can refuse the old content, which the edit corrects. So the edit must not wait for this.
        if matches!(
            outcome,
            Outcome::Refused(Refusal { reason: Reason::AdmissionDenied | Reason::InvalidManifest, .. })
        ) {
            self.transfer.give_up();
            return Ok(());
        }
        Err(outcome)
    }

    /// Whether the apply creates or updates.
    pub fn action(&self) -> Action {
        if *self.precondition == Precondition::Absent { Action::Create } else { Action::Update }
    }

    /// The apply.
    pub fn apply(&self) -> Request {
        let mut body = self.body.clone();
        match self.precondition {
            _ if self.omits_precondition => {}
            // An apply with an outdated resourceVersion can only create. If the object exists, even a forced apply
            // conflicts.
            Precondition::Absent => body["metadata"]["resourceVersion"] = json!("1"),
            Precondition::Uid(uid) => body["metadata"]["uid"] = json!(uid),
        }
        (params(self.force), Patch::Apply(encoded(&body)))
    }

    /// The outcome of the write, or `None` if it is tried again. `error` is the API server's response to a refused apply.
    pub fn after_apply(&mut self, mut outcome: Outcome, error: Option<&Status>) -> Option<Outcome> {
        if !self.omits_precondition && error.is_some_and(|error| calico::refuses_version(self.object, error)) {
            self.omits_precondition = true;
            return None;
        }

        let Outcome::Refused(Refusal { reason: Reason::InvalidManifest, message }) = &mut outcome else {
            return Some(outcome);
        };
        if let Some(warning) = self.warning() {
            *message = format!("{message}; {warning}");
        }

        // The manifest may be invalid only together with a field of the live object.
        let live_can_be_the_cause = match self.purpose {
            Purpose::Repair(_) => true,
            Purpose::Converge => !self.was_read && ends_rolling_updates(self.manifest),
            _ => false,
        };
        if self.was_retried || self.action() == Action::Create || !live_can_be_the_cause {
            return Some(outcome);
        }
        self.was_retried = true;
        self.read = Some(Read::AfterRefusal(outcome));
        None
    }

    /// Names the fields that do not follow the edit, with their managers.
    pub fn warning(&self) -> Option<String> {
        self.transfer.warning()
    }

    /// Whether the edit drops a field that a dry run of the apply alone would keep.
    pub fn hides_a_removal(&self) -> bool {
        self.transfer.moves_dropped_fields()
    }
}

/// The manifest with the entries that others have in a list which an apply replaces whole. `live` can be null.
fn with_entries_of_others(object: &ObjectIdentity, manifest: &Value, live: &Value) -> Value {
    if has_pull_secrets(object) { pull_secrets::merged(manifest, live, &our_fields(live)) } else { manifest.clone() }
}

fn params(force: bool) -> PatchParams {
    PatchParams {
        field_manager: Some(FIELD_MANAGER.into()),
        force,
        // Validation would only add warnings, which are not used, and the API server would parse the body twice for
        // them. Unknown fields fail an apply anyway (in custom resources they are pruned), and a parsed manifest has
        // no duplicate fields.
        field_validation: Some(ValidationDirective::Ignore),
        ..PatchParams::default()
    }
}

fn encoded(body: &Value) -> Box<RawValue> {
    // invariant: a value can always be written as JSON.
    to_raw_value(&ApplyBody(body)).unwrap_or_default()
}

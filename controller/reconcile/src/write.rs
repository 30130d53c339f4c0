//! Builds the requests that give an object the content of its manifest (class.md C31, C34, C148, C149).
//!
//! A [`Write`] says whether the object must be read first, which patches come before the apply, what the apply contains,
//! and what follows a refusal. It does no I/O: [`Write::send`] passes its requests to a [`Server`]. The controller sends
//! them to the API server, and the plan sends them as dry runs.
//!
//! An apply alone removes a field that the class has dropped, unless another manager holds it too. `transfer/dropped.rs`
//! decides whether such a field is first taken out of that manager's entry of `managedFields`. A label or annotation of
//! the namespace is no field of a manifest: it goes by `namespace/record/rules.rs`.
//!
//! | file | its rule |
//! | --- | --- |
//! | `send.rs` | the order of the requests |
//! | `retry.rs` | after which refusal the apply is sent again |
//! | `transfer.rs` | which fields move between the entries of `managedFields`, so that the apply removes or keeps them |
//! | `correction.rs` | how an object is compared with its manifest, or made equal to it |
//! | `dry_run.rs` | what the plan sends in place of two writes, and which values of others a write overwrites |
//! | `recreation.rs` | what is tried before an object is deleted to be created again |
//! | `pull_secrets.rs` | the image pull secrets of others stay in a `ServiceAccount` |
//! | `pod_account.rs` | a workload loses the account that its item has dropped |
//! | `headless.rs` | a Service cannot lose `clusterIP: None` |
//! | `custom.rs` | when a custom resource needs a patch: for an emptied map, or for entries in another version |
//! | `calico.rs` | where the API server of Calico differs |

mod calico;
mod correction;
mod custom;
mod dry_run;
mod headless;
mod pod_account;
pub(crate) mod pull_secrets;
pub(crate) mod recreation;
mod retry;
mod send;
pub mod transfer;

use kube::core::{
    ObjectMeta,
    params::{Patch, PatchParams, ValidationDirective},
};
use nsclass_shared::{
    api::Drift,
    identity::{ObjectIdentity, rank::Rank},
    json::ApplyBody,
    names::{FIELD_MANAGER, RENDERED_ANNOTATION},
    reason::{FILLED_FIRST, Reason},
};
use serde_json::{
    Value, json,
    value::{RawValue, to_raw_value},
};

use super::live::data;
use crate::{
    live::{fields, marks},
    object::Refusal,
    request::{Cause, Outcome, Precondition, Purpose, api_error::Action},
};
use pull_secrets::has_pull_secrets;
use retry::Retry;
pub use send::{Answer, Server};
use transfer::{Transfer, our_fields, sets_replicas};

/// The most keys in a message.
const MAX_KEYS: usize = 3;

/// The parameters and the body of a PATCH.
pub type Request = (PatchParams, Patch<Box<RawValue>>);

/// The creation or update of one object by a server-side apply, with the requests that the apply depends on.
#[derive(Debug)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub struct Write<'a> {
    object: &'a ObjectIdentity,
    manifest: &'a Value,
    precondition: &'a Precondition,
    force: bool,
    cause: Cause<'a>,
    needs_object: bool,
    was_read: bool,
    /// The resourceVersion that the apply was built for, if it is known and no patch changes it.
    version: Option<String>,
    /// What is applied, without the precondition.
    body: Value,
    /// The `managedFields` of the object when it was read.
    entries_before: Value,
    transfer: Transfer,
    /// The dry run that must pass before `patch` is sent.
    trial: Option<Value>,
    /// The patch that is still to be sent before the apply.
    patch: Option<Value>,
    /// The refusals that have led to another try.
    retries: Vec<Retry>,
    /// The outcome of the last apply. It stands if the live object shows nothing else to try.
    refused: Option<Outcome>,
}

impl<'a> Write<'a> {
    /// The write for a [`Step::Apply`](crate::request::Step::Apply).
    pub fn new(
        object: &'a ObjectIdentity,
        manifest: &'a Value,
        precondition: &'a Precondition,
        force: bool,
        cause: Cause<'a>,
    ) -> Self {
        let write = Self {
            object,
            manifest,
            precondition,
            force,
            cause,
            needs_object: false,
            was_read: false,
            version: None,
            body: body(object, manifest, &Value::Null),
            entries_before: Value::Null,
            transfer: Transfer::default(),
            trial: None,
            patch: None,
            retries: Vec::new(),
            refused: None,
        };
        write.with_other_managers(None, true, true)
    }

    /// Saves the read before an edit, if the caller knows a `version` of the object: whether other managers may have
    /// written it apart from its status, and whether they may hold a field that we hold too.
    #[must_use]
    pub fn with_other_managers(mut self, version: Option<String>, may_have_written: bool, may_share: bool) -> Self {
        self.version = version;
        let others_matter = if self.force {
            let may_have_set_first = self.cause.spares_others && (may_have_written || sets_replicas(self.manifest));
            may_share || may_have_set_first || (may_have_written && self.cause.previous.is_some())
        } else {
            may_have_written || sets_replicas(self.manifest)
        };
        let can_empty_a_map = || custom::is_custom(self.object) && custom::has_empty_map(self.manifest);
        let can_stay_headless = headless::wants_an_address(self.object, self.manifest);
        self.needs_object = !self.is_creation()
            && (has_pull_secrets(self.object)
                || pod_account::can_stay(self.object, self.manifest)
                || (self.is_edit() && (others_matter || can_empty_a_map() || can_stay_headless)));
        self
    }

    /// Whether [`Self::prepare`] comes before the next request.
    fn needs_object(&self) -> bool {
        self.needs_object
    }

    /// An apply gives all fields of an object without `managedFields` to the manager `before-first-apply`. An edit that
    /// does not force would then conflict even in our marks. This dry run of an empty apply returns that entry beforehand.
    fn ask_for_entries(&self, live: &Value) -> Option<Request> {
        let metadata = &live["metadata"];
        if self.force || !self.is_edit() || !metadata["managedFields"].is_null() {
            return None;
        }
        let metadata = json!({ "name": self.object.name, "uid": metadata.get("uid")? });
        let empty =
            json!({ "apiVersion": self.manifest["apiVersion"], "kind": self.manifest["kind"], "metadata": metadata });
        Some((params(false).dry_run(), Patch::Apply(encoded(&empty))))
    }

    /// Builds the next requests from the whole live object, with its `managedFields`.
    /// The error is the outcome of the write, if there is nothing more to send.
    fn prepare(&mut self, live: &Value) -> Result<(), Outcome> {
        if !matches!(self.precondition, Precondition::Uid(uid) if live["metadata"]["uid"] == **uid) {
            return Err(Outcome::PreconditionFailed);
        }
        if self.is_edit()
            && headless::wants_an_address(self.object, self.manifest)
            && let Some(refusal) = headless::refusal(live, &our_fields(live))
        {
            return Err(Outcome::Refused(refusal));
        }
        if self.cause.spares_others {
            self.ensure_others_are_spared(live)?;
        }
        self.needs_object = false;
        self.was_read = true;
        self.entries_before = live["metadata"]["managedFields"].clone();

        let mut body = body(self.object, self.manifest, live);
        pod_account::replace_old(self.object, &mut body, live, &our_fields(live));
        self.transfer = self.choose_transfer(live, &mut body);
        if let Some(forced) = self.forced_entries() {
            let has_moved = self.transfer.move_to_version_of(live, forced);
            if !has_moved && self.transfer.patch().is_none() {
                self.move_more_entries(live);
            }
        }
        // Half an edit can allow more than the old and the new item, so the rest must be known to follow.
        if self.is_edit() && custom::is_custom(self.object) && (self.force || self.transfer.ends_all_conflicts()) {
            let is_half_an_edit = self.transfer.empty_maps(live, &body);
            self.trial = is_half_an_edit.then(|| self.transfer.whole_edit(live, &body));
        }

        self.patch = self.transfer.patch().cloned();
        self.version = match self.patch {
            None => live["metadata"]["resourceVersion"].as_str().map(str::to_owned),
            Some(_) => None,
        };

        let is_same_again = self.patch.is_none() && body == self.body;
        self.body = body;
        match self.refused.take() {
            Some(outcome) if is_same_again => Err(outcome),
            _ => Ok(()),
        }
    }

    /// Which fields must move between the entries of `managedFields`. `body` loses the values that are left to others.
    fn choose_transfer(&self, live: &Value, body: &mut Value) -> Transfer {
        match self.cause.purpose {
            Purpose::Converge if self.force => {
                // Without repairs, a changed value is a team's.
                let previous = self.previous_of(live).filter(|previous| marks::is_repaired(previous));
                Transfer::for_edit(live, body, previous)
            }
            Purpose::Converge => {
                let after_conflict = self.retries.contains(&Retry::Conflict);
                Transfer::for_edit_beside_others(live, body, self.ignores(), after_conflict)
            }
            Purpose::Repair(_) if self.retries.contains(&Retry::Invalid) => Transfer::for_repair(live, body),
            // An adoption removes nothing, and a repair begins with the apply alone.
            _ => Transfer::default(),
        }
    }

    /// Refuses an edit that would overwrite a value which a team has set first. An adoption begins again if the object has
    /// changed since it was compared.
    fn ensure_others_are_spared(&self, live: &Value) -> Result<(), Outcome> {
        if !self.is_edit() {
            let has_changed = self.version.as_ref().is_some_and(|seen| live["metadata"]["resourceVersion"] != **seen);
            return if has_changed { Err(Outcome::PreconditionFailed) } else { Ok(()) };
        }

        let previous = self.previous_of(live);
        let set_first = if data::has_keys(self.object) {
            let keys = data::filled_first(live, self.manifest, previous, &our_fields(live));
            keys.map(|keys| fields::paths(&keys, MAX_KEYS))
        } else {
            transfer::set_first_by_others(live, &pull_secrets::without_list(self.object, self.manifest), previous)
        };
        let Some(set_first) = set_first else { return Ok(()) };
        let message = format!("{FILLED_FIRST} {set_first}");
        Err(Outcome::Refused(Refusal { reason: Reason::ApplyConflict, message }))
    }

    /// The next request that comes before the apply.
    fn next_patch(&mut self) -> Option<Request> {
        if let Some(whole_edit) = self.trial.take() {
            return Some(trial(&whole_edit));
        }
        let patch = self.patch.take()?;
        let params = PatchParams { field_manager: Some(FIELD_MANAGER.into()), ..PatchParams::default() };
        Some((params, Patch::Merge(encoded(&patch))))
    }

    /// Takes note of the metadata that the request of [`Self::next_patch`] has returned.
    ///
    /// If the API server cannot convert the object for one entry, it ignores the new entries or erases all, and reports
    /// success. The patch is then sent again, with more entries in the version of the item.
    fn after_patch(&mut self, metadata: &ObjectMeta) {
        let entries = json!(metadata.managed_fields);
        let is_lost = entries[0].is_null() || entries == self.entries_before;
        let was_trial = self.patch.is_some();
        if is_lost && !was_trial {
            let patched = json!({ "apiVersion": self.manifest["apiVersion"], "metadata": metadata });
            let has_moved = self.move_more_entries(&patched);
            if has_moved {
                self.patch = self.transfer.patch().cloned();
            }
        }
    }

    /// Takes note that the request of [`Self::next_patch`] has failed.
    /// The error is the outcome of the write, if it cannot go on.
    fn after_refused_patch(&mut self, outcome: Outcome) -> Result<(), Outcome> {
        // Admission can refuse the old content, which the edit corrects. So the edit goes on, unless a team would lose
        // something.
        let is_about_content = matches!(
            outcome,
            Outcome::Refused(Refusal { reason: Reason::AdmissionDenied | Reason::InvalidManifest, .. })
        );
        if !is_about_content || self.transfer.protects() {
            return Err(outcome);
        }
        self.transfer.give_up();
        Ok(())
    }

    /// Whether the apply creates the object. Otherwise it updates.
    pub fn is_creation(&self) -> bool {
        *self.precondition == Precondition::Absent
    }

    /// The kind of the apply, by which its error response is read.
    pub fn action(&self) -> Action {
        if self.is_creation() { Action::Create } else { Action::Update }
    }

    /// What the apply asks for. It lacks the values of the manifest that are left to others.
    pub fn sent(&self) -> &Value {
        &self.body
    }

    /// The apply.
    pub fn apply(&self) -> Request {
        let mut body = self.body.clone();
        match self.precondition {
            _ if self.retries.contains(&Retry::Precondition) => {}
            // An apply with an outdated resourceVersion can only create. If the object exists, even a forced apply
            // conflicts.
            Precondition::Absent => body["metadata"]["resourceVersion"] = json!("1"),
            Precondition::Uid(uid) => body["metadata"]["uid"] = json!(uid),
        }
        if let Some(version) = self.required_version() {
            body["metadata"]["resourceVersion"] = json!(version);
        }
        (params(self.force), Patch::Apply(encoded(&body)))
    }

    /// Names the fields that do not follow the edit, with their managers.
    pub fn warning(&self) -> Option<String> {
        self.transfer.warning()
    }

    /// Only a precondition protects a value that a team has just set, if that causes no conflict: because the apply is
    /// forced, or because the team has applied `stringData`.
    fn required_version(&self) -> Option<&str> {
        let misses_string_data = self.is_edit() && !self.force && self.object.group_kind().is("", "Secret");
        let is_unprotected = misses_string_data || (self.cause.spares_others && !self.is_creation());
        if is_unprotected { self.version.as_deref() } else { None }
    }

    /// The manifest that the object has according to its own mark, if that is the previous one or already the new one.
    fn previous_of(&self, live: &Value) -> Option<&Value> {
        let mark = |object: &Value| object["metadata"]["annotations"][RENDERED_ANNOTATION].clone();
        self.cause.previous.into_iter().chain([self.manifest]).find(|manifest| mark(manifest) == mark(live))
    }

    fn is_edit(&self) -> bool {
        !self.is_creation() && self.cause.purpose == Purpose::Converge
    }

    fn ignores(&self) -> bool {
        self.cause.drift == Some(Drift::Ignore)
    }
}

/// What is applied for a manifest. `live` can be null.
fn body(object: &ObjectIdentity, manifest: &Value, live: &Value) -> Value {
    let mut body = with_entries_of_others(object, manifest, live);

    // An apply without the list would leave it to a manager that has changed it, with the access that the class has
    // dropped. Kubernetes itself fills the rules of an aggregated role.
    if Rank::of(&object.group, &object.kind) == Rank::Grant && body["aggregationRule"].is_null() {
        let list = if object.kind.ends_with("Binding") { "subjects" } else { "rules" };
        if body[list].is_null() {
            body[list] = json!([]);
        }
    }
    body
}

/// The manifest with the entries that others have in a list which an apply replaces whole. `live` can be null.
fn with_entries_of_others(object: &ObjectIdentity, manifest: &Value, live: &Value) -> Value {
    if has_pull_secrets(object) {
        pull_secrets::with_pull_secrets(manifest, live, &our_fields(live))
    } else {
        manifest.clone()
    }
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

/// The dry run of a merge patch. Like an apply, it fails for an unknown field.
fn trial(patch: &Value) -> Request {
    let params = PatchParams { dry_run: true, field_validation: Some(ValidationDirective::Strict), ..params(false) };
    (params, Patch::Merge(encoded(patch)))
}

fn encoded(body: &Value) -> Box<RawValue> {
    // invariant: a value can always be written as JSON.
    to_raw_value(&ApplyBody(body)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The edit of a Secret under `Ignore`, whose version 7 the controller has seen without other managers.
    fn edit_secret(check: impl FnOnce(Write<'_>)) {
        let secret = ObjectIdentity { group: String::new(), kind: "Secret".into(), namespace: None, name: "db".into() };
        let manifest = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": {}, "data": { "password": "YQ==" } });
        let precondition = Precondition::Uid("u".into());
        let cause = Cause { drift: Some(Drift::Ignore), ..Cause::default() };
        let write = Write::new(&secret, &manifest, &precondition, false, cause);
        check(write.with_other_managers(Some("7".into()), false, false));
    }

    #[test]
    fn c34_the_edit_of_a_secret_that_was_not_read_requires_the_version_that_was_seen() {
        edit_secret(|write| {
            assert!(!write.needs_object());

            let (_, Patch::Apply(body)) = write.apply() else { panic!("not an apply") };

            let body: Value = serde_json::from_str(body.get()).unwrap();
            assert_eq!(body["metadata"]["resourceVersion"], "7");
        });
    }

    #[test]
    fn c34_a_secret_that_has_changed_since_it_was_seen_is_read_before_the_edit_is_sent_again() {
        edit_secret(|mut write| {
            let outcome = write.after_apply(Outcome::PreconditionFailed, None);

            assert_eq!(outcome, None);
            assert!(write.needs_object());
        });
    }
}

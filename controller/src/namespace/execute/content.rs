//! Compares the content of an object with its manifest, and writes the manifest (class.md C34).
//!
//! `managedFields` show who changed what, but any client that can write the object can forge them. So the **content**,
//! which is the object without its metadata and status, decides: the object is correct if writing the manifest again
//! would not change it. A dry run on the live object answers this question, including all defaulting and admission.
//! Correct contents are cached, also for other namespaces, so that checking an unchanged object takes one read.
//!
//! In this module, `owner` is the namespace for which the object is managed. If `exact` is set, fields that others
//! added count as a difference. If `marks` is set, the operator's own labels and annotations are compared too.

use http::Request as HttpRequest;
use kube::{
    ResourceExt,
    api::{ApiResource, PatchParams, Request},
    core::request::Error as RequestError,
};
use nsclass_reconcile::{
    live::{
        adoption,
        altered::{admission_changed, altered, lacking, opened},
        content::content,
        fields::{changed_by, merge_patch},
    },
    object::{ObjectRef, Refusal},
    request::{Inspected, Outcome, api_error::Action},
    write::Write,
};
use nsclass_runtime::Scoped;
use nsclass_shared::{identity::rank::Rank, reason::Reason};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::write_log::WriteLog;
use crate::{
    api::{api_errors, requests, seen::Seen},
    state::{context::Context, ranges},
};

/// Reads the object and compares it with its manifest.
pub(super) async fn inspect(
    context: &Context,
    owner: &str,
    object: &ObjectRef,
    manifest: &Value,
    exact: bool,
    marks: bool,
) -> Outcome {
    let stored = match read(context, owner, object).await {
        Ok(stored) => stored,
        Err(outcome) => return outcome,
    };

    let difference = match correcting_patch(context, object, &stored, manifest, exact).await {
        Ok(patch) => {
            // If a write would change nothing but the object differs from its manifest, admission causes the
            // difference.
            if patch.is_none()
                && let Some(refusal) = changed_by_admission(object, manifest, &stored.content, &stored.seen)
            {
                return Outcome::Refused(refusal);
            }
            Ok(changed_fields(&stored.whole, manifest, patch.as_ref(), marks))
        }
        Err(Outcome::Refused(refusal)) => Err(refusal),
        Err(outcome) => return outcome,
    };
    Outcome::Inspected(Box::new(Inspected { live: *stored.seen.live, difference }))
}

/// Reads an object of others, and finds the fields that its adoption would change.
pub(super) async fn try_adoption(
    context: &Context,
    owner: &str,
    object: &ObjectRef,
    manifest: &Value,
    exact: bool,
) -> Outcome {
    let stored = match read(context, owner, object).await {
        Ok(stored) => stored,
        Err(outcome) => return outcome,
    };
    let live = &stored.whole;

    let mut patch = None;
    if !adoption::is_evidently_equal(live, manifest) {
        let before = adoption::before(live);
        let dry_run = true;
        let request = stored.write_request(object, manifest, exact, dry_run);
        patch = match requests::send::<Value>(&context.client, request).await {
            Ok(result) => merge_patch(&before, &adoption::after(live, &result)),
            Err(error) => match api_errors::outcome(&error, Action::Update, &object.identity, &stored.resource) {
                Outcome::Refused(Refusal { reason: Reason::ImmutableField, .. }) => {
                    let wanted = adoption::after(live, manifest);
                    lacking(&wanted, &before).or_else(|| merge_patch(&before, &wanted))
                }
                outcome => return outcome,
            },
        };
    }
    Outcome::Inspected(Box::new(Inspected { live: *stored.seen.live, difference: Ok(patch.as_ref().map(changed_by)) }))
}

/// The changed labels and annotations and the fields in `patch`, in the format of `managedFields`. Returns `None` if
/// nothing has changed.
fn changed_fields(live: &Value, manifest: &Value, patch: Option<&Value>, marks: bool) -> Option<Value> {
    let mut fields = changed_metadata(&live["metadata"], &manifest["metadata"], marks);
    if let Some(Value::Object(patched)) = patch.map(changed_by) {
        fields.extend(patched);
    }
    (!fields.is_empty()).then_some(Value::Object(fields))
}

/// Replaces the content of the object with this UID by that of the manifest. An apply would keep the fields that others
/// added.
pub(super) async fn replace(
    context: &Context,
    log: WriteLog<'_>,
    owner: &str,
    object: &ObjectRef,
    uid: &str,
    manifest: &Value,
) -> Outcome {
    let stored = match read(context, owner, object).await {
        Ok(stored) if stored.seen.live.uid == uid => stored,
        Ok(_) => return Outcome::PreconditionFailed,
        Err(outcome) => return outcome,
    };

    let exact = true;
    let dry_run = false;
    let request = stored.write_request(object, manifest, exact, dry_run);
    let outcome = write(context, log, object, manifest, request, None).await;
    outcome.unwrap_or_else(|error| api_errors::outcome(&error, Action::Update, &object.identity, &stored.resource))
}

/// Sends `request`, which writes `sent`. For a guardrail (such as a network policy) or a grant (such as a role
/// binding), also checks that the API server has stored that (class.md C54).
///
/// `updated_resource` is the API resource of the object if the request is an apply to an existing object.
pub(super) async fn write(
    context: &Context,
    log: WriteLog<'_>,
    object: &ObjectRef,
    sent: &Value,
    request: Result<HttpRequest<Vec<u8>>, RequestError>,
    updated_resource: Option<&ApiResource>,
) -> Result<Outcome, kube::Error> {
    if !is_guardrail_or_grant(object) {
        return send_for_metadata(context, log, object, request).await.map(Seen::applied);
    }

    let (seen, whole) = send_for_whole_object(context, log, object, request).await?;
    if let Some(refusal) = changed_by_admission(object, sent, &whole, &seen) {
        return Ok(Outcome::Refused(refusal));
    }

    let mut outcome = seen.clone().applied();
    if let (Outcome::Applied { extended, .. }, Some(resource)) = (&mut outcome, updated_resource)
        && !*extended
    {
        *extended = has_outdated_default(context, object, resource, sent, seen, whole).await;
    }
    Ok(outcome)
}

async fn send_for_metadata(
    context: &Context,
    log: WriteLog<'_>,
    object: &ObjectRef,
    request: Result<HttpRequest<Vec<u8>>, RequestError>,
) -> Result<Seen, kube::Error> {
    let request = requests::send::<Seen>(&context.client, request);
    let seen = log.send(&object.identity, request, ResourceExt::resource_version).await?;
    context.drift.versions.note_seen(log.owner, &object.identity, &seen);
    Ok(seen)
}

async fn send_for_whole_object(
    context: &Context,
    log: WriteLog<'_>,
    object: &ObjectRef,
    mut request: Result<HttpRequest<Vec<u8>>, RequestError>,
) -> Result<(Seen, Value), kube::Error> {
    if let Ok(request) = &mut request {
        // The header asks for only the metadata.
        request.headers_mut().remove(http::header::ACCEPT);
    }
    let request = requests::send::<Value>(&context.client, request);
    let version_of = |whole: &Value| whole["metadata"]["resourceVersion"].as_str().map(str::to_owned);
    let response = log.send(&object.identity, request, version_of).await;
    let whole = response.inspect_err(|error| remember_refused_ranges(context, object, error))?;

    let seen = Seen::deserialize(&whole).map_err(kube::Error::SerdeError)?;
    context.drift.versions.note_seen(log.owner, &object.identity, &seen);
    Ok((seen, whole))
}

/// Whether the object still has a default that the API server derived from an earlier manifest, such as `policyTypes`.
/// An apply keeps such a field, so it counts as one that others have added.
async fn has_outdated_default(
    context: &Context,
    object: &ObjectRef,
    resource: &ApiResource,
    sent: &Value,
    seen: Seen,
    whole: Value,
) -> bool {
    if !has_extra_fields(&whole["spec"], &sent["spec"]) {
        return false;
    }

    let url = requests::url(&object.identity, resource);
    let stored = StoredObject { resource: resource.clone(), url, seen, content: content(&whole), whole };
    let exact = true;
    !matches!(correcting_patch(context, object, &stored, sent, exact).await, Ok(None))
}

/// Remembers the IP ranges that the API server refused in a policy. A new range enqueues the namespace, so that the
/// policy is rendered again.
fn remember_refused_ranges(context: &Context, object: &ObjectRef, error: &kube::Error) {
    let namespace = object.identity.namespace.as_deref().unwrap_or_default();
    let has_new_range = context.retry_state.note_ranges(namespace, ranges::refused(&object.identity, error));
    if has_new_range {
        context.namespace_queue.add(namespace);
    }
}

/// Whether the stored value has a field that the wanted value lacks. Lists do not count, because an apply replaces
/// them.
fn has_extra_fields(stored: &Value, wanted: &Value) -> bool {
    let Some(fields) = stored.as_object() else { return false };
    fields.iter().any(|(key, stored_field)| match wanted.get(key) {
        Some(wanted_field) => has_extra_fields(stored_field, wanted_field),
        None => true,
    })
}

fn is_guardrail_or_grant(object: &ObjectRef) -> bool {
    Rank::of(&object.identity.group, &object.identity.kind) != Rank::Plain
}

/// A refusal if admission has changed the fields of a guardrail or grant, or has added rules or subjects.
fn changed_by_admission(object: &ObjectRef, manifest: &Value, stored: &Value, seen: &Seen) -> Option<Refusal> {
    if !is_guardrail_or_grant(object) {
        return None;
    }
    let changed_paths = [altered(manifest, stored), opened(manifest, stored, &seen.live)].concat();
    admission_changed(changed_paths)
}

/// A live object with its whole content.
pub(super) struct StoredObject {
    resource: ApiResource,
    url: String,
    /// The decoded metadata.
    seen: Seen,
    /// The object as the API server returned it.
    pub(super) whole: Value,
    /// The part of `whole` that is compared with the manifest.
    content: Value,
}

/// Reads the whole object. The error is the outcome of the step, and is `Read(None)` if the object does not exist.
pub(super) async fn read(context: &Context, owner: &str, object: &ObjectRef) -> Result<StoredObject, Outcome> {
    let resource = match requests::resource_of(&context.kinds, object).await {
        Ok(Some(resource)) => resource,
        Ok(None) => return Err(Outcome::Read(None)),
        Err(error) => return Err(api_errors::no_response(&error, Action::Read)),
    };
    let url = requests::url(&object.identity, &resource);
    match requests::read_whole(&context.scoped().for_objects_of(owner), &object.identity, &resource).await {
        Ok(Scoped::OutOfScope | Scoped::Unknown) => Err(Outcome::Stale),
        Ok(Scoped::InScope((seen, whole))) => {
            context.drift.versions.note_seen(owner, &object.identity, &seen);
            Ok(StoredObject { resource, url, seen, content: content(&whole), whole })
        }
        Err(error) => Err(api_errors::outcome(&error, Action::Read, &object.identity, &resource)),
    }
}

impl StoredObject {
    /// The request of [`Write::correction`].
    fn write_request(
        &self,
        object: &ObjectRef,
        manifest: &Value,
        exact: bool,
        dry_run: bool,
    ) -> Result<HttpRequest<Vec<u8>>, RequestError> {
        let (params, patch) = Write::correction(&object.identity, manifest, &self.whole, exact);
        Request::new(&self.url).patch(&object.identity.name, &PatchParams { dry_run, ..params }, &patch)
    }
}

/// The patch that corrects the content, or `None` if the content is correct. Fails if the dry run gives no result.
async fn correcting_patch(
    context: &Context,
    object: &ObjectRef,
    stored: &StoredObject,
    manifest: &Value,
    exact: bool,
) -> Result<Option<Value>, Outcome> {
    let live = &stored.content;
    let wanted = content(&Write::wanted(&object.identity, manifest, &stored.whole));
    let Some(patch) = merge_patch(live, &wanted) else { return Ok(None) };

    // The contents differ, but perhaps only by defaults. An earlier dry run may have shown that already.
    let identity = &object.identity;
    let known_correct = &context.right_contents;
    let hash = known_correct.hash((&identity.group, &identity.kind, &object.version, exact, &wanted, live));
    if known_correct.contains(hash) {
        return Ok(None);
    }

    let dry_run = true;
    let request = stored.write_request(object, manifest, exact, dry_run);
    match requests::send::<Value>(&context.client, request).await {
        Ok(written) => {
            let difference = Write::difference(identity, &stored.whole, &written);
            if difference.is_none() {
                known_correct.add(hash);
            }
            Ok(difference)
        }
        Err(error) => match api_errors::outcome(&error, Action::Update, &object.identity, &stored.resource) {
            // The API server rejects the change from the live content to the manifest, so they differ. The patch
            // also removes the defaults, which nobody has changed.
            Outcome::Refused(refusal)
                if [Reason::ImmutableField, Reason::InvalidManifest].contains(&refusal.reason) =>
            {
                Ok(Some(lacking(&wanted, live).unwrap_or(patch)))
            }
            outcome => Err(outcome),
        },
    }
}

/// The labels and annotations of the manifest that are missing or different on the object, in the format of
/// `managedFields`. The operator's own keys count only if `marks` is set.
fn changed_metadata(live: &Value, wanted: &Value, marks: bool) -> Map<String, Value> {
    let mut changed = Value::Null;
    for part in ["labels", "annotations"] {
        for (key, value) in wanted[part].as_object().into_iter().flatten() {
            let is_compared = marks || !key.starts_with("nsclass.io/");
            if is_compared && live[part].get(key) != Some(value) {
                changed["f:metadata"][format!("f:{part}")][format!("f:{key}")] = json!({});
            }
        }
    }
    changed.as_object().cloned().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c34_changed_labels_of_the_class_are_drift_and_our_own_only_if_they_are_repaired() {
        let wanted =
            json!({ "labels": { "team": "blue", "nsclass.io/managed": "true" }, "annotations": { "note": "x" } });
        let live = json!({ "labels": { "team": "red", "theirs": "1" }, "annotations": { "note": "x" } });
        let changed = |marks: bool| Value::Object(changed_metadata(&live, &wanted, marks));
        assert_eq!(changed(false), json!({ "f:metadata": { "f:labels": { "f:team": {} } } }));
        assert_eq!(
            changed(true),
            json!({ "f:metadata": { "f:labels": { "f:team": {}, "f:nsclass.io/managed": {} } } })
        );
        assert!(changed_metadata(&wanted, &wanted, true).is_empty());
    }
}

//! Compares the content of an object with its manifest (class.md C34).
//!
//! `managedFields` show who changed what, but any client that can write the object can forge them. So the content
//! decides: the object is correct if applying the manifest again would not change it. A dry run on the live object
//! shows that, including all defaulting and admission. The result is cached, also for other namespaces, so that
//! checking an unchanged object takes one read.

use std::borrow::Cow;

use http::Request as HttpRequest;
use kube::{
    api::{ApiResource, Patch, PatchParams, Request, ValidationDirective},
    core::request::Error as RequestError,
};
use nsclass_shared::{
    api_error::Action,
    class::rank::Rank,
    json::ApplyBody,
    names,
    plan::{
        Inspected, ObjectRef, Outcome, Refusal, admission_changed, altered,
        content::{content, correction},
        fields::{changed_by, merge_patch},
        has_pull_secrets, opened, with_pull_secrets,
    },
    reason::Reason,
    runtime::Scoped,
};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::{calico, pod_account};
use crate::{api::api_errors, api::requests, api::seen::Seen, state::context::Context, state::ranges};

/// Reads the object and compares it with its manifest.
pub(super) async fn inspect(
    context: &Context,
    owner: &str,
    object: &ObjectRef,
    manifest: &Value,
    exact: bool,
    marks: bool,
) -> Outcome {
    let found = match read(context, owner, object).await {
        Ok(found) => found,
        Err(outcome) => return outcome,
    };
    let difference = match changed_content(context, object, &found, &found.manifest_for(object, manifest), exact).await
    {
        Ok(patch) => {
            // An apply would change nothing, and yet the object is not as its manifest says.
            if let Some(refusal) =
                changed_by_admission(object, manifest, &found.content, &found.seen).filter(|_| patch.is_none())
            {
                return Outcome::Refused(refusal);
            }
            let mut fields = changed_metadata(&found.whole["metadata"], &manifest["metadata"], marks);
            fields.extend(patch.and_then(|patch| changed_by(&patch).as_object().cloned()).into_iter().flatten());
            Ok((!fields.is_empty()).then_some(Value::Object(fields)))
        }
        Err(Outcome::Refused(refusal)) => Err(refusal),
        Err(outcome) => return outcome,
    };
    Outcome::Inspected(Box::new(Inspected { live: *found.seen.live, difference }))
}

/// Replaces the content of the object with this UID by that of the manifest. An apply would keep the fields that others
/// added.
pub(super) async fn replace(
    context: &Context,
    owner: &str,
    object: &ObjectRef,
    uid: &str,
    manifest: &Value,
) -> Outcome {
    let found = match read(context, owner, object).await {
        Ok(found) if found.seen.live.uid == uid => found,
        Ok(_) => return Outcome::PreconditionFailed,
        Err(outcome) => return outcome,
    };
    let request = found.write(object, &found.manifest_for(object, manifest), true, false);
    let outcome = write(context, object, manifest, request, None).await;
    outcome.unwrap_or_else(|error| api_errors::outcome(&error, Action::Update, &object.identity, &found.resource))
}

/// Sends a write of a manifest. Of a guardrail or grant it looks at all that was stored (class.md C54).
///
/// An apply keeps the defaults that the API server derived from an earlier manifest, such as `policyTypes`. If an object of the resource
/// `edited` has such a default, the outcome counts it as a field that others added.
pub(super) async fn write(
    context: &Context,
    object: &ObjectRef,
    manifest: &Value,
    mut request: Result<HttpRequest<Vec<u8>>, RequestError>,
    edited: Option<&ApiResource>,
) -> Result<Outcome, kube::Error> {
    if !must_be_unchanged(object) {
        return Ok(requests::send::<Seen>(&context.client, request).await?.applied());
    }
    if let Ok(request) = &mut request {
        request.headers_mut().remove(http::header::ACCEPT);
    }
    let stored = requests::send::<Value>(&context.client, request).await.inspect_err(|error| {
        let namespace = object.identity.namespace.as_deref().unwrap_or_default();
        if context.retry_state.note_ranges(namespace, ranges::refused(&object.identity, error)) {
            context.namespace_queue.add(namespace);
        }
    })?;
    let seen = Seen::deserialize(&stored).map_err(kube::Error::SerdeError)?;
    if let Some(refusal) = changed_by_admission(object, manifest, &stored, &seen) {
        return Ok(Outcome::Refused(refusal));
    }
    let mut outcome = seen.clone().applied();
    if let (Outcome::Applied { extended: extended @ false, .. }, Some(resource)) = (&mut outcome, edited)
        && has_more(&stored["spec"], &manifest["spec"])
    {
        let (resource, url) = (resource.clone(), requests::url(&object.identity, resource));
        let found = Found { resource, url, seen, content: content(&stored), whole: stored };
        *extended = !matches!(changed_content(context, object, &found, manifest, true).await, Ok(None));
    }
    Ok(outcome)
}

/// Whether the stored value has a field that the wanted one lacks. Lists do not count, because an apply replaces them.
fn has_more(stored: &Value, wanted: &Value) -> bool {
    let mut fields = stored.as_object().into_iter().flatten();
    fields.any(|(key, stored)| wanted.get(key).is_none_or(|wanted| has_more(stored, wanted)))
}

fn must_be_unchanged(object: &ObjectRef) -> bool {
    Rank::of(&object.identity.group, &object.identity.kind) != Rank::Plain
}

fn changed_by_admission(object: &ObjectRef, manifest: &Value, stored: &Value, seen: &Seen) -> Option<Refusal> {
    must_be_unchanged(object)
        .then(|| admission_changed([altered(manifest, stored), opened(manifest, stored, &seen.live)].concat()))?
}

/// A live object with its whole content.
pub(super) struct Found {
    resource: ApiResource,
    url: String,
    seen: Seen,
    whole: Value,
    content: Value,
}

pub(super) async fn read(context: &Context, owner: &str, object: &ObjectRef) -> Result<Found, Outcome> {
    let resource = match context.kinds.resource_in_any_version(&object.gvk()).await {
        Ok(resource) => resource.ok_or(Outcome::Read(None))?,
        Err(error) => return Err(api_errors::no_response(&error, Action::Read)),
    };
    let url = requests::url(&object.identity, &resource);
    match requests::read_whole(&context.scoped().for_objects_of(owner), &object.identity, &resource).await {
        Ok(Scoped::OutOfScope | Scoped::Unknown) => Err(Outcome::Stale),
        Ok(Scoped::InScope((seen, whole))) => Ok(Found { resource, url, seen, content: content(&whole), whole }),
        Err(error) => Err(api_errors::outcome(&error, Action::Read, &object.identity, &resource)),
    }
}

impl Found {
    /// The manifest, with what must stay of this object, and with what removes the old account of its pods.
    pub(super) fn manifest_for_update(&self, object: &ObjectRef, manifest: &Value) -> Value {
        let mut manifest = self.manifest_for(object, manifest).into_owned();
        pod_account::replace_old(&object.identity, &mut manifest, &self.whole, &self.seen.live.own.read());
        manifest
    }

    /// The manifest, with what must stay of this object.
    fn manifest_for<'m>(&self, object: &ObjectRef, manifest: &'m Value) -> Cow<'m, Value> {
        if has_pull_secrets(&object.identity) {
            return Cow::Owned(with_pull_secrets(manifest, Some((&self.seen.live, &self.whole))));
        }
        Cow::Borrowed(manifest)
    }

    /// A request that writes the manifest to this object. If `exact`, it replaces the whole content. Otherwise it is an
    /// apply, which keeps the fields that others added.
    fn write(
        &self,
        object: &ObjectRef,
        manifest: &Value,
        exact: bool,
        dry_run: bool,
    ) -> Result<HttpRequest<Vec<u8>>, RequestError> {
        let params = PatchParams {
            dry_run,
            force: !exact,
            field_manager: Some(names::FIELD_MANAGER.into()),
            field_validation: Some(ValidationDirective::Ignore),
        };
        let body = correction(&self.content, &self.seen.live.uid, manifest, exact);
        let patch = if exact { Patch::Merge } else { Patch::Apply };
        Request::new(&self.url).patch(&object.identity.url_name(), &params, &patch(ApplyBody(&body)))
    }
}

/// The patch that corrects the content, or `None` if the content is correct. Fails if the dry run gives no result.
async fn changed_content(
    context: &Context,
    object: &ObjectRef,
    found: &Found,
    manifest: &Value,
    exact: bool,
) -> Result<Option<Value>, Outcome> {
    let (live, wanted) = (&found.content, content(manifest));
    let Some(patch) = merge_patch(live, &wanted) else { return Ok(None) };
    let (right, kind) = (&context.right_contents, &object.identity);
    let hash = right.hash((&kind.group, &kind.kind, &object.version, exact, &wanted, live));
    if right.contains(hash) {
        return Ok(None);
    }
    let written = requests::send::<Value>(&context.client, found.write(object, manifest, exact, true)).await;
    match written.map(|written| merge_patch(live, &calico::with_defaults(kind, content(&written), live))) {
        Ok(None) => {
            right.add(hash);
            Ok(None)
        }
        Ok(difference) => Ok(difference),
        Err(error) => match api_errors::outcome(&error, Action::Update, &object.identity, &found.resource) {
            // The API server rejects the change from the live content to the manifest, so they differ.
            Outcome::Refused(refusal)
                if [Reason::ImmutableField, Reason::InvalidManifest].contains(&refusal.reason) =>
            {
                Ok(Some(patch))
            }
            outcome => Err(outcome),
        },
    }
}

/// The labels and annotations of the manifest that are missing or different on the object, in the format of
/// `managedFields`. Our own ones count only if `marks` is set.
fn changed_metadata(live: &Value, wanted: &Value, marks: bool) -> Map<String, Value> {
    let mut changed = Value::Null;
    for part in ["labels", "annotations"] {
        for (key, value) in wanted[part].as_object().into_iter().flatten() {
            let counts = marks || !key.starts_with("nsclass.io/");
            if counts && live[part].get(key) != Some(value) {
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

//! Creates or updates an object with server-side apply. An update can need a [`Transfer`] first (class.md C148, C149).

use http::header::{ACCEPT, HeaderValue};
use kube::api::{ApiResource, Patch, PatchParams, Request, ValidationDirective};
use nsclass_shared::{
    api_error::Action,
    json::ApplyBody,
    names,
    reason::Reason,
    reconcile::namespace::{
        ObjectRef, Outcome, Precondition, Purpose, Refusal, Transfer, ends_rolling_updates, has_pull_secrets,
        with_pull_secrets,
    },
};
use serde_json::{Value, json};

use super::{calico, content, pod_account, write_log::WriteLog};
use crate::{
    api::{api_errors, requests},
    state::context::Context,
};

/// The reason of the event for a field that the class has dropped, and that another manager keeps.
const FIELD_LEFT_BEHIND: &str = "FieldLeftBehind";

pub(super) async fn apply(
    context: &Context,
    log: WriteLog<'_>,
    object: &ObjectRef,
    manifest: &Value,
    precondition: &Precondition,
    force: bool,
) -> Outcome {
    let Some((resource, _)) = context.kinds.resource(&object.gvk()) else {
        let message = format!("the API server does not serve {}", object.gvk());
        return Outcome::Refused(Refusal { reason: Reason::KindNotFound, message });
    };

    let apply = Apply { context, log, object, resource, manifest, force };
    match precondition {
        Precondition::Absent => apply.create().await,
        Precondition::Uid(uid) => apply.update(uid).await.unwrap_or_else(|outcome| outcome),
    }
}

struct Apply<'a> {
    context: &'a Context,
    log: WriteLog<'a>,
    object: &'a ObjectRef,
    resource: ApiResource,
    manifest: &'a Value,
    force: bool,
}

/// An update that depends on the live object.
struct Prepared {
    body: Value,
    transfer: Transfer,
}

impl Apply<'_> {
    async fn create(&self) -> Outcome {
        let mut body = self.manifest.clone();
        if has_pull_secrets(&self.object.identity) {
            body = with_pull_secrets(self.manifest, None);
        }
        // An apply with an outdated resourceVersion can only create. If the object exists, even a forced apply
        // conflicts.
        body["metadata"]["resourceVersion"] = json!("1");
        self.send(&body, Action::Create).await
    }

    /// The error is the outcome of a request before the apply.
    async fn update(&self, uid: &str) -> Result<Outcome, Outcome> {
        let identity = &self.object.identity;
        let purpose = self.log.cause.purpose;
        let is_edit = purpose == Purpose::Converge;
        let is_read = has_pull_secrets(identity)
            || pod_account::can_stay(identity, self.manifest)
            || (is_edit && self.context.drift.may_be_shared(self.log.owner, identity));

        let prepared = match (is_read, is_edit) {
            (true, true) => self.prepare(uid, Transfer::for_edit).await?,
            // An adoption removes nothing, and a repair begins with the apply alone.
            (true, false) => self.prepare(uid, |_, _| Transfer::default()).await?,
            (false, _) => Prepared { body: self.manifest.clone(), transfer: Transfer::default() },
        };
        let outcome = self.transfer_and_send(uid, prepared).await?;
        if !matches!(&outcome, Outcome::Refused(refusal) if refusal.reason == Reason::InvalidManifest) {
            return Ok(outcome);
        }

        // The manifest may be invalid only together with a field of the live object.
        let prepared = match purpose {
            Purpose::Repair(_) => self.prepare(uid, Transfer::for_repair).await?,
            Purpose::Converge if !is_read && ends_rolling_updates(self.manifest) => {
                self.prepare(uid, Transfer::for_edit).await?
            }
            _ => return Ok(outcome),
        };
        if prepared.transfer.patch().is_none() {
            return Ok(outcome);
        }
        self.transfer_and_send(uid, prepared).await
    }

    /// Reads the object. `transfer_for` gets the live object and the body.
    async fn prepare(&self, uid: &str, transfer_for: fn(&Value, &Value) -> Transfer) -> Result<Prepared, Outcome> {
        let stored = match Box::pin(content::read(self.context, self.log.owner, self.object)).await {
            Ok(stored) if stored.whole["metadata"]["uid"] == uid => stored,
            Ok(_) | Err(Outcome::Read(None)) => return Err(Outcome::PreconditionFailed),
            Err(outcome) => return Err(outcome),
        };
        let body = stored.manifest_for_update(self.object, self.manifest);
        Ok(Prepared { transfer: transfer_for(&stored.whole, &body), body })
    }

    async fn transfer_and_send(&self, uid: &str, prepared: Prepared) -> Result<Outcome, Outcome> {
        let Prepared { mut body, mut transfer } = prepared;
        if let Some(patch) = transfer.patch() {
            match Box::pin(self.send_transfer(patch)).await {
                Ok(()) => {}
                // Admission can refuse the old content, which the edit corrects. So the edit must not wait for this.
                Err(Outcome::Refused(Refusal {
                    reason: Reason::AdmissionDenied | Reason::InvalidManifest, ..
                })) => {
                    transfer.give_up();
                }
                Err(outcome) => return Err(outcome),
            }
        }

        body["metadata"]["uid"] = json!(uid);
        let mut outcome = self.send(&body, Action::Update).await;
        match (transfer.warning(), &mut outcome) {
            (Some(warning), Outcome::Applied { .. }) => self.warn(&warning),
            (Some(warning), Outcome::Refused(Refusal { reason: Reason::InvalidManifest, message })) => {
                *message = format!("{message}; {warning}");
            }
            _ => {}
        }
        Ok(outcome)
    }

    /// This changes no content, so it has no line in the log.
    async fn send_transfer(&self, patch: &Value) -> Result<(), Outcome> {
        let identity = &self.object.identity;
        let params = PatchParams { field_manager: Some(names::FIELD_MANAGER.into()), ..PatchParams::default() };
        let api = requests::api(&self.context.client, identity, &self.resource);
        let response = api.patch_metadata(&identity.name, &params, &Patch::Merge(patch)).await;
        response.map(drop).map_err(|error| api_errors::outcome(&error, Action::Update, identity, &self.resource))
    }

    fn warn(&self, warning: &str) {
        let namespace = self.log.owner;
        let object = &self.object.identity;
        tracing::warn!(namespace, %object, why = warning, "a field is left behind; remove it by hand if it must go");
        let note = format!("{}{}: {warning}", object.readable(), object.place(namespace));
        self.context.events.warn_of_namespace(namespace, FIELD_LEFT_BEHIND, &note);
    }

    /// Sends the apply. `body` has its precondition.
    async fn send(&self, body: &Value, action: Action) -> Outcome {
        let Self { context, log, object, manifest, force, ref resource } = *self;
        let params = PatchParams {
            field_manager: Some(names::FIELD_MANAGER.into()),
            force,
            // Validation would only add warnings, which are not used, and the API server would parse the body twice for
            // them. Unknown fields fail an apply anyway (in custom resources they are pruned), and a parsed manifest has
            // no duplicate fields.
            field_validation: Some(ValidationDirective::Ignore),
            ..PatchParams::default()
        };
        let url = requests::url(&object.identity, resource);
        let updated_resource = (action == Action::Update).then_some(resource);
        let write = |body: &Value| {
            let request = apply_request(&url, &object.identity.name, &params, body);
            Box::pin(content::write(context, log, object, manifest, request, updated_resource))
        };

        let mut written = write(body).await;
        if written.as_ref().is_err_and(|error| calico::refuses_version(&object.identity, error)) {
            // Send the plain manifest, which has no resourceVersion.
            written = write(manifest).await;
        }

        written.unwrap_or_else(|error| {
            let outcome = api_errors::outcome(&error, action, &object.identity, resource);
            if matches!(&outcome, Outcome::Refused(refusal) if refusal.reason == Reason::KindNotFound) {
                // The cached discovery of this API group is outdated.
                context.kinds.forget_group(&object.identity.group);
            }
            outcome
        })
    }
}

/// Requests a response with only the metadata. Aggregated API servers that do not support that return the whole object.
pub(super) const METADATA_FIRST: HeaderValue =
    HeaderValue::from_static("application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json");

/// An apply whose response has only the metadata, because objects can be large.
fn apply_request(
    url: &str,
    name: &str,
    params: &PatchParams,
    body: &Value,
) -> Result<http::Request<Vec<u8>>, kube::core::request::Error> {
    let mut request = Request::new(url).patch(name, params, &Patch::Apply(ApplyBody(body)))?;
    request.headers_mut().insert(ACCEPT, METADATA_FIRST);
    Ok(request)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_apply_requests_only_metadata_and_accepts_the_whole_object() {
        let params = PatchParams::apply(names::FIELD_MANAGER);
        let request = apply_request("/api/v1/namespaces/pay/configmaps", "about", &params, &json!({})).unwrap();
        assert_eq!(request.headers().get_all(ACCEPT).iter().count(), 1);
        let accepted = request.headers()[ACCEPT].to_str().unwrap();
        assert_eq!(accepted, "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json");
        assert_eq!(request.headers()[http::header::CONTENT_TYPE], "application/apply-patch+yaml");
    }
}

//! Sends the requests of a [`Write`], which creates or updates an object with server-side apply.

use http::header::{ACCEPT, HeaderValue};
use kube::{
    api::{ApiResource, DynamicObject, Request},
    core::{ObjectMeta, PartialObjectMeta, request::Error as RequestError},
};
use nsclass_reconcile::{
    object::{ObjectRef, Refusal},
    request::{Outcome, Precondition, api_error::Action},
    write::{self, Answer, Server, Write},
};
use nsclass_shared::reason::Reason;
use serde_json::Value;

use super::{content, write_log::WriteLog};
use crate::{
    api::{api_errors, requests, seen::OtherManagers},
    state::context::Context,
};

/// The reason of the event for a field that does not follow an edit, because another manager holds it.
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

    // The version comes first, so that it is not newer than what is known of other managers.
    let version = context.drift.versions.latest(log.owner, &object.identity).map(|version| version.to_string());
    let others = context.drift.other_managers(log.owner, &object.identity);
    let mut write = Write::new(&object.identity, manifest, precondition, force, log.cause).with_other_managers(
        version,
        others >= OtherManagers::HaveWritten,
        others == OtherManagers::MayShare,
    );
    let mut sender = Sender { context, log, object, resource };
    let outcome = Box::pin(write.send(&mut sender)).await.outcome;
    if let (Outcome::Applied { .. }, Some(warning)) = (&outcome, write.warning()) {
        sender.warn(&warning);
    }
    outcome
}

struct Sender<'a> {
    context: &'a Context,
    log: WriteLog<'a>,
    object: &'a ObjectRef,
    resource: ApiResource,
}

impl Server for Sender<'_> {
    async fn read(&mut self) -> Result<Option<Value>, Outcome> {
        match content::read(self.context, self.log.owner, self.object).await {
            Ok(stored) => Ok(Some(stored.whole)),
            Err(Outcome::Read(None)) => Err(Outcome::PreconditionFailed),
            Err(outcome) => Err(outcome),
        }
    }

    /// Such a patch has no line in the log.
    async fn patch(&mut self, (params, patch): write::Request) -> Result<Option<ObjectMeta>, Outcome> {
        let identity = &self.object.identity;
        let url = requests::url(identity, &self.resource);
        // `Write` must see the entries of `managedFields` in the response, which a plain request strips.
        let request = Request::new(url).patch_metadata(&identity.name, &params, &patch);
        match requests::send::<PartialObjectMeta<DynamicObject>>(&self.context.client, request).await {
            Ok(patched) => Ok(Some(patched.metadata)),
            Err(error) => Err(api_errors::outcome(&error, Action::Update, identity, &self.resource)),
        }
    }

    async fn apply(&mut self, write: &mut Write<'_>) -> Result<Answer, Outcome> {
        let Self { context, log, object, ref resource } = *self;
        let request = apply_request(&requests::url(&object.identity, resource), &object.identity.name, write);
        let updated_resource = (!write.is_creation()).then_some(resource);
        let error = match Box::pin(content::write(context, log, object, write.sent(), request, updated_resource)).await
        {
            Ok(outcome) => return Ok(Answer { outcome, error: None }),
            Err(error) => error,
        };

        let outcome = api_errors::outcome(&error, write.action(), &object.identity, resource);
        if matches!(&outcome, Outcome::Refused(refusal) if refusal.reason == Reason::KindNotFound) {
            // The cached discovery of this API group is outdated.
            context.kinds.forget_group(&object.identity.group);
        }
        let status = if let kube::Error::Api(status) = error { Some(status) } else { None };
        Ok(Answer { outcome, error: status })
    }
}

impl Sender<'_> {
    fn warn(&self, warning: &str) {
        let namespace = self.log.owner;
        let object = &self.object.identity;
        tracing::warn!(namespace, %object, why = warning, "a field is left behind; change it by hand if it must follow the class");
        let note = format!("{}{}: {warning}", object.readable(), object.place(namespace));
        self.context.events.warn_of_namespace(namespace, FIELD_LEFT_BEHIND, &note);
    }
}

/// Requests a response with only the metadata. Aggregated API servers that do not support that return the whole object.
pub(super) const METADATA_FIRST: HeaderValue =
    HeaderValue::from_static("application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json");

/// An apply whose response has only the metadata, because objects can be large.
fn apply_request(url: &str, name: &str, write: &Write<'_>) -> Result<http::Request<Vec<u8>>, RequestError> {
    let (params, patch) = write.apply();
    let mut request = Request::new(url).patch(name, &params, &patch)?;
    request.headers_mut().insert(ACCEPT, METADATA_FIRST);
    Ok(request)
}

#[cfg(test)]
mod tests {
    use nsclass_reconcile::request::Cause;
    use nsclass_shared::identity::ObjectIdentity;
    use serde_json::json;

    use super::*;

    #[test]
    fn an_apply_requests_only_metadata_and_accepts_the_whole_object() {
        let object = ObjectIdentity::of_namespace("about");
        let manifest = json!({});
        let write = Write::new(&object, &manifest, &Precondition::Absent, true, Cause::default());

        let request = apply_request("/api/v1/namespaces", "about", &write).unwrap();
        assert_eq!(request.headers().get_all(ACCEPT).iter().count(), 1);
        let accepted = request.headers()[ACCEPT].to_str().unwrap();
        assert_eq!(accepted, "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json");
        assert_eq!(request.headers()[http::header::CONTENT_TYPE], "application/apply-patch+yaml");
    }
}

//! Turns failed requests into outcomes of a step. [`nsclass_reconcile::request::api_error`] classifies responses of the API server.
//! A request without a response is retried.

use std::time::Duration;

use kube::core::ApiResource;
use nsclass_reconcile::{
    object::{Refusal, UNREACHABLE},
    request::{
        Outcome,
        api_error::{Action, ApiError, Asked},
    },
};
use nsclass_runtime::sentence;
use nsclass_shared::{identity::ObjectIdentity, names, reason::Reason};

/// The outcome of a failed request.
pub(crate) fn outcome(error: &kube::Error, action: Action, object: &ObjectIdentity, resource: &ApiResource) -> Outcome {
    match error {
        kube::Error::Api(status) => {
            ApiError::of(status, &Asked { action, object, resource: &resource.plural }).outcome(action)
        }
        other => no_response(other, action),
    }
}

/// The outcome if discovery of the object's kind failed.
pub(crate) fn unknown_kind(error: &kube::Error, action: Action) -> Outcome {
    match error {
        kube::Error::Api(status) if status.code != 429 => {
            Outcome::Refused(Refusal { reason: Reason::KindUnreachable, message: UNREACHABLE.to_owned() })
        }
        other => no_response(other, action),
    }
}

/// The outcome of a request without a response. It is unknown whether the API server received it.
pub(crate) fn no_response(error: &kube::Error, action: Action) -> Outcome {
    let reason = if action == Action::Delete { Reason::DeleteFailed } else { Reason::ApplyFailed };
    let refusal = Refusal { reason, message: format!("the request failed: {}", sentence(error)) };
    match retry_after(error) {
        Some(after) => Outcome::Busy { after, refusal },
        None => Outcome::Refused(refusal),
    }
}

/// How long to wait before the next request, if the API server says so (faults.md, fault 10).
pub(crate) fn retry_after(error: &kube::Error) -> Option<Duration> {
    let kube::Error::Api(status) = error else { return None };
    let seconds = status.details.as_ref()?.retry_after_seconds;
    (seconds > 0).then(|| Duration::from_secs(seconds.into()))
}

/// The identity of a namespace's binding.
pub(crate) fn binding_identity(name: &str) -> ObjectIdentity {
    let group = names::GROUP.into();
    let kind = "NamespaceClassBinding".into();
    ObjectIdentity { group, kind, namespace: None, name: name.to_owned() }
}

//! Translates error responses of the API server into decisions and reasons (class.md C37). This is one pure function of
//! the response's code, reason, causes and message.
//!
//! The server reports the same problem in many ways. A removed CRD, a missing namespace and the missing role of a
//! `RoleBinding` are all 404. A different UID is 409 for a delete, but an immutable field for an apply. The rules are
//! therefore tested against recorded responses (`controller/reconcile/tests/answers/`), which another test provokes again on a real
//! server (`tests/tests/api/answers/`).
//!
//! A message can quote text that tenants wrote, and webhooks write whole responses. A rule therefore reads only those
//! parts of a message that the server itself writes, and denials by webhooks and policies are detected before the code
//! is trusted.

mod absence;
mod complaint;
mod conflict;
mod denial;
mod forbidden;
mod immutable;
mod invalid;
mod passing;
mod text;

use std::time::Duration;

use kube::core::Status;

pub(crate) use conflict::FieldConflict;

use crate::{object::Refusal, request::Outcome};
use nsclass_shared::{identity::ObjectIdentity, reason::Reason};

/// The parts of a request that its response is interpreted with.
#[derive(Clone, Copy, Debug)]
pub struct Asked<'a> {
    /// The kind of request.
    pub action: Action,
    /// The object in the request.
    pub object: &'a ObjectIdentity,
    /// The plural in the URL of the request (`networkpolicies`). The server uses it for the kind in a `NotFound`.
    pub resource: &'a str,
}

/// The kind of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// An apply that can only create (class.md C33).
    Create,
    /// An apply with a UID as precondition.
    Update,
    /// A delete with a UID as precondition.
    Delete,
    /// A read.
    Read,
    /// A write or delete of our own records, such as a binding or the finalizer of a namespace, with a resourceVersion
    /// or UID as precondition.
    Record,
}

/// The meaning of an error response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ApiError {
    /// The object exists already, has another UID, was deleted, or has changed. Read it again.
    PreconditionFailed,
    /// Other managers own fields that we do not force. The object can be a different one with the same name, because
    /// the server checks for conflicts before it checks the UID.
    Conflict(Vec<FieldConflict>),
    /// The requested object does not exist. No other response proves that (class.md C03, C41).
    NotFound,
    /// The kind is not served, or no longer. This says nothing about its objects.
    KindGone,
    /// The namespace does not exist.
    NamespaceGone,
    /// The namespace is being deleted.
    NamespaceTerminating,
    /// A temporary error. The request can have succeeded nevertheless.
    Passing {
        /// How long the server asks us to wait before a retry.
        after: Option<Duration>,
        /// What happened, in one line.
        message: String,
    },
    /// An error that lasts until a user changes something.
    Failed(Refusal),
}

/// The input of a rule.
#[derive(Clone, Copy)]
struct Reading<'a> {
    status: &'a Status,
    asked: &'a Asked<'a>,
}

/// The first rule that recognises the response decides.
const RULES: [fn(Reading<'_>) -> Option<ApiError>; 6] =
    [denial::rule, absence::rule, forbidden::rule, conflict::rule, immutable::rule, invalid::rule];

impl ApiError {
    /// The meaning of the error response `status` to the request `asked`.
    pub fn of(status: &Status, asked: &Asked<'_>) -> Self {
        let reading = Reading { status, asked };
        RULES.iter().find_map(|rule| rule(reading)).unwrap_or_else(|| passing::otherwise(reading))
    }

    /// The outcome for the reconcile.
    pub fn outcome(&self, action: Action) -> Outcome {
        match (self, action) {
            (Self::PreconditionFailed | Self::NotFound, Action::Record) => Outcome::Stale,
            (Self::NotFound, Action::Read | Action::Delete) => Outcome::Read(None),
            (Self::PreconditionFailed | Self::NotFound, _) => Outcome::PreconditionFailed,
            (Self::Passing { after: Some(after), .. }, _) => {
                Outcome::Busy { after: *after, refusal: self.refusal(action) }
            }
            _ => Outcome::Refused(self.refusal(action)),
        }
    }

    /// The reason and message for a condition: one short line without the object's name.
    pub fn refusal(&self, action: Action) -> Refusal {
        let (reason, message) = match self {
            Self::Failed(refusal) => (refusal.reason, refusal.message.clone()),
            Self::PreconditionFailed => (Reason::ApplyFailed, "the object changed during the write".to_owned()),
            Self::Conflict(conflicts) => (Reason::ApplyConflict, text::bounded(&conflict::phrase(conflicts))),
            Self::NotFound => (Reason::ApplyFailed, "the object does not exist".to_owned()),
            Self::KindGone => {
                (Reason::KindNotFound, "the API server does not serve this kind in this version".to_owned())
            }
            Self::NamespaceGone => (Reason::NamespaceTerminating, "its namespace does not exist".to_owned()),
            Self::NamespaceTerminating => (
                Reason::NamespaceTerminating,
                "its namespace is being deleted, so nothing can be created in it".to_owned(),
            ),
            Self::Passing { message, .. } => (Reason::ApplyFailed, message.clone()),
        };
        let reason =
            if reason == Reason::ApplyFailed && action == Action::Delete { Reason::DeleteFailed } else { reason };
        Refusal { reason, message }
    }

    /// How long the server asks us to wait before a retry.
    pub fn retry_after(&self) -> Option<Duration> {
        if let Self::Passing { after, .. } = self { *after } else { None }
    }

    fn failed(reason: Reason, message: &str) -> Self {
        Self::Failed(Refusal { reason, message: text::bounded(message) })
    }
}

impl Reading<'_> {
    fn code(&self) -> u16 {
        self.status.code
    }

    /// The name and kind in the response's details, or empty strings. The kind is sometimes a plural and sometimes a
    /// kind.
    fn named(&self) -> (&str, &str) {
        self.status.details.as_ref().map_or(("", ""), |details| (&details.name, &details.kind))
    }

    /// Whether the response is about the requested object.
    fn names_the_object(&self) -> bool {
        let Asked { object, resource, .. } = self.asked;
        let group = self.status.details.as_ref().map_or("", |details| details.group.as_str());
        let (name, kind) = self.named();
        name == object.name && group == object.group && (kind == *resource || kind == object.kind)
    }

    /// Only responses to an apply are about a manifest.
    fn is_apply(&self) -> bool {
        matches!(self.asked.action, Action::Create | Action::Update)
    }
}

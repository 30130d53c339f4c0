//! The requests that a pass can send, and their outcomes. [`api_error`] reads the error responses.

pub mod api_error;

use std::{sync::Arc, time::Duration};

use jiff::Timestamp;
use nsclass_shared::{
    api::{Drift, NamespaceClassBinding, Revision},
    reason::Reason,
};
use serde_json::Value;

use crate::{
    live::object::LiveObject,
    object::{ObjectRef, Refusal},
};

/// A request. Each one is idempotent, or has a UID or resourceVersion as precondition.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// Create the binding, or replace it if it has a resourceVersion.
    WriteBinding(Arc<NamespaceClassBinding>),
    /// Replace the binding, at once or later. The write only records that objects were applied. If the write is lost,
    /// the next pass checks the objects and records the result again.
    RecordSuccess(Arc<NamespaceClassBinding>),
    /// Ask whether the namespace may lose its objects now. The *pace* is the rate limit for large removals in a class.
    AskPace {
        /// The class of the objects.
        class: String,
    },
    /// Delete the binding, if it did not change.
    DeleteBinding(Arc<NamespaceClassBinding>),
    /// Add our finalizer to the namespace with this UID, unless it is being deleted.
    HoldNamespace {
        /// The UID of the namespace.
        uid: String,
    },
    /// Remove our finalizer from the namespace with this UID.
    FreeNamespace {
        /// The UID of the namespace.
        uid: String,
    },
    /// Set or remove the label `nsclass.io/protected` of the namespace with this UID. The label says that the namespace
    /// has its guardrails (network policies, quotas and limit ranges). The admission policy `nsclass-protect-first`
    /// denies new pods without the label.
    MarkProtected {
        /// The UID of the namespace.
        uid: String,
        /// True to set the label, false to remove it.
        protected: bool,
    },
    /// Read the metadata of an object, or [all of it](crate::namespace::is_read_whole).
    Read(ObjectRef),
    /// Read a whole object and compare it with the manifest.
    Inspect {
        /// The object.
        object: ObjectRef,
        /// The manifest.
        manifest: Arc<Value>,
        /// Whether fields that others added count as a difference.
        exact: bool,
        /// Whether missing marks count as a difference.
        marks: bool,
    },
    /// Read a whole object of others, and find out which of its fields an [adoption](crate::live::adoption)
    /// would change.
    TryAdoption {
        /// The object.
        object: ObjectRef,
        /// The manifest.
        manifest: Arc<Value>,
        /// Whether the adoption removes the fields that the manifest lacks.
        exact: bool,
    },
    /// Server-side apply.
    Apply {
        /// The object.
        object: ObjectRef,
        /// The manifest, without the precondition.
        manifest: Arc<Value>,
        /// The precondition.
        precondition: Precondition,
        /// Whether to take over fields of other managers.
        force: bool,
    },
    /// Make the object with this UID equal to the manifest, and remove everything else.
    Replace {
        /// The object.
        object: ObjectRef,
        /// The UID of the object.
        uid: String,
        /// The manifest.
        manifest: Arc<Value>,
    },
    /// Change only the fields that a merge patch names, in the object with this UID.
    Patch {
        /// The object.
        object: ObjectRef,
        /// The UID of the object.
        uid: String,
        /// The merge patch, with its preconditions.
        patch: Arc<Value>,
    },
    /// Empty the role or role binding with this UID, so that it grants nothing.
    Revoke {
        /// The object.
        object: ObjectRef,
        /// The UID of the object.
        uid: String,
    },
    /// Delete the object with this UID.
    Delete {
        /// The object.
        object: ObjectRef,
        /// The UID of the object.
        uid: String,
    },
    /// Remove our marks from the object with this UID, so that it is no longer managed.
    Disown {
        /// The object.
        object: ObjectRef,
        /// The UID of the object.
        uid: String,
        /// The merge patch. It can also [remove keys](crate::live::data::removes_keys).
        patch: Arc<Value>,
    },
}

impl Step {
    /// A merge patch for the object with this UID.
    pub(crate) fn patch(object: ObjectRef, uid: &str, mut patch: Value) -> Self {
        patch["metadata"]["uid"] = uid.into();
        Self::Patch { object, uid: uid.to_owned(), patch: patch.into() }
    }

    /// The object of the request. `None` for requests about the binding, the pace, or our finalizer or label on the
    /// namespace.
    pub fn object(&self) -> Option<&ObjectRef> {
        match self {
            Self::Read(object)
            | Self::Inspect { object, .. }
            | Self::TryAdoption { object, .. }
            | Self::Apply { object, .. }
            | Self::Replace { object, .. }
            | Self::Patch { object, .. }
            | Self::Revoke { object, .. }
            | Self::Delete { object, .. }
            | Self::Disown { object, .. } => Some(object),
            _ => None,
        }
    }

    /// Whether the request deletes an object, stops managing an object, removes access, or removes the label
    /// `nsclass.io/protected`, which new pods need. A pass checks its cached state before it sends such a request.
    pub(crate) fn takes_away(&self) -> bool {
        match self {
            Self::Delete { .. } | Self::Disown { .. } | Self::Revoke { .. } => true,
            Self::MarkProtected { protected, .. } => !*protected,
            Self::Patch { patch, .. } => patch.get("subjects").is_some(),
            _ => false,
        }
    }

    /// One word, for logs and metrics.
    pub fn word(&self) -> &'static str {
        match self {
            Self::WriteBinding(_) => "write-binding",
            Self::RecordSuccess(_) => "record-success",
            Self::AskPace { .. } => "ask-pace",
            Self::DeleteBinding(_) => "delete-binding",
            Self::HoldNamespace { .. } => "hold-namespace",
            Self::FreeNamespace { .. } => "free-namespace",
            Self::MarkProtected { .. } => "mark-protected",
            Self::Read(_) => "read",
            Self::Inspect { .. } | Self::TryAdoption { .. } => "inspect",
            Self::Apply { precondition: Precondition::Absent, .. } => "create",
            Self::Apply { .. } => "apply",
            Self::Replace { .. } | Self::Patch { .. } => "replace",
            Self::Revoke { .. } => "revoke",
            Self::Delete { .. } => "delete",
            Self::Disown { .. } => "disown",
        }
    }
}

/// The precondition of an apply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Precondition {
    /// The object does not exist (class.md C33).
    Absent,
    /// The object has this UID.
    Uid(String),
}

/// The outcome of a step.
#[derive(Clone, Debug, PartialEq)]
pub enum Outcome {
    /// The request succeeded, or nothing had to be done. For `AskPace`, the namespace can be emptied now.
    Done,
    /// The namespace can be emptied at this time.
    Wait(Timestamp),
    /// The written binding, as returned by the server.
    BindingWritten(Arc<NamespaceClassBinding>),
    /// The binding will be written later. Until then, passes observe this version.
    BindingDeferred(Arc<NamespaceClassBinding>),
    /// The metadata of the object, or nothing if it does not exist.
    Read(Option<Box<LiveObject>>),
    /// The result of the comparison.
    Inspected(Box<Inspected>),
    /// The object was applied, replaced or patched.
    Applied {
        /// The UID of the object.
        uid: String,
        /// Hash of our managedFields entry.
        fields: String,
        /// Whether others have added fields.
        extended: bool,
        /// The fields in which others keep another value than the manifest has, each as a path in `managedFields`.
        left_out: Vec<Vec<String>>,
    },
    /// The server accepted the deletion. Only a read proves that the object is gone.
    DeleteAccepted,
    /// The precondition failed: the object exists, has another UID, or is gone.
    PreconditionFailed,
    /// The observed binding or namespace is outdated. The pass ends, and a new one begins after a delay.
    Stale,
    /// The server is overloaded and asks us to wait. The request can have succeeded nevertheless. The controller
    /// retries it a few times; after that, the pass treats it as refused.
    Busy {
        /// How long to wait.
        after: Duration,
        /// The failure, if the retries do not help.
        refusal: Refusal,
    },
    /// Any other error.
    Refused(Refusal),
}

impl Outcome {
    /// Turns an outcome that the pass did not expect into a failure.
    pub(crate) fn into_refusal(self) -> Refusal {
        match self {
            Self::Refused(refusal) => refusal,
            other => Refusal { reason: Reason::ApplyFailed, message: format!("unexpected answer: {}", other.word()) },
        }
    }

    /// Whether the API server refuses the content of a write, so that a retry does not help.
    pub fn refuses_content(&self) -> bool {
        let reasons = [Reason::InvalidManifest, Reason::ImmutableField, Reason::AdmissionDenied];
        matches!(self, Self::Refused(refusal) if reasons.contains(&refusal.reason))
    }

    /// One word, for logs and metrics.
    pub fn word(&self) -> &'static str {
        match self {
            Self::Done | Self::BindingWritten(_) | Self::Applied { .. } | Self::DeleteAccepted => "done",
            Self::BindingDeferred(_) => "deferred",
            Self::Wait(_) => "wait",
            Self::Read(Some(_)) | Self::Inspected(_) => "found",
            Self::Read(None) => "absent",
            Self::PreconditionFailed => "precondition",
            Self::Stale => "stale",
            Self::Busy { .. } => "busy",
            Self::Refused(refusal) => refusal.reason.as_str(),
        }
    }
}

/// The comparison of a live object with its manifest.
#[derive(Clone, Debug, PartialEq)]
pub struct Inspected {
    /// The metadata of the live object.
    pub live: LiveObject,
    /// The fields that differ, as in `managedFields`, or nothing if there is no difference. An error if the API server
    /// refused the dry run that is needed to compare.
    pub difference: Result<Option<Value>, Refusal>,
}

/// Why a pass sends a step (class.md C135).
#[derive(Clone, Copy, Debug, Default)]
pub struct Cause<'a> {
    /// The class that the pass applies, or else the class that the namespace had last.
    pub class: Option<&'a str>,
    /// The revision of that class.
    pub revision: Option<Revision>,
    /// What the step is meant to achieve.
    pub purpose: Purpose<'a>,
    /// The setting of the object, if the step writes its manifest.
    pub drift: Option<Drift>,
    /// Whether the write must not overwrite what others have set first: in an adoption, anything (class.md C33), and in an
    /// edit, the fields that it begins to set (C34).
    pub spares_others: bool,
    /// The manifest that the object had before the edit, if the object may have drifted from that (class.md C148).
    pub previous: Option<&'a Value>,
}

/// What a step is meant to achieve.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Purpose<'a> {
    /// To follow a change of the class or of the namespace.
    #[default]
    Converge,
    /// To take over an object that was not managed.
    Adopt,
    /// To undo a change by another client. The text describes that change.
    Repair(&'a str),
    /// To delete or release an object. The text is a fixed sentence that can follow "because".
    Remove(&'a str),
}

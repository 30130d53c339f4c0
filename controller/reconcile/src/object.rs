//! What every layer says about one object: which it is, what it should be, and why it has failed.

use std::sync::Arc;

use nsclass_shared::{
    api::{Drift, Host},
    class::parse::ItemSettings,
    identity::{Gvk, ObjectIdentity, rank::Rank},
    names,
    reason::{FILLED_FIRST, REFUSED_REPAIR, REMOVE_THE_FIELD, Reason, UNDO_IN_THE_OBJECT},
};
use serde_json::Value;

/// An object with its API version.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ObjectRef {
    /// The identity.
    pub identity: ObjectIdentity,
    /// The API version to use, if it is served.
    pub version: String,
}

impl ObjectRef {
    /// Group, version and kind.
    pub fn gvk(&self) -> Gvk {
        Gvk { group: self.identity.group.clone(), version: self.version.clone(), kind: self.identity.kind.clone() }
    }
}

/// An object to apply.
#[derive(Clone, Debug, PartialEq)]
pub struct Desired {
    /// The identity.
    pub identity: ObjectIdentity,
    /// The API version.
    pub version: String,
    /// The manifest with marks, shared by all steps of a pass.
    pub manifest: Arc<Value>,
    /// Hash of the manifest.
    pub hash: String,
    /// How it is managed. `onDelete` overrides that of the kind and of the class of the namespace.
    pub settings: ItemSettings,
    /// Whether to remove fields that others add (class.md C34).
    pub exact: bool,
}

impl Desired {
    /// Whether no other object may have its name, because it is a guardrail, a grant or a copy.
    pub(crate) fn owns_its_name(&self) -> bool {
        self.rank().is_exact() || !self.manifest["metadata"]["annotations"][names::SOURCE_VERSION_ANNOTATION].is_null()
    }

    /// Whether others may delete or replace it, without a repair and without a failure (class.md C34).
    pub fn may_stay_deleted(&self) -> bool {
        self.settings.drift == Drift::Ignore && self.rank() == Rank::Plain
    }

    /// Whether it is in another namespace than the one that it belongs to.
    pub(crate) fn is_elsewhere(&self) -> bool {
        !self.manifest["metadata"]["annotations"][names::ELSEWHERE_ANNOTATION].is_null()
    }

    pub(crate) fn reference(&self) -> ObjectRef {
        ObjectRef { identity: self.identity.clone(), version: self.version.clone() }
    }

    /// The position in the order of applying.
    pub fn rank(&self) -> Rank {
        Rank::of(&self.identity.group, &self.identity.kind)
    }
}

/// An error response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The reason, from [`crate::request::api_error`].
    pub reason: Reason,
    /// The message of the server, or our own if there was no response.
    pub message: String,
}

/// A problem with an object or the whole namespace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The object, unless the message names it or the problem concerns the whole namespace.
    pub object: Option<ObjectIdentity>,
    /// The reason.
    pub reason: Reason,
    /// The message, without the name of the object.
    pub message: String,
}

/// The message for objects whose aggregated API server is unavailable.
pub const UNREACHABLE: &str = "the API server of this kind does not respond";

/// The message for objects whose watch keeps failing.
pub(crate) const UNWATCHED: &str = "its state is unknown, because the watch of its kind keeps failing";

impl Failure {
    /// A problem with one object.
    pub fn of(object: &ObjectIdentity, reason: Reason, message: String) -> Self {
        Self { object: Some(object.clone()), reason, message }
    }

    /// What to do about it.
    pub fn remedy(&self) -> &'static str {
        if self.reason == Reason::Drifted && self.message.contains(REFUSED_REPAIR) {
            return UNDO_IN_THE_OBJECT;
        }
        if self.reason == Reason::ApplyConflict && self.message.contains(FILLED_FIRST) {
            return REMOVE_THE_FIELD;
        }
        match &self.object {
            // The item of a host can have no setting of its own.
            Some(object)
                if Host::of(object).is_some() && matches!(self.reason, Reason::Drifted | Reason::ApplyConflict) =>
            {
                self.reason.remedy()
            }
            Some(object) => self.reason.remedy_for(&object.group_kind()),
            None => self.reason.remedy(),
        }
    }

    /// The message with the name of the object.
    pub fn phrase(&self) -> String {
        match &self.object {
            Some(object) => format!("{}: {}", object.readable(), self.message),
            None => self.message.clone(),
        }
    }
}

//! Exceptions in the status of a binding and of a class (class.md C77).

use std::{fmt, iter::Sum};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Revision;

/// An entry of the annotation `nsclass.io/except` or `nsclass.io/except-until`.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
pub struct Exception {
    /// `KIND/NAME`, as it was written.
    pub object: String,
    /// What it does.
    pub state: ExceptionState,
    /// When it ends by itself, if it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Time>,
    /// In a canary: the last revision that has edited the item of its object.
    #[serde(default, rename = "leftOut", skip_serializing_if = "Option::is_none")]
    pub left_out: Option<Revision>,
    /// The annotations no longer have this entry, and it stays only because another one looks like a slip of it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub mistyped: bool,
    /// If its object is a grant that the class has given, and that is no orphan: its UID.
    #[serde(default, rename = "grantUid", skip_serializing_if = "Option::is_none")]
    pub grant_uid: Option<String>,
    /// That grant goes with the exception, unless the class still has it. The entry has an end, even if that is mistyped.
    #[serde(default, rename = "endsGrant", skip_serializing_if = "std::ops::Not::not")]
    pub ends_grant: bool,
    /// The class no longer has that grant, or the namespace has left its class without keeping the grants.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dropped: bool,
}

impl Exception {
    /// What it does, and until when, for people.
    pub fn meaning(&self) -> String {
        let remedy = if self.mistyped { "; its entry looks mistyped, so correct or remove that" } else { "" };
        let deletion = match (self.ends_grant, self.dropped) {
            (true, true) => "; at its end, it is deleted",
            (true, false) => "; at its end, it is deleted unless the class has it",
            (false, _) => "",
        };
        format!("{}{}{deletion}{remedy}", self.state.meaning(), self.end())
    }

    /// The words ` until TIME`, or nothing.
    pub fn end(&self) -> String {
        self.until.as_ref().map(|until| format!(" until {}", until.0)).unwrap_or_default()
    }
}

/// What an exception does.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExceptionState {
    /// The class does not manage the object.
    Active,
    /// The class has no such object for this namespace.
    NoMatch,
    /// It has no effect, because the namespace is claimed.
    Ignored,
    /// The annotation no longer has it, or its time is over, and the object is not taken back yet.
    Ending,
}

impl ExceptionState {
    /// The word in bindings and metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Active => "Active",
            Self::NoMatch => "NoMatch",
            Self::Ignored => "Ignored",
            Self::Ending => "Ending",
        }
    }

    /// The meaning, for people.
    fn meaning(self) -> &'static str {
        match self {
            Self::Active => "not managed here",
            Self::NoMatch => "matches no object of the class",
            Self::Ignored => "has no effect in a claimed namespace",
            Self::Ending => "has ended, and the object is not taken back yet",
        }
    }
}

impl fmt::Display for Exception {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.object, self.meaning())
    }
}

/// The exceptions of some namespaces.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ExceptionCounts {
    /// Objects that the class does not manage in their namespace.
    #[schemars(with = "i32", range(min = 0))]
    pub active: u32,
    /// Exceptions without effect: they match no object of the class, or their namespace is claimed.
    #[schemars(with = "i32", range(min = 0))]
    pub unused: u32,
}

impl ExceptionCounts {
    /// Counts one exception.
    pub fn of(exception: &Exception) -> Self {
        let is_unused = matches!(exception.state, ExceptionState::NoMatch | ExceptionState::Ignored);
        Self { active: (exception.state == ExceptionState::Active).into(), unused: is_unused.into() }
    }
}

impl Sum for ExceptionCounts {
    fn sum<I: Iterator<Item = Self>>(counts: I) -> Self {
        counts.fold(Self::default(), |a, b| Self { active: a.active + b.active, unused: a.unused + b.unused })
    }
}

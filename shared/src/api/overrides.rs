//! The overrides that a binding records.

use std::fmt;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use serde::{Deserialize, Serialize};

use super::Revision;

/// One amount of a quota or a LimitRange that differs from the class in one namespace (class.md C157).
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct Override {
    /// `ResourceQuota` or `LimitRange`.
    pub kind: String,
    /// The name of the object.
    pub name: String,
    /// Such as `requests.cpu` or `Container.max.memory`, as it was written.
    pub amount: String,
    /// `None` if the amount is removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// What the class gives, if it has this amount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class_value: Option<String>,
    /// When it ends by itself, if it does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Time>,
    /// In a canary: the last revision that has edited this amount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_out: Option<Revision>,
}

impl Override {
    /// Whether it is for this object of its namespace.
    pub fn is_for(&self, kind: &str, name: &str) -> bool {
        self.kind == kind && self.name == name
    }

    /// Such as `requests.cpu of ResourceQuota compute`.
    pub fn subject(&self) -> String {
        format!("{} of {} {}", self.amount, self.kind, self.name)
    }

    /// Such as `64 in place of 4 until 2027-02-01T08:00:00Z`.
    pub fn effect(&self) -> String {
        let [value, of_class] = [&self.value, &self.class_value].map(|value| value.as_deref().unwrap_or("none"));
        let end = self.until.as_ref().map(|until| format!(" until {}", until.0)).unwrap_or_default();
        format!("{value} in place of {of_class}{end}")
    }
}

impl fmt::Display for Override {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} is {}", self.subject(), self.effect())
    }
}

//! How an edit of a class reaches its namespaces.

use std::{borrow::Cow, fmt, str::FromStr};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, Time};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::OptOutDelay;

/// How an edit of the class, or of a class that it includes, reaches the namespaces.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct Rollout {
    /// The namespaces that get an edit first, all at once. Only labels that tenants cannot set are allowed: guarded
    /// keys and `kubernetes.io/metadata.name`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub canary: Option<LabelSelector>,
    /// How many of the other namespaces have the edit after each further step: numbers, or percentages such as `10%`.
    /// After the last step, all get it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 20), extend("x-kubernetes-list-type" = "atomic"))]
    pub steps: Vec<Share>,
    /// How long all namespaces that have the edit must be ready before the next step. Written like `optOutDelay`.
    #[serde(default = "default_pause")]
    pub pause: OptOutDelay,
    /// How many namespaces can fail because of the edit. If there are more, there is no further step until they are
    /// ready or the class is edited again. Nothing is undone automatically.
    #[serde(default)]
    #[schemars(with = "i32", range(min = 0))]
    pub max_failing: u32,
    /// Whether there is no further step for now. `nsclass rollout pause` and `nsclass rollout resume` set it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub paused: bool,
}

fn default_pause() -> OptOutDelay {
    OptOutDelay(std::time::Duration::from_mins(10))
}

/// A number of namespaces, or a percentage.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq)]
#[serde(try_from = "Value", into = "Value")]
pub enum Share {
    /// So many.
    Count(u32),
    /// A part of all, from 0 to 100.
    Percent(u8),
}

/// The value is neither a number nor a percentage.
#[derive(thiserror::Error, Debug, PartialEq, Eq)]
#[error("{0} is not a valid step: write a number of namespaces, or a percentage from 1% to 100%")]
pub struct BadShare(String);

impl Share {
    /// How many of `all` it is, rounded up.
    pub fn of(self, all: usize) -> usize {
        match self {
            Self::Count(count) => all.min(usize::try_from(count).unwrap_or(usize::MAX)),
            Self::Percent(percent) => (all * usize::from(percent)).div_ceil(100),
        }
    }
}

impl TryFrom<Value> for Share {
    type Error = BadShare;

    fn try_from(value: Value) -> Result<Self, BadShare> {
        let count = value.as_u64().and_then(|count| u32::try_from(count).ok()).map(Self::Count);
        let percent = value.as_str().and_then(|text| text.strip_suffix('%')?.parse().ok());
        let share = count.or(percent.filter(|percent| *percent <= 100).map(Self::Percent));
        share.ok_or_else(|| BadShare(value.to_string()))
    }
}

impl From<Share> for Value {
    fn from(share: Share) -> Self {
        match share {
            Share::Count(count) => count.into(),
            Share::Percent(percent) => format!("{percent}%").into(),
        }
    }
}

impl JsonSchema for Share {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Share".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "x-kubernetes-int-or-string": true,
            "anyOf": [{ "type": "integer" }, { "type": "string" }],
            "minimum": 0,
            "maximum": 1_000_000,
            "maxLength": 4,
            "pattern": "^([0-9]|[1-9][0-9]|100)%$",
        })
    }
}

/// A hash of what a class defines, together with the classes that it includes.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[serde(try_from = "String", into = "String")]
pub struct Revision(u32);

/// The text is not a revision.
#[derive(thiserror::Error, Debug, PartialEq, Eq)]
#[error("{0:?} is not a revision")]
pub struct BadRevision(String);

impl Revision {
    /// The fields of a class that are not part of its revisions: they decide which namespaces get it, and when.
    pub const OTHER_FIELDS: [&str; 3] = ["rollout", "namespaceSelector", "claims"];

    /// The revision of one class.
    pub fn of_spec(spec: &Value) -> Self {
        Self::of_text(&spec.to_string())
    }

    /// The revision of several classes together, in the order of their names.
    pub fn of_classes<'c>(classes: impl IntoIterator<Item = (&'c str, Self)>) -> Self {
        let texts = classes.into_iter().map(|(class, revision)| format!("{class}/{revision}/"));
        Self::of_text(&texts.collect::<String>())
    }

    fn of_text(text: &str) -> Self {
        let hash = Sha256::digest(text);
        Self(u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]))
    }

    /// The name of the `NamespaceClassRevision` for this revision of a class.
    pub fn object_name(self, class: &str) -> String {
        format!("{class}-{self}")
    }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08x}", self.0)
    }
}

impl FromStr for Revision {
    type Err = BadRevision;

    fn from_str(text: &str) -> Result<Self, BadRevision> {
        let number = u32::from_str_radix(text, 16).ok().map(Self);
        number.filter(|revision| revision.to_string() == text).ok_or_else(|| BadRevision(text.to_owned()))
    }
}

impl TryFrom<String> for Revision {
    type Error = BadRevision;

    fn try_from(text: String) -> Result<Self, BadRevision> {
        text.parse()
    }
}

impl From<Revision> for String {
    fn from(revision: Revision) -> Self {
        revision.to_string()
    }
}

impl JsonSchema for Revision {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Revision".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "string", "maxLength": 8 })
    }
}

/// How far an edit has come.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct RolloutProgress {
    /// The revision before the edit. Namespaces that do not have the edit yet keep the revision that they have, and new
    /// ones get this one.
    pub previous: Revision,
    /// How many entries of `steps` were taken. Zero while only the canaries have the edit.
    #[serde(default)]
    #[schemars(with = "i32", range(min = 0))]
    pub step: u32,
    /// Which namespaces have the edit besides the canaries: those whose names have a lower hash.
    #[serde(default)]
    #[schemars(with = "i64", range(min = 0))]
    pub below: u32,
    /// Since when all of them have been ready.
    // As in the status of the class, only `null` removes it.
    #[serde(default)]
    pub ready_since: Option<Time>,
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_share_is_a_number_or_a_percentage() {
        let read = |value: Value| serde_json::from_value::<Share>(value).map_err(|error| error.to_string());
        for (value, all, part) in [(json!(3), 10, 3), (json!(30), 10, 10), (json!("10%"), 11, 2), (json!("100%"), 7, 7)]
        {
            let share = read(value.clone()).unwrap();
            assert_eq!((share.of(all), json!(share)), (part, value));
        }
        insta::assert_snapshot!(read(json!("101%")).unwrap_err(), @r#""101%" is not a valid step: write a number of namespaces, or a percentage from 1% to 100%"#);
        assert!([json!(-1), json!("5"), json!("%"), json!(1.5)].into_iter().all(|value| read(value).is_err()));
    }

    #[test]
    fn a_revision_prints_back() {
        let revision = Revision::of_spec(&json!({ "drift": "Report" }));
        assert_eq!(revision.to_string().parse(), Ok(revision));
        assert!(["", "1", "0000000G", "000000000"].iter().all(|text| text.parse::<Revision>().is_err()));
        assert_ne!(Revision::of_classes([("a", revision)]), Revision::of_classes([("b", revision)]));
    }
}

//! How long a claimed namespace lives.

use std::{borrow::Cow, fmt, str::FromStr, time::Duration};

use jiff::SignedDuration;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use super::OptOutDelay;

const FORM: &str = "write whole hours, minutes and seconds, such as 24h or 1h30m, from 1s to 8760h";

/// A time to live, in whole seconds and at most a year.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[serde(try_from = "String", into = "String")]
pub struct Ttl(Duration);

impl Ttl {
    /// Its length.
    pub fn duration(self) -> Duration {
        self.0
    }
}

impl FromStr for Ttl {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let is_valid =
            |duration: &SignedDuration| (1..=8760 * 3600).contains(&duration.as_secs()) && duration.subsec_nanos() == 0;
        text.parse().ok().filter(is_valid).map(|duration| Self(duration.unsigned_abs())).ok_or(FORM)
    }
}

impl TryFrom<String> for Ttl {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl fmt::Display for Ttl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        OptOutDelay(self.0).fmt(f)
    }
}

impl From<Ttl> for String {
    fn from(ttl: Ttl) -> Self {
        ttl.to_string()
    }
}

impl JsonSchema for Ttl {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Ttl".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let rule = "self.matches('^([0-9]{1,4}h)?([0-9]{1,6}m)?([0-9]{1,8}s)?$') && self != '' && \
                    duration(self) >= duration('1s') && duration(self) <= duration('8760h')";
        json_schema!({ "type": "string", "maxLength": 16, "x-kubernetes-validations": [{ "rule": rule, "message": FORM }] })
    }
}

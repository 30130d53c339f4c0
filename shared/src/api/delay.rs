//! How long objects are kept after their namespace loses its class label.

use std::{borrow::Cow, fmt, str::FromStr, time::Duration};

use jiff::SignedDuration;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

/// How long objects are kept after their namespace loses its class label. Written like a Go duration in whole seconds,
/// at most 30 days.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq)]
#[serde(try_from = "String", into = "String")]
pub struct OptOutDelay(pub Duration);

/// The longest delay.
const LONGEST_DELAY: Duration = Duration::from_hours(720);

/// The text is not a valid delay.
#[derive(thiserror::Error, Debug, PartialEq, Eq)]
#[error(
    "{0:?} is not a valid duration: write whole hours, minutes and seconds in that order, such as 90s or 1h30m, \
         up to 720h"
)]
pub struct BadDelay(String);

impl Default for OptOutDelay {
    fn default() -> Self {
        Self(Duration::from_mins(1))
    }
}

impl FromStr for OptOutDelay {
    type Err = BadDelay;

    fn from_str(text: &str) -> Result<Self, BadDelay> {
        // The parser also takes fractions, spaces and other units, which the API server would refuse.
        let has_only_our_units = text.bytes().all(|byte| b"0123456789hms".contains(&byte)) && !text.contains("ms");
        match text.parse().map(SignedDuration::unsigned_abs) {
            Ok(delay) if has_only_our_units && delay <= LONGEST_DELAY => Ok(Self(delay)),
            _ => Err(BadDelay(text.to_owned())),
        }
    }
}

impl TryFrom<String> for OptOutDelay {
    type Error = BadDelay;

    fn try_from(text: String) -> Result<Self, BadDelay> {
        text.parse()
    }
}

impl fmt::Display for OptOutDelay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.0.as_secs();
        let h = seconds / 3600;
        let m = seconds / 60 % 60;
        let s = seconds % 60;
        if h > 0 {
            write!(f, "{h}h")?;
        }
        if m > 0 {
            write!(f, "{m}m")?;
        }
        if s > 0 || seconds == 0 {
            write!(f, "{s}s")?;
        }
        Ok(())
    }
}

impl From<OptOutDelay> for String {
    fn from(delay: OptOutDelay) -> Self {
        delay.to_string()
    }
}

impl JsonSchema for OptOutDelay {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "OptOutDelay".into()
    }

    /// A CEL rule instead of a `pattern`, because only CEL can check the upper bound and return a message of ours. The
    /// number of digits is limited, because CEL durations overflow with an error that does not contain our message.
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "string",
            "maxLength": 16,
            "x-kubernetes-validations": [{
                "rule": "self.matches('^([0-9]{1,3}h)?([0-9]{1,5}m)?([0-9]{1,7}s)?$') && self != '' && duration(self) <= duration('720h')",
                "message": "write whole hours, minutes and seconds in that order, such as 90s or 1h30m, up to 720h",
            }],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_delay_reads_like_a_go_duration_and_prints_back() {
        for (text, seconds, printed) in [
            ("60s", 60, "1m"),
            ("90s", 90, "1m30s"),
            ("1h30m", 5400, "1h30m"),
            ("0s", 0, "0s"),
            ("2h5s", 7205, "2h5s"),
            ("007m", 420, "7m"),
        ] {
            let delay: OptOutDelay = text.parse().unwrap();
            assert_eq!(delay.0.as_secs(), seconds, "{text}");
            assert_eq!(delay.to_string(), printed);
        }
    }

    #[test]
    fn an_invalid_delay_is_refused() {
        for text in [
            "",
            "s",
            "5",
            "1s1m",
            "-5s",
            "1.5h",
            "1000ms",
            "PT5S",
            "1h1h",
            "5 s",
            "99999999999999999999s",
            "721h",
            "18446744073709551615h",
        ] {
            assert!(text.parse::<OptOutDelay>().is_err(), "{text:?}");
        }
    }
}

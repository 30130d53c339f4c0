//! Keeps the data of a Secret out of error messages (class.md C64).
//!
//! An admission policy or webhook that refuses a Secret can quote its data. The message of such a **refusal** ends up
//! in bindings, events and the log.

use k8s_openapi::ByteString;
use nsclass_reconcile::request::{Outcome, Step};
use serde::Deserialize;
use serde_json::Value;

/// A value is recognized by this many leading characters. Shorter values are ignored, because they can occur in a
/// message by chance.
const PREFIX_LENGTH: usize = 6;

/// Cuts the message of a refusal where an admission policy or webhook begins to quote a value.
pub(super) fn conceal(step: &Step, outcome: &mut Outcome) {
    if let Step::Apply { manifest, .. }
    | Step::Replace { manifest, .. }
    | Step::Patch { patch: manifest, .. }
    | Step::Inspect { manifest, .. }
    | Step::TryAdoption { manifest, .. } = step
    {
        conceal_in(manifest, outcome);
    }
}

/// The same for the outcome of any request with this manifest.
pub(in crate::namespace) fn conceal_in(manifest: &Value, outcome: &mut Outcome) {
    let refusal = match outcome {
        Outcome::Refused(refusal) | Outcome::Busy { refusal, .. } => Some(refusal),
        Outcome::Inspected(inspected) => inspected.difference.as_mut().err(),
        _ => None,
    };
    if manifest["kind"] == "Secret"
        && let Some(refusal) = refusal
    {
        cut(&mut refusal.message, &manifest["data"]);
    }
}

/// Cuts `message` at the first place where it quotes a value of the Secret's `data`.
fn cut(message: &mut String, data: &Value) {
    let Some(data) = data.as_object() else { return };
    let first_quote = data.values().flat_map(spellings).filter_map(|value| find_quote(message, &value)).min();
    if let Some(position) = first_quote {
        message.replace_range(position.., "… (the rest can quote the Secret)");
    }
}

/// The forms in which a message can quote a value: as plain text, and in base64.
fn spellings(value: &Value) -> Vec<String> {
    let plain = ByteString::deserialize(value).ok().and_then(|bytes| String::from_utf8(bytes.0).ok());
    let base64 = value.as_str().map(str::to_owned);
    plain.into_iter().chain(base64).collect()
}

/// The position at which the beginning of `value` occurs in `message`.
fn find_quote(message: &str, value: &str) -> Option<usize> {
    if value.len() < PREFIX_LENGTH {
        return None;
    }
    let prefix: String = value.chars().take(PREFIX_LENGTH).collect();
    message.find(&prefix)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c64_a_refusal_ends_before_a_value_of_the_secret() {
        let data = json!({ "password": ByteString("opens-sesame".into()), "short": ByteString("bad".into()) });
        let ended = "bad … (the rest can quote the Secret)";
        for (said, expected) in
            [("bad b3BlbnMtc2VzYW1l", ended), ("bad opens-ses…", ended), ("bad password", "bad password")]
        {
            let mut message = said.to_owned();
            cut(&mut message, &data);
            assert_eq!(message, expected);
        }
    }
}

//! Keeps the data of a Secret out of refusals, which end up in bindings, events and the log (class.md C64).

use k8s_openapi::ByteString;
use nsclass_shared::plan::{Outcome, Step};
use serde::Deserialize;
use serde_json::Value;

/// How many characters identify a value. Shorter values occur in a message by chance.
const START: usize = 6;

/// Cuts the message of a refusal where an admission policy or webhook begins to quote a value.
pub(super) fn conceal(step: &Step, outcome: &mut Outcome) {
    let (Step::Apply { manifest, .. } | Step::Replace { manifest, .. } | Step::Inspect { manifest, .. }) = step else {
        return;
    };
    let refusal = match outcome {
        Outcome::Refused(refusal) | Outcome::Busy { refusal, .. } => Some(refusal),
        Outcome::Inspected(inspected) => inspected.difference.as_mut().err(),
        _ => None,
    };
    if let Some(refusal) = refusal.filter(|_| manifest["kind"] == "Secret") {
        cut(&mut refusal.message, &manifest["data"]);
    }
}

fn cut(message: &mut String, data: &Value) {
    let spellings = |value: &Value| {
        let decoded = ByteString::deserialize(value).ok().and_then(|bytes| String::from_utf8(bytes.0).ok());
        decoded.into_iter().chain(value.as_str().map(str::to_owned))
    };
    let values = data.as_object().into_iter().flat_map(|data| data.values()).flat_map(spellings);
    let starts = values.filter(|value| value.len() >= START).map(|value| value.chars().take(START).collect::<String>());
    if let Some(at) = starts.filter_map(|start| message.find(&start)).min() {
        message.replace_range(at.., "… (the rest can quote the Secret)");
    }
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

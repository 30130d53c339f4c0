//! The annotations `nsclass.io/wait-for` and `nsclass.io/wait-timeout` of an item (class.md C78).

use std::time::Duration;

use crate::api::OptOutDelay;
use crate::class::finding::{Finding, ItemRef, Reason};
use crate::class::path::FieldPath;
use crate::json::Json;
use crate::names::{WAIT_FOR_ANNOTATION, WAIT_TIMEOUT_ANNOTATION};
use crate::text::excerpt;

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(300);
/// The limit of the API conventions.
const LONGEST_TYPE: usize = 316;

/// The condition that the object of an item must have in the canaries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct WaitFor {
    pub(crate) condition: String,
    pub(crate) timeout: Duration,
}

/// Reads both annotations of an item.
pub(super) fn read(item: &ItemRef, manifest: &Json<'_>, findings: &mut Vec<Finding>) -> Option<WaitFor> {
    let annotations = manifest.at(&["metadata", "annotations"])?;
    let [condition, timeout] =
        [WAIT_FOR_ANNOTATION, WAIT_TIMEOUT_ANNOTATION].map(|key| Some(annotations.get(key)?.as_text()?.to_string()));
    let (key, message, remedy) = match (condition, timeout.map(|text| text.parse::<OptOutDelay>()).transpose()) {
        (None, Ok(None)) => return None,
        (_, Err(error)) => (WAIT_TIMEOUT_ANNOTATION, error.to_string(), "correct the value"),
        (None, _) => (
            WAIT_FOR_ANNOTATION,
            "missing, although the item has a timeout".to_owned(),
            "name a condition, such as Ready",
        ),
        (Some(condition), Ok(timeout)) if is_type(&condition) => {
            return Some(WaitFor { condition, timeout: timeout.map_or(DEFAULT_TIMEOUT, |timeout| timeout.0) });
        }
        (Some(text), _) => (
            WAIT_FOR_ANNOTATION,
            format!("{} is not the type of a condition", excerpt(&text)),
            "write one word, such as Ready",
        ),
    };
    findings.push(item.error(
        Reason::InvalidManifest,
        &FieldPath::of(["metadata", "annotations", key]),
        message,
        remedy,
    ));
    None
}

fn is_type(text: &str) -> bool {
    (1..=LONGEST_TYPE).contains(&text.len())
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_./".contains(letter))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::class::CompiledClass;

    fn class(annotations: &Value) -> CompiledClass<'static> {
        let metadata = json!({ "name": "a", "annotations": annotations });
        CompiledClass::compile(
            "std",
            &[json!({ "apiVersion": "example.com/v1", "kind": "Gadget", "metadata": metadata })],
        )
    }

    #[test]
    fn c78_the_annotations_are_read_and_do_not_reach_the_object() {
        for (annotations, seconds) in [
            (json!({ WAIT_FOR_ANNOTATION: "Ready" }), 300),
            (json!({ WAIT_FOR_ANNOTATION: "Ready", WAIT_TIMEOUT_ANNOTATION: "1m30s" }), 90),
        ] {
            let class = class(&annotations);
            assert_eq!(class.findings(), []);
            assert_eq!(
                class.items()[0].wait_for,
                Some(WaitFor { condition: "Ready".into(), timeout: Duration::from_secs(seconds) })
            );
            assert_eq!(class.items()[0].manifest().to_value()["metadata"]["annotations"], json!({}));
        }
    }

    #[test]
    fn c78_a_wrong_value_is_a_mistake_in_the_item() {
        for (annotations, words) in [
            (json!({ WAIT_FOR_ANNOTATION: "condition=Ready" }), "is not the type of a condition"),
            (json!({ WAIT_FOR_ANNOTATION: "" }), "is not the type of a condition"),
            (json!({ WAIT_FOR_ANNOTATION: true }), "not a string"),
            (json!({ WAIT_FOR_ANNOTATION: "Ready", WAIT_TIMEOUT_ANNOTATION: "5" }), "is not a valid duration"),
            (json!({ WAIT_TIMEOUT_ANNOTATION: "5m" }), "missing"),
        ] {
            let class = class(&annotations);
            assert!(
                matches!(class.findings(), [one] if one.is_error() && one.message.contains(words)),
                "{:?}",
                class.findings()
            );
        }
    }
}

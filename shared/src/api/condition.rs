//! Conditions as the API conventions define them: one of each type, and `lastTransitionTime` changes only with
//! `status`.
//! <https://github.com/kubernetes/community/blob/master/contributors/devel/sig-architecture/api-conventions.md>

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use schemars::{Schema, SchemaGenerator, json_schema};

/// Longest message, in bytes. The API server accepts 32 KiB, which is more than people read.
pub const LONGEST_MESSAGE: usize = 1024;

/// Status, reason and message of a condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assessment {
    /// `None` means `Unknown`.
    pub status: Option<bool>,
    /// One CamelCase word.
    pub reason: String,
    /// What is wrong and what to do, in a sentence.
    pub message: String,
}

impl Assessment {
    fn status_word(&self) -> &'static str {
        match self.status {
            Some(true) => "True",
            Some(false) => "False",
            None => "Unknown",
        }
    }
}

/// The condition with this type.
pub fn get_condition<'a>(conditions: &'a [Condition], kind: &str) -> Option<&'a Condition> {
    conditions.iter().find(|condition| condition.type_ == kind)
}

/// Sets a condition. Returns whether anything except `observedGeneration` changed.
pub fn set_condition(
    conditions: &mut Vec<Condition>,
    kind: &str,
    verdict: &Assessment,
    generation: Option<i64>,
    now: Timestamp,
) -> bool {
    let status = verdict.status_word();
    let message = bounded(&crate::text::without_debug(&verdict.message));

    if let Some(stored) = conditions.iter_mut().find(|condition| condition.type_ == kind) {
        let changed = stored.status != status || stored.reason != verdict.reason || stored.message != message;
        if stored.status != status {
            stored.last_transition_time = Time(now);
        }
        status.clone_into(&mut stored.status);
        stored.reason.clone_from(&verdict.reason);
        stored.message = message;
        stored.observed_generation = generation;
        return changed;
    }

    conditions.push(Condition {
        type_: kind.to_owned(),
        status: status.to_owned(),
        reason: verdict.reason.clone(),
        message,
        observed_generation: generation,
        last_transition_time: Time(now),
    });
    true
}

/// The most conditions of one object.
pub(super) const MAX_CONDITIONS: usize = 16;

/// The schema of a list of conditions. The schema that comes with [`Condition`] lacks the limits of the API
/// conventions, and its descriptions are written for controller authors.
pub(super) fn conditions_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "array",
        "maxItems": MAX_CONDITIONS,
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["type"],
        "items": {
            "description": "One aspect of the current state.",
            "type": "object",
            "required": ["type", "status", "reason", "message", "lastTransitionTime"],
            "properties": {
                "type": {
                    "description": "The type of the condition, such as Ready.",
                    "type": "string", "minLength": 1, "maxLength": 316,
                },
                "status": {
                    "description": "True, False, or Unknown.",
                    "type": "string", "enum": ["True", "False", "Unknown"],
                },
                "reason": {
                    "description": "The reason for the last change, in one CamelCase word that programs can rely on.",
                    "type": "string", "minLength": 1, "maxLength": 1024,
                    "pattern": "^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$",
                },
                "message": {
                    "description": "What is wrong and what to do about it.",
                    "type": "string", "maxLength": 32768,
                },
                "lastTransitionTime": {
                    "description": "When status last changed. Reason and message can have changed since.",
                    "type": "string", "format": "date-time",
                },
                "observedGeneration": {
                    "description": "The metadata.generation that the condition is for.",
                    "type": "integer", "format": "int64", "minimum": 0,
                },
            },
        },
    })
}

/// Cuts a long message at a character boundary and appends an ellipsis.
fn bounded(message: &str) -> String {
    if message.len() <= LONGEST_MESSAGE {
        return message.to_owned();
    }
    let end = (0..=LONGEST_MESSAGE).rev().find(|&i| message.is_char_boundary(i)).unwrap_or(0);
    format!("{}…", &message[..end])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verdict(status: bool, reason: &str) -> Assessment {
        Assessment { status: Some(status), reason: reason.into(), message: "m".into() }
    }

    #[test]
    fn only_a_change_of_status_moves_the_transition_time() {
        let t1 = Timestamp::from_second(1).unwrap();
        let t2 = Timestamp::from_second(2).unwrap();
        let t3 = Timestamp::UNIX_EPOCH;
        let mut conditions = vec![];
        assert!(set_condition(&mut conditions, "Ready", &verdict(false, "A"), Some(1), t1));
        assert!(set_condition(&mut conditions, "Ready", &verdict(false, "B"), Some(1), t2));
        assert_eq!(conditions[0].last_transition_time.0, t1);
        assert!(!set_condition(&mut conditions, "Ready", &verdict(false, "B"), Some(2), t3));
        assert_eq!(conditions[0].observed_generation, Some(2));
        assert!(set_condition(&mut conditions, "Ready", &verdict(true, "C"), Some(2), t3));
        assert_eq!(conditions[0].last_transition_time.0, t3);
        assert_eq!(conditions.len(), 1);
    }

    #[test]
    fn a_message_is_bounded_at_a_character() {
        let cut = bounded(&"é".repeat(4000));
        assert!(cut.len() <= LONGEST_MESSAGE + '…'.len_utf8() && cut.ends_with('…'));
    }
}

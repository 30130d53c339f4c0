//! The difference between two objects.

use serde_json::{Map, Value, json};

/// The JSON merge patch (RFC 7386) from `before` to `after`, or nothing if they are equal. It replaces whole lists.
pub fn merge_patch(before: &Value, after: &Value) -> Option<Value> {
    match (before, after) {
        _ if before == after => None,
        (Value::Object(before), Value::Object(after)) => {
            let mut patch = Map::new();
            for key in before.keys().filter(|key| !after.contains_key(*key)) {
                patch.insert(key.clone(), Value::Null);
            }
            for (key, value) in after {
                match before.get(key) {
                    Some(was) => patch.extend(merge_patch(was, value).map(|inner| (key.clone(), inner))),
                    None => {
                        patch.insert(key.clone(), value.clone());
                    }
                }
            }
            Some(Value::Object(patch))
        }
        _ => Some(after.clone()),
    }
}

/// The fields that a patch changes, as `FieldsV1`, without their values.
pub fn changed_by(patch: &Value) -> Value {
    match patch {
        Value::Object(fields) => fields.iter().map(|(key, value)| (format!("f:{key}"), changed_by(value))).collect(),
        _ => json!({}),
    }
}

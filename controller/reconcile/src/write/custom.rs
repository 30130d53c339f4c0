//! Where the API server applies a custom resource differently from a built-in kind (class.md C148).

use kube::core::Status;
use nsclass_shared::identity::{ObjectIdentity, is_built_in};
use serde_json::Value;

use crate::live::content::content;

/// The errors of an apply if an entry of `managedFields` has a version to which the object cannot be converted.
const CONVERSION_ERRORS: [&str; 3] = [
    "field not declared in schema",
    "missing metadata in converted object",
    "request to convert CR to an invalid group/version",
];

pub(super) fn is_custom(object: &ObjectIdentity) -> bool {
    !is_built_in(&object.group)
}

/// Whether the content of a manifest has `{}`. If an apply removes the last key of such a map, null is left.
pub(super) fn has_empty_map(manifest: &Value) -> bool {
    has_below(&content(manifest), |value| value.as_object().is_some_and(serde_json::Map::is_empty))
}

/// The same for `[]`. The API server refuses null for a list with keys, or stores nothing.
pub(super) fn has_empty_list(manifest: &Value) -> bool {
    has_below(&content(manifest), |value| value.as_array().is_some_and(Vec::is_empty))
}

fn has_below(value: &Value, is_wanted: fn(&Value) -> bool) -> bool {
    let has = |child| is_wanted(child) || has_below(child, is_wanted);
    match value {
        Value::Object(fields) => fields.values().any(has),
        Value::Array(elements) => elements.iter().any(has),
        _ => false,
    }
}

/// Whether the version of an entry can be the cause of this error. An unknown field in the manifest or in the stored
/// object has the same words, after "failed to create typed".
pub(super) fn is_about_a_version(error: &Status) -> bool {
    error.code == 500
        && !error.message.starts_with("failed to create typed ")
        && CONVERSION_ERRORS.iter().any(|words| error.message.contains(words))
}

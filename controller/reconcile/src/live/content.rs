//! The content of an object: its fields without type, metadata and status.

use serde_json::{Value, json};

use super::fields::merge_patch;

/// The fields of an object except its type, metadata and status.
pub fn content(object: &Value) -> Value {
    let mut content = object.as_object().cloned().unwrap_or_default();
    content.retain(|field, _| !["apiVersion", "kind", "metadata", "status"].contains(&field.as_str()));
    Value::Object(content)
}

/// The body of a request that gives a manifest's content to the object with this UID, which has the content `live`. If
/// `exact`, it is a merge patch that also removes what others added. Otherwise it is an apply.
pub fn correction(live: &Value, uid: &str, manifest: &Value, exact: bool) -> Value {
    let mut body = manifest.clone();
    if exact {
        body = merge_patch(live, &content(manifest)).unwrap_or_else(|| json!({}));
        body["metadata"] = manifest["metadata"].clone();
    }
    body["metadata"]["uid"] = json!(uid);
    body
}

//! Fields that others added to an object.

use serde_json::{Map, Value, json};

/// The fields of `theirs` that are not in `ours`, except metadata and status. Fields that both own do not count. The
/// tree ends at the first field that is only theirs.
pub fn beside(theirs: &Value, ours: &Value) -> Option<Value> {
    let mut rest = minus(theirs, ours)?;
    rest.remove("f:metadata");
    rest.remove("f:status");
    (!rest.is_empty()).then_some(Value::Object(rest))
}

/// An empty map of ours is the end of our path too, so what they hold below it is an addition.
fn minus(theirs: &Value, ours: &Value) -> Option<Map<String, Value>> {
    let theirs = theirs.as_object()?;
    let ours = ours.as_object()?;
    let mut rest = Map::new();
    for (key, child) in theirs.iter().filter(|(key, _)| *key != ".") {
        match ours.get(key) {
            None => {
                rest.insert(key.clone(), json!({}));
            }
            Some(our_child) => {
                if let Some(left) = minus(child, our_child) {
                    rest.insert(key.clone(), Value::Object(left));
                }
            }
        }
    }
    (!rest.is_empty()).then_some(rest)
}

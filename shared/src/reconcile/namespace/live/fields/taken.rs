//! Fields that other managers took over from us.

use serde_json::{Map, Value};

use super::step::PathStep;

/// The fields of `manifest` that are in `theirs` but not in `ours`.
pub fn taken(theirs: &Value, ours: &Value, manifest: &Value) -> Option<Value> {
    let mut found = Map::new();
    for (key, child) in theirs.as_object()?.iter().filter(|(key, _)| *key != ".") {
        let Some(wanted) = PathStep::parse(key).of(manifest) else { continue };
        let nothing = Value::Null;
        let our_child = ours.get(key).unwrap_or(&nothing);
        let is_end = child.as_object().is_none_or(|child| child.keys().all(|key| key == "."));
        if is_end {
            if our_child.is_null() {
                found.insert(key.clone(), child.clone());
            }
        } else if let Some(inner) = taken(child, our_child, wanted) {
            found.insert(key.clone(), inner);
        }
    }
    (!found.is_empty()).then_some(Value::Object(found))
}

/// Removes these fields from a manifest.
pub(crate) fn remove(manifest: &mut Value, fields: &Value) {
    for (key, child) in fields.as_object().into_iter().flatten() {
        let is_end = child.as_object().is_none_or(|child| child.keys().all(|key| key == "."));
        let step = PathStep::parse(key);
        match (step.position(manifest), step, &mut *manifest) {
            (_, PathStep::Field(name), Value::Object(map)) if is_end => drop(map.remove(name)),
            (_, PathStep::Field(name), Value::Object(map)) => {
                if let Some(value) = map.get_mut(name) {
                    remove(value, child);
                }
            }
            (Some(at), _, Value::Array(list)) if is_end => drop(list.remove(at)),
            // A list item cannot be applied without its keys.
            (Some(at), PathStep::Keys(keys), Value::Array(list)) => {
                remove(&mut list[at], child);
                if let Some(item) = list[at].as_object_mut() {
                    item.extend(keys);
                }
            }
            _ => {}
        }
    }
}

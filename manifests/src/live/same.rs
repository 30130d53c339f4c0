//! Compares a field of a document with its live value.

use serde_json::Value;

use crate::substitution::{can_become, keeps_variables};

/// Whether applying a field of a rendered document can give the live value. Null is the same as absent. A text with
/// variables is the same as every value that it can become, unless the live text shows that nothing replaces them
/// (F42).
pub fn means_the_same(own: Option<&Value>, live: Option<&Value>) -> bool {
    match (own.unwrap_or(&Value::Null), live.unwrap_or(&Value::Null)) {
        (own, live) if own == live => true,
        (Value::Object(own), Value::Object(live)) => {
            let added = live.keys().filter(|key| !own.contains_key(*key));
            own.keys().chain(added).all(|key| means_the_same(own.get(key), live.get(key)))
        }
        (Value::Array(own), Value::Array(live)) => {
            own.len() == live.len() && own.iter().zip(live).all(|(own, live)| means_the_same(Some(own), Some(live)))
        }
        (Value::Number(own), Value::Number(live)) => own.as_f64() == live.as_f64(),
        (Value::String(text), live) => can_become(text, live) && !keeps_variables(text, live),
        _ => false,
    }
}

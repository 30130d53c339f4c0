//! Escapes for JSON that the API server does not take as it is.

use std::fmt::Write;

use serde::{Serialize, Serializer, ser::Error};
use serde_json::{Value, value::RawValue};

/// JSON with these characters escaped. They must be such that it can have them only inside of strings.
fn escaped(json: &str, is_special: impl Fn(char) -> bool) -> String {
    let mut text = String::with_capacity(json.len());
    for letter in json.chars() {
        // invariant: a string takes every write.
        let _ = if is_special(letter) { write!(text, "\\u{:04x}", u32::from(letter)) } else { text.write_char(letter) };
    }
    text
}

/// The body of an apply. The API server reads it as YAML, which has more line breaks than JSON, and refuses more
/// control characters.
#[derive(Debug)]
pub struct ApplyBody<'a>(pub &'a Value);

fn is_special(letter: char) -> bool {
    matches!(letter, '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{fffe}' | '\u{ffff}')
}

fn needs_escapes(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains(is_special),
        Value::Array(items) => items.iter().any(needs_escapes),
        Value::Object(map) => map.iter().any(|(key, value)| key.contains(is_special) || needs_escapes(value)),
        _ => false,
    }
}

impl Serialize for ApplyBody<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if !needs_escapes(self.0) {
            return self.0.serialize(serializer);
        }
        RawValue::from_string(escaped(&self.0.to_string(), is_special)).map_err(S::Error::custom)?.serialize(serializer)
    }
}

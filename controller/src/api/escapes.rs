//! Escapes for JSON that the API server does not take as it is.

use std::fmt::Write;

use kube::{
    api::{Patch, PatchParams},
    core::{Request, request::Error},
};
use serde_json::Value;

/// JSON with these characters escaped. They must be such that it can have them only inside of strings.
pub(crate) fn escaped(json: &str, is_special: impl Fn(char) -> bool) -> Vec<u8> {
    let mut text = String::with_capacity(json.len());
    for letter in json.chars() {
        // invariant: a string takes every write.
        let _ = if is_special(letter) { write!(text, "\\u{:04x}", u32::from(letter)) } else { text.write_char(letter) };
    }
    text.into_bytes()
}

/// The API server reads an apply as YAML, which has more line breaks than JSON, and refuses more control characters.
pub(crate) fn apply(
    url: &str,
    name: &str,
    params: &PatchParams,
    body: &Value,
) -> Result<http::Request<Vec<u8>>, Error> {
    let is_special = |letter| matches!(letter, '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{fffe}' | '\u{ffff}');
    let request = Request::new(url).patch(name, params, &Patch::Apply(body))?;
    Ok(request.map(|json| escaped(&String::from_utf8_lossy(&json), is_special)))
}

//! Removes Rust's debug output from errors (class.md C55).

use std::borrow::Cow;

/// kube appends the whole response to the text of an API error. These are the beginning and the possible ends of that.
const START: &str = " (Status { status: ";
const ENDS: [&str; 2] = [", details: None })", " }) })"];

/// The text without these responses.
pub fn without_debug(text: &str) -> Cow<'_, str> {
    let mut plain = String::new();
    let mut rest = text;
    while let Some((before, response)) = rest.split_once(START) {
        let Some(end) = ENDS.iter().filter_map(|end| Some(response.find(end)? + end.len())).min() else { break };
        plain.push_str(before);
        rest = &response[end..];
    }
    if rest.len() == text.len() { Cow::Borrowed(text) } else { Cow::Owned(plain + rest) }
}

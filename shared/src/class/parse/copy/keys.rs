//! The keys that a copy takes from its source (class.md C68).

use std::collections::BTreeMap;

use crate::{names::KEYS_ANNOTATION, text::excerpt};

pub(in crate::class) const PATH: [&str; 3] = ["metadata", "annotations", KEYS_ANNOTATION];

/// Each key of the copy, with the key of the source that it comes from.
pub(super) fn parse(text: &str) -> Result<BTreeMap<&str, &str>, String> {
    let mut keys = BTreeMap::new();
    for entry in text.split(',') {
        let (from, to) = entry.split_once('=').unwrap_or((entry, entry));
        let from = from.trim();
        let to = to.trim();
        if let Some(key) = [from, to].into_iter().find(|key| !is_key(key)) {
            return Err(format!("{} is not a valid key", excerpt(key)));
        }
        if keys.insert(to, from).is_some() {
            return Err(format!("the copy would have the key {to} twice"));
        }
    }
    Ok(keys)
}

fn is_key(key: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    (1..=253).contains(&key.len()) && key.chars().all(is_allowed) && key != "." && !key.starts_with("..")
}

//! Reads the text of one annotation with overrides.

use std::collections::{BTreeMap, btree_map};

use jiff::Timestamp;
use nsclass_quantity::nanos;
use serde_json::json;

use super::amounts::{QUOTA, long_name, parts};
use crate::{
    class::{check::value_rules::refusals_of_limits, render::exception::End},
    text::excerpt,
    validity::is_qualified_name,
};

/// The most entries of one annotation.
const MAX_ENTRIES: usize = 200;

/// `AMOUNT=VALUE`, or `AMOUNT=VALUE until TIME`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) amount: String,
    /// `None` removes the amount.
    pub(super) value: Option<String>,
    pub(super) end: End,
    pub(super) text: String,
}

/// The entries that count now, one for each amount, or else what is wrong.
pub(super) fn in_effect(kind: &str, text: &str, now: Timestamp) -> Result<Vec<Entry>, String> {
    let written: Vec<&str> = text.split([',', '\n']).map(str::trim).filter(|entry| !entry.is_empty()).collect();
    if written.len() > MAX_ENTRIES {
        return Err(format!("it has more than {MAX_ENTRIES} entries; remove some"));
    }

    // Of the entries for one amount, the one that ends first comes first.
    let mut open = BTreeMap::new();
    for text in written {
        let entry = parse(kind, text).map_err(|why| format!("{} {why}", excerpt(text)))?;
        if entry.end.has_passed(now) {
            continue;
        }
        match open.entry((long_name(&entry.amount), entry.end)) {
            btree_map::Entry::Vacant(place) => drop(place.insert(entry)),
            btree_map::Entry::Occupied(other) => {
                let [first, second] = [&other.get().text, &entry.text].map(|text| excerpt(text));
                return Err(format!("{first} and {second} set the same amount for the same time; remove one of them"));
            }
        }
    }
    let mut entries: Vec<Entry> = open.into_values().collect();
    entries.dedup_by_key(|entry| long_name(&entry.amount));
    Ok(entries)
}

fn parse(kind: &str, text: &str) -> Result<Entry, &'static str> {
    const FORM: &str = "is not AMOUNT=VALUE or AMOUNT=VALUE until TIME; separate entries with commas";
    let (amount, rest) = text.split_once('=').ok_or(FORM)?;
    let (value, end) = match rest.split_whitespace().collect::<Vec<_>>()[..] {
        [value] => (value, End::Never),
        [value, "until", time] => (value, End::parse(time)),
        _ => return Err(FORM),
    };
    if end == End::Unreadable {
        return Err("has no valid time; write one with its zone, such as 2027-02-01T08:00:00Z");
    }

    let amount = amount.trim_end();
    // Nothing else would show a mistyped resource that is removed.
    let is_refused = || !refusals_of_limits(&json!({ "kind": QUOTA, "spec": { "hard": { amount: "1" } } })).is_empty();
    if kind == QUOTA && (!is_qualified_name(amount) || (value == "none" && is_refused())) {
        return Err("names no resource; write one such as requests.cpu");
    }
    if kind != QUOTA && !parts(amount).is_some_and(|[.., resource]| is_qualified_name(resource)) {
        return Err("names no amount; write TYPE.FIELD.RESOURCE, such as Container.max.memory");
    }

    // Kubernetes reads "Gi" as zero.
    let is_quantity = value.trim_start_matches('.').starts_with(|first: char| first.is_ascii_digit())
        && nanos(&value.into()).is_some();
    if value != "none" && !is_quantity {
        return Err("has no valid value; write none, or a quantity such as 8, 500m or 16Gi");
    }
    Ok(Entry { amount: amount.to_owned(), value: is_quantity.then(|| value.to_owned()), end, text: text.to_owned() })
}

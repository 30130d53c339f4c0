//! Remembers where the document of an object had variables or encrypted text (folders.md F62).
//!
//! A place is the keys on the way to a value, with the names of list items. Items without a name share one place.

use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
};

use nsclass_manifests::{live::means_the_same, substitution};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::key::Key;

/// How many live values are remembered for one object.
const MOST_VALUES: usize = 128;
/// Shorter values, such as `true` or `8080`, come back by chance.
const SHORTEST_VALUE: usize = 6;
/// In a longer text, a remembered value is only found if it is a whole word.
const LONGEST_SEARCHED: usize = 16 << 10;
/// How many ways to spell one place are followed.
const MOST_SPELLINGS: usize = 8;

/// What was hidden in one document. It outlives the document and its object.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Hidden {
    /// How many hidden texts each place had, and how many values in all.
    places: BTreeMap<u64, (usize, usize)>,
    /// Length and hash of the values that its variables and encrypted texts had, oldest first. They are written nowhere in
    /// the object, also after a literal has taken their place.
    values: Vec<(usize, u64)>,
    /// Whether the live object shows that its variables are replaced.
    pub(super) is_substituted: bool,
}

/// A scalar, or a mapping with a variable in a key.
struct Leaf<'v> {
    place: u64,
    /// The remembered place that it is at or below.
    within: Option<u64>,
    path: String,
    value: &'v Value,
}

fn is_encrypted(value: &Value) -> bool {
    value.as_str().is_some_and(|text| text.starts_with("ENC["))
}

fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn is_hidden(value: &Value) -> bool {
    match value {
        Value::Object(map) => map.keys().any(|key| substitution::is_substituted(key)),
        _ => is_encrypted(value) || value.as_str().is_some_and(substitution::is_substituted),
    }
}

fn has_hidden(value: &Value) -> bool {
    match value {
        Value::Object(map) => is_hidden(value) || map.values().any(has_hidden),
        Value::Array(items) => items.iter().any(has_hidden),
        _ => is_hidden(value),
    }
}

/// Each key with a variable in a mapping, with each key that it can become and that only the other mapping has.
pub(super) fn substituted_keys<'v>(own: &'v Value, other: &'v Value) -> Vec<(&'v String, &'v String)> {
    let keys = |map: &'v Value| map.as_object().into_iter().flat_map(serde_json::Map::keys);
    let values_of = |text: &'v String| {
        let is_value = move |key: &&String| {
            own.get(key).is_none() && substitution::values(text, &Value::from(key.as_str())).is_some()
        };
        keys(other).filter(is_value).map(move |key| (text, key))
    };
    keys(own).filter(|key| substitution::is_substituted(key)).flat_map(values_of).collect()
}

/// Repeats each live entry under the key with a variable that it comes from. Returns the values of these variables.
fn repeat_entries(live: &mut Value, own: &[&Value]) -> Vec<String> {
    let mut values = Vec::new();
    for own in own {
        let same =
            substituted_keys(own, live).into_iter().filter(|(key, name)| means_the_same(own.get(key), live.get(name)));
        for (key, name) in same.map(|(key, name)| (key.clone(), name.clone())).collect::<Vec<_>>() {
            values.extend(substitution::values(&key, &name.as_str().into()).into_iter().flatten());
            live[&key] = live[&name].clone();
        }
    }
    for (name, inner) in live.as_object_mut().into_iter().flatten() {
        values.extend(repeat_entries(inner, &own.iter().filter_map(|own| own.get(name)).collect::<Vec<_>>()));
    }
    let items: Vec<_> = own.iter().filter_map(|own| own.as_array()).flatten().collect();
    values.extend(live.as_array_mut().into_iter().flatten().flat_map(|item| repeat_entries(item, &items)));
    values
}

/// The values of leaves, by their remembered place.
fn by_place<'v>(leaves: &[Leaf<'v>]) -> BTreeMap<u64, Vec<&'v Value>> {
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    leaves
        .iter()
        .filter_map(|leaf| Some((leaf.within?, leaf.value)))
        .for_each(|(at, it)| all.entry(at).or_default().push(it));
    all
}

impl Hidden {
    /// Learns from a document, and from its live object if that is at hand.
    pub(super) fn observe(&mut self, key: &Key, document: &Value, live: Option<&Value>) {
        if self.places.is_empty() && !has_hidden(document) {
            return;
        }
        let mut has_keys = false;
        for leaf in self.leaves(key, document).iter().filter(|leaf| is_hidden(leaf.value)) {
            self.places.entry(leaf.place).or_default();
            has_keys |= leaf.value.is_object();
        }
        let mut repeated = live.filter(|_| has_keys).cloned();
        self.remember(key, &repeated.as_mut().map(|live| repeat_entries(live, &[document])).unwrap_or_default());
        let live = repeated.as_ref().or(live);
        let [own, seen] = [Some(document), live].map(|side| side.map(|it| by_place(&self.leaves(key, it))));
        self.is_substituted &= seen.is_none();
        for (place, own) in own.into_iter().flatten() {
            let seen = seen.as_ref().and_then(|seen| seen.get(&place)).map_or(&[][..], Vec::as_slice);
            // A text that is live as it is written hides nothing.
            let texts: Vec<_> = own.iter().filter(|text| is_hidden(text) && !seen.contains(text)).collect();
            for value in seen.iter().filter(|value| !own.contains(value)) {
                let parts = texts.iter().filter(|text| means_the_same(Some(text), Some(value)));
                let mut parts: Vec<_> =
                    parts.filter_map(|text| substitution::values(text.as_str()?, value)).flatten().collect();
                self.is_substituted |= !parts.is_empty();
                parts.extend(texts.iter().any(|text| is_encrypted(text)).then(|| text_of(value)));
                self.remember(key, &parts);
            }
            // A hidden text that was removed is remembered. One that a literal has replaced is not.
            if let Some(counts) = self.places.get_mut(&place).filter(|it| texts.len() >= it.0 || own.len() >= it.1) {
                *counts = (texts.len(), own.len());
            }
        }
        self.values.drain(..self.values.len().saturating_sub(MOST_VALUES));
        self.places.retain(|_, counts| counts.0 > 0);
    }

    fn remember(&mut self, key: &Key, values: &[String]) {
        for value in values.iter().filter(|value| value.len() >= SHORTEST_VALUE) {
            let known = (value.len(), key.text(0, value));
            if !self.values.contains(&known) {
                self.values.push(known);
            }
        }
    }

    /// The hashes of the remembered values that a text contains.
    fn found_in(&self, key: &Key, text: &str) -> BTreeSet<u64> {
        let lengths: BTreeSet<usize> = self.values.iter().map(|(length, _)| *length).collect();
        let parts: Vec<&str> = if text.len() <= LONGEST_SEARCHED {
            lengths.iter().flat_map(|length| (0..text.len()).filter_map(move |at| text.get(at..at + length))).collect()
        } else {
            let words = text.split(|letter: char| letter.is_whitespace() || "\"'=,;".contains(letter));
            words.chain([text]).filter(|word| lengths.contains(&word.len())).collect()
        };
        let hashes = parts.into_iter().map(|part| (part.len(), key.text(0, part)));
        hashes.filter(|found| self.values.contains(found)).map(|(_, hash)| hash).collect()
    }

    /// The paths at which a new document would show what was hidden. The folder engine guards the variables that the old
    /// one still has (F42).
    pub(super) fn revealed(&self, key: &Key, old: Option<&Value>, new: &Value) -> Vec<String> {
        let old = old.map(|old| self.leaves(key, old)).unwrap_or_default();
        // What the document states in clear is no secret.
        let stated = LazyCell::new(|| old.iter().flat_map(|own| self.found_in(key, &text_of(own.value))).collect());
        let reveals = |leaf: &Leaf<'_>| {
            let place = leaf.within.unwrap_or(leaf.place);
            let own = || old.iter().filter(|own| own.within.unwrap_or(own.place) == place).map(|own| own.value);
            let is_open = |counts: &(usize, usize)| own().filter(|own| is_hidden(own)).count() < counts.0;
            let has_value = || {
                let found = self.found_in(key, &text_of(leaf.value));
                !found.is_empty() && !found.is_subset(&stated)
            };
            !own().any(|own| means_the_same(Some(own), Some(leaf.value)))
                && (self.places.get(&place).is_some_and(is_open)
                    || own().any(|own| !substituted_keys(own, leaf.value).is_empty())
                    || has_value())
        };
        let mut paths: Vec<_> = self.leaves(key, new).into_iter().filter(reveals).map(|leaf| leaf.path).collect();
        paths.dedup();
        paths
    }

    fn leaves<'v>(&self, key: &Key, object: &'v Value) -> Vec<Leaf<'v>> {
        // What a Secret has besides its labels is never written in clear.
        let labels = object["metadata"].get("labels").filter(|_| object["kind"] == "Secret");
        let fields = object.as_object().into_iter().flatten().filter(|_| object["kind"] != "Secret");
        let fields = fields.map(|(name, value)| (&**name, value)).chain(labels.map(|it| ("metadata.labels", it)));
        let mut all = Vec::new();
        for (name, value) in fields.filter(|(name, _)| !["sops", "apiVersion", "kind"].contains(name)) {
            self.walk(key, &[key.text(0, name)], None, name, value, &mut all);
        }
        all
    }

    /// The first of `places` has the names of all items. The others lack some, because a name can be hidden too.
    fn walk<'v>(
        &self,
        key: &Key,
        places: &[u64],
        above: Option<u64>,
        path: &str,
        value: &'v Value,
        all: &mut Vec<Leaf<'v>>,
    ) {
        let within = places.iter().copied().find(|place| self.places.contains_key(place)).or(above);
        let below = |name: &str| places.iter().map(|place| key.text(*place, name)).collect::<Vec<_>>();
        if is_hidden(value) || !(value.is_object() || value.is_array() || value.is_null()) {
            all.push(Leaf { place: places[0], within, path: path.to_owned(), value });
        }
        for (name, inner) in value.as_object().into_iter().flatten() {
            // A key or a name can be what was hidden, so the path ends at the remembered place.
            let path = if within.is_some() { path.to_owned() } else { format!("{path}.{name}") };
            self.walk(key, &below(name), within, &path, inner, all);
        }
        for item in value.as_array().into_iter().flatten() {
            let name = item["name"].as_str().filter(|_| !is_hidden(&item["name"]));
            let mut inner = [&name.map(below).unwrap_or_default(), places].concat();
            inner.truncate(MOST_SPELLINGS);
            self.walk(key, &inner, within, path, item, all);
        }
    }
}

/// Escapes the texts of a live object, so that substitution gives them back. `own` is what its document has in their place.
pub(super) fn escape(live: &mut Value, own: &[&Value]) {
    match live {
        Value::Object(map) => {
            for (name, value) in map {
                escape(value, &own.iter().filter_map(|own| own.get(name)).collect::<Vec<_>>());
            }
        }
        Value::Array(items) => {
            let own: Vec<_> = own.iter().filter_map(|own| own.as_array()).flatten().collect();
            for item in items {
                escape(item, &own);
            }
        }
        Value::String(text) if text.contains('$') && !own.iter().any(|own| *own == text) => {
            *text = substitution::escape(text, &own.iter().filter_map(|own| own.as_str()).collect::<Vec<_>>());
        }
        _ => {}
    }
}

//! Remembers where the document of an object had variables or encrypted text, and where an applier has set what the
//! document does not explain (folders.md F62, F63).
//!
//! For example, a document has `password: ${DB_PASSWORD}`, and the live object has the real password. That value must
//! not reach Git, even after a commit has removed the line, or a person has copied the value to another field. In
//! another object, [`values`] finds it.
//!
//! - A **hidden text** has a variable or is encrypted.
//! - A **place** is the hash of the keys on the way to a value, with the names of list items. Items without a name
//!   share one place.
//! - A value is **unseen** if Flux, Argo CD or Helm has set it although the document does not have it. [`words`] hides
//!   what any other applier has set.

pub(super) mod values;
pub(super) mod words;

use std::{
    cell::LazyCell,
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use nsclass_manifests::{live::means_the_same, substitution};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{
    key::Key,
    shape::PathStep,
    unseen::{OfApplier, Unseen, texts},
};
use values::HiddenValues;
use words::AppliedWords;

/// The label or annotation with which Flux replaces no variables in an object, if its value is `disabled`.
pub(super) const SUBSTITUTE_KEY: &str = "kustomize.toolkit.fluxcd.io/substitute";

/// How many live values are remembered for one object.
const MAX_VALUES: usize = 128;
/// How many words of one value are remembered besides it.
const MAX_WORDS: usize = 6;
/// Shorter values, such as `true` or `8080`, come back by chance.
const SHORTEST_VALUE: usize = 6;
/// How many ways to spell one place are followed.
const MAX_SPELLINGS: usize = 8;

/// What was hidden in one document. It outlives the document and its object.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Hidden {
    /// How many hidden texts each place had, and how many values in all.
    places: BTreeMap<u64, (usize, usize)>,
    /// Length and hash of the values that its variables and encrypted texts had, oldest first. They are written nowhere
    /// in the object, also after a literal has taken their place.
    values: Vec<(usize, u64)>,
    /// Whether an applier has shown that its variables are replaced.
    pub(super) is_substituted: bool,
    /// The hashes of the texts with a `${NAME}` that an applier leaves as they are.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    literals: BTreeSet<u64>,
    /// The places of what is [`Unseen`].
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    unseen: BTreeMap<u64, UnseenPlace>,
    #[serde(skip_serializing_if = "AppliedWords::is_empty")]
    pub(super) words: AppliedWords,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct UnseenPlace {
    /// The hash of what the document had there.
    document: u64,
    /// See [`Unseen::is_certain`].
    is_certain: bool,
    /// As [`Hidden::values`]. They move there when the place is freed.
    values: Vec<(usize, u64)>,
}

/// A scalar, or a mapping with a variable in a key.
struct Leaf<'v> {
    place: u64,
    /// The remembered place that it is at or below.
    within: Option<u64>,
    /// Whether it is at or below the place of something unseen.
    is_unseen: bool,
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

/// The texts of a value that look as if they had a variable.
pub(super) fn variable_texts(value: Option<&Value>) -> Vec<String> {
    let mut all = texts(value.filter(|value| has_hidden(value)));
    all.retain(|text| substitution::is_substituted(text));
    all
}

/// Adds values and their longest words to a list of remembered ones.
fn remember<'v>(remembered: &mut Vec<(usize, u64)>, key: &Key, values: &'v [String]) {
    // Words count too: after an edit of the host in a URL, the password in that URL must still be found.
    let words = |value: &'v String| {
        let mut words: Vec<&str> = values::words(value).collect();
        words.sort_by_key(|word| Reverse(word.len()));
        words.into_iter().take(MAX_WORDS).chain([value.as_str()])
    };

    for value in values.iter().flat_map(words).filter(|value| value.len() >= SHORTEST_VALUE) {
        let fingerprint = (value.len(), key.text(0, value));
        if !remembered.contains(&fingerprint) {
            remembered.push(fingerprint);
        }
    }
    remembered.drain(..remembered.len().saturating_sub(MAX_VALUES));
}

/// The place of a field of the live object.
fn place_of(key: &Key, path: &[PathStep], mut live: &Value) -> u64 {
    let mut place = 0;
    for step in path {
        place = match step {
            PathStep::Key(name) => {
                live = &live[name];
                key.text(place, name)
            }
            PathStep::Item { live_index, .. } => {
                live = live_index.map_or(&Value::Null, |index| &live[index]);
                live["name"].as_str().map_or(place, |name| key.text(place, name))
            }
        };
    }
    place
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
fn repeat_entries(live: &mut Value, stated: &[&Value]) -> Vec<String> {
    let mut values = Vec::new();
    for stated in stated {
        let renamed_keys = substituted_keys(stated, live)
            .into_iter()
            .filter(|(key, name)| means_the_same(stated.get(key), live.get(name)));
        for (key, name) in renamed_keys.map(|(key, name)| (key.clone(), name.clone())).collect::<Vec<_>>() {
            values.extend(substitution::values(&key, &name.as_str().into()).into_iter().flatten());
            live[&key] = live[&name].clone();
        }
    }

    for (name, inner) in live.as_object_mut().into_iter().flatten() {
        values.extend(repeat_entries(inner, &stated.iter().filter_map(|stated| stated.get(name)).collect::<Vec<_>>()));
    }

    let items: Vec<_> = stated.iter().filter_map(|stated| stated.as_array()).flatten().collect();
    values.extend(live.as_array_mut().into_iter().flatten().flat_map(|item| repeat_entries(item, &items)));
    values
}

/// The values of leaves, by their remembered place.
fn by_place<'v>(leaves: &[Leaf<'v>]) -> BTreeMap<u64, Vec<&'v Value>> {
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for leaf in leaves {
        if let Some(place) = leaf.within {
            all.entry(place).or_default().push(leaf.value);
        }
    }
    all
}

impl Hidden {
    /// Learns from a document, and from its live object if that is at hand.
    pub(super) fn observe(&mut self, key: &Key, document: &Value, live: Option<&Value>) {
        if self.places.is_empty() && !has_hidden(document) {
            return;
        }

        let literals = self.literals.clone();
        let is_hidden = |value: &Value| {
            is_hidden(value) && !value.as_str().is_some_and(|text| literals.contains(&key.text(0, text)))
        };
        let mut has_variable_keys = false;
        for leaf in self.leaves(key, document).iter().filter(|leaf| is_hidden(leaf.value)) {
            self.places.entry(leaf.place).or_default();
            has_variable_keys |= leaf.value.is_object();
        }

        let mut repeated = if has_variable_keys { live.cloned() } else { None };
        let key_values = repeated.as_mut().map(|live| repeat_entries(live, &[document])).unwrap_or_default();
        remember(&mut self.values, key, &key_values);
        let live = repeated.as_ref().or(live);

        let stated_by_place = by_place(&self.leaves(key, document));
        let live_by_place = live.map(|live| by_place(&self.leaves(key, live))).unwrap_or_default();
        for (place, stated_values) in stated_by_place {
            let live_values = live_by_place.get(&place).map_or(&[][..], Vec::as_slice);
            // A text that is live as it is written hides nothing.
            let hidden_texts: Vec<_> =
                stated_values.iter().filter(|text| is_hidden(text) && !live_values.contains(text)).collect();
            for value in live_values.iter().filter(|value| !stated_values.contains(value)) {
                let matching_texts = hidden_texts.iter().filter(|text| means_the_same(Some(text), Some(value)));
                let mut parts: Vec<_> =
                    matching_texts.filter_map(|text| substitution::values(text.as_str()?, value)).flatten().collect();
                if hidden_texts.iter().any(|text| is_encrypted(text)) {
                    parts.push(text_of(value));
                }
                remember(&mut self.values, key, &parts);
            }

            // A hidden text that was removed is remembered. One that a literal has replaced is not.
            if let Some((hidden_count, total_count)) = self.places.get_mut(&place)
                && (hidden_texts.len() >= *hidden_count || stated_values.len() >= *total_count)
            {
                *hidden_count = hidden_texts.len();
                *total_count = stated_values.len();
            }
        }

        self.places.retain(|_, (hidden_count, _)| *hidden_count > 0);
    }

    /// Learns from what a merge has found out about the applier. `is_applied` says whether a tool has written
    /// this version.
    pub(super) fn observe_applier(
        &mut self,
        key: &Key,
        [document, live]: [&Value; 2],
        found: &OfApplier,
        is_applied: bool,
    ) {
        self.is_substituted = found.is_substituted || (self.is_substituted && !is_applied);
        let stated: BTreeSet<u64> = variable_texts(Some(document)).iter().map(|text| key.text(0, text)).collect();
        self.literals.extend(found.literals.iter().map(|text| key.text(0, text)));
        self.literals.retain(|text| stated.contains(text) && !found.is_substituted);

        self.words.observe(key, [document, live], &found.other_fields);

        let mut differing = BTreeSet::new();
        for Unseen { path, texts, is_certain } in &found.unseen {
            let place = place_of(key, path, live);
            let unseen_place = self.unseen.entry(place).or_default();
            unseen_place.is_certain |= is_certain;
            remember(&mut unseen_place.values, key, texts);
            differing.insert(place);
        }
        if self.unseen.is_empty() {
            return;
        }

        let [stated_by_place, live_by_place] = [document, live].map(|side| by_place(&self.leaves(key, side)));
        self.unseen.retain(|place, unseen_place| {
            let [stated_values, live_values] =
                [&stated_by_place, &live_by_place].map(|side| side.get(place).map_or(&[][..], Vec::as_slice));
            let hash = key.text(*place, &serde_json::json!(stated_values).to_string());
            if differing.contains(place) {
                unseen_place.document = hash;
                return true;
            }

            let is_equal = live_values
                .iter()
                .all(|live| stated_values.iter().any(|value| means_the_same(Some(value), Some(live))));
            let was_a_commit = hash == unseen_place.document && !unseen_place.is_certain && is_applied;
            let has_literal = hash != unseen_place.document && !stated_values.is_empty();
            if is_equal && has_literal {
                self.values.extend(&unseen_place.values);
            }
            !(is_equal && (was_a_commit || has_literal))
        });
    }

    /// Whether the document has texts with a `${NAME}`, and an applier leaves all of them as they are.
    pub(super) fn is_literal(&self, key: &Key, document: &Value) -> bool {
        !self.literals.is_empty()
            && variable_texts(Some(document)).iter().all(|text| self.literals.contains(&key.text(0, text)))
    }

    /// A literal document was changed to what is live, so its new texts are literal too.
    pub(super) fn stays_literal(&mut self, key: &Key, document: &Value) {
        self.literals = variable_texts(Some(document)).iter().map(|text| key.text(0, text)).collect();
    }

    /// Whether an applier sets something that the document does not explain.
    pub(super) fn has_unseen(&self) -> bool {
        !self.unseen.is_empty()
    }

    /// Whether it has places or values.
    pub(super) fn hides(&self) -> bool {
        !(self.places.is_empty() && self.values.is_empty() && self.unseen.is_empty() && self.words.is_empty())
    }

    /// Length and hash of each remembered value.
    pub(super) fn values(&self) -> impl Iterator<Item = (usize, u64)> {
        self.values.iter().chain(self.unseen.values().flat_map(|unseen| &unseen.values)).copied()
    }

    /// The paths at which a new document has a `${NAME}` that the old one lacks. None if an applier has shown that it
    /// leaves such texts as they are.
    pub(super) fn new_variables(&self, key: &Key, old: Option<&Value>, new: &Value) -> Vec<String> {
        if !self.literals.is_empty() {
            return Vec::new();
        }

        let old_texts = texts(old);
        let old_texts: Vec<&str> = old_texts.iter().map(String::as_str).collect();
        let is_new = |text: &str| {
            text.contains("${") && !old_texts.contains(&text) && substitution::escape(text, &old_texts) != text
        };
        let leaves = self.leaves(key, new).into_iter().filter(|leaf| leaf.value.as_str().is_some_and(is_new));
        let mut paths: Vec<_> = leaves.map(|leaf| leaf.path).collect();
        paths.dedup();
        paths
    }

    /// The paths at which a new document would show what was hidden. The folder engine guards the variables that the
    /// old one still has (F42).
    pub(super) fn revealed(
        &self,
        key: &Key,
        target: &HiddenValues<'_>,
        old: Option<&Value>,
        new: &Value,
    ) -> Vec<String> {
        let old = old.map(|old| self.leaves(key, old)).unwrap_or_default();
        let own_values = self.values().collect();

        let reveals = |leaf: &Leaf<'_>| {
            let place = leaf.within.unwrap_or(leaf.place);
            let old_values = || old.iter().filter(|own| own.within.unwrap_or(own.place) == place).map(|own| own.value);
            let has_lost_hidden_text =
                |counts: &(usize, usize)| old_values().filter(|own| is_hidden(own)).count() < counts.0;
            !old_values().any(|own| means_the_same(Some(own), Some(leaf.value)))
                && (self.places.get(&place).is_some_and(has_lost_hidden_text)
                    || leaf.is_unseen
                    || old_values().any(|own| !substituted_keys(own, leaf.value).is_empty())
                    || target.is_in(key, &own_values, &text_of(leaf.value)))
        };

        let mut paths: Vec<_> = self.leaves(key, new).into_iter().filter(reveals).map(|leaf| leaf.path).collect();
        paths.dedup();
        paths
    }

    /// Whether these [revealed](Self::revealed) paths are hidden only because an apply left other values there than the
    /// document has.
    pub(super) fn are_all_replaced(&self, key: &Key, new: &Value, paths: &[String]) -> bool {
        let leaves = LazyCell::new(|| self.leaves(key, new));
        let is_replaced =
            |leaf: &Leaf<'_>| leaf.is_unseen && leaf.within.is_none_or(|place| !self.places.contains_key(&place));
        !paths.is_empty() && paths.iter().all(|path| leaves.iter().any(|leaf| leaf.path == *path && is_replaced(leaf)))
    }

    fn leaves<'v>(&self, key: &Key, object: &'v Value) -> Vec<Leaf<'v>> {
        // What a Secret has besides its labels is never written in clear.
        let is_secret = object["kind"] == "Secret";
        let labels = if is_secret { object["metadata"].get("labels") } else { None };
        let fields = if is_secret { None } else { object.as_object() };
        let fields = fields.into_iter().flatten().map(|(name, value)| (&**name, value));
        let fields = fields.chain(labels.map(|labels| ("metadata.labels", labels)));

        let mut leaves = Vec::new();
        for (name, value) in fields.filter(|(name, _)| !["sops", "apiVersion", "kind"].contains(name)) {
            self.walk(key, &[key.text(0, name)], (None, false), name, value, &mut leaves);
        }
        leaves
    }

    /// The first of `places` has the names of all items. The others lack some, because a name can be hidden too.
    fn walk<'v>(
        &self,
        key: &Key,
        places: &[u64],
        (above, is_unseen): (Option<u64>, bool),
        path: &str,
        value: &'v Value,
        leaves: &mut Vec<Leaf<'v>>,
    ) {
        let is_known = |place: &u64| self.places.contains_key(place) || self.unseen.contains_key(place);
        let within = places.iter().copied().find(is_known).or(above);
        let is_unseen = is_unseen || places.iter().any(|place| self.unseen.contains_key(place));
        let below = |name: &str| places.iter().map(|place| key.text(*place, name)).collect::<Vec<_>>();

        if is_hidden(value) || !(value.is_object() || value.is_array() || value.is_null()) {
            leaves.push(Leaf { place: places[0], within, is_unseen, path: path.to_owned(), value });
        }

        for (name, inner) in value.as_object().into_iter().flatten() {
            // A key or a name can be what was hidden, so the path ends at the remembered place.
            let path = if within.is_some() { path.to_owned() } else { format!("{path}.{name}") };
            self.walk(key, &below(name), (within, is_unseen), &path, inner, leaves);
        }

        for item in value.as_array().into_iter().flatten() {
            let name = match &item["name"] {
                name @ Value::String(_) if !is_hidden(name) => name.as_str(),
                _ => None,
            };
            let mut inner = [&name.map(below).unwrap_or_default(), places].concat();
            inner.truncate(MAX_SPELLINGS);
            self.walk(key, &inner, (within, is_unseen), path, item, leaves);
        }
    }
}

/// Escapes the texts of a live object, so that substitution gives them back. `own` is what its document has in their
/// place.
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

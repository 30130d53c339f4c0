//! Keeps the value of an applier other than Flux, Argo CD and Helm out of Git (folders.md F63).
//!
//! For example, a tool appends `--token=abc` to `args`, and a person then appends `--verbose`. Kubernetes now shows the
//! person as the owner of the whole list. So the tool's words are remembered for that field, while any of them is there.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{
    MAX_VALUES, SHORTEST_VALUE, place_of,
    values::{Fingerprints, MAX_HASHED_BYTES, find, words},
};
use crate::merge::{key::Key, shape::PathStep, unseen::texts};

/// Shorter parts of a word, such as `alpine` in a tag, are not hidden by themselves.
const SHORTEST_PART: usize = 8;

/// The words that appliers have put into the fields of one object, by place.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::merge) struct AppliedWords(BTreeMap<u64, Fingerprints>);

impl AppliedWords {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds the words of the fields that an applier has just set. Then keeps only those that are still live in their
    /// field, and that the document lacks there.
    pub(super) fn observe(&mut self, key: &Key, [document, live]: [&Value; 2], applied: &[Vec<PathStep>]) {
        let applied: BTreeSet<u64> = applied.iter().map(|path| place_of(key, path, live)).collect();
        for place in &applied {
            self.0.entry(*place).or_default();
        }
        if self.is_empty() {
            return;
        }

        let [stated, live] = [document, live].map(|side| self.texts_by_place(key, 0, side));
        self.0.retain(|place, known| {
            let [stated, live] = [&stated, &live].map(|side| side.get(place).map_or(&[][..], Vec::as_slice));
            if applied.contains(place) {
                let applied_words = live.iter().flat_map(|text| words(text).chain(long_parts(text)));
                known.extend(applied_words.map(|word| fingerprint(key, word)));
            }
            *known = &found_in(key, known, live) - &found_in(key, known, stated);
            // The longest words stay.
            while known.len() > MAX_VALUES {
                known.pop_first();
            }
            !known.is_empty()
        });
    }

    /// Whether the value of a field of the `live` object has a word that is hidden at, above or below that field.
    pub(in crate::merge) fn are_in(&self, key: &Key, path: &[PathStep], live: &Value, value: &Value) -> bool {
        if self.is_empty() {
            return false;
        }
        let mut by_place = self.texts_by_place(key, place_of(key, path, live), value);
        for depth in 0..path.len() {
            by_place.insert(place_of(key, &path[..depth], live), texts(Some(value)));
        }
        by_place
            .iter()
            .any(|(place, texts)| self.0.get(place).is_some_and(|known| !found_in(key, known, texts).is_empty()))
    }

    /// The texts of a value, for each place with words at or below its own.
    fn texts_by_place(&self, key: &Key, place: u64, value: &Value) -> BTreeMap<u64, Vec<String>> {
        let mut by_place: BTreeMap<u64, Vec<String>> = BTreeMap::new();
        let mut pending = vec![(place, value)];
        while let Some((place, value)) = pending.pop() {
            if self.0.contains_key(&place) {
                // The name of an item says which field this is, and is no part of its value.
                let mut own = texts(Some(value));
                if let Some(at) = own.iter().position(|text| value["name"] == *text) {
                    own.remove(at);
                }
                by_place.entry(place).or_default().extend(own);
            }
            for (name, inner) in value.as_object().into_iter().flatten() {
                pending.push((key.text(place, name), inner));
            }
            for item in value.as_array().into_iter().flatten() {
                pending.push((item["name"].as_str().map_or(place, |name| key.text(place, name)), item));
            }
        }
        by_place
    }
}

/// The long runs of letters and digits, such as the password in `db_PASSWORD_prod`.
fn long_parts(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric()).filter(|part| part.len() >= SHORTEST_PART)
}

fn fingerprint(key: &Key, word: &str) -> (usize, u64) {
    (word.len(), key.text(0, word))
}

/// Those of the `known` words that the texts have. A long one also counts inside another word.
fn found_in(key: &Key, known: &Fingerprints, texts: &[String]) -> Fingerprints {
    let long: Fingerprints = known.range((SHORTEST_VALUE, 0)..).copied().collect();
    let parts = texts.iter().flat_map(|text| words(text).chain(find(key, &long, text, MAX_HASHED_BYTES)));
    parts
        .filter(|part| !part.is_empty())
        .map(|part| fingerprint(key, part))
        .filter(|word| known.contains(word))
        .collect()
}

//! Finds the hidden values of a target in a text, whichever object they come from (folders.md F62).

use std::{cell::OnceCell, collections::BTreeSet};

use nsclass_manifests::folder::Folder;
use serde_json::Value;

use crate::merge::key::Key;

/// In a longer text, a value is only found if it is a whole word.
const LONGEST_SEARCHED: usize = 16 << 10;
/// The same holds for the values of other objects, if a full search would hash more bytes than this. A large target
/// can have values of very many lengths.
pub(super) const MAX_HASHED_BYTES: usize = 64 << 20;
/// What one hash costs besides its text, in bytes.
const BYTES_PER_HASH: usize = 128;

/// Length and hash of some values.
pub(in crate::merge) type Fingerprints = BTreeSet<(usize, u64)>;

/// The values that any object of a target hides.
pub(in crate::merge) struct HiddenValues<'f> {
    folder: &'f Folder,
    fingerprints: Fingerprints,
    /// The keys and values of all rendered documents. They are read only when a hidden value is found.
    in_clear: OnceCell<BTreeSet<String>>,
}

impl<'f> HiddenValues<'f> {
    pub(in crate::merge) fn new(folder: &'f Folder, fingerprints: Fingerprints) -> Self {
        Self { folder, fingerprints, in_clear: OnceCell::new() }
    }

    pub(in crate::merge) fn extend(&mut self, fingerprints: impl Iterator<Item = (usize, u64)>) {
        self.fingerprints.extend(fingerprints);
    }

    pub(in crate::merge) fn is_empty(&self) -> bool {
        self.fingerprints.is_empty()
    }

    /// Whether a text contains a hidden value that the folder does not have in clear. `own` are the values of the
    /// object that the text belongs to.
    pub(super) fn is_in(&self, key: &Key, own: &Fingerprints, text: &str) -> bool {
        let of_target = find(key, &self.fingerprints, text, MAX_HASHED_BYTES);
        let mut found = find(key, own, text, usize::MAX).into_iter().chain(of_target);
        found.any(|value| !self.is_in_clear(value))
    }

    fn is_in_clear(&self, value: &str) -> bool {
        let texts = self.in_clear.get_or_init(|| {
            let mut texts = BTreeSet::new();
            let paths: BTreeSet<_> = self.folder.documents().iter().map(|placed| &placed.file.path).collect();
            for (_, document) in paths.into_iter().filter_map(|path| self.folder.values(path).ok()).flatten() {
                collect_texts(&document, &mut texts);
            }
            texts
        });
        texts.iter().any(|text| text.contains(value))
    }
}

/// The words of a text, such as the user, the password and the host of an address.
pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| letter.is_whitespace() || ":@/?&=;,\"'".contains(letter))
}

/// The parts of a text that have one of these fingerprints.
pub(super) fn find<'t>(
    key: &Key,
    fingerprints: &Fingerprints,
    text: &'t str,
    max_hashed_bytes: usize,
) -> BTreeSet<&'t str> {
    let lengths: BTreeSet<usize> = fingerprints.range(..(text.len() + 1, 0)).map(|(length, _)| *length).collect();
    let hashed_bytes: usize = lengths.iter().map(|length| (text.len() - length + 1) * (length + BYTES_PER_HASH)).sum();
    let is_hidden = |part: &&str| fingerprints.contains(&(part.len(), key.text(0, part)));

    if text.len() <= LONGEST_SEARCHED && hashed_bytes <= max_hashed_bytes {
        let parts = lengths.iter().flat_map(|length| (0..text.len()).filter_map(move |at| text.get(at..at + length)));
        return parts.filter(is_hidden).collect();
    }
    let values = text.split(|letter: char| letter.is_whitespace() || "\"'=,;".contains(letter));
    let parts = values.chain(words(text)).chain([text]);
    parts.filter(|part| lengths.contains(&part.len())).filter(is_hidden).collect()
}

fn collect_texts(value: &Value, texts: &mut BTreeSet<String>) {
    match value {
        Value::Object(map) => {
            for (name, inner) in map {
                texts.insert(name.clone());
                collect_texts(inner, texts);
            }
        }
        Value::Array(items) => items.iter().for_each(|item| collect_texts(item, texts)),
        _ => drop(texts.insert(super::text_of(value))),
    }
}

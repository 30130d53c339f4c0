//! Keyed hashes. Without the key, nobody can test a guessed value against them.

use ring::hmac;
use serde_json::Value;

/// The hash of a field that does not exist.
pub(super) const ABSENT: u64 = 0;
/// Differs from the hash of every value, so that the field counts as changed.
pub(super) const UNKNOWN: u64 = 1;

/// As the live side of a field: it was removed, and nothing shows that a person did it.
pub(super) const REMOVED: u64 = u64::MAX;

/// A key for HMAC-SHA256, of which 64 bits are kept.
#[derive(Clone, Debug)]
pub(crate) struct Key(hmac::Key);

impl Key {
    pub(crate) fn new(secret: &[u8]) -> Self {
        Self(hmac::Key::new(hmac::HMAC_SHA256, secret))
    }

    /// Derives a key, so that equal values in different places have different hashes.
    pub(crate) fn derive(&self, place: &str) -> Self {
        Self::new(hmac::sign(&self.0, place.as_bytes()).as_ref())
    }

    /// The hash of a text at the place with the hash `place`.
    pub(crate) fn text(&self, place: u64, text: &str) -> u64 {
        let mut context = hmac::Context::with_key(&self.0);
        context.update(&place.to_le_bytes());
        context.update(text.as_bytes());
        context.sign().as_ref().first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes)).max(UNKNOWN + 1)
    }

    /// The hash of a value. The keys of mappings are sorted, so their order in a document does not matter.
    pub(super) fn value(&self, place: u64, value: Option<&Value>) -> u64 {
        value.map_or(ABSENT, |value| self.text(place, &value.to_string()))
    }
}

//! The short hash that is stored in bindings and marks.

use data_encoding::HEXLOWER;
use serde_json::Value;
use sha2::{Digest, Sha256};

/// The first 64 bits of the SHA-256 of a text, in hex.
pub fn hash_of_text(text: &str) -> String {
    HEXLOWER.encode(&Sha256::digest(text)[..8])
}

/// The first 64 bits of the SHA-256 of the JSON text, in hex. This detects changes but not attacks.
pub fn short_hash(value: &Value) -> String {
    // invariant: a value can always be written as JSON.
    hash_of_text(&serde_json::to_string(value).unwrap_or_default())
}

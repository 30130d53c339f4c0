//! The short hash that is stored in bindings and marks.

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

/// The first 64 bits of the SHA-256 of a text, in hex.
pub(crate) fn hash_of_text(text: &str) -> String {
    HEXLOWER.encode(&Sha256::digest(text)[..8])
}

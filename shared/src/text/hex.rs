//! Bytes as hexadecimal text.

use std::fmt::Write;

use sha2::{Digest, Sha256};

/// The first `count` bytes in hex.
pub fn hex(bytes: &[u8], count: usize) -> String {
    bytes.iter().take(count).fold(String::with_capacity(2 * count), |mut text, byte| {
        // invariant: writing to a String cannot fail.
        let _ = write!(text, "{byte:02x}");
        text
    })
}

/// The first 64 bits of the SHA-256 of a text, in hex.
pub(crate) fn hash_of_text(text: &str) -> String {
    hex(&Sha256::digest(text), 8)
}

//! Functions from text to text, with the names and the meaning that they have in Helm (class.md C24).

use std::fmt;

use base64::{Engine, engine::general_purpose::STANDARD};
use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

use super::quote;
use crate::class::budget::MAX_OBJECT_BYTES;

/// The most functions in one expression.
pub(super) const MAX_FUNCTIONS: usize = 16;

/// A function with its arguments.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Function {
    Lower,
    Upper,
    Replace(String, String),
    TrimPrefix(String),
    TrimSuffix(String),
    /// Keeps so many bytes of the beginning, or of the end if the number is negative. No character is cut in two.
    Trunc(isize),
    B64Enc,
    Sha256Sum,
}

impl Function {
    /// `None` if the result would not fit into an object.
    pub(super) fn apply(&self, text: &str) -> Option<String> {
        let result: String = match self {
            // As in Go, one character always gives one character.
            Self::Lower => text.chars().filter_map(|c| c.to_lowercase().next()).collect(),
            Self::Upper => {
                let upper = |c: char| c.to_uppercase().next().filter(|_| c.to_uppercase().len() == 1).unwrap_or(c);
                text.chars().map(upper).collect()
            }
            Self::Replace(old, new) if text.matches(old).count().saturating_mul(new.len()) > MAX_OBJECT_BYTES => {
                return None;
            }
            Self::Replace(old, new) => text.replace(old, new),
            Self::TrimPrefix(prefix) => text.strip_prefix(prefix).unwrap_or(text).to_owned(),
            Self::TrimSuffix(suffix) => text.strip_suffix(suffix).unwrap_or(text).to_owned(),
            Self::Trunc(bytes) => {
                let part = |length| if *bytes < 0 { text.get(text.len() - length..) } else { text.get(..length) };
                (0..=bytes.unsigned_abs().min(text.len())).rev().find_map(part)?.to_owned()
            }
            Self::B64Enc => STANDARD.encode(text),
            Self::Sha256Sum => HEXLOWER.encode(&Sha256::digest(text)),
        };
        (result.len() <= MAX_OBJECT_BYTES).then_some(result)
    }
}

impl fmt::Display for Function {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Lower => f.write_str("lower"),
            Self::Upper => f.write_str("upper"),
            Self::Replace(old, new) => write!(f, "replace {} {}", quote(old), quote(new)),
            Self::TrimPrefix(prefix) => write!(f, "trimPrefix {}", quote(prefix)),
            Self::TrimSuffix(suffix) => write!(f, "trimSuffix {}", quote(suffix)),
            Self::Trunc(bytes) => write!(f, "trunc {bytes}"),
            Self::B64Enc => f.write_str("b64enc"),
            Self::Sha256Sum => f.write_str("sha256sum"),
        }
    }
}

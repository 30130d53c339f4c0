//! A digest of the scope, to compare replicas (scope.md S51).

use std::fmt;

use sha2::{Digest as _, Sha256};

/// The sum of one hash for each namespace. The order does not matter, and an update needs only one hash. It is not
/// meant to resist attacks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Digest(u128);

impl Digest {
    /// The digest of one namespace.
    pub(super) fn of_namespace(name: &str, uid: &str, in_scope: bool) -> Self {
        // Names and UIDs cannot contain NUL.
        Self::of([name, "\0", uid, if in_scope { "\0in" } else { "\0out" }])
    }

    /// The digest of the rule.
    pub(super) fn of_rule(rule: &str) -> Self {
        Self::of(["\0rule\0", rule])
    }

    /// The first 128 bits of the SHA-256 hash of the parts.
    fn of<'a>(parts: impl IntoIterator<Item = &'a str>) -> Self {
        let mut hash = Sha256::new();
        for part in parts {
            hash.update(part.as_bytes());
        }
        Self(hash.finalize().iter().take(16).fold(0, |number, byte| (number << 8) | u128::from(*byte)))
    }

    /// Adds another digest.
    #[must_use]
    pub(super) fn with(self, other: Self) -> Self {
        Self(self.0.wrapping_add(other.0))
    }

    /// Subtracts another digest.
    #[must_use]
    pub(super) fn without(self, other: Self) -> Self {
        Self(self.0.wrapping_sub(other.0))
    }

    /// The highest 48 bits, for a gauge. Prometheus stores doubles, which cannot hold the whole digest exactly.
    pub fn as_gauge(self) -> i64 {
        i64::try_from(self.0 >> 80).unwrap_or_default()
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

//! Whether a namespace is managed.

/// Whether a namespace is managed. "Out of scope" and "unknown" are different: code that deletes must check for the
/// exact value (scope.md S05).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Verdict {
    /// The namespace is managed.
    InScope,
    /// The namespace exists but is not managed.
    OutOfScope,
    /// The namespace was never seen, or was deleted. It can still exist, because the watch can lag behind.
    Unknown,
}

impl Verdict {
    /// All verdicts.
    pub const ALL: [Self; 3] = [Self::InScope, Self::OutOfScope, Self::Unknown];

    /// The name in metrics and messages.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::InScope => "InScope",
            Self::OutOfScope => "OutOfScope",
            Self::Unknown => "Unknown",
        }
    }
}

impl std::fmt::Display for Verdict {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.as_str())
    }
}

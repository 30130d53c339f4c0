//! Reasons of conditions that point at a likely mistake, and do not change `Ready`.

use super::vocabulary;

vocabulary! {
    /// Reason of the condition `MistypedKeys` of a binding.
    Hint {
        /// The namespace has a key that nothing reads, and its class reads a similar one.
        KeyNotRead,
    }
}

impl Hint {
    /// What to do about it.
    pub fn remedy(self) -> &'static str {
        match self {
            Self::KeyNotRead => "correct or remove the label or annotation, also in the manifest of the namespace",
        }
    }
}

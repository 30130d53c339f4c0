//! Compact storage for field sets.

use nsclass_shared::text::hash_of_text;
use serde_json::Value;

/// A field set as JSON text. As a parsed value it would take up to a hundred times the memory, and anybody who can
/// change an object can make it large. It is therefore parsed only for comparisons.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Tree(Box<str>);

impl Tree {
    /// As [`short_hash`](nsclass_shared::text::short_hash) of the parsed value.
    pub fn hash(&self) -> String {
        hash_of_text(&self.0)
    }

    /// The parsed value, or null if there are no fields.
    pub fn read(&self) -> Value {
        serde_json::from_str(&self.0).unwrap_or_default()
    }
}

impl From<Value> for Tree {
    fn from(fields: Value) -> Self {
        Self(fields.to_string().into())
    }
}

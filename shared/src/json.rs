//! JSON values that borrow from their text, to validate the items of a class without copies.
//!
//! Admission reads many manifests and keeps none, so it borrows from the body of the request. The controller keeps the
//! classes that it reads, so it uses owned values (`Json<'static>`). Both use the same validation (admission.md A04).

mod decode;
mod escapes;
mod map;
mod measure;
mod size;
mod trim;

use std::borrow::Cow;

use serde_json::{Number, Value};

pub use escapes::ApplyBody;
pub use map::Map;
pub use size::Size;
pub(crate) use size::Sizing;
pub use trim::Trimmer;

/// The prefix of keys that `serde_json` reserves for itself.
const PRIVATE: &str = "$serde_json::private::";

/// Whether `serde_json` reserves this key, or reserved it before the [`Trimmer`] changed it. `serde_json` does not read
/// maps with such keys as written, so they cannot be used.
pub fn is_private_key(key: &str) -> bool {
    key.starts_with(PRIVATE)
}

/// A JSON value. Its strings are borrowed from the text, unless they contain escapes.
#[derive(Debug, Clone, PartialEq)]
pub enum Json<'t> {
    /// `null`
    Null,
    /// `true` or `false`
    Bool(bool),
    /// A number.
    Number(Number),
    /// A string.
    Text(Cow<'t, str>),
    /// A list.
    List(Vec<Json<'t>>),
    /// A map.
    Map(Map<'t>),
}

impl<'t> Json<'t> {
    /// The value of a key, if this is a map that has it.
    pub fn get(&self, key: &str) -> Option<&Self> {
        self.as_map()?.get(key)
    }

    /// The value at this path of keys.
    pub fn at(&self, path: &[&str]) -> Option<&Self> {
        path.iter().try_fold(self, |value, key| value.get(key))
    }

    /// The text, if this is a string.
    pub(crate) fn as_text(&self) -> Option<&Cow<'t, str>> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }

    /// The map, if this is one.
    pub(crate) fn as_map(&self) -> Option<&Map<'t>> {
        if let Self::Map(map) = self { Some(map) } else { None }
    }

    /// The mutable map, if this is one.
    pub(crate) fn as_map_mut(&mut self) -> Option<&mut Map<'t>> {
        if let Self::Map(map) = self { Some(map) } else { None }
    }

    /// Whether it is `null`.
    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    /// An owned copy. Maps and lists below `levels` levels become empty, to limit the recursion. A value that is
    /// [deeper](Self::is_deeper_than) than `levels` still is afterwards.
    pub fn copied(value: &Value, levels: usize) -> Json<'static> {
        let inside = levels.checked_sub(1);
        match value {
            Value::Null => Json::Null,
            Value::Bool(bool) => Json::Bool(*bool),
            Value::Number(number) => Json::Number(number.clone()),
            Value::String(text) => Json::Text(Cow::Owned(text.clone())),
            Value::Array(list) => {
                Json::List(inside.map_or(vec![], |levels| list.iter().map(|item| Self::copied(item, levels)).collect()))
            }
            Value::Object(map) => Json::Map(inside.map_or(Map::default(), |levels| {
                map.iter().map(|(key, value)| (Cow::Owned(key.clone()), Self::copied(value, levels))).collect()
            })),
        }
    }

    /// Converts this into a `serde_json` value.
    pub fn to_value(&self) -> Value {
        match self {
            Self::Null => Value::Null,
            Self::Bool(bool) => Value::Bool(*bool),
            Self::Number(number) => Value::Number(number.clone()),
            Self::Text(text) => Value::String(text.as_ref().to_owned()),
            Self::List(list) => list.iter().map(Self::to_value).collect(),
            Self::Map(map) => map.iter().map(|(key, value)| (key, value.to_value())).collect(),
        }
    }
}

#[cfg(test)]
mod tests;

//! One step of a path in `FieldsV1`.

use serde_json::{Map, Value};

/// One key of a `FieldsV1` map.
#[derive(Debug, PartialEq)]
pub(super) enum PathStep<'a> {
    /// A field of a map.
    Field(&'a str),
    /// The list item with these keys.
    Keys(Map<String, Value>),
    /// The list item with this value.
    Item(Value),
    /// The list item at this index.
    Index(usize),
    /// An unknown key. It matches nothing.
    Unknown(&'a str),
}

impl<'a> PathStep<'a> {
    /// Parses a key.
    pub(super) fn parse(key: &'a str) -> Self {
        let unknown = || Self::Unknown(key);
        match key.split_once(':') {
            Some(("f", name)) => Self::Field(name),
            Some(("k", keys)) => serde_json::from_str(keys).map_or_else(|_| unknown(), Self::Keys),
            Some(("v", value)) => serde_json::from_str(value).map_or_else(|_| unknown(), Self::Item),
            Some(("i", index)) => index.parse().map_or_else(|_| unknown(), Self::Index),
            _ => unknown(),
        }
    }

    /// The value at this step.
    pub(super) fn of<'v>(&self, value: &'v Value) -> Option<&'v Value> {
        if let Self::Field(name) = self {
            return value.as_object()?.get(*name);
        }
        value.as_array()?.get(self.position(value)?)
    }

    /// The step as users write it.
    pub(super) fn readable(&self) -> String {
        match self {
            Self::Field(name) if name.contains(['.', '/']) => format!("[{name}]"),
            Self::Field(name) => format!(".{name}"),
            Self::Keys(keys) => {
                let keys: Vec<_> = keys.iter().map(|(key, value)| format!("{key}={value}")).collect();
                format!("[{}]", keys.join(","))
            }
            Self::Item(value) => format!("[{value}]"),
            Self::Index(index) => format!("[{index}]"),
            Self::Unknown(key) => format!("[{key}]"),
        }
    }

    pub(super) fn position(&self, value: &Value) -> Option<usize> {
        let list = value.as_array()?;
        match self {
            Self::Keys(keys) => {
                list.iter().position(|item| keys.iter().all(|(key, value)| item.get(key) == Some(value)))
            }
            Self::Item(wanted) => list.iter().position(|item| item == wanted),
            Self::Index(index) => (*index < list.len()).then_some(*index),
            Self::Field(_) | Self::Unknown(_) => None,
        }
    }
}

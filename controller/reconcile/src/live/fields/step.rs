//! One step of a path in `FieldsV1`.

use std::sync::LazyLock;

use serde_json::{Map, Value};

/// One key of a `FieldsV1` map.
#[derive(Debug, PartialEq)]
pub(crate) enum PathStep<'a> {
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
    pub(crate) fn parse(key: &'a str) -> Self {
        let unknown = || Self::Unknown(key);
        match key.split_once(':') {
            Some(("f", name)) => Self::Field(name),
            Some(("k", keys)) => serde_json::from_str(keys).map_or_else(|_| unknown(), Self::Keys),
            Some(("v", value)) => serde_json::from_str(value).map_or_else(|_| unknown(), Self::Item),
            Some(("i", index)) => index.parse().map_or_else(|_| unknown(), Self::Index),
            _ => unknown(),
        }
    }

    /// The step to `item`, in a list whose items have the same keys as in `other`.
    pub(crate) fn element_like(item: &Value, other: &Map<String, Value>) -> Self {
        Self::Keys(other.keys().filter_map(|key| Some((key.clone(), key_of(item, key)?.clone()))).collect())
    }

    /// The value at this step.
    pub(crate) fn of<'v>(&self, value: &'v Value) -> Option<&'v Value> {
        if let Self::Field(name) = self {
            return value.as_object()?.get(*name);
        }
        value.as_array()?.get(self.position(value)?)
    }

    pub(crate) fn of_mut<'v>(&self, value: &'v mut Value) -> Option<&'v mut Value> {
        if let Self::Field(name) = self {
            return value.as_object_mut()?.get_mut(*name);
        }
        let position = self.position(value)?;
        value.get_mut(position)
    }

    /// Removes the value at this step, if there is one.
    pub(crate) fn remove_from(&self, value: &mut Value) {
        match (self, self.position(value), value) {
            (Self::Field(name), _, Value::Object(map)) => _ = map.remove(*name),
            (_, Some(position), Value::Array(list)) => _ = list.remove(position),
            _ => {}
        }
    }

    /// The step as users write it.
    pub(crate) fn readable(&self) -> String {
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

    pub(crate) fn position(&self, value: &Value) -> Option<usize> {
        let list = value.as_array()?;
        match self {
            Self::Keys(keys) => {
                let exact = |item: &Value| keys.iter().all(|(key, value)| key_of(item, key) == Some(value));
                // A manifest can leave a key to a default that only the API server knows.
                let with_defaults =
                    |item: &Value| keys.iter().all(|(key, value)| key_of(item, key).is_none_or(|own| own == value));
                list.iter().position(exact).or_else(|| list.iter().position(with_defaults))
            }
            Self::Item(wanted) => list.iter().position(|item| item == wanted),
            Self::Index(index) => (*index < list.len()).then_some(*index),
            Self::Field(_) | Self::Unknown(_) => None,
        }
    }
}

/// A key of a list item. Ports are the one built-in case of a key with a default.
fn key_of<'v>(item: &'v Value, key: &str) -> Option<&'v Value> {
    static TCP: LazyLock<Value> = LazyLock::new(|| "TCP".into());
    item.get(key).or_else(|| (key == "protocol").then_some(&*TCP))
}

//! What identifies an item of a list (folders.md F41). The editor and the merge of write-back both ask here.

use std::collections::HashSet;

use serde_json::Value;

/// The fields that can identify the items of a list, the best first. Stored agreed states refer to their positions.
pub const ITEM_KEYS: [&str; 5] = ["name", "key", "containerPort", "port", "mountPath"];

/// The name of each item, such as `name=web` or `port=53/UDP`. Nothing unless every item has one, and no two are equal.
pub fn item_names(items: &[Value], key: &str) -> Option<Vec<String>> {
    let name = |item: &Value| match (item.get(key)?, item["protocol"].as_str()) {
        (Value::String(text), _) => Some(format!("{key}={text}")),
        (Value::Number(port), None | Some("TCP")) => Some(format!("{key}={port}")),
        (Value::Number(port), Some(protocol)) => Some(format!("{key}={port}/{protocol}")),
        _ => None,
    };
    let names: Vec<String> = items.iter().map(name).collect::<Option<_>>()?;
    (names.iter().collect::<HashSet<_>>().len() == names.len()).then_some(names)
}

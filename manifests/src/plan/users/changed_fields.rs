//! Names the fields in which two versions of an object differ. The names do not depend on positions in lists where
//! that can be avoided, so they are the same in a document and in what an overlay renders from it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::plan::overlay::difference::merge_key;

/// One field that has changed.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ChangedField {
    /// Such as `.spec.containers[name=web].env[name=DEBUG]`.
    pub(super) path: String,
    /// For a list whose items have no names: the items that have changed. They can be secret, so no message has them.
    items: String,
}

pub(super) fn changed_fields(old: &Value, new: &Value) -> BTreeSet<ChangedField> {
    let mut changed = BTreeSet::new();
    compare("", old, new, &mut changed);
    changed
}

fn compare(path: &str, old: &Value, new: &Value, changed: &mut BTreeSet<ChangedField>) {
    match (old, new) {
        _ if old == new => {}
        (Value::Object(_) | Value::Null, Value::Object(_) | Value::Null) => {
            let maps = [old, new].into_iter().filter_map(Value::as_object);
            for key in maps.flat_map(|map| map.keys()).collect::<BTreeSet<_>>() {
                compare(&format!("{path}.{key}"), &old[key], &new[key], changed);
            }
        }
        (Value::Array(_) | Value::Null, Value::Array(_) | Value::Null) => {
            let [old, new] = [old, new].map(|list| list.as_array().map_or(&[][..], Vec::as_slice));
            compare_lists(path, old, new, changed);
        }
        _ => {
            changed.insert(ChangedField { path: path.to_owned(), items: String::new() });
        }
    }
}

fn compare_lists(path: &str, old: &[Value], new: &[Value], changed: &mut BTreeSet<ChangedField>) {
    let field = |path: &str, items: String| ChangedField { path: path.to_owned(), items };

    if let (Some(old), Some(new)) = (by_name(old), by_name(new)) {
        for name in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            let path = format!("{path}[{name}]");
            match (old.get(name), new.get(name)) {
                (Some(old), Some(new)) => compare(&path, old, new, changed),
                // An overlay can give the item more fields, and they come and go with it.
                _ => changed.extend([field(&path, String::new())]),
            }
        }
    } else if old.iter().chain(new).all(|item| !item.is_object()) {
        let in_only_one = old.iter().chain(new).filter(|item| old.contains(item) != new.contains(item));
        changed.extend(in_only_one.map(|item| field(path, item.to_string())));
    } else if old.len() == new.len() || new.starts_with(old) {
        for (index, new) in new.iter().enumerate() {
            compare(&format!("{path}[{index}]"), old.get(index).unwrap_or_default(), new, changed);
        }
    } else {
        // The items have moved. That is the same change in an overlay only if the overlay has the same list.
        changed.insert(field(path, format!("{} {}", Value::from(old), Value::from(new))));
    }
}

/// The items by their names, if each has a name of its own.
fn by_name(items: &[Value]) -> Option<BTreeMap<String, &Value>> {
    let named = items.iter().map(|item| {
        let key = merge_key(item)?;
        let name = item[key].as_str().map_or_else(|| item[key].to_string(), str::to_owned);
        Some((format!("{key}={name}"), item))
    });
    let by_name: BTreeMap<_, _> = named.collect::<Option<_>>()?;
    (by_name.len() == items.len()).then_some(by_name)
}

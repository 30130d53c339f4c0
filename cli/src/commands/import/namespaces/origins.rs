//! Finds the labels and annotations of the Namespaces that can become inputs, such as `example.com/team`.
//!
//! Such a key is the **origin** of its input. The class never reads the origin, because a tenant may be able to set it.
//! The import copies its value into a guarded key.

use std::collections::BTreeMap;

use kube::ResourceExt;
use nsclass_shared::{names::NAMESPACE_NAME_LABEL, scope::WatchedNamespace};

use super::{
    keys::{Keys, is_of_controller, is_of_tool, without_domain},
    votes::{FEWEST_FOR_PATTERN, LONGEST_VALUE},
};

/// The guarded key for each origin.
pub(super) type Origins = BTreeMap<String, String>;

/// The keys that enough of these Namespaces have, with different values.
pub(super) fn find(namespaces: &[&WatchedNamespace]) -> Origins {
    let mut values_by_key: BTreeMap<&String, Vec<&String>> = BTreeMap::new();
    for (key, value) in namespaces.iter().flat_map(|namespace| own_keys(namespace)) {
        values_by_key.entry(key).or_default().push(value);
    }

    let mut names = Keys::of(namespaces.iter().copied());
    let mut origins = Origins::new();
    for (key, values) in values_by_key {
        if values.len() >= FEWEST_FOR_PATTERN && values.iter().any(|value| *value != values[0]) {
            origins.insert(key.clone(), names.take(&[without_domain(key), key]));
        }
    }
    origins
}

/// What a Namespace has in the origins, by guarded key.
pub(super) fn values(origins: &Origins, namespace: &WatchedNamespace) -> BTreeMap<String, String> {
    let keys = own_keys(namespace).into_iter();
    keys.filter_map(|(key, value)| Some((origins.get(key)?.clone(), value.clone()))).collect()
}

/// The labels and annotations that people have chosen. A label wins over an annotation with the same key.
fn own_keys(namespace: &WatchedNamespace) -> BTreeMap<&String, &String> {
    let mut keys = BTreeMap::new();
    for (key, value) in namespace.annotations().iter().chain(namespace.labels()) {
        let is_own = key != NAMESPACE_NAME_LABEL && !is_of_tool(key) && !is_of_controller(key);
        if is_own && (1..=LONGEST_VALUE).contains(&value.len()) {
            keys.insert(key, value);
        }
    }
    keys
}

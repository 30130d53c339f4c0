//! Notes about what the imported namespaces share, but the next namespace does not get from the class.

use kube::ResourceExt;
use nsclass_shared::{
    names::{NAMESPACE_NAME_LABEL, POD_SECURITY_LABEL},
    text::few,
};

use super::{
    item::Item,
    keys::{expression, input_name, is_of_tool},
    origins::Origins,
    platform::Place,
};

/// The most labels or inputs in one note.
const MAX_NAMED: usize = 10;

/// Says which inputs are copies of labels and annotations, and what happens when one in a name changes.
pub(super) fn copied_keys(origins: &Origins, items: &[Item<'_>]) -> Vec<String> {
    let mut copies = Vec::new();
    let mut in_names = Vec::new();
    for (origin, key) in origins {
        if items.iter().flat_map(|item| &item.keys).any(|used| used.name == *key) {
            copies.push(format!("{} (from {origin})", input_name(key)));
        }
        if items.iter().any(|item| item.name.contains(&expression(key))) {
            in_names.push(input_name(key));
        }
    }

    let mut notes = Vec::new();
    if !copies.is_empty() {
        notes.push(format!(
            "Inputs that copy a key of the Namespaces: {}. A new Namespace needs the input, and still needs the \
             original label or annotation: the class neither reads nor sets it.",
            few(copies, MAX_NAMED, ", ")
        ));
    }
    if !in_names.is_empty() {
        notes.push(format!(
            "Inputs in the names of objects: {}. Changing such an input replaces the object: the operator creates \
             one with the new name, and deletes the old one.",
            few(in_names, MAX_NAMED, ", ")
        ));
    }
    notes
}

/// Names the labels that all Namespaces have with one value, the Pod Security level first.
pub(super) fn labels(places: &[&Place]) -> Option<String> {
    let mut shared = Vec::from_iter(places.first()?.namespace.labels());
    shared.retain(|(key, _)| *key != NAMESPACE_NAME_LABEL && !is_of_tool(key));
    shared.retain(|(key, value)| places.iter().all(|place| place.namespace.labels().get(*key) == Some(*value)));
    shared.sort_by_key(|(key, _)| *key != POD_SECURITY_LABEL);
    if shared.is_empty() {
        return None;
    }
    Some(format!(
        "All Namespaces share labels that the class lacks: {}. If a new namespace needs one, add it to \
         spec.namespaceMetadata.labels.",
        few(shared.iter().map(|(key, value)| format!("{key}={value}")), MAX_NAMED, ", ")
    ))
}

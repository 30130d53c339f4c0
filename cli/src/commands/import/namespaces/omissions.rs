//! Notes about what the imported namespaces share, but the next namespace does not get from the class.

use kube::ResourceExt;
use nsclass_shared::{
    api::InputType,
    names::{NAMESPACE_NAME_LABEL, POD_SECURITY_LABEL},
    text::few,
};

use super::{
    item::{Item, Key},
    keys::{expression, input_name, is_of_tool},
    origins::Origins,
    platform::{Member, Place},
    subjects::{has_subjects, names_in},
    votes::FEWEST_FOR_FIXED,
};

/// The most labels, subjects or peers in one note.
const MAX_NAMED: usize = 10;

/// Says why subjects and peers became inputs, although they do not vary.
pub(super) fn subjects_and_peers(items: &[Item<'_>]) -> Option<String> {
    let mut shared = Vec::new();
    // In more role bindings, a shared subject is an input only because of its position in the list.
    for item in items.iter().filter(|item| !has_subjects(&item.kind) || item.members.len() < FEWEST_FOR_FIXED) {
        for key in item.keys.iter().filter(|key| key.kind == InputType::List) {
            shared.extend(shared_names(item, key).iter().map(|name| format!("{name} (in {})", input_name(&key.name))));
        }
    }
    if shared.is_empty() {
        return None;
    }
    Some(format!(
        "Shared, but left in an input: {}. A subject or peer goes into the class only if at least {FEWEST_FOR_FIXED} \
         namespaces, and nine tenths of all, have it. Otherwise a pilot team would reach every later namespace.",
        few(shared, MAX_NAMED, ", ")
    ))
}

/// The elements of a list that every namespace with the item has.
fn shared_names(item: &Item<'_>, key: &Key) -> Vec<String> {
    let list_of = |member: &Member<'_>| {
        let value = member.keys.iter().find(|(name, _)| *name == key.name);
        value.map(|(_, value)| names_in(value)).unwrap_or_default()
    };
    let mut lists = item.members.values().map(list_of);
    let mut shared = lists.next().unwrap_or_default();
    for list in lists {
        shared.retain(|name| list.contains(name));
    }
    shared
}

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

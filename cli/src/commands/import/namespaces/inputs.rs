//! Declares the keys of the items as inputs.

use nsclass_shared::api::InputType;
use serde_json::{Map, Value, json};

use super::{
    item::{Item, Key, Purpose, When},
    keys::input_name,
    platform::Place,
    subjects::has_subjects,
    votes::{is_common, literal},
};

/// The most inputs of a class.
pub(super) const MAX_INPUTS: usize = 100;

/// The value of `spec.inputs` for a class that these namespaces get.
pub(super) fn declarations<'i, 'p: 'i>(
    items: impl IntoIterator<Item = &'i Item<'p>>,
    places: &[&Place],
) -> Map<String, Value> {
    let mut all = Map::new();
    for item in items {
        for key in &item.keys {
            let is_required = is_required(item, key, places);

            // Several items can have the key. It is required if one of them requires it.
            let name = input_name(&key.name);
            if is_required || !all.contains_key(name) {
                all.insert(name.to_owned(), declaration(key, is_required));
            }
        }
        if let When::Only(key) | When::Unless(key) = &item.when {
            let default = matches!(item.when, When::Unless(_));
            all.insert(input_name(key).to_owned(), json!({ "type": InputType::Boolean, "default": default }));
        }
    }
    all
}

/// Whether a new namespace must set a key. A required input that a namespace lacks fails it, also if it does not get
/// the item. So every namespace must have a value, except for a list, for which the patch has an empty key.
fn is_required(item: &Item<'_>, key: &Key, places: &[&Place]) -> bool {
    if !item.when.is_on_by_default() {
        return false;
    }
    if key.kind == InputType::List {
        return is_common(item.holders(key), item.members.len());
    }
    if key.purpose == Purpose::Origin {
        return places.iter().all(|place| place.values.contains_key(&key.name));
    }

    // A policy with an empty list of peers still isolates, and needs none of the other keys of a peer.
    let has_peer_list = !has_subjects(&item.kind) && item.keys.iter().any(|key| key.kind == InputType::List);
    // An empty string counts as missing (class.md C121).
    let mut entries = item.members.values().flat_map(|member| &member.keys);
    let is_empty_somewhere = entries.any(|(name, value)| *name == key.name && value.is_empty());
    !has_peer_list && !is_empty_somewhere && item.holders(key) == places.len()
}

fn declaration(Key { kind, default, .. }: &Key, is_required: bool) -> Value {
    match default {
        Some(text) => {
            let typed = matches!(kind, InputType::Integer | InputType::Boolean).then(|| text.parse::<Value>().ok());
            json!({ "type": kind, "default": typed.flatten().unwrap_or_else(|| literal(text).into()) })
        }
        None if is_required => json!({ "type": kind, "required": true }),
        None => json!({ "type": kind }),
    }
}

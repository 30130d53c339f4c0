//! Declares the keys of the items as inputs.

use nsclass_shared::api::InputType;
use serde_json::{Map, Value, json};

use super::{
    item::{Item, Key, Purpose, When},
    keys::input_name,
    platform::Place,
    subjects::has_subjects,
    votes::literal,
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
        let has_peer_list = !has_subjects(&item.kind) && item.keys.iter().any(|key| key.kind == InputType::List);
        for key in &item.keys {
            // A required input that a namespace lacks fails it, also if it does not get the item.
            let holders = item.members.values().filter(|member| member.keys.iter().any(|(name, _)| *name == key.name));
            // A policy with an empty list of peers still isolates, and needs none of the other keys of a peer.
            let is_needed = key.kind == InputType::List || !has_peer_list;
            let is_required = if key.purpose == Purpose::Origin {
                !places.is_empty() && places.iter().all(|place| place.values.contains_key(&key.name))
            } else {
                is_needed && item.when == When::Always && holders.count() == places.len()
            };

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

//! Gives a label one input, however many items have it.
//!
//! Two items share the input if their objects have the same value for the label in every namespace that has both.

use std::collections::BTreeMap;

use nsclass_shared::api::InputType;
use serde_json::json;

use super::{
    item::{Item, Key, Purpose},
    keys::{Keys, expression, without_domain},
    votes::commonest,
};

/// A label on which some items agree.
struct SharedLabel<'p> {
    label: String,
    /// By namespace.
    values: BTreeMap<&'p str, &'p str>,
    /// The index of each item, and that of its key for the label.
    uses: Vec<(usize, usize)>,
}

/// Replaces the keys that several items have for one label with one key.
pub(super) fn share(items: &mut [Item<'_>], key_names: &mut Keys) {
    for SharedLabel { label, values, uses } in find(items).into_iter().filter(|shared| shared.uses.len() > 1) {
        let short = without_domain(&label);
        let name = key_names.take(&[short, &format!("{short}-label")]);
        // One item that must have no default, such as a ServiceAccount, decides for all.
        let has_default = uses.iter().all(|&(item, key)| items[item].keys[key].default.is_some());
        let default = if has_default { commonest(values.values()).map(|(value, _)| *value) } else { None };

        for (item, key) in uses {
            let item = &mut items[item];
            let shared_key = Key {
                name: name.clone(),
                kind: InputType::String,
                default: default.map(str::to_owned),
                purpose: Purpose::Label(label.clone()),
            };
            let old_key = std::mem::replace(&mut item.keys[key], shared_key);
            item.manifest["metadata"]["labels"][&label] = json!(expression(&name));

            for member in item.members.values_mut() {
                member.keys.retain(|(key, _)| *key != old_key.name);
                let value = values[member.namespace];
                if Some(value) != default {
                    member.keys.push((name.clone(), value.to_owned()));
                }
            }
        }
    }
}

fn find<'p>(items: &[Item<'p>]) -> Vec<SharedLabel<'p>> {
    let mut found: Vec<SharedLabel<'p>> = Vec::new();
    for (item_index, item) in items.iter().enumerate() {
        for (key_index, key) in item.keys.iter().enumerate() {
            let Purpose::Label(label) = &key.purpose else { continue };
            let mut values = BTreeMap::new();
            for member in item.members.values() {
                values
                    .insert(member.namespace, member.object["metadata"]["labels"][label].as_str().unwrap_or_default());
            }

            match found.iter_mut().find(|shared| shared.label == *label && agree(&shared.values, &values)) {
                Some(shared) => {
                    shared.values.extend(values);
                    shared.uses.push((item_index, key_index));
                }
                None => found.push(SharedLabel { label: label.clone(), values, uses: vec![(item_index, key_index)] }),
            }
        }
    }
    found
}

/// Whether some namespace has both values, and each such namespace has the same value twice.
fn agree(one: &BTreeMap<&str, &str>, other: &BTreeMap<&str, &str>) -> bool {
    let mut pairs = one.iter().filter_map(|(namespace, value)| Some((value, other.get(namespace)?))).peekable();
    pairs.peek().is_some() && pairs.all(|(value, other_value)| value == other_value)
}

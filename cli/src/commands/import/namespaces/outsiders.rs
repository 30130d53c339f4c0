//! Keeps the peers and the cloud identities of the imported namespaces from new ones, unless `--shared` names them.
//!
//! An **outsider** is a peer of a network policy that can belong to a team, or an annotation of a service account. The
//! **members** of an item are the objects that it should reproduce. `subjects.rs` does the same for role bindings.

use nsclass_shared::{api::InputType, class::path::FieldPath, names::FOR_EACH_ANNOTATION};
use serde_json::{Value, json};

use super::{
    item::{Item, Key, Purpose},
    keys::{Keys, expression, is_of_tool, reference},
    peers::{self, Peer},
    sharing::{Shared, Treatment},
    votes::{ELEMENT, commonest, is_common, is_constant},
};

struct Outsider {
    path: FieldPath,
    /// How its name for `--shared` begins.
    prefix: String,
    /// The texts in it that can name a team.
    naming_fields: Vec<FieldPath>,
}

/// Turns the constants in the outsiders of an item into inputs. An outsider that `--shared` names keeps its constants,
/// and its inputs get defaults.
pub(super) fn move_into_keys(item: &mut Item<'_>, shared: &Shared, key_names: &mut Keys) {
    for outsider in outsiders(item) {
        let Some(template) = outsider.path.find(&item.manifest).cloned() else { continue };
        let is_fixed = |field: &&FieldPath| field.find(&item.manifest).and_then(Value::as_str).is_some_and(is_constant);
        let constants: Vec<&FieldPath> = outsider.naming_fields.iter().filter(is_fixed).collect();

        let has_keys = item.keys.iter().any(|key| is_read_by(&template, key));
        let usual = if has_keys { usual_value(item, &outsider.path) } else { None };
        if usual.is_none() && constants.is_empty() {
            continue;
        }

        let name = format!("{}{}", outsider.prefix, summary(usual.as_ref().unwrap_or(&template)));
        let candidate = shared.candidate(&name, Treatment::InKeys);
        if !candidate.is_shared() {
            for field in constants {
                add_key(item, field, key_names);
            }
        } else if let Some(usual) = &usual {
            add_defaults(item, &outsider.path, &template, usual);
        }
        item.candidates.push(candidate);
    }
}

fn outsiders(item: &Item<'_>) -> Vec<Outsider> {
    if !item.kind.is("", "ServiceAccount") {
        let outsider = |Peer { path, rule_field, naming_fields }| Outsider {
            path,
            prefix: format!("{rule_field}:"),
            naming_fields,
        };
        return peers::of_teams(&item.kind, &item.manifest).into_iter().map(outsider).collect();
    }

    let annotations = item.manifest["metadata"]["annotations"].as_object().into_iter().flatten();
    let outsider = |key: &String| {
        let path = FieldPath::of(["metadata", "annotations", key]);
        Outsider { prefix: format!("annotation:{key}="), naming_fields: vec![path.clone()], path }
    };
    annotations.map(|(key, _)| key).filter(|key| !is_of_tool(key)).map(outsider).collect()
}

/// Whether a part of a manifest reads this key, which holds a field that differs between the members.
fn is_read_by(template: &Value, key: &Key) -> bool {
    key.purpose == Purpose::Field
        && (template[FOR_EACH_ANNOTATION] == reference(&key.name)
            || template.to_string().contains(&expression(&key.name)))
}

/// The value that nine tenths of the members have at this path.
fn usual_value(item: &Item<'_>, path: &FieldPath) -> Option<Value> {
    let values = item.members.values().filter_map(|member| path.find(member.object));
    let (text, count) = commonest(values.map(Value::to_string))?;
    if is_common(count, item.members.len()) { text.parse().ok() } else { None }
}

/// A peer or a text on one line, such as `namespaceSelector(role=router),podSelector(app=proxy)`.
fn summary(value: &Value) -> String {
    let entry = |(key, inner): (&String, &Value)| match inner {
        Value::Object(_) if key == "matchLabels" => summary(inner),
        Value::Object(_) | Value::Array(_) => format!("{key}({})", summary(inner)),
        _ => format!("{key}={}", summary(inner)),
    };
    match value {
        Value::Object(fields) => {
            let fields = fields.iter().filter(|(key, _)| *key != FOR_EACH_ANNOTATION);
            fields.map(entry).collect::<Vec<_>>().join(",")
        }
        Value::Array(items) => items.iter().map(summary).collect::<Vec<_>>().join(","),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Replaces a constant with an input that has no default. Where it can, that is a list for which the peer repeats.
fn add_key(item: &mut Item<'_>, field: &FieldPath, key_names: &mut Keys) {
    let name = key_names.for_field(&item.kind.kind, &item.name, field);
    for member in item.members.values_mut() {
        let value = field.find(member.object).and_then(Value::as_str).unwrap_or_default();
        member.keys.push((name.clone(), value.to_owned()));
    }

    // A list has no empty elements, and a peer repeats for only one list.
    let is_empty = field.find(&item.manifest).is_some_and(|text| text == "");
    let peer = peers::peer_of(&item.kind, field).and_then(|peer| peer.find_mut(&mut item.manifest));
    let (kind, template) = match peer {
        Some(peer) if !is_empty && peer[FOR_EACH_ANNOTATION].is_null() => {
            peer[FOR_EACH_ANNOTATION] = json!(reference(&name));
            (InputType::List, ELEMENT.to_owned())
        }
        _ => (InputType::String, expression(&name)),
    };

    if let Some(text) = field.find_mut(&mut item.manifest) {
        *text = json!(template);
    }
    item.keys.push(Key { name, kind, default: None, purpose: Purpose::Field });
}

/// Gives the inputs of the `template` at `path` the defaults with which it is `usual`.
fn add_defaults(item: &mut Item<'_>, path: &FieldPath, template: &Value, usual: &Value) {
    let usual_member = item.members.values().find(|member| path.find(member.object) == Some(usual));
    let usual_keys = usual_member.map(|member| member.keys.clone()).unwrap_or_default();

    for key in item.keys.iter_mut().filter(|key| is_read_by(template, key)) {
        let Some(entry) = usual_keys.iter().find(|(name, _)| *name == key.name) else { continue };
        key.default = Some(entry.1.clone());
        for member in item.members.values_mut() {
            member.keys.retain(|own_entry| own_entry != entry);
        }
    }
}

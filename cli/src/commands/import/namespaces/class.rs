//! Chooses the items of the class, and writes it.
//!
//! An **item** is one manifest in the class. Its **members** are the existing objects that it should reproduce. A
//! **place** is a namespace that can get the new class, with its objects.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use nsclass_manifests::edit::new_file;
use nsclass_shared::{
    class::{
        budget::MAX_ITEMS,
        check::{policy::Policy, schema::Schemas},
        finding::Finding,
        parse::{ReadClass, guarded::GuardedKeys},
    },
    identity::{Gvk, ObjectIdentity, rank::Rank},
    kinds::Scope,
    names::{FOR_EACH_ANNOTATION, WHEN_ANNOTATION},
};
use serde_json::{Value, json};

use super::{
    conditions,
    groups::{groups, members},
    inputs::{MAX_INPUTS, declarations},
    item::{Item, When},
    keys::{Keys, reference},
    labels, outsiders,
    platform::{Place, Platform},
    sharing::Shared,
    votes::is_frequent,
};
use crate::{
    applier::{Applier, has_options},
    input,
};

/// The longest line on which a map or a list is written in one piece.
const WIDTH: usize = 120;
/// The keys that come first in a map.
const LEADING_KEYS: [&str; 7] = [FOR_EACH_ANNOTATION, "apiVersion", "apiGroup", "kind", "metadata", "name", "type"];

/// The class as it is printed, and what that text says.
pub(super) struct Class {
    pub(super) text: String,
    pub(super) object: Value,
}

/// The items for these namespaces, and why frequent objects cannot be items. Objects in `wrong` are not reproduced.
pub(super) fn items<'p>(
    platform: &Platform,
    shared: &Shared,
    places: &[&'p Place],
    wrong: &BTreeSet<&ObjectIdentity>,
) -> (Vec<Item<'p>>, Vec<String>) {
    let mut keys = Keys::of(places.iter().map(|place| &place.namespace));
    keys.0.extend(platform.origins.values().cloned());

    // Count also the namespaces that get nothing from the class. Otherwise one team's objects could look common.
    let selected = platform.places.len();
    let mut groups = Vec::from_iter(groups(places, selected));
    groups.retain(|(_, objects)| is_frequent(objects.len(), selected));
    groups.sort_by_key(|(_, objects)| std::cmp::Reverse(objects.len()));

    let mut items = Vec::<Item<'p>>::new();
    let mut refused = Vec::new();
    for ((kind, name), objects) in groups.into_iter().take(MAX_ITEMS) {
        let mut members = members(&objects);
        members.retain(|member| !wrong.contains(member.identity));

        // An item that is left out must not use up the names of keys.
        let mut keys_with_item = keys.clone();
        let item = Item::of(&kind, &name, members, shared, &mut keys_with_item);
        let Some(mut item) = item.filter(|item| is_frequent(item.members.len(), selected)) else { continue };
        outsiders::move_into_keys(&mut item, shared, &mut keys_with_item);
        if let Some(Finding { message, .. }) = mistake(&item, platform.is_live) {
            refused.push(format!("{}: {message}", item.title()));
            continue;
        }
        // Leave room for one more input, which the condition of the item may need.
        if declarations(items.iter().chain([&item]), &[]).len() >= MAX_INPUTS {
            refused.push(format!("{}: a class can have at most {MAX_INPUTS} inputs", item.title()));
            continue;
        }
        keys = keys_with_item;

        item.when = conditions::choose(&item, &items, places, objects.len(), selected, &mut keys);
        items.push(item);
    }

    conditions::join_roles(&mut items);
    for item in &mut items {
        annotate(item, &platform.appliers);
    }
    labels::share(&mut items, &mut keys);
    items.sort_by_key(|item| (item.when != When::Always, Rank::of(&item.kind.group, &item.kind.kind)));
    (items, refused)
}

/// Why the operator or the API server would refuse an item. What an API server has stored fits its schema.
fn mistake(item: &Item<'_>, is_live: bool) -> Option<Finding> {
    let spec = json!({ "inputs": declarations([item], &[]), "resources": [item.manifest] });
    let class = ReadClass::of_value("imported", spec).ok()?;
    let findings = class.validate(&Policy::default(), &|_: &Gvk| Scope::Namespaced, &GuardedKeys::default());
    let error = findings.into_iter().find(Finding::is_error);
    if error.is_some() || is_live {
        return error;
    }

    let items = class.compiled.items().iter();
    items.flat_map(|item| Schemas::compiled_in().check(item, Scope::Namespaced)).find(Finding::is_error)
}

fn annotate(item: &mut Item<'_>, appliers: &BTreeSet<Applier>) {
    let metadata = &mut item.manifest["metadata"];
    for (key, needed) in appliers.iter().flat_map(|applier| applier.protections()) {
        let current_options = metadata["annotations"][key].as_str().unwrap_or_default().to_owned();
        let missing_options = needed.split(',').filter(|option| !has_options(&current_options, option));
        let options: Vec<&str> =
            current_options.split(',').filter(|option| !option.is_empty()).chain(missing_options).collect();
        metadata["annotations"][key] = json!(options.join(","));
    }

    if let Some(condition) = item.when.condition(reference) {
        metadata["annotations"][WHEN_ANNOTATION] = json!(condition);
    }
}

impl Class {
    pub(super) fn new(name: &str, items: &[Item<'_>], places: &[&Place]) -> Result<Self> {
        let mut text = format!(
            "apiVersion: nsclass.io/v1alpha1\nkind: NamespaceClass\nmetadata: {{ name: {} }}\nspec:\n  adoption: IfEqual\n  \
             # The objects stay when a namespace leaves the class. When you have moved for good, set Delete here.\n  \
             onDelete: Orphan",
            flow(&json!(name))
        );

        let inputs = declarations(items, places);
        if !inputs.is_empty() {
            text.extend(["\n  inputs:", &block(&inputs.into(), 4)]);
        }

        text.push_str("\n  resources:");
        for item in items {
            text.extend(["\n    - ", block(&item.manifest, 6).trim_start()]);
        }

        let document = input::parse("the class", &text)?.pop().context("the class is empty")?;
        Ok(Self { text, object: document.value })
    }
}

fn entries(map: &serde_json::Map<String, Value>) -> Vec<(String, &Value)> {
    let mut entries: Vec<_> = map.iter().collect();
    entries.sort_by_key(|(key, _)| LEADING_KEYS.iter().position(|first| first == key).unwrap_or(LEADING_KEYS.len()));
    entries.into_iter().map(|(key, value)| (flow(&json!(key)), value)).collect()
}

/// A value on one line.
fn flow(value: &Value) -> String {
    match value {
        Value::Object(map) if !map.is_empty() => {
            let entries = entries(map).into_iter().map(|(key, value)| format!("{key}: {}", flow(value)));
            format!("{{ {} }}", entries.collect::<Vec<_>>().join(", "))
        }
        Value::Object(_) => "{}".to_owned(),
        Value::Array(items) => format!("[{}]", items.iter().map(flow).collect::<Vec<_>>().join(", ")),
        // Single quotes keep the double ones of a default readable.
        Value::String(text) if text.contains("{{") && text.bytes().all(|byte| (b' '..=b'~').contains(&byte)) => {
            format!("'{}'", text.replace('\'', "''"))
        }
        scalar => new_file(scalar).trim_end().to_owned(),
    }
}

/// The lines of a map or a list at this indentation, each after a line break.
fn block(value: &Value, indent: usize) -> String {
    let line = |start: String, inner: &Value| {
        let margin = " ".repeat(indent);
        let one_line = flow(inner);
        if indent + start.len() + one_line.len() < WIDTH || !one_line.starts_with(['{', '[']) || one_line.len() == 2 {
            format!("\n{margin}{start} {one_line}")
        } else if start == "-" {
            format!("\n{margin}- {}", block(inner, indent + 2).trim_start())
        } else {
            format!("\n{margin}{start}{}", block(inner, indent + 2))
        }
    };

    match value {
        Value::Object(map) => entries(map).into_iter().map(|(key, inner)| line(key + ":", inner)).collect(),
        Value::Array(items) => items.iter().map(|inner| line("-".to_owned(), inner)).collect(),
        scalar => flow(scalar),
    }
}

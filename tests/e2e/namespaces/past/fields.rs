//! Objects as lists of paths and values. `kinds.yaml` explains the paths.

use std::collections::BTreeMap;

use serde_json::{Value, json};

/// Values by their paths. In a change, null removes a field.
pub(super) type Fields = BTreeMap<String, Value>;

/// Whether `path` is `parent`, or below it.
pub(super) fn is_within(path: &str, parent: &str) -> bool {
    path.strip_prefix(parent).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

pub(super) fn overlap(one: &str, other: &str) -> bool {
    is_within(one, other) || is_within(other, one)
}

pub(super) fn has(fields: &Fields, parent: &str) -> bool {
    fields.keys().any(|path| is_within(path, parent))
}

/// The elements of lists and the probes that contain a path, the outermost first.
pub(super) fn wholes_around(path: &str) -> impl Iterator<Item = &str> {
    let parents = path.match_indices('/').map(|(end, _)| &path[..end]);
    parents.filter(|parent| is_element(parent) || parent.ends_with("Probe"))
}

pub(super) fn is_element(path: &str) -> bool {
    path.rsplit('/').next().is_some_and(|step| step.contains('='))
}

pub(super) fn edit(fields: &mut Fields, change: &Fields) {
    for (changed, value) in change {
        fields.retain(|path, _| !overlap(path, changed));
        if !value.is_null() {
            fields.insert(changed.clone(), value.clone());
        }
    }
}

/// The value at a path, or null.
pub(super) fn get<'a>(object: &'a Value, path: &str) -> &'a Value {
    path.split('/').fold(object, |parent, step| match position(parent, step) {
        Some(index) => &parent[index],
        None => &parent[step.replace('~', "/")],
    })
}

/// Sets and removes the fields in an object.
pub(super) fn set(object: &mut Value, fields: &Fields) {
    for (path, value) in fields {
        if !value.is_null() || !get(object, path).is_null() {
            set_below(object, path, value);
        }
    }
}

fn set_below(parent: &mut Value, path: &str, value: &Value) {
    let (step, rest) = path.split_once('/').unwrap_or((path, ""));
    let step = &step.replace('~', "/");
    if let Some((key, wanted)) = key_of(step)
        && position(parent, step).is_none()
    {
        let mut list = parent.as_array().cloned().unwrap_or_default();
        list.push(json!({ key: wanted }));
        *parent = json!(list);
    }

    match (position(parent, step), parent) {
        (Some(index), parent) if !rest.is_empty() => set_below(&mut parent[index], rest, value),
        (None, parent) if !rest.is_empty() => set_below(&mut parent[step], rest, value),
        (Some(index), Value::Array(list)) if value.is_null() => _ = list.remove(index),
        (None, Value::Object(map)) if value.is_null() => _ = map.remove(step),
        (_, parent) => parent[step] = value.clone(),
    }
}

fn key_of(step: &str) -> Option<(&str, Value)> {
    let (key, text) = step.split_once('=')?;
    Some((key, text.parse::<u16>().map_or_else(|_| json!(text), Value::from)))
}

fn position(list: &Value, step: &str) -> Option<usize> {
    let (key, wanted) = key_of(step)?;
    list.as_array()?.iter().position(|element| element[key] == wanted)
}

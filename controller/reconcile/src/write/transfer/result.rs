//! Works out what an apply makes of an object, as far as its `managedFields` show.
//!
//! The result lacks new defaults and what admission adds. As a dry run of a merge patch, it shows whether an edit is valid
//! that takes two writes.

use serde_json::Value;

use super::{
    entries::{Entries, below, children, holds_itself},
    parts::is_element,
    theirs::is_empty,
};
use crate::live::fields::PathStep;

/// The object after a forced apply of the manifest.
pub(super) fn applied(live: &Value, manifest: &Value) -> Value {
    let entries = Entries::even_without_ours(live).unwrap_or_else(Entries::none);
    let mut result = live.clone();
    remove_dropped(&entries, &[], &mut result, manifest);
    merge(&entries, &[], &mut result, manifest);
    result
}

/// The object without our last keys and elements in the maps and lists that the manifest leaves empty. `None` if the
/// apply empties none. It would put null in their place.
pub(super) fn emptied(live: &Value, manifest: &Value) -> Option<Value> {
    let entries = Entries::of(live)?;
    let mut result = live.clone();
    empty(&entries, &[], &mut result, manifest);
    (result != *live).then_some(result)
}

fn empty(entries: &Entries<'_>, path: &[String], value: &mut Value, manifest: &Value) {
    if is_empty(manifest) {
        let mut rest = value.clone();
        remove_dropped(entries, path, &mut rest, manifest);
        if is_empty(&rest) {
            *value = rest;
        }
        return;
    }

    for (key, _) in entries.ours.at(path).into_iter().flat_map(children) {
        let step = PathStep::parse(key);
        if let (Some(child), Some(wanted)) = (step.of_mut(value), step.of(manifest)) {
            empty(entries, &below(path, key), child, wanted);
        }
    }
}

/// Removes what only we hold, and the manifest lacks.
fn remove_dropped(entries: &Entries<'_>, parent: &[String], value: &mut Value, manifest: &Value) {
    for (key, _) in entries.ours.at(parent).into_iter().flat_map(children) {
        let step = PathStep::parse(key);
        let path = below(parent, key);
        let wanted = step.of(manifest);
        let stays =
            wanted.is_some() || entries.others_at(&path).any(|(_, theirs)| !is_element(&path) || holds_itself(theirs));

        if !stays {
            step.remove_from(value);
        } else if let Some(child) = step.of_mut(value) {
            remove_dropped(entries, &path, child, wanted.unwrap_or(&Value::Null));
        }
    }
}

fn merge(entries: &Entries<'_>, path: &[String], value: &mut Value, manifest: &Value) {
    let is_one_value = entries.all_at(path).next().is_some() && !entries.is_container(path);
    match (value, manifest) {
        (Value::Object(fields), Value::Object(wanted)) if !is_one_value || is_element(path) => {
            for (name, wanted) in wanted {
                merge(entries, &below(path, &format!("f:{name}")), fields.entry(name).or_insert(Value::Null), wanted);
            }
        }
        (list @ Value::Array(_), Value::Array(wanted)) if entries.is_container(path) => {
            for wanted in wanted {
                merge_element(entries, path, list, wanted);
            }
        }
        (value, wanted) => value.clone_from(wanted),
    }
}

/// An entry that has any element of the list shows which keys its elements have.
fn merge_element(entries: &Entries<'_>, path: &[String], list: &mut Value, wanted: &Value) {
    let mut known = entries.all_at(path).flat_map(children).map(|(key, _)| PathStep::parse(key));
    let step = match known.next() {
        Some(PathStep::Keys(keys)) => PathStep::element_like(wanted, &keys),
        _ => PathStep::Item(wanted.clone()),
    };

    match (step.position(list), &step, list) {
        (Some(index), PathStep::Keys(keys), list) => {
            let element = below(path, &format!("k:{}", Value::Object(keys.clone())));
            merge(entries, &element, &mut list[index], wanted);
        }
        (None, _, Value::Array(list)) => list.push(wanted.clone()),
        _ => {}
    }
}

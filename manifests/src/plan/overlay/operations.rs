//! States a difference in a JSON patch (folders.md F77). Such a patch finds items by position, so it tests them first:
//! if the base moves an item, kustomize fails and does not change another one.
//!
//! ```yaml
//! - {op: test, path: /spec/ports/1/port, value: 443}
//! - {op: replace, path: /spec/ports/1/targetPort, value: 8443}
//! ```

use serde_json::{Value, json};

use super::difference::{Difference, Edit, WantedItem, merge_key, removed};
use crate::field_path::{FieldPath, Step};

/// Adds the operations for the difference to the patch.
pub(super) fn add(operations: &mut Vec<Value>, rendered: &Value, field: &Difference) {
    let old = field.path.find(rendered);
    test_items_on_path(operations, rendered, field, old);

    let path = pointer(&field.path);
    match &field.edit {
        Edit::Field(None) => operations.push(json!({"op": "remove", "path": path})),
        Edit::Field(Some(new)) => {
            let op = if old.is_some_and(|old| !old.is_null()) { "replace" } else { "add" };
            operations.push(json!({"op": op, "path": path, "value": new}));
        }
        Edit::Items(items) => set_items(operations, &field.path, field.old_items(rendered), items),
    }
}

/// Adds tests for each list item that the path of the field leads through. `old` is the rendered value of the field.
fn test_items_on_path(operations: &mut Vec<Value>, rendered: &Value, field: &Difference, old: Option<&Value>) {
    let mut at = FieldPath::default();
    for step in field.path.steps() {
        let list = at.find(rendered).and_then(Value::as_array);
        at = at.then(step.clone());
        let (Some(list), Some(item)) = (list, at.find(rendered)) else { continue };

        if merge_key(item).is_some_and(|key| is_unique(list, item, &FieldPath::default().key(key))) {
            add_test(operations, &at, item);
            continue;
        }

        // Any other item is recognized by the value that changes, and by a second value.
        let second_value = second_value(list, item, &at, &field.path);
        if let Some((path, value)) = &second_value {
            add_test(operations, path, value);
        }

        match old {
            Some(old) if !old.is_array() => add_test(operations, &field.path, old),
            _ if second_value.is_none() => add_test(operations, &at, item),
            _ => {}
        }
    }
}

/// A scalar of the item at `item_path`, with its whole path, that is not part of the `changed` field. If possible, no other
/// item of the list has it.
fn second_value<'v>(
    list: &[Value],
    item: &'v Value,
    item_path: &FieldPath,
    changed: &FieldPath,
) -> Option<(FieldPath, &'v Value)> {
    let mut first = None;
    for (path_in_item, value) in scalars(FieldPath::default(), item) {
        let mut path = item_path.clone();
        for step in path_in_item.steps() {
            path = path.then(step.clone());
        }
        if path.steps().starts_with(changed.steps()) {
            continue;
        }

        if is_unique(list, item, &path_in_item) {
            return Some((path, value));
        }
        first.get_or_insert((path, value));
    }
    first
}

/// Whether no other item of the list has the value that `item` has at this path.
fn is_unique(list: &[Value], item: &Value, path_in_item: &FieldPath) -> bool {
    let value = path_in_item.find(item);
    list.iter().filter(|other| path_in_item.find(other) == value).count() == 1
}

/// All scalars in the value at `at`, with their paths.
fn scalars(at: FieldPath, value: &Value) -> Vec<(FieldPath, &Value)> {
    match value {
        Value::Object(map) => {
            map.iter().flat_map(|(key, child)| scalars(at.then(Step::Key(key.clone().into())), child)).collect()
        }
        Value::Array(items) => {
            (0..).zip(items).flat_map(|(index, item)| scalars(at.then(Step::Index(index)), item)).collect()
        }
        Value::Null => Vec::new(),
        _ => vec![(at, value)],
    }
}

fn set_items(operations: &mut Vec<Value>, list: &FieldPath, old: &[Value], items: &[WantedItem]) {
    let item_path = |index| list.then(Step::Index(index));
    // The old items that are not in their place yet.
    let mut unplaced: Vec<usize> = (0..old.len()).collect();

    for index in removed(items, old.len()).into_iter().rev() {
        if merge_key(&old[index]).is_some() {
            add_test(operations, &item_path(index), &old[index]);
        } else {
            operations.push(json!({"op": "test", "path": pointer(&item_path(index)), "value": old[index]}));
        }
        operations.push(json!({"op": "remove", "path": pointer(&item_path(index))}));
        unplaced.remove(index);
    }

    for (position, item) in items.iter().enumerate() {
        let path = pointer(&if unplaced.is_empty() { list.key("-") } else { item_path(position) });
        match item {
            WantedItem::New(new) => operations.push(json!({"op": "add", "path": path, "value": new})),
            WantedItem::Old(index) => {
                let distance = unplaced.iter().take_while(|other| *other != index).count();
                unplaced.retain(|other| other != index);
                if distance > 0 {
                    let from = item_path(position + distance);
                    add_test(operations, &from, &old[*index]);
                    operations.push(json!({"op": "move", "from": pointer(&from), "path": path}));
                }
            }
        }
    }
}

/// Tests one scalar of a value: its name, or else its first one.
fn add_test(operations: &mut Vec<Value>, at: &FieldPath, value: &Value) {
    let first = || value.as_object()?.keys().next().map(String::as_str);
    if let Some(key) = merge_key(value).or_else(first) {
        return add_test(operations, &at.then(Step::Key(key.to_owned().into())), &value[key]);
    }
    if let Some(item) = value.get(0) {
        return add_test(operations, &at.then(Step::Index(0)), item);
    }

    let operation = json!({"op": "test", "path": pointer(at), "value": value});
    if !operations.contains(&operation) {
        operations.push(operation);
    }
}

/// The path as a JSON pointer.
pub(super) fn pointer(path: &FieldPath) -> String {
    let step = |step: &Step| match step {
        Step::Key(key) => format!("/{}", key.replace('~', "~0").replace('/', "~1")),
        Step::Index(index) => format!("/{index}"),
    };
    path.steps().iter().map(step).collect()
}

//! States a difference in a strategic merge patch (folders.md F77).

use serde_json::{Value, json};

use super::difference::{Difference, Edit, WantedItem, merge_key, removed};
use crate::field_path::Step;

/// Adds the difference to the patch. With `is_ordered`, the patch also names the items before a changed one, unless
/// their order does not matter. Returns `None` if an item has no merge key.
pub(super) fn add(mut patch: &mut Value, mut rendered: &Value, field: &Difference, mut is_ordered: bool) -> Option<()> {
    for step in field.path.steps() {
        match step {
            Step::Key(key) => {
                if patch.is_null() {
                    *patch = json!({});
                }
                patch = patch.as_object_mut()?.entry(&**key).or_insert(Value::Null);
                rendered = &rendered[&**key];
                if field.is_in_unordered_env && key == "env" {
                    is_ordered = false;
                }
            }
            Step::Index(index) => {
                let own = list(patch)?;
                let all = rendered.as_array()?;
                rendered = all.get(*index)?;
                if is_ordered {
                    let front = all[..=*index].iter().map(|item| take(own, item)).collect::<Option<Vec<_>>>()?;
                    own.splice(..0, front);
                } else if position(own, rendered).is_none() {
                    own.push(name(rendered)?);
                }
                let at = position(own, rendered)?;
                patch = &mut own[at];
            }
        }
    }
    match &field.edit {
        // `env: null` would also remove the variables that the base gets later.
        Edit::Field(None) if field.is_unordered_env() => set_items(list(patch)?, rendered.as_array()?, &[], false)?,
        Edit::Field(new) => *patch = new.clone().unwrap_or_default(),
        Edit::Items(items) => set_items(list(patch)?, rendered.as_array()?, items, is_ordered)?,
    }
    Some(())
}

fn set_items(own: &mut Vec<Value>, old: &[Value], items: &[WantedItem], is_ordered: bool) -> Option<()> {
    for index in removed(items, old.len()) {
        take(own, &old[index])?;
        let mut deletion = name(&old[index])?;
        deletion["$patch"] = "delete".into();
        own.push(deletion);
    }
    // The old items at the end that are still in their order need no name.
    let mut named = items;
    let mut next = old.len();
    while let Some((WantedItem::Old(index), before)) = named.split_last()
        && *index < next
    {
        named = before;
        next = *index;
    }
    let mut front = Vec::new();
    for item in named {
        match item {
            WantedItem::Old(index) if is_ordered || position(own, &old[*index]).is_some() => {
                front.push(take(own, &old[*index])?);
            }
            WantedItem::Old(_) => {}
            WantedItem::New(new) => {
                // The patch can have deleted this item before.
                take(own, new)?;
                front.push(new.clone());
            }
        }
    }
    own.splice(..0, front);
    Some(())
}

fn list(patch: &mut Value) -> Option<&mut Vec<Value>> {
    if patch.is_null() {
        *patch = json!([]);
    }
    patch.as_array_mut()
}

/// Only the fields that identify an item. kustomize tells ports apart by their protocol too.
fn name(item: &Value) -> Option<Value> {
    let keys = [merge_key(item)?, "protocol"].into_iter();
    Some(keys.filter_map(|key| Some((key, item.get(key)?.clone()))).collect())
}

fn position(own: &[Value], item: &Value) -> Option<usize> {
    let key = merge_key(item)?;
    own.iter().position(|own| own[key] == item[key] && own.get("protocol").is_none_or(|own| *own == item["protocol"]))
}

/// Removes what the patch states of an item and returns it, or else the name of the item.
fn take(own: &mut Vec<Value>, item: &Value) -> Option<Value> {
    position(own, item).map(|at| own.remove(at)).or_else(|| name(item))
}

//! The smallest changes that turn a rendered object into the wanted one. Edits are built from these alone, so they
//! cannot copy a value that stays (folders.md F77).

use serde_json::{Map, Value};

use crate::{
    edit::matching,
    env::{are_equal_orders, has_unique_names, is_env},
    field_path::{FieldPath, Step},
};

/// The fields by which kustomize merges the items of lists, the most specific ones first.
const MERGE_KEYS: [&str; 7] = ["mountPath", "devicePath", "containerPort", "port", "topologyKey", "ip", "name"];

/// One change.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Difference {
    /// The field, with the indexes of the rendered object.
    pub(super) path: FieldPath,
    pub(super) edit: Edit,
    /// Whether it changes variables of a container whose order does not matter.
    pub(super) is_in_unordered_env: bool,
}

/// What happens to a field.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Edit {
    /// It gets this value, or is removed.
    Field(Option<Value>),
    /// The list gets these items.
    Items(Vec<WantedItem>),
}

/// An item of a changed list.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum WantedItem {
    /// The one that has this index now.
    Old(usize),
    New(Value),
}

impl Difference {
    /// The new value of a field.
    pub(super) fn value(&self) -> Option<&Value> {
        if let Edit::Field(new) = &self.edit { new.as_ref() } else { None }
    }

    /// The items of the list before the change.
    pub(super) fn old_items<'r>(&self, rendered: &'r Value) -> &'r [Value] {
        self.path.find(rendered).and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default()
    }

    /// Whether it adds or removes such variables, and does not change a field of one.
    pub(super) fn is_unordered_env(&self) -> bool {
        self.is_in_unordered_env && is_env(&self.path.names())
    }

    /// Whether it only adds items at the end of a list.
    pub(super) fn appends(&self, rendered: &Value) -> bool {
        let Edit::Items(items) = &self.edit else { return false };
        (0..self.old_items(rendered).len()).all(|index| items.get(index) == Some(&WantedItem::Old(index)))
    }
}

/// The indexes of the items that a list of this length loses.
pub(super) fn removed(items: &[WantedItem], length: usize) -> Vec<usize> {
    (0..length).filter(|index| !items.contains(&WantedItem::Old(*index))).collect()
}

/// The field that identifies an item of a list.
pub(in crate::plan) fn merge_key(item: &Value) -> Option<&'static str> {
    MERGE_KEYS.into_iter().find(|key| item.get(key).is_some())
}

/// The differences. Those inside the items of a list come before that of the list, so that their indexes hold. As for
/// the API server, null equals an absent field, and empty annotations and labels equal absent ones.
pub(super) fn differences(rendered: &Value, wanted: &Value) -> Vec<Difference> {
    let mut changes = Vec::new();
    compare(FieldPath::default(), rendered, wanted, &mut changes);
    changes
}

fn compare(path: FieldPath, old: &Value, new: &Value, changes: &mut Vec<Difference>) {
    let is_labels = || matches!(path.names()[..], ["metadata", "annotations" | "labels"]);
    match (old, new) {
        _ if old == new => {}
        _ if is_env(&path.names()) && are_unordered(old, new) => changes.extend(of_variables(path, old, new)),
        (Value::Number(old), Value::Number(new)) if old.as_f64() == new.as_f64() => {}
        (Value::Null, Value::Object(map)) | (Value::Object(map), Value::Null) if map.is_empty() && is_labels() => {}
        (Value::Object(before), Value::Object(after)) => {
            for key in before.keys().chain(after.keys().filter(|key| !before.contains_key(*key))) {
                compare(path.then(Step::Key(key.clone().into())), &old[key], &new[key], changes);
            }
        }
        // Only these labels are removed, not those that the base gets later.
        (Value::Object(_), Value::Null) if is_labels() => compare(path, old, &Map::new().into(), changes),
        (Value::Array(old), Value::Array(new)) => {
            let mut items = Vec::new();
            for (new, index) in new.iter().zip(pair(old, new)) {
                if let Some(index) = index {
                    compare(path.then(Step::Index(index)), &old[index], new, changes);
                }
                items.push(index.map_or_else(|| WantedItem::New(new.clone()), WantedItem::Old));
            }

            let keeps_items = items.iter().cloned().eq((0..old.len()).map(WantedItem::Old));
            if !keeps_items {
                changes.push(Difference { path, edit: Edit::Items(items), is_in_unordered_env: false });
            }
        }
        _ => changes.push(Difference {
            path,
            edit: Edit::Field((!new.is_null()).then(|| new.clone())),
            is_in_unordered_env: false,
        }),
    }
}

/// The variables in the field `env`, which can be absent.
fn variables(env: &Value) -> Option<&[Value]> {
    if env.is_null() { Some(&[]) } else { env.as_array().map(Vec::as_slice) }
}

/// Whether the new variables get their values also if only the changed ones are written.
fn are_unordered(old_env: &Value, new_env: &Value) -> bool {
    let Some((old, new)) = variables(old_env).zip(variables(new_env)) else { return false };
    let in_document: Vec<Value> = in_document_order(old, new).iter().map(|variable| variable.wanted.clone()).collect();
    // kustomize puts the variables of a patch first.
    let mut with_patch = in_document.clone();
    with_patch.sort_by_key(|variable| old.contains(variable));
    has_unique_names(old) && are_equal_orders(new, &in_document) && are_equal_orders(new, &with_patch)
}

/// A variable that a container has after the change.
struct Variable<'v> {
    /// `None` if the change adds the variable.
    old_index: Option<usize>,
    wanted: &'v Value,
}

/// The new variables in the order that an edit of the document gives them. Variables that stay keep their old order,
/// and each added variable is inserted at its position in `new`.
fn in_document_order<'v>(old: &[Value], new: &'v [Value]) -> Vec<Variable<'v>> {
    let mut ordered = Vec::new();
    for (index, before) in old.iter().enumerate() {
        if let Some(wanted) = named_as(before, new) {
            ordered.push(Variable { old_index: Some(index), wanted });
        }
    }
    for (position, wanted) in new.iter().enumerate() {
        if named_as(wanted, old).is_none() {
            ordered.insert(position.min(ordered.len()), Variable { old_index: None, wanted });
        }
    }
    ordered
}

fn named_as<'v>(variable: &Value, others: &'v [Value]) -> Option<&'v Value> {
    others.iter().find(|other| other["name"] == variable["name"])
}

/// Compares variables by name. Those that stay keep their old order.
fn of_variables(path: FieldPath, old_env: &Value, new_env: &Value) -> Vec<Difference> {
    let old = variables(old_env).unwrap_or_default();
    let new = variables(new_env).unwrap_or_default();

    let mut changes = Vec::new();
    let mut items = Vec::new();
    for variable in in_document_order(old, new) {
        if let Some(index) = variable.old_index {
            compare(path.then(Step::Index(index)), &old[index], variable.wanted, &mut changes);
            items.push(WantedItem::Old(index));
        } else {
            items.push(WantedItem::New(variable.wanted.clone()));
        }
    }

    let kept = items.iter().filter(|item| matches!(item, WantedItem::Old(_))).count();
    let has_same_names = kept == old.len() && kept == new.len();
    if !has_same_names {
        let edit = match (old_env, new_env) {
            (Value::Null, _) => Edit::Field(Some(new_env.clone())),
            (_, Value::Null) => Edit::Field(None),
            _ => Edit::Items(items),
        };
        changes.push(Difference { path, edit, is_in_unordered_env: true });
    }

    for difference in &mut changes {
        difference.is_in_unordered_env = true;
    }
    changes
}

/// For each new item, the index of the old one. Equal items are paired first, wherever they are.
fn pair(old: &[Value], new: &[Value]) -> Vec<Option<usize>> {
    let mut paired: Vec<_> = (0..new.len()).map(|at| (old.get(at) == new.get(at)).then_some(at)).collect();
    let mut unpaired_old: Vec<usize> = (0..old.len()).filter(|at| old.get(*at) != new.get(*at)).collect();
    for (index, new) in paired.iter_mut().zip(new).filter(|(index, _)| index.is_none()) {
        if let Some(position) = unpaired_old.iter().position(|index| old[*index] == *new) {
            *index = Some(unpaired_old.remove(position));
        }
    }

    let unpaired_new: Vec<usize> = (0..new.len()).filter(|at| paired[*at].is_none()).collect();
    let pick = |items: &[Value], indexes: &[usize]| indexes.iter().map(|at| items[*at].clone()).collect::<Vec<_>>();
    let matched = matching(&pick(old, &unpaired_old), &pick(new, &unpaired_new));
    for (at, index) in unpaired_new.iter().zip(matched) {
        paired[*at] =
            index.map(|index| unpaired_old[index]).filter(|index| is_related(&old[*index], &new[*at], index == at));
    }
    paired
}

/// Whether an item was edited, and not replaced by another one.
fn is_related(old: &Value, new: &Value, is_in_place: bool) -> bool {
    match old {
        Value::Object(fields) => merge_key(old).is_none() || fields.iter().any(|(key, old)| new[key] == *old),
        _ => is_in_place,
    }
}

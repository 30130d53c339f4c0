//! Finds the values of other managers that a write changes or removes (class.md C80).

use nsclass_shared::identity::is_built_in;
use serde_json::{Value, json};

use super::{
    dropped::hold_string_data,
    entries::{Entries, Entry, HeldField, below, children},
    theirs::{give_string_data, is_empty, is_mark, record_scaling},
};
use crate::live::{content::content, fields::PathStep, marks};

/// Stands for the manager of a value that no entry holds.
const NO_MANAGER: &str = "unrecorded";

/// The fields that differ between `live` and `result`, and that we do not hold.
pub(super) fn find(live: &Value, result: &Value) -> Vec<HeldField> {
    let Some(mut entries) = Entries::even_without_ours(live) else { return without_managers(live, result) };
    record_scaling(&mut entries, live);
    if !marks::is_repaired(live) {
        give_string_data(&mut entries, live);
    }
    if live["kind"] == "Secret" {
        hold_string_data(&mut entries);
    }

    let mut search = Search { ours: &entries.ours, found: Vec::new() };
    for (entry, fields) in entries.others_at(&[]) {
        search.compare(entry, &[], fields, live, result);
    }

    let mut found = search.found;
    if can_have_unrecorded_values(live, &entries) {
        let values = content(live);
        unrecorded(&entries, &[], &values, result, &mut found);
    }
    found
}

/// In a built-in kind, a value that no entry holds is a default, unless an entry names it in another version. In a custom
/// kind it can also be the first scaling.
fn can_have_unrecorded_values(live: &Value, entries: &Entries<'_>) -> bool {
    let version = live["apiVersion"].as_str().unwrap_or_default();
    let group = version.split_once('/').unwrap_or_default().0;
    !is_built_in(group) || entries.others.iter().any(|entry| entry.has_other_version_than(version))
}

/// Adds the values below `path` that no entry holds, and for which `result` has another value.
fn unrecorded(entries: &Entries<'_>, path: &[String], live: &Value, result: &Value, found: &mut Vec<HeldField>) {
    let is_held = entries.all_at(path).next().is_some();
    match live {
        _ if live == result || result.is_null() => {}
        Value::Object(fields) if !is_held || entries.is_container(path) => {
            for (name, value) in fields {
                unrecorded(entries, &below(path, &format!("f:{name}")), value, &result[name], found);
            }
        }
        _ if !is_held && !is_empty(live) => {
            found.push(HeldField { manager: NO_MANAGER.to_owned(), path: path.to_vec() });
        }
        _ => {}
    }
}

/// In an object without `managedFields`, all values count as others', unless the class has been repairing them.
fn without_managers(live: &Value, result: &Value) -> Vec<HeldField> {
    if !live.is_object() || marks::is_repaired(live) {
        return Vec::new();
    }
    let mut fields = fields_of(live);
    let keys = ["labels", "annotations"].map(|map| (format!("f:{map}"), fields_of(&live["metadata"][map])));
    fields["f:metadata"] = keys.into_iter().collect();

    let mut tracked = live.clone();
    tracked["metadata"]["managedFields"] =
        json!([{ "manager": "before-first-apply", "operation": "Update", "fieldsV1": fields }]);
    find(&tracked, result)
}

/// All fields of a value in the format `FieldsV1`. A list counts as one value.
fn fields_of(value: &Value) -> Value {
    let fields = value.as_object().into_iter().flatten();
    Value::Object(fields.map(|(name, child)| (format!("f:{name}"), fields_of(child))).collect())
}

struct Search<'a> {
    ours: &'a Entry,
    found: Vec<HeldField>,
}

impl Search<'_> {
    fn compare(&mut self, entry: &Entry, parent: &[String], fields: &Value, live: &Value, result: &Value) {
        for (key, fields) in children(fields) {
            let step = PathStep::parse(key);
            let Some(before) = step.of(live).filter(|before| !is_empty(before)) else { continue };
            let after = step.of(result).unwrap_or(&Value::Null);
            let path = below(parent, key);
            if before == after || is_mark(&path) || path == ["f:status"] {
                continue;
            }

            let is_ours = self.ours.at(&path).is_some();
            if children(fields).next().is_some() && (is_ours || !after.is_null()) {
                self.compare(entry, &path, fields, before, after);
            } else if !is_ours {
                // The step to an element of a set is its value.
                self.found.push(entry.holding(if matches!(step, PathStep::Item(_)) { parent } else { &path }));
            }
        }
    }
}

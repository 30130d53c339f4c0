//! Gives entries of `managedFields` the version of the item (class.md C148).
//!
//! The API server converts the object to the version of each entry. For a custom kind that fails if the CRD no longer
//! has that version, or if the version lacks a field of the object. An apply is then refused, and after any other write
//! all entries are erased.

use nsclass_shared::names::FIELD_MANAGER;
use serde_json::Value;

use super::entries::{add, children};
use crate::live::fields::PathStep;

/// The entries that get another version although they name a field that the object lacks. A conversion can rename
/// fields, and the manager of such an entry then loses its hold on them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::write) enum Forced {
    None,
    Ours,
    All,
}

/// The entries in the version of `live`. An entry keeps its version unless the object has all its fields, or it is forced.
pub(super) fn in_version_of(live: &Value, entries: Vec<Value>, forced: Forced) -> Vec<Value> {
    let mut moved: Vec<Value> = Vec::new();
    for mut entry in entries {
        let is_forced = forced == Forced::All || (forced == Forced::Ours && entry["manager"] == FIELD_MANAGER);
        if entry["apiVersion"].is_string() && (is_forced || has_all_fields(live, &entry["fieldsV1"])) {
            entry["apiVersion"] = live["apiVersion"].clone();
        }

        // Of two entries with the same identity, the API server keeps one.
        let is_twin = |other: &&mut Value| {
            ["manager", "operation", "subresource", "apiVersion"].iter().all(|key| other[key] == entry[key])
        };
        match moved.iter_mut().find(is_twin) {
            Some(twin) => add(&mut twin["fieldsV1"], &entry["fieldsV1"]),
            None => moved.push(entry),
        }
    }
    moved
}

fn has_all_fields(value: &Value, fields: &Value) -> bool {
    children(fields)
        .all(|(key, below)| PathStep::parse(key).of(value).is_some_and(|child| has_all_fields(child, below)))
}

//! Divides the fields of a manifest between the class and other managers, for an edit that does not force (class.md C34).
//!
//! A value or an element is *theirs* if another manager holds it and we do not. A value that both hold was taken over
//! unchanged. It follows the edit, unless that manager keeps its fields.

use nsclass_shared::names::DOMAIN;
use serde_json::{Value, json};

use super::{
    entries::{Entries, Entry, HeldField, below, children, holds_itself},
    parts::is_element,
};
use crate::live::fields::PathStep;

/// A field of the manifest that is another manager's.
pub(super) struct Theirs {
    pub(super) field: HeldField,
    /// Whether the manifest has another value.
    pub(super) differs: bool,
}

/// Takes the shared values that the manifest changes out of other entries. Returns the fields that are theirs, and
/// the paths of those values.
///
/// `managedFields` do not show whether an empty map is one value or can have keys of several managers. So it counts as
/// one value only `after_conflict`.
pub(super) fn divide(
    entries: &mut Entries<'_>,
    live: &Value,
    manifest: &Value,
    after_conflict: bool,
) -> (Vec<Theirs>, Vec<Vec<String>>) {
    give_string_data(entries, manifest);
    if sets_replicas(manifest) {
        record_scaling(entries, live);
    }

    let mut walk = Walk { entries, after_conflict, theirs: Vec::new(), shared: Vec::new() };
    for (entry, fields) in entries.others_at(&[]) {
        walk.compare(entry, &[], fields, live, manifest);
    }

    let Walk { theirs, mut shared, .. } = walk;
    shared.retain(|path| theirs.iter().all(|theirs| theirs.field.path != *path));
    for path in &shared {
        for entry in &mut entries.others {
            entry.remove(path);
        }
    }
    (theirs, shared)
}

/// An apply of `stringData` overwrites keys of `data`, but leaves them in our entry.
pub(super) fn give_string_data(entries: &mut Entries<'_>, manifest: &Value) {
    if manifest["kind"] != "Secret" {
        return;
    }
    for entry in &mut entries.others {
        let keys = entry.at(&["f:stringData".to_owned()]).cloned().unwrap_or_default();
        for (key, _) in children(&keys) {
            let path = ["f:data".to_owned(), key.clone()];
            if entries.ours.at(&path).is_some() || PathStep::parse(key).of(&manifest["data"]).is_some() {
                entry.set(&path, Some(json!({})));
                entries.ours.remove(&path);
                entries.protects = true;
            }
        }
    }
}

/// Whether it is a built-in workload with `replicas`.
pub(in crate::write) fn sets_replicas(object: &Value) -> bool {
    object["apiVersion"] == "apps/v1" && !object["spec"]["replicas"].is_null()
}

/// The API server records no manager if a workload is scaled while no entry holds its `replicas`. This adds that entry.
pub(super) fn record_scaling(entries: &mut Entries<'_>, live: &Value) {
    let path = ["f:spec".to_owned(), "f:replicas".to_owned()];
    if sets_replicas(live) && live["spec"]["replicas"] != 1 && entries.all_at(&path).next().is_none() {
        let mut entry = Entry::of_scaling(live);
        entry.set(&path, Some(json!({})));
        entries.others.push(entry);
        entries.protects = true;
    }
}

struct Walk<'e, 'a> {
    entries: &'e Entries<'a>,
    after_conflict: bool,
    theirs: Vec<Theirs>,
    shared: Vec<Vec<String>>,
}

impl Walk<'_, '_> {
    fn compare(&mut self, entry: &Entry, parent: &[String], fields: &Value, live: &Value, manifest: &Value) {
        for (key, fields) in children(fields) {
            let step = PathStep::parse(key);
            let (Some(live), Some(wanted)) = (step.of(live), step.of(manifest)) else { continue };
            let path = below(parent, key);
            let is_ours = self.entries.ours.at(&path).is_some() || is_mark(&path);

            if is_element(&path) && holds_itself(fields) && !is_ours {
                self.theirs.push(Theirs { field: entry.holding(&path), differs: !has_all(live, wanted) });
            } else if is_element(&path) || self.entries.is_container(&path) || (is_empty(live) && !self.after_conflict)
            {
                self.compare(entry, &path, fields, live, wanted);
            } else if !is_ours || (live != wanted && entry.keeps_its_fields() && !is_mark(&path)) {
                self.theirs.push(Theirs { field: entry.holding(&path), differs: !has_all(live, wanted) });
            } else if live != wanted {
                self.shared.push(path);
            }
        }
    }
}

/// Our labels and annotations are never another manager's, although a restore writes them.
pub(super) fn is_mark(path: &[String]) -> bool {
    matches!(path, [metadata, _, key] if metadata == "f:metadata" && key.starts_with(&format!("f:{DOMAIN}/")))
}

/// Whether it is a map or list without content.
pub(super) fn is_empty(value: &Value) -> bool {
    *value == json!({}) || *value == json!([])
}

/// Whether the live value has all of the wanted one. It can have defaults besides.
fn has_all(live: &Value, wanted: &Value) -> bool {
    match wanted {
        Value::Object(fields) if !fields.is_empty() => fields.iter().all(|(name, wanted)| has_all(&live[name], wanted)),
        _ => live == wanted,
    }
}

/// Removes a field from a manifest. An element that stays keeps its keys.
pub(super) fn leave_out(manifest: &mut Value, path: &[String]) {
    let Some((key, rest)) = path.split_first() else { return };
    let step = PathStep::parse(key);
    let Some(next) = rest.first() else { return step.remove_from(manifest) };

    let is_key = matches!((&step, PathStep::parse(next)), (PathStep::Keys(keys), PathStep::Field(name)) if keys.contains_key(name));
    if !is_key && let Some(child) = step.of_mut(manifest) {
        leave_out(child, rest);
    }
}

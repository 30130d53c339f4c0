//! Makes an apply remove or change the fields that are the class's, and keep those of others (class.md C34, C148).
//!
//! An apply removes a field only if our entry of `managedFields` has it, and no other entry does. After an adoption or
//! a restore, another entry *shares* nearly all our fields. A *transfer* is a patch before the apply that changes only
//! `managedFields`, so that the fields which must go are ours alone. The content then changes with the apply, or not at
//! all. The rest of each entry stays, because an apply that drops a map also removes the keys that no entry has.
//!
//! A transfer can also go the other way, and give up a field that the apply would take from a team.

mod displaced;
mod dropped;
mod entries;
mod first;
mod losses;
mod parts;
mod previous;
mod result;
mod strategy;
mod theirs;
mod versions;

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::text::{few, first_few};
use serde_json::{Value, json};

use crate::live::{
    fields::{PathStep, beside, merge_patch},
    marks,
};
use entries::{Entries, HeldField};

pub use dropped::shares_fields;
pub(super) use entries::our_fields;
pub(crate) use strategy::ends_rolling_updates;
pub(super) use theirs::sets_replicas;
pub(super) use versions::Forced;

/// The most fields of one manager in a message.
const MAX_FIELDS: usize = 10;

/// What must change in `managedFields` before a manifest is applied.
#[derive(Clone, Debug, Default)]
pub struct Transfer {
    patch: Option<Value>,
    /// The dropped fields that the patch takes out of other entries.
    moved: Vec<HeldField>,
    /// The dropped fields that other managers keep.
    kept: Vec<HeldField>,
    /// The fields of the manifest that are left out, and in which other managers have another value.
    left_out: Vec<HeldField>,
    /// The single values of others for which the manifest has another value, unless they are left out.
    conflicts: Vec<HeldField>,
    /// The changed values that the patch takes out of other entries.
    shared: Vec<Vec<String>>,
    /// Whether the apply would destroy something of others without the patch.
    protects: bool,
    /// Whether it is certain that an apply which does not force has no conflict after the patch.
    ends_all_conflicts: bool,
}

impl Transfer {
    /// The transfer before an edit, for the fields that `manifest` no longer has. `live` is the whole object, and
    /// `previous` the manifest that it has, if that is known.
    pub(crate) fn for_edit(live: &Value, manifest: &Value, previous: Option<&Value>) -> Self {
        let Some(mut entries) = Entries::of(live) else { return Self::default() };
        if let Some(previous) = previous {
            previous::claim_dropped_fields(&mut entries, previous, manifest);
        }
        Self::of_dropped_fields(entries, live, manifest)
    }

    /// The transfer before an edit that does not force. Values that were taken over unchanged become ours alone. If the
    /// class `ignores` drift, `manifest` loses what others have set.
    pub(super) fn for_edit_beside_others(
        live: &Value,
        manifest: &mut Value,
        ignores: bool,
        after_conflict: bool,
    ) -> Self {
        let Some(mut entries) = Entries::even_without_ours(live) else { return Self::default() };
        let (fields_of_others, shared) = theirs::divide(&mut entries, live, manifest, after_conflict);
        let mut transfer = Self { shared, ..Self::of_dropped_fields(entries, live, manifest) };
        transfer.ends_all_conflicts = ignores || fields_of_others.iter().all(|theirs| !theirs.differs);

        for theirs::Theirs { field, differs } in fields_of_others {
            // An element that we held would go with all that a team has in it, so it is left out under `Report` too.
            if ignores || (parts::is_element(&field.path) && !differs) {
                theirs::leave_out(manifest, &field.path);
                if differs {
                    transfer.left_out.push(field);
                }
            } else if differs && !parts::is_element(&field.path) {
                transfer.conflicts.push(field);
            }
        }
        transfer
    }

    fn of_dropped_fields(mut entries: Entries<'_>, live: &Value, manifest: &Value) -> Self {
        let dropped::Dropped { mut moved, mut kept } = dropped::take(&mut entries, manifest);
        if entries.ours.at(&[]).is_some() {
            strategy::take_defaults(&mut entries, live, manifest);
        }

        if marks::is_made_exact(manifest) {
            // The replacement after the apply removes all other content.
            moved.retain(HeldField::is_metadata);
            kept.retain(HeldField::is_metadata);
        }
        Self { protects: entries.protects, patch: patch(live, entries), moved, kept, ..Self::default() }
    }

    /// The transfer after the API server has refused a repair, for what others have put in the place of our fields.
    pub(crate) fn for_repair(live: &Value, manifest: &Value) -> Self {
        let Some(mut entries) = Entries::of(live) else { return Self::default() };
        let mut paths = displaced::find(&entries, live, manifest);
        paths.extend(strategy::unfitting(live, manifest));
        for path in paths {
            entries.take(&path);
        }
        Self { patch: patch(live, entries), ..Self::default() }
    }

    /// The merge patch, with the UID and the resourceVersion as preconditions. `None` if the apply needs none.
    pub fn patch(&self) -> Option<&Value> {
        self.patch.as_ref()
    }

    /// Whether the edit drops a field that goes only because of the patch.
    pub(crate) fn moves_dropped_fields(&self) -> bool {
        !self.moved.is_empty()
    }

    /// The conflicts of the apply, if the patch gives fields to other managers.
    pub(super) fn conflicts_after_patch(&self) -> Option<String> {
        if self.protects { holders(&self.conflicts) } else { None }
    }

    /// Whether the patch takes this field from other managers. The API server writes its path like this in a conflict.
    pub(super) fn ends_conflict_in(&self, field: &str) -> bool {
        let step = |key: &String| match PathStep::parse(key) {
            PathStep::Field(name) => format!(".{name}"),
            element => element.readable(),
        };
        self.patch.is_some() && self.shared.iter().any(|path| path.iter().map(step).collect::<String>() == field)
    }

    pub(super) fn ends_all_conflicts(&self) -> bool {
        self.ends_all_conflicts
    }

    /// Also gives entries the version of `live`, after the API server has failed to convert the object to theirs.
    /// Returns whether that changes the patch.
    pub(super) fn move_to_version_of(&mut self, live: &Value, forced: Forced) -> bool {
        let before = self.entries(live);
        let after = versions::in_version_of(live, before.clone(), forced);
        if after != before {
            self.patch = Some(with_entries(live, json!({}), &after));
        }
        after != before
    }

    /// Also removes our last keys from the maps that `manifest` leaves empty. Returns false if there are none. Otherwise
    /// the patch makes half of the edit.
    pub(super) fn empty_maps(&mut self, live: &Value, manifest: &Value) -> bool {
        let transferred = self.transferred(live);
        let Some(removal) =
            result::emptied(&transferred, manifest).and_then(|emptied| merge_patch(&transferred, &emptied))
        else {
            return false;
        };
        self.patch =
            Some(with_entries(live, removal, &versions::in_version_of(live, self.entries(live), Forced::None)));
        self.protects = true;
        true
    }

    /// One merge patch with the result of both the transfer and the apply.
    pub(super) fn whole_edit(&self, live: &Value, manifest: &Value) -> Value {
        let transferred = self.transferred(live);
        let mut patch =
            merge_patch(&transferred, &result::applied(&transferred, manifest)).unwrap_or_else(|| json!({}));
        patch["metadata"]["uid"] = live["metadata"]["uid"].clone();
        patch
    }

    /// The object with the entries that the patch gives it.
    fn transferred(&self, live: &Value) -> Value {
        let mut transferred = live.clone();
        transferred["metadata"]["managedFields"] = self.entries(live).into();
        transferred
    }

    fn entries(&self, live: &Value) -> Vec<Value> {
        self.patch.as_ref().unwrap_or(live)["metadata"]["managedFields"].as_array().cloned().unwrap_or_default()
    }

    /// Whether the apply must not be sent without the patch.
    pub(super) fn protects(&self) -> bool {
        self.protects
    }

    /// Takes note that the API server has refused the patch, so that other managers keep all that they hold.
    pub(crate) fn give_up(&mut self) {
        self.patch = None;
        self.kept.append(&mut self.moved);
    }

    /// The paths of the values that do not arrive.
    pub(super) fn left_out(&self) -> Vec<Vec<String>> {
        self.left_out.iter().map(|field| field.path.clone()).collect()
    }

    /// Names the dropped fields that stay and the values that do not arrive, with their managers. `None` if the whole
    /// edit takes effect.
    pub fn warning(&self) -> Option<String> {
        let kept = holders(&self.kept).map(|holders| format!("what the class no longer sets stays, because {holders}"));
        let left_out =
            holders(&self.left_out).map(|holders| format!("a value of the class is not set, because {holders}"));
        kept.into_iter().chain(left_out).reduce(|first, second| format!("{first}; {second}"))
    }
}

/// The manager and the path of each value of others that differs in `result`.
pub(super) fn overwritten(live: &Value, result: &Value) -> BTreeSet<(String, String)> {
    losses::find(live, result).into_iter().map(|field| (field.manager.clone(), field.readable())).collect()
}

/// Names the values of others that an edit would overwrite in fields which it begins to set, with their managers.
pub(super) fn set_first_by_others(live: &Value, manifest: &Value, previous: Option<&Value>) -> Option<String> {
    holders(&first::set_by_others(live, manifest, previous))
}

/// Whether others have added content to the object.
pub(super) fn has_additions(live: &Value) -> bool {
    let ours = our_fields(live);
    Entries::even_without_ours(live)
        .is_some_and(|entries| entries.others_at(&[]).any(|(_, theirs)| beside(theirs, &ours).is_some()))
}

/// `"helm" holds .data.a, .data.b`, for each manager.
fn holders(fields: &[HeldField]) -> Option<String> {
    if fields.is_empty() {
        return None;
    }

    let mut by_manager = BTreeMap::<&str, BTreeSet<String>>::new();
    for field in fields {
        by_manager.entry(&field.manager).or_default().insert(field.readable());
    }
    let held = by_manager.iter().map(|(manager, paths)| format!("{manager:?} holds {}", few(paths, MAX_FIELDS, ", ")));
    Some(first_few(held, "; "))
}

fn patch(live: &Value, entries: Entries) -> Option<Value> {
    let entries = versions::in_version_of(live, entries.into_changed()?, Forced::None);
    Some(with_entries(live, json!({}), &entries))
}

/// Adds `managedFields` and the preconditions to a merge patch.
fn with_entries(live: &Value, mut patch: Value, entries: &[Value]) -> Value {
    for precondition in ["uid", "resourceVersion"] {
        patch["metadata"][precondition] = live["metadata"][precondition].clone();
    }
    patch["metadata"]["managedFields"] = entries.into();
    patch
}

#[cfg(test)]
mod tests;

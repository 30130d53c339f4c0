//! Makes an apply remove fields that other managers hold too (class.md C148).
//!
//! An apply removes a field only if our entry of `managedFields` has it, and no other entry does. After an adoption or
//! a restore, another entry *shares* nearly all our fields. A *transfer* is a patch before the apply that changes only
//! `managedFields`, so that the fields which must go are ours alone. The content then changes with the apply, or not at
//! all. The rest of each entry stays, because an apply that drops a map also removes the keys that no entry has.

mod displaced;
mod dropped;
mod entries;
mod parts;
mod strategy;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::{
    reconcile::namespace::marks,
    text::{few, first_few},
};
use entries::{Entries, HeldField};

pub use dropped::shares_fields;
pub(super) use entries::our_fields;
pub use strategy::ends_rolling_updates;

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
}

impl Transfer {
    /// The transfer before an edit, for the fields that `manifest` no longer has. `live` is the whole object.
    pub fn for_edit(live: &Value, manifest: &Value) -> Self {
        let Some(mut entries) = Entries::of(live) else { return Self::default() };
        let dropped::Dropped { mut moved, mut kept } = dropped::take(&mut entries, manifest);
        strategy::take_defaults(&mut entries, live, manifest);

        if marks::is_made_exact(manifest) {
            // The replacement after the apply removes all other content.
            moved.retain(HeldField::is_metadata);
            kept.retain(HeldField::is_metadata);
        }
        Self { patch: patch(live, entries), moved, kept }
    }

    /// The transfer after the API server has refused a repair, for what others have put in the place of our fields.
    pub fn for_repair(live: &Value, manifest: &Value) -> Self {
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
    pub fn moves_dropped_fields(&self) -> bool {
        !self.moved.is_empty()
    }

    /// Takes note that the API server has refused the patch, so that other managers keep all that they hold.
    pub fn give_up(&mut self) {
        self.patch = None;
        self.kept.append(&mut self.moved);
    }

    /// Names the dropped fields that stay, with their managers. `None` if all go.
    pub fn warning(&self) -> Option<String> {
        if self.kept.is_empty() {
            return None;
        }

        let mut by_manager = BTreeMap::<&str, BTreeSet<String>>::new();
        for field in &self.kept {
            by_manager.entry(&field.manager).or_default().insert(field.readable());
        }
        let held =
            by_manager.iter().map(|(manager, paths)| format!("{manager:?} holds {}", few(paths, MAX_FIELDS, ", ")));
        Some(format!("what the class no longer sets stays, because {}", first_few(held, "; ")))
    }
}

fn patch(live: &Value, entries: Entries) -> Option<Value> {
    let metadata = &live["metadata"];
    let entries = entries.into_changed()?;
    Some(json!({ "metadata": {
        "uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"], "managedFields": entries,
    }}))
}

#[cfg(test)]
mod tests;

//! Finds the changes by which a person brings back an older state, without having chosen its values (folders.md F81).
//!
//! - `kubectl rollout undo` restores a pod template that can be older than the target. It can have a password that a
//!   variable, a plugin or a person once put there, and that Git never had.
//! - `kubectl apply` from an old checkout restores values that a later commit has replaced.
//!
//! Half of an older state is a state that nobody ever had, so neither is written in part.

use nsclass_manifests::identity::LiveId;
use serde_json::Value;

use super::{
    conflict::Conflict,
    key::Key,
    record::{ROOT, Record},
    shape::{PathStep, Shape, visit},
};

/// How many values that a document no longer has are remembered for rollbacks.
const MAX_FORMER: usize = 128;

/// What a merge has found of an older state.
#[derive(Default)]
pub(super) struct GoingBack {
    /// Whether a rollback has changed a field in which the sides differ.
    pub(super) has_rollback: bool,
    /// The fields to which a rollback has given a value that can be secret: the hash and the text of each path.
    pub(super) unproven: Vec<(u64, String)>,
    /// The paths to which an apply has given an earlier value of the document.
    pub(super) reverted: Vec<String>,
}

impl GoingBack {
    /// The conflict for which the other changes of the object wait. `conflicts` are the paths of its other conflicts.
    pub(super) fn conflict(&self, conflicts: &[String]) -> Option<Conflict> {
        let unproven = self.unproven.iter().map(|(_, path)| path);
        let paths: Vec<String> = unproven.chain(conflicts).cloned().collect();
        if self.has_rollback && !paths.is_empty() {
            return Some(Conflict::RolledBack(paths));
        }
        (!self.reverted.is_empty()).then(|| Conflict::Reverted(self.reverted.clone()))
    }
}

/// Whether `kubectl rollout undo` knows the kind of this object.
pub(super) fn can_be_rolled_back(id: &LiveId) -> bool {
    &*id.group == "apps"
}

/// Remembers the values of a document. Those that it has now come last, so the oldest are forgotten first.
pub(super) fn note_stated(key: &Key, record: &mut Record, document: &Value) {
    let current = leaves(key, ROOT, document);
    record.stated.retain(|hash| !current.contains(hash));
    record.stated.drain(..record.stated.len().saturating_sub(MAX_FORMER));
    record.stated.extend(current);
}

/// Whether a rollback may write this value: it is an image, or the document has had all of it at this path.
pub(super) fn is_proven(key: &Key, record: &Record, (steps, path): (&[PathStep], u64), value: &Value) -> bool {
    let is_image = matches!(steps, [.., PathStep::Item { .. }, PathStep::Key(name)] if name == "image");
    is_image || leaves(key, path, value).iter().all(|leaf| record.stated.contains(leaf))
}

/// Whether the document has had this value at this path before.
pub(super) fn is_earlier(key: &Key, record: &Record, path: u64, value: &Value) -> bool {
    let leaves = leaves(key, path, value);
    !leaves.is_empty() && leaves.iter().all(|leaf| record.earlier.contains(leaf))
}

/// The hashes of the fields in a value that are not divided further.
fn leaves(key: &Key, path: u64, value: &Value) -> Vec<u64> {
    let mut leaves = Vec::new();
    visit(key, path, value, &mut |path, value| {
        if Shape::of(&[Some(value)]).is_none() {
            leaves.push(key.value(path, Some(value)));
        }
    });
    leaves
}

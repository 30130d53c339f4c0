//! Compares field sets in the format of `metadata.managedFields` (`FieldsV1`): fields that others added, fields that
//! others took over from us, and fields that differ.
//!
//! In `FieldsV1`, the key `f:x` is the field `x`, `k:{…}` the list item with these keys, `v:…` the list item with this
//! value, `i:n` the item at this index, and `.` the parent itself. A path ends with an empty map.
//! <https://kubernetes.io/docs/reference/using-api/server-side-apply/>

mod beside;
mod difference;
mod step;
mod taken;
mod tree;

pub use beside::beside;
pub use difference::{changed_by, merge_patch};
pub(crate) use step::PathStep;
pub use taken::taken;
pub use tree::Tree;

use nsclass_shared::text::few;
use serde_json::Value;

/// The first few paths of a tree, for a message: `.spec.ingress, .data.k`.
pub fn paths(tree: &Value, most: usize) -> String {
    let mut found = Vec::new();
    collect(tree, &mut String::new(), &mut found);
    few(found, most, ", ")
}

fn collect(tree: &Value, path: &mut String, found: &mut Vec<String>) {
    let children: Vec<_> = tree.as_object().into_iter().flatten().filter(|(key, _)| *key != ".").collect();
    if children.is_empty() && !path.is_empty() {
        found.push(path.clone());
    }
    for (key, child) in children {
        let length = path.len();
        path.push_str(&PathStep::parse(key).readable());
        collect(child, path, found);
        path.truncate(length);
    }
}

#[cfg(test)]
mod tests;

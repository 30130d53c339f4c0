//! The environment variables of a container. In an overlay, their order is no difference unless it changes their
//! values (folders.md F72).

use std::collections::BTreeSet;

use serde_json::Value;

use crate::edit::item_names;

/// Whether these keys, without the indexes of lists between them, lead to the variables of a container.
pub fn is_env(keys: &[&str]) -> bool {
    matches!(keys, [.., "containers" | "initContainers", "env"])
}

/// Whether two orders of the same variables give them the same values: the names are unique, and each `$(NAME)` sees the
/// same earlier variables.
pub fn are_equal_orders(one: &[Value], other: &[Value]) -> bool {
    has_unique_names(one) && expanded_references(one) == expanded_references(other)
}

/// The name of each variable with a reference, and the name of the earlier variable that it gets.
fn expanded_references(variables: &[Value]) -> BTreeSet<[&str; 2]> {
    let names: Vec<&str> = variables.iter().map(|variable| variable["name"].as_str().unwrap_or_default()).collect();
    let mut references = BTreeSet::new();
    for (position, variable) in variables.iter().enumerate() {
        let after_openings = variable["value"].as_str().unwrap_or_default().split("$(").skip(1);
        for (name, _) in after_openings.filter_map(|rest| rest.split_once(')')) {
            if names[..position].contains(&name) {
                references.insert([names[position], name]);
            }
        }
    }
    references
}

pub(crate) fn has_unique_names(variables: &[Value]) -> bool {
    item_names(variables, "name").is_some()
}

//! The environment variables of a container. In an overlay, their order is no difference unless it changes their
//! values (folders.md F72).

use serde_json::Value;

use crate::edit::item_names;

/// Whether these keys, without the indexes of lists between them, lead to the variables of a container.
pub fn is_env(keys: &[&str]) -> bool {
    matches!(keys, [.., "containers" | "initContainers", "env"])
}

/// Whether another order could give these variables other values. Kubernetes expands `$(NAME)` only from earlier
/// variables, and the last of two variables with one name wins.
pub fn order_matters(variables: &[Value]) -> bool {
    let has_reference = |variable: &Value| variable["value"].as_str().is_some_and(|value| value.contains("$("));
    variables.iter().any(has_reference) || !has_unique_names(variables)
}

pub(crate) fn has_unique_names(variables: &[Value]) -> bool {
    item_names(variables, "name").is_some()
}

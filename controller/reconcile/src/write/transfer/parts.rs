//! The parts of an object that are not valid in pieces.

use serde_json::Value;

use super::entries::children;

/// The fields of a pod in which exactly one of several alternatives must be set, such as the handler of a probe.
const CHOICES: [&str; 6] =
    ["f:livenessProbe", "f:readinessProbe", "f:startupProbe", "f:postStart", "f:preStop", "f:valueFrom"];
/// The lists of a pod whose elements are such choices.
const LISTS_OF_CHOICES: [&str; 2] = ["f:env", "f:volumes"];

pub(super) fn is_element(path: &[String]) -> bool {
    path.last().is_some_and(|key| !key.starts_with("f:"))
}

pub(super) fn is_choice(path: &[String]) -> bool {
    match path {
        [.., list, _] if is_element(path) => LISTS_OF_CHOICES.contains(&list.as_str()),
        [.., field] => CHOICES.contains(&field.as_str()),
        [] => false,
    }
}

/// Whether these fields of a probe only tune the handler that another manager has set.
pub(super) fn only_tunes(path: &[String], fields: &Value) -> bool {
    path.last().is_some_and(|key| key.ends_with("Probe"))
        && children(fields).next().is_some()
        && children(fields).all(|(key, _)| key.ends_with("Seconds") || key.ends_with("Threshold"))
}

/// Whether a field goes with all below it: an element of a list, a choice, or an alternative of a choice. Half a
/// container is invalid, and so is a probe with only its defaults.
pub(super) fn goes_whole(path: &[String]) -> bool {
    is_element(path) || is_choice(path) || path.split_last().is_some_and(|(_, parent)| is_choice(parent))
}

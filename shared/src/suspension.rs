//! The annotation that suspends a class, a namespace or a `GitTarget`.

use std::collections::BTreeMap;

use crate::names::SUSPEND_ANNOTATION;

/// Whether the annotations of a class or a namespace stop writes there (class.md C39).
pub fn is_suspended(annotations: &BTreeMap<String, String>) -> bool {
    annotations.get(SUSPEND_ANNOTATION).is_some_and(|value| value == "true")
}

//! The labels of Pod Security that a namespace had before its class (class.md C56).
//!
//! Who creates a namespace can choose them. So the level of a class replaces a weaker one, and an older version. The
//! record of the level keeps the earlier labels, which return when the level goes.

use std::collections::BTreeMap;

use nsclass_shared::{
    api::{FieldId, Host},
    class::check::value_rules::{is_older_version, is_weaker_level},
    names::{POD_SECURITY_LABEL, POD_SECURITY_VERSION_LABEL},
};
use serde_json::Value;

use super::locks;
use crate::{
    inventory::{fate::Fate, field::FieldRecord},
    live::host,
};

fn label(key: &str) -> FieldId {
    FieldId::new(Host::Namespace, "labels", key)
}

/// The label `enforce-version`.
pub(crate) fn version_label() -> FieldId {
    label(POD_SECURITY_VERSION_LABEL)
}

fn is_level_of_class(record: &FieldRecord) -> bool {
    record.id.is_guardrail() && !record.lifecycle.is_stale
}

/// Whether a field that the class begins to set is stricter than its live value. A version counts only beside the level
/// of the class, which must be in `records` already.
pub(super) fn tightens(field: &FieldRecord, live_value: &str, records: &[FieldRecord]) -> bool {
    if field.id == version_label() {
        return is_older_version(live_value, &field.value) && records.iter().any(is_level_of_class);
    }
    field.id.is_guardrail() && is_weaker_level(live_value, &field.value)
}

/// Whether the class has not set a level in the namespace `live` yet. One patch sets the level and locks it, so the lock
/// tells whether a pending level was set.
pub(super) fn is_unset(records: &[FieldRecord], live: &Value) -> bool {
    let is_recorded_as_set = records.iter().any(|record| record.id.is_guardrail() && !record.is_pending);
    !is_recorded_as_set && !locks::is_locked(live, POD_SECURITY_LABEL)
}

/// Records the labels of the namespace `live` that the class begins to replace, and whether its version must go.
pub(super) fn note_earlier_labels(records: &mut [FieldRecord], live: &Value) {
    let value = |key: &str| Some((key.to_owned(), host::value(live, &label(key))?));
    let earlier: BTreeMap<_, _> =
        [POD_SECURITY_LABEL, POD_SECURITY_VERSION_LABEL].into_iter().filter_map(value).collect();

    let version_of_class = records.iter().find(|record| record.id == version_label());
    let replaces_version = version_of_class.is_some_and(|version| version.must_be_set);
    let has_old_version = earlier.get(POD_SECURITY_VERSION_LABEL).is_some_and(|old| is_older_version(old, "latest"));
    let removes_version = version_of_class.is_none() && has_old_version;

    let Some(level) = records.iter_mut().find(|record| is_level_of_class(record)) else { return };
    level.earlier = earlier;
    if replaces_version || removes_version {
        // A found level is only released, and that would bring no version back.
        level.was_found = false;
    }
    if removes_version {
        level.removes_version = true;
        level.is_pending = true;
        level.must_be_set = true;
    }
}

/// The labels that return, because this pass removes the level of the class.
pub(crate) fn returning_labels(records: &[FieldRecord]) -> BTreeMap<FieldId, &str> {
    let is_removed = |record: &&FieldRecord| matches!(record.lifecycle.fate(), Fate::DeleteNow | Fate::DeleteInTurn);
    let earlier = records.iter().filter(is_removed).flat_map(|record| &record.earlier);
    earlier.map(|(key, value)| (label(key), value.as_str())).collect()
}

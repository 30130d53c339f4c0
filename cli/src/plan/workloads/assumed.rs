//! Whether a change could stop workloads in a namespace that the plan cannot simulate.

use std::collections::BTreeMap;
use std::sync::Arc;

use nsclass_shared::identity::ObjectIdentity;
use serde_json::Value;

use super::limits::{Limits, QUOTA, RANGE};
use super::pod_security;
use crate::plan::assumption::Assumption;

pub(super) fn is_limit(object: &ObjectIdentity) -> bool {
    object.group.is_empty() && [QUOTA, RANGE].contains(&&*object.kind)
}

/// Whether a quota, a LimitRange or the Pod Security level could get stricter.
pub(super) fn may_tighten(assumption: &Assumption) -> bool {
    let is_tighter = match (limits(&assumption.old_objects), limits(&assumption.new_objects)) {
        (Ok(old), Ok(new)) => old.ranges != new.ranges || new.stricter_than(&old).next().is_some(),
        _ => true,
    };
    is_tighter
        || assumption.unknown_objects.iter().any(is_limit)
        || pod_security::change(&assumption.old_labels, &assumption.new_labels).is_some()
}

fn limits(objects: &BTreeMap<ObjectIdentity, Arc<Value>>) -> serde_json::Result<Limits> {
    let mut limits = Limits::default();
    for (object, manifest) in objects.iter().filter(|(object, _)| is_limit(object)) {
        limits.set(&object.kind, &object.name, Some(manifest))?;
    }
    Ok(limits)
}

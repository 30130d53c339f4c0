//! Takes back the fields that an edit drops, if others have changed them and no repair has followed, as during a
//! suspension (class.md C148). Our entry no longer has such a field, so only the previous manifest shows that it was ours.

use serde_json::{Value, json};

use super::{
    entries::{Entries, below, children, holds_itself},
    parts::is_element,
};
use crate::live::fields::PathStep;

/// Adds to our entry the fields of others that `previous` has and `manifest` lacks.
pub(super) fn claim_dropped_fields(entries: &mut Entries<'_>, previous: &Value, manifest: &Value) {
    let mut dropped = Vec::new();
    for (_, fields) in entries.others_at(&[]) {
        find_dropped(&[], fields, previous, Some(manifest), &mut dropped);
    }

    for path in dropped {
        if entries.ours.at(&path).is_none() {
            entries.ours.set(&path, Some(json!({})));
        }
    }
}

fn find_dropped(
    parent: &[String],
    fields: &Value,
    previous: &Value,
    wanted: Option<&Value>,
    dropped: &mut Vec<Vec<String>>,
) {
    for (key, fields) in children(fields) {
        let step = PathStep::parse(key);
        let Some(previous) = step.of(previous) else { continue };
        let wanted = wanted.and_then(|wanted| step.of(wanted));
        let path = below(parent, key);

        let is_one_value = children(fields).next().is_none() || (is_element(&path) && holds_itself(fields));
        if wanted.is_none() && is_one_value {
            dropped.push(path);
        } else {
            find_dropped(&path, fields, previous, wanted, dropped);
        }
    }
}

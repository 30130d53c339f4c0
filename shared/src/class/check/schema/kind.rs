//! Finds the kind that was meant by one that is not served.

use std::cmp::Reverse;

use kube::core::Version;

use super::distance;
use crate::{
    class::{
        finding::{Finding, Reason},
        parse::CompiledItem,
        path::FieldPath,
    },
    identity::{Gvk, is_built_in},
};

/// An error if the item has a built-in kind in the wrong letter case or in another built-in group. Another version, or
/// a kind with a similar name, can be served later, so these are warnings.
pub(super) fn check<'k>(item: &CompiledItem<'_>, served: &(impl Iterator<Item = &'k Gvk> + Clone)) -> Option<Finding> {
    let written = item.gvk();
    let is_moved = |candidate: &Gvk| {
        candidate.kind.eq_ignore_ascii_case(&written.kind)
            && is_built_in(&written.group)
            && is_built_in(&candidate.group)
    };
    let candidates = served.clone().filter(|candidate| candidate.group == written.group || is_moved(candidate));
    let (distance, nearest) = candidates
        .filter_map(|candidate| Some((distance(&written.kind, &candidate.kind)?, candidate)))
        .min_by_key(|(distance, candidate)| {
            let priority = Reverse(Version::parse(&candidate.version).priority());
            (*distance, candidate.group != written.group, candidate.version != written.version, priority)
        })?;

    let (field, meant) = if nearest.kind == written.kind {
        ("apiVersion", nearest.api_version())
    } else if nearest.api_version() == written.api_version() {
        ("kind", nearest.kind.clone())
    } else {
        ("kind", format!("{} in {}", nearest.kind, nearest.api_version()))
    };
    let path = FieldPath::of([field]);
    let message = format!("this kind is not served (did you mean {meant}?)");
    let remedy = format!("change the item's {field}");

    let is_other_version = nearest.group == written.group && nearest.kind == written.kind;
    Some(if distance == 0 && !is_other_version && is_built_in(&written.group) {
        item.item_ref().error(Reason::InvalidManifest, &path, message, remedy)
    } else {
        item.item_ref().warning(Reason::InvalidManifest, &path, message, remedy)
    })
}

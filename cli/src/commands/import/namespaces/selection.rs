//! Notices that a few namespaces, such as those of the platform itself, keep every item from being common.
//!
//! A **place** is a namespace that can get the new class, with its objects.

use kube::ResourceExt;
use nsclass_shared::names::NAMESPACE_NAME_LABEL;
use serde::Serialize;

use super::{
    item::{Item, When},
    platform::{Place, Platform},
    votes::is_common,
};

/// The namespaces that have none of the objects that most have, and how to import without them.
#[derive(Serialize)]
pub(super) struct Narrowing {
    pub(super) without: Vec<String>,
    /// It includes the selector of this import.
    pub(super) selector: String,
}

/// `None` unless every item has a condition, and some item would need none without these namespaces.
pub(super) fn narrowing(platform: &Platform, items: &[Item<'_>]) -> Option<Narrowing> {
    if items.iter().any(|item| item.when == When::Always) {
        return None;
    }

    let selected = platform.places.len();
    let usual_items: Vec<&Item<'_>> = items.iter().filter(|item| item.members.len() * 2 > selected).collect();
    let has_usual_object =
        |place: &&Place| usual_items.iter().any(|item| item.members.contains_key(place.name.as_str()));
    let (usual, unusual): (Vec<&Place>, Vec<&Place>) = platform.places.iter().partition(has_usual_object);

    let becomes_common =
        |item: &&Item<'_>| !is_common(item.members.len(), selected) && is_common(item.members.len(), usual.len());
    if !usual_items.iter().any(becomes_common) {
        return None;
    }

    let without: Vec<String> = unusual.iter().map(|place| place.name.clone()).collect();
    let by_name = || format!("{NAMESPACE_NAME_LABEL} notin ({})", without.join(","));
    let mut selector = by_label(&usual, &unusual).unwrap_or_else(by_name);
    if !platform.selector.is_everything() {
        selector = format!("{},{selector}", platform.selector);
    }
    Some(Narrowing { without, selector })
}

/// A label that all `wanted` namespaces have, and none of the `others`.
fn by_label(wanted: &[&Place], others: &[&Place]) -> Option<String> {
    let is_telling = |key: &&String| {
        let has_label = |place: &&Place| place.namespace.labels().contains_key(*key);
        wanted.iter().all(has_label) && !others.iter().any(has_label)
    };
    wanted.first()?.namespace.labels().keys().find(is_telling).cloned()
}

//! Notices that the namespaces are of several kinds, each of which should have a class of its own.
//!
//! A **kind** here is a group of similar namespaces, and not a kind of Kubernetes. A **place** is a namespace that can
//! get the new class, with its objects.

use std::collections::{BTreeMap, BTreeSet};

use kube::ResourceExt;
use nsclass_reconcile::live::content::content;
use nsclass_shared::{identity::GroupKind, names::NAMESPACE_NAME_LABEL};
use serde::Serialize;

use super::{
    groups::{Object, groups, members},
    item::{Item, shape},
    keys::Keys,
    platform::Place,
    sharing::Shared,
    stored::has_quantities,
    votes::{commonest, is_frequent, tally},
};

/// Namespaces with the same frequent objects.
#[derive(Serialize)]
pub(super) struct Kind {
    pub(super) namespaces: Vec<String>,
    /// A selector for most of them and few others, if one label tells the kinds apart.
    pub(super) selector: Option<String>,
}

/// The kinds, the largest first. There are none if optional objects are all that differs, because `when` covers that.
pub(super) fn kinds(places: &[Place]) -> Vec<Kind> {
    let with_objects: Vec<&Place> = places.iter().filter(|place| !place.objects.is_empty()).collect();
    let profiles = profiles(&with_objects, places.len());

    let mut kinds: BTreeMap<_, Vec<&Place>> = BTreeMap::new();
    for place in with_objects {
        if let Some(profile) = profiles.get(place.name.as_str()) {
            kinds.entry(profile).or_default().push(place);
        }
    }
    kinds.retain(|_, kind| is_frequent(kind.len(), places.len()));

    // Optional objects that combine freely give profiles that are unlike each other too, but a base that all of them
    // have.
    let has_base = kinds.keys().any(|base| kinds.keys().all(|other| base.is_subset(other)));
    if has_base {
        return Vec::new();
    }

    let mut kinds: Vec<Vec<&Place>> = kinds.into_values().collect();
    kinds.sort_by_key(|places| std::cmp::Reverse(places.len()));
    let keys: BTreeSet<&String> = kinds.iter().flatten().flat_map(|place| place.namespace.labels().keys()).collect();
    let selectors = keys.into_iter().filter(|key| *key != NAMESPACE_NAME_LABEL).find_map(|key| selectors(key, &kinds));

    let kind = |(index, places): (usize, Vec<&Place>)| Kind {
        namespaces: places.iter().map(|place| place.name.clone()).collect(),
        selector: selectors.as_ref().map(|selectors| selectors[index].clone()),
    };
    kinds.into_iter().enumerate().map(kind).collect()
}

/// The frequent objects of a namespace, each as the index of its item and its shape.
type Profile = BTreeSet<(usize, String)>;

/// The profile of each namespace that has a frequent object. `selected` counts all namespaces.
fn profiles<'p>(places: &[&'p Place], selected: usize) -> BTreeMap<&'p str, Profile> {
    let mut profiles: BTreeMap<&str, Profile> = BTreeMap::new();
    let mut indexes = BTreeMap::new();
    for ((kind, _), objects) in groups(places, selected) {
        if !is_frequent(objects.len(), selected) {
            continue;
        }
        let next_index = indexes.len();
        let index = *indexes.entry((essence(&kind, &objects), kind)).or_insert(next_index);

        let shapes = objects.iter().filter_map(|(place, _, object)| {
            let mut body = content((*object)?);
            body.as_object_mut()?.remove("subjects");
            Some((place.name.as_str(), shape(&body).to_string()))
        });
        let shapes: Vec<_> = shapes.collect();

        let counts = tally(shapes.iter().map(|(_, shape)| shape));
        for (namespace, shape) in shapes.iter().filter(|(_, shape)| is_frequent(counts[shape], selected)) {
            profiles.entry(namespace).or_default().insert((index, shape.clone()));
        }
    }
    profiles
}

/// What tells the item for these objects from others of its kind. Its name, its subjects and its amounts do not: they
/// differ between teams that have the same kind of namespace.
fn essence(kind: &GroupKind, objects: &[Object<'_>]) -> Option<String> {
    let item = Item::of(kind, "", members(objects), &Shared::default(), &mut Keys::default())?;
    if has_quantities(&item.manifest) {
        return None;
    }

    let mut body = content(&item.manifest);
    body.as_object_mut()?.remove("subjects");
    Some(body.to_string())
}

/// A selector for each kind, if nine tenths of each agree on this label, and the kinds do not all have the same value.
fn selectors(key: &str, kinds: &[Vec<&Place>]) -> Option<Vec<String>> {
    let selector = |places: &Vec<&Place>| {
        let (value, count) = commonest(places.iter().map(|place| place.namespace.labels().get(key)))?;
        (count * 10 >= places.len() * 9).then(|| value.map_or(format!("!{key}"), |value| format!("{key}={value}")))
    };
    let selectors: Vec<String> = kinds.iter().map(selector).collect::<Option<_>>()?;
    selectors.iter().any(|selector| *selector != selectors[0]).then_some(selectors)
}

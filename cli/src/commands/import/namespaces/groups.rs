//! Sorts the objects into groups by kind and name. Each frequent group can become an item.
//!
//! The name of a group is a template. A **plain** name has no input, and a **pattern** has one: `blue-editors` and
//! `red-editors` are two plain names, and `{{ .Inputs.team }}-editors` is the pattern for both.

use std::{cmp::Reverse, collections::BTreeMap};

use nsclass_shared::identity::{GroupKind, ObjectIdentity};
use serde_json::Value;

use super::{
    item::Item,
    keys::Keys,
    patterns,
    platform::{Member, Place},
    sharing::Shared,
    votes::{FEWEST_FOR_PATTERN, is_common, is_frequent, spellings, tally},
};

/// An object in its namespace. It has no value if the files do not define it.
pub(super) type Object<'p> = (&'p Place, &'p ObjectIdentity, Option<&'p Value>);
/// A kind, and a template for the name.
type Name = (GroupKind, String);
pub(super) type Groups<'p> = BTreeMap<Name, Vec<Object<'p>>>;

/// The groups of the objects in these namespaces. `selected` counts all namespaces.
pub(super) fn groups<'p>(places: &[&'p Place], selected: usize) -> Groups<'p> {
    let objects =
        || places.iter().flat_map(|place| place.objects.iter().map(move |(id, object)| (*place, id, object.as_ref())));
    let votes = tally(objects().flat_map(|(place, identity, _)| {
        patterns::spellings(&identity.name, place).into_iter().map(|name| (identity.group_kind(), name))
    }));

    let mut groups = Groups::new();
    let mut by_pattern: BTreeMap<Name, Groups<'p>> = BTreeMap::new();
    for object @ (place, identity, _) in objects() {
        let kind = identity.group_kind();
        let count = |name: &String| votes[&(kind.clone(), name.clone())];
        let plain_names = spellings(&identity.name, &place.name).into_iter();
        let Some(plain_name) = plain_names.min_by_key(|name| Reverse(count(name))) else { continue };

        let names = patterns::spellings(&identity.name, place);
        let most_votes = names.iter().map(count).max().unwrap_or_default();
        let target = match patterns::choose(names.iter().map(|name| (name, count(name))), most_votes) {
            Some(pattern) => by_pattern.entry((kind.clone(), pattern.template)).or_default(),
            None => &mut groups,
        };
        target.entry((kind, plain_name)).or_default().push(object);
    }

    for (pattern, parts) in by_pattern {
        // If most namespaces have `allow-dev`, whatever their stage, the name does not come from the stage.
        let (mut unrelated, related): (Groups<'p>, Groups<'p>) = parts
            .into_iter()
            .partition(|(name, objects)| votes[name] * 2 > selected && !is_common(objects.len(), votes[name]));

        if is_one_item(&pattern, &related, selected) {
            groups.insert(pattern, related.into_values().flatten().collect());
        } else {
            unrelated.extend(related);
        }
        for (name, objects) in unrelated {
            groups.entry(name).or_default().extend(objects);
        }
    }
    groups
}

/// Whether the objects of a pattern belong together. `dev-access` and `prod-access` stay apart if they have little
/// more than the pattern in common, and an item for each name takes over more of them.
fn is_one_item(pattern: &Name, parts: &Groups<'_>, selected: usize) -> bool {
    let objects: Vec<Object<'_>> = parts.values().flatten().copied().collect();
    let taken_over = |(kind, name): &Name, objects: &[Object<'_>]| {
        let item = Item::of(kind, name, members(objects), &Shared::default(), &mut Keys::default());
        item.map(|item| item.members.len()).filter(|count| is_frequent(*count, selected)).unwrap_or_default()
    };

    let together = taken_over(pattern, &objects);
    if parts.len() < 2 || together < FEWEST_FOR_PATTERN {
        return false;
    }
    is_common(together, objects.len())
        || together >= parts.iter().map(|(name, objects)| taken_over(name, objects)).sum()
}

/// The objects whose content is known, as the members of a new item.
pub(super) fn members<'p>(objects: &[Object<'p>]) -> Vec<Member<'p>> {
    let member = |&(place, identity, object): &Object<'p>| {
        let object = place.conformed.get(identity).map(|conformed| &conformed.object).or(object)?;
        Some(Member { identity, namespace: &place.name, place, object, keys: Vec::new() })
    };
    objects.iter().filter_map(member).collect()
}

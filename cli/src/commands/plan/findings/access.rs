//! Who gains and who loses which role in a namespace (class.md C86).

use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use nsclass_shared::{
    api::NamespaceClassBinding,
    identity::ObjectIdentity,
    plan::{Exceptions, Failure, is_role_binding},
};
use serde::Serialize;
use serde_json::Value;

use crate::{
    guardrails::grant::{Grant, bound_role, is_role},
    preview::{existing::ExistingObjects, simulation::Change},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) enum Direction {
    Gains,
    Loses,
}

/// A role that a subject gains or loses.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Shift {
    pub(crate) change: Direction,
    #[serde(flatten)]
    pub(crate) grant: Grant,
    /// Whether it lasts only while the namespace has an earlier revision of its class.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) until_rollout: bool,
}

/// A shift, with the namespaces in which it happens.
#[derive(Debug, Serialize)]
pub(crate) struct Access {
    #[serde(flatten)]
    pub(crate) shift: Shift,
    pub(crate) namespaces: Vec<String>,
}

/// A role that a subject keeps through a role binding which its class no longer manages.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) struct Orphan {
    pub(crate) object: String,
    #[serde(flatten)]
    pub(crate) grant: Grant,
}

/// An orphan, with the namespaces that have it.
#[derive(Debug, Serialize)]
pub(crate) struct LeftBehind {
    #[serde(flatten)]
    pub(crate) orphan: Orphan,
    pub(crate) namespaces: Vec<String>,
}

/// What the role bindings give that these changes release. `rendered` gives the objects of the class before them.
pub(crate) fn orphans(
    changes: &[(&ObjectIdentity, &Change)],
    rendered: impl FnOnce() -> BTreeMap<ObjectIdentity, Arc<Value>>,
) -> Vec<Orphan> {
    let rendered = LazyCell::new(rendered);
    let mut orphans = Vec::new();
    for (object, _) in changes.iter().filter(|(object, change)| is_role_binding(object) && **change == Change::Released)
    {
        let grants = rendered.get(object).map(|manifest| Grant::all_in(manifest)).unwrap_or_default();
        orphans.extend(grants.into_iter().map(|grant| Orphan { object: object.readable(), grant }));
    }
    orphans
}

/// The result of these changes. `rendered` gives the objects of the class before them. A subject loses no role that it
/// still has from another binding of the class. It loses a role that is deleted, even if its binding stays.
pub(crate) fn changes(
    changes: &[(&ObjectIdentity, &Change)],
    rendered: impl FnOnce() -> BTreeMap<ObjectIdentity, Arc<Value>>,
    binding: Option<&NamespaceClassBinding>,
    exceptions: &Exceptions,
    existing: &ExistingObjects,
    failures: &[Failure],
) -> Vec<Shift> {
    let deleted = changes.iter().filter(|(_, change)| **change == Change::Deleted).map(|(object, _)| *object);
    let deleted_roles: BTreeSet<&ObjectIdentity> = deleted.filter(|object| is_role(object)).collect();
    if deleted_roles.is_empty() && !changes.iter().any(|(object, _)| is_role_binding(object)) {
        return Vec::new();
    }

    let inventory = binding.and_then(|binding| binding.status.as_ref()).map_or(&[][..], |status| &status.inventory);
    let exists = |object: &ObjectIdentity| inventory.iter().any(|entry| entry.is(object) && entry.was_created());
    let grants_afterwards = |object: &ObjectIdentity, manifest: &Value| {
        if deleted_roles.contains(&bound_role(object, manifest)) { Vec::new() } else { Grant::all_in(manifest) }
    };

    let mut before = BTreeMap::new();
    let mut after = BTreeMap::new();
    for (object, manifest) in rendered().into_iter().filter(|(object, _)| is_role_binding(object)) {
        // An exception may be gone, so it shows a loss and makes up for none.
        let loses_role = deleted_roles.contains(&bound_role(&object, &manifest));
        if exists(&object) || (loses_role && exceptions.covers(&object.group_kind(), &object.name)) {
            before.insert(object.clone(), Grant::all_in(&manifest));
            after.insert(object.clone(), grants_afterwards(&object, &manifest));
        }
    }

    for (object, change) in changes.iter().filter(|(object, _)| is_role_binding(object)) {
        if let Some(live_object) = existing.get(object) {
            before.insert((*object).clone(), live_object.grants.clone());
        }
        match change {
            // It keeps its old role, for the subjects that are still named.
            Change::Updated(manifest) if failures.iter().any(|failure| failure.object.as_ref() == Some(object)) => {
                let named_grants = Grant::all_in(manifest);
                after
                    .entry((*object).clone())
                    .or_default()
                    .retain(|old| named_grants.iter().any(|grant| grant.subject == old.subject));
            }
            Change::Created(manifest) | Change::Updated(manifest) | Change::Adopted(manifest) => {
                after.insert((*object).clone(), grants_afterwards(object, manifest));
            }
            Change::Deleted => drop(after.remove(object)),
            Change::Released => {}
        }
    }

    let [before, after] = [before, after].map(|all| all.into_values().flatten().collect::<BTreeSet<_>>());
    let shift = |change, grant: &Grant| Shift { change, grant: grant.clone(), until_rollout: false };
    let gains = after.difference(&before).map(|grant| shift(Direction::Gains, grant));
    gains.chain(before.difference(&after).map(|grant| shift(Direction::Loses, grant))).collect()
}

/// The shifts at the end of a change, and those on the way that the end takes back.
pub(crate) fn with_way(mut at_end: Vec<Shift>, mut on_way: Vec<Shift>) -> Vec<Shift> {
    on_way.retain(|shift| !at_end.contains(shift));
    at_end.extend(on_way.into_iter().map(|shift| Shift { until_rollout: true, ..shift }));
    at_end
}

/// The role bindings that these changes leave without subjects. `rendered` gives the objects of the class before and
/// after its edit, both with the old keys of the namespace, so that a removed key does not count.
pub(crate) fn emptied(
    changes: &[(&ObjectIdentity, &Change)],
    rendered: impl FnOnce() -> [BTreeMap<ObjectIdentity, Arc<Value>>; 2],
) -> Vec<String> {
    let rendered = LazyCell::new(rendered);
    let is_empty = |binding: &Arc<Value>| binding["subjects"][0].is_null();
    let is_emptied = |(object, change): &&(&ObjectIdentity, &Change)| {
        is_role_binding(object)
            && matches!(change, Change::Updated(manifest) if is_empty(manifest))
            && rendered.each_ref().map(|all| all.get(object).map(is_empty)) == [Some(false), Some(true)]
    };
    changes.iter().filter(is_emptied).map(|(object, _)| object.readable()).collect()
}

//! Finds the plain objects of the base that a class begins to adopt (class.md C134).

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use anyhow::Result;
use kube::ResourceExt;
use nsclass_shared::{api::Adoption, identity::ObjectIdentity, scope::WatchedNamespace};

use super::{
    files::Files,
    plain::{NO_NAMESPACE, UNKNOWN_NAMESPACE, Unchecked, checks_at_risk},
};
use crate::{
    commands::plan::{
        change::{Cluster, Edit},
        entry::Entry,
    },
    guardrails::{Objects, object::is_placed},
    preview::classes::{Classes, Environment, class_of},
};

/// Prepares the cluster for the adoptions that can be compared, and returns a gap for the others.
pub(super) fn add(base: &Files, cluster: &mut Cluster, edit: &Edit, environment: &Environment) -> Result<Vec<Entry>> {
    if base.plain.is_empty() {
        return Ok(Vec::new());
    }

    let now = Classes::new(&cluster.classes, environment);
    let next = now.changed_to(&edit.apply(&cluster.classes, environment)?, &edit.teams);
    unrecord(cluster, edit, [&now, &next])?;
    Ok(gaps(base, cluster, edit, [&now, &next]))
}

/// If the base has an object both as a plain manifest and as an item that does not adopt, either can be in effect. An
/// edit that begins to adopt it shows that the class does not have it yet.
fn unrecord(cluster: &mut Cluster, edit: &Edit, [now, next]: [&Classes<'_>; 2]) -> Result<()> {
    for namespace in &cluster.namespaces {
        let Some(binding) = cluster.bindings.get_mut(&namespace.name_any()) else { continue };
        let Some(status) = &mut Arc::make_mut(binding).status else { continue };
        let relabelled = edit.relabel(namespace);
        let after = next.labelled(relabelled.as_ref().unwrap_or(namespace));
        let is_newly_adopted = |object| {
            cluster.objects.contains_key(&object) && next.adopts(&after, &object) && !now.adopts(namespace, &object)
        };
        status.inventory.retain(|entry| !is_newly_adopted(entry.identity()));
        status.objects = u32::try_from(status.inventory.len())?;
    }
    Ok(())
}

/// An object whose Namespace is on neither side can be in any class. So an item of its kind and name that begins to
/// adopt counts as an edit of it. The namespaces of the files show what that item makes.
fn gaps(base: &Files, cluster: &Cluster, edit: &Edit, [now, next]: [&Classes<'_>; 2]) -> Vec<Entry> {
    let mut candidates = without_a_namespace_manifest(base, cluster);
    if candidates.is_empty() {
        return Vec::new();
    }

    let mut unchecked = Unchecked::default();
    for before in &cluster.namespaces {
        let relabelled = edit.relabel(before);
        let after = relabelled.as_ref().unwrap_or(before);
        for (adopted, manifest) in adopting_objects(next, &next.labelled(after)) {
            let Some(namesakes) = candidates.get_mut(&kind_and_name(&adopted)) else { continue };
            let begins_in_class = !now.adopts(&now.labelled(after), &adopted);
            let begins_here = before.creation_timestamp().is_some() && !now.adopts(before, &adopted);
            let new = [manifest];

            // Each object is named once.
            namesakes.retain(|object| {
                let reason = match object.namespace {
                    Some(_) if begins_in_class => UNKNOWN_NAMESPACE,
                    None if begins_in_class || begins_here => NO_NAMESPACE,
                    _ => return true,
                };
                let checks = base.plain[*object].chunks(1).flat_map(|old| checks_at_risk(object, old, &new));
                let checks: BTreeSet<_> = checks.collect();
                if checks.is_empty() {
                    return true;
                }
                unchecked.add(object, reason, Vec::from_iter(checks));
                false
            });
        }
    }
    unchecked.into_gaps("a possible adoption")
}

/// The plain objects of the base that are in a namespace, but not known to be in one of the files, by kind and name.
fn without_a_namespace_manifest<'b>(
    base: &'b Files,
    cluster: &Cluster,
) -> BTreeMap<ObjectIdentity, Vec<&'b ObjectIdentity>> {
    let known: BTreeSet<String> = cluster.namespaces.iter().map(ResourceExt::name_any).collect();
    let mut objects: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for object in base.plain.keys() {
        if !is_placed(object) || object.namespace.as_ref().is_some_and(|name| !known.contains(name)) {
            objects.entry(kind_and_name(object)).or_default().push(object);
        }
    }
    objects
}

fn kind_and_name(object: &ObjectIdentity) -> ObjectIdentity {
    ObjectIdentity { namespace: None, ..object.clone() }
}

/// What the items that adopt make for a [labelled](Classes::labelled) namespace.
fn adopting_objects(classes: &Classes<'_>, namespace: &WatchedNamespace) -> Objects {
    let Some(name) = class_of(namespace) else { return Objects::new() };
    let version = classes.version(name, namespace, None);
    let Some(class) = version.class() else { return Objects::new() };
    if class.items().iter().all(|item| item.settings().adoption == Adoption::Refuse) {
        return Objects::new();
    }

    let mut objects = classes.rendered(&version, namespace, None);
    objects.retain(|object, _| classes.adopts(namespace, object));
    objects
}

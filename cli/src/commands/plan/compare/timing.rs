//! What depends on the time or the order in which a change arrives (class.md C80).

use std::collections::{BTreeMap, BTreeSet};

use kube::{ResourceExt, api::DynamicObject};
use nsclass_reconcile::{catalog::Catalog, claims::Life, namespace::suspension};
use nsclass_shared::{
    api::ClassStatus,
    names::{HOME_LABEL, SUSPEND_ANNOTATION},
    scope::WatchedNamespace,
    suspension::is_suspended,
};

use super::compare;
use crate::{
    commands::plan::{
        change::{Cluster, Edit},
        findings::effect::{NAMESPACES, WrongOrder},
        report::Report,
    },
    guardrails::grant::Grant,
    preview::{
        classes::{Classes, Environment, class_of},
        existing::ExistingObjects,
    },
};

/// The parts of a change are its classes and its Namespaces, and they are applied one by one. Finds each part that, if
/// it comes first, removes objects or roles which the whole change keeps.
pub(crate) fn wrong_orders(
    cluster: &Cluster,
    edit: &Edit,
    environment: &Environment,
    existing: &ExistingObjects,
    report: &Report,
    next: &Classes<'_>,
) -> Vec<WrongOrder> {
    let now = Classes::new(&cluster.classes, environment);
    let revision =
        |classes: &Classes<'_>, name: &str| Some(classes.catalog.parsed(&*classes.catalog.get(name)?).revision);
    let edited_classes: BTreeSet<String> =
        edit.changed.keys().filter(|class| revision(&now, class) != revision(next, class)).cloned().collect();

    let relabelled: Vec<_> = cluster.namespaces.iter().filter_map(|namespace| edit.relabel(namespace)).collect();
    let requested_classes: BTreeSet<String> =
        relabelled.iter().filter_map(class_of).flat_map(|class| next.catalog.included_in(class)).collect();
    let edited_and_requested = &requested_classes & &edited_classes;

    let check = |part: &str, first: Edit, after: Vec<String>| {
        if after.is_empty() {
            return None;
        }
        // An invalid change deletes nothing.
        let (alone, _) = compare(cluster, &first, environment, existing).ok()?;
        wrong_order(part, &first, after, &alone, report)
    };
    let then_namespaces = |classes: BTreeSet<String>| {
        let mut parts = Vec::from_iter(classes);
        if !relabelled.is_empty() {
            parts.push(NAMESPACES.to_owned());
        }
        parts
    };

    let mut orders = Vec::new();
    for class in &edited_classes {
        let mut others = &related(class, &edited_classes, [&now, next]) | &edited_and_requested;
        others.extend(&successors(class, report) & &edited_classes);
        others.remove(class);
        let first = Edit { changed: [(class.clone(), edit.changed[class].clone())].into(), ..Edit::default() };
        orders.extend(check(class, first, then_namespaces(others)));
    }

    for class in &edit.deleted {
        let first = Edit { deleted: vec![class.clone()], ..Edit::default() };
        orders.extend(check(class, first, then_namespaces(edited_classes.clone())));
    }

    let first = Edit { namespaces: edit.namespaces.clone(), labelled: edit.labelled.clone(), ..Edit::default() };
    orders.extend(check(NAMESPACES, first, Vec::from_iter(edited_and_requested)));
    orders
}

/// What is lost if the edit `first` is stored before the parts `after`. `alone` is the report of only that edit.
fn wrong_order(part: &str, first: &Edit, after: Vec<String>, alone: &Report, whole: &Report) -> Option<WrongOrder> {
    let objects = more_removals(alone, whole);
    let roles = more_lost_roles(alone, whole);
    if objects.is_empty() && roles.is_empty() {
        return None;
    }

    let is_loss = !roles.is_empty()
        || alone.protection.has_losses()
        || objects.iter().any(|object| object.contains("NetworkPolicy "));
    let access = if objects.is_empty() { roles.into_keys().collect() } else { BTreeSet::new() };
    let deleted = !first.deleted.is_empty();
    Some(WrongOrder { part: part.to_owned(), deleted, after, objects, access, is_loss })
}

/// Adds what a change deletes and restricts when the suspensions end.
pub(crate) fn on_resume(
    cluster: &Cluster,
    edit: &Edit,
    environment: &Environment,
    existing: &ExistingObjects,
    report: &mut Report,
) {
    if report.suspended.is_empty() {
        return;
    }

    let mut cluster = cluster.clone();
    let mut edit = edit.clone();
    let classes = cluster.classes.values_mut().chain(edit.changed.values_mut()).map(ResourceExt::annotations_mut);
    let namespaces =
        cluster.namespaces.iter_mut().chain(edit.namespaces.values_mut()).map(ResourceExt::annotations_mut);
    for annotations in classes.chain(namespaces) {
        annotations.remove(SUSPEND_ANNOTATION);
    }

    if let Ok((resumed, _)) = compare(&cluster, &edit, environment, existing) {
        report.removed_on_resume = more_removals(&resumed, report);
        report.lost_on_resume = more_lost_roles(&resumed, report);
        // The files do not wait for a suspension, so what they take away meanwhile counts too.
        report.protection.merge(resumed.protection);
        report.restrictions.resume(resumed.restrictions, &report.suspended);
        report.network_changes.resume(resumed.network_changes);
    }
}

/// The objects that another change deletes in a namespace where the report keeps them.
fn more_removals(other: &Report, report: &Report) -> Vec<String> {
    let more_deletions = &other.deletions() - &report.deletions();
    Vec::from_iter(more_deletions.into_iter().map(|(object, _)| object.to_owned()).collect::<BTreeSet<_>>())
}

/// The roles that another change takes away, each with the namespaces where the report keeps it.
fn more_lost_roles(other: &Report, report: &Report) -> BTreeMap<Grant, Vec<String>> {
    let lost_anyway: BTreeSet<_> = report.lost_roles().collect();
    let mut lost_roles: BTreeMap<Grant, Vec<String>> = BTreeMap::new();
    for (grant, namespace) in other.lost_roles().filter(|loss| !lost_anyway.contains(loss)) {
        lost_roles.entry(grant.clone()).or_default().push(namespace.to_owned());
    }
    lost_roles
}

/// The classes to which namespaces switch from this one, also through selectors.
fn successors(class: &str, report: &Report) -> BTreeSet<String> {
    let switches = report.groups.iter().filter(|group| group.effect.previous_class.as_deref() == Some(class));
    switches.map(|group| group.effect.class.clone()).collect()
}

/// The `edited` classes that include this one, that it includes, or that a third class includes beside it.
fn related(class: &str, edited: &BTreeSet<String>, [now, next]: [&Classes<'_>; 2]) -> BTreeSet<String> {
    let families = next.names.iter().map(|name| &now.catalog.included_in(name) | &next.catalog.included_in(name));
    let relatives: BTreeSet<String> = families.filter(|family| family.contains(class)).flatten().collect();
    &relatives & edited
}

/// The claimed namespaces that a change deletes, or deletes earlier. Both sides have the same namespaces, and their
/// homes too.
pub(crate) fn ending([before, after]: [&[WatchedNamespace]; 2], [now, next]: [&Classes<'_>; 2]) -> BTreeSet<String> {
    let ending_earlier = before.iter().zip(after).filter(|(old, new)| match (Life::of(old), Life::of(new)) {
        (Some(old), Some(new)) => old.expires.zip(new.expires).is_some_and(|(old, new)| new < old),
        (None, Some(_)) => old.creation_timestamp().is_some(),
        (_, None) => false,
    });
    let mut names = &expired(after, next) - &expired(before, now);
    names.extend(ending_earlier.map(|(old, _)| old.name_any()));
    names
}

/// The claimed namespaces whose time has passed, and that no suspension keeps.
fn expired(namespaces: &[WatchedNamespace], classes: &Classes<'_>) -> BTreeSet<String> {
    let by_name: BTreeMap<String, &WatchedNamespace> =
        namespaces.iter().map(|namespace| (namespace.name_any(), namespace)).collect();
    let is_expired = |namespace: &&WatchedNamespace| {
        let home = namespace.labels().get(HOME_LABEL).and_then(|home| by_name.get(home));
        Life::of(namespace).and_then(|life| life.expires).is_some_and(|at| at <= classes.rules().now)
            && suspension(&classes.catalog, namespace, None).is_none()
            && !home.is_some_and(|home| is_suspended(home.annotations()))
    };
    namespaces.iter().filter(is_expired).map(ResourceExt::name_any).collect()
}

/// Warns if the file of a suspended class lacks the annotation, because an apply may not remove it.
pub(crate) fn still_suspended(class: &str, [now, next]: [&Classes<'_>; 2]) -> Option<String> {
    let part = now.catalog.suspended_part(class)?;
    if next.catalog.suspended_part(class).is_some() {
        return None;
    }
    Some(format!(
        "NamespaceClass {part} is suspended. Unless its file did that, it stays so until: nsclass resume {part}"
    ))
}

/// Warns if a rollout goes on after the change. A plan shows the end only of those that it starts.
pub(crate) fn unfinished(class: &DynamicObject) -> Option<String> {
    let has_rollout = ClassStatus::of(class)?.rollout.is_some();
    if !has_rollout {
        return None;
    }
    Some(format!(
        "the last rollout of NamespaceClass {} is not over; this plan does not check what that still changes",
        class.name_any()
    ))
}

/// Warns if an edit reaches a class without a rollout through an included class that has one.
pub(crate) fn skipped_rollout(class: &str, [now, next]: [&Classes<'_>; 2]) -> Option<String> {
    let composed = |classes: &Classes<'_>, name: &str| {
        Some(classes.catalog.composed(&*classes.catalog.get(name)?, &next.rules().settings.guarded))
    };
    let rolls_out = |part: &String| {
        composed(now, part)
            .zip(composed(next, part))
            .is_some_and(|(old, new)| new.rollout.is_some() && old.revision != new.revision)
    };
    let part = next.catalog.included_in(class).into_iter().find(rolls_out)?;
    if composed(next, class)?.rollout.is_some() {
        return None;
    }

    Some(format!(
        "NamespaceClass {class} skips the rollout of {part}: its namespaces get the change at once. Give it a spec.rollout of its own"
    ))
}

//! What depends on the time or the order in which a change arrives (class.md C80).

use std::{
    cell::LazyCell,
    collections::{BTreeMap, BTreeSet},
};

use kube::{ResourceExt, api::DynamicObject};
use nsclass_reconcile::{catalog::Catalog, claims::Life, namespace::suspension};
use nsclass_shared::{
    api::ClassStatus,
    names::{HOME_LABEL, SUSPEND_ANNOTATION},
    scope::WatchedNamespace,
    suspension::is_suspended,
};

use super::{compare, compare_with, reach::Reach};
use crate::{
    commands::plan::{
        change::{Cluster, Edit},
        effects::Effects,
        findings::effect::{NAMESPACES, TEAMS, WrongOrder},
    },
    guardrails::grant::Grant,
    output::progress,
    preview::{
        classes::{Classes, Environment, class_of},
        existing::ExistingObjects,
    },
};

/// The parts of a change are its classes, its teams and its Namespaces, and they are applied one by one. Finds each part that, if
/// it comes first, removes objects or roles which the whole change keeps.
pub(crate) fn wrong_orders(
    cluster: &Cluster,
    edit: &Edit,
    environment: &Environment,
    existing: &ExistingObjects,
    effects: &Effects,
    next: &Classes<'_>,
) -> Vec<WrongOrder> {
    let now = next.with(&cluster.classes);
    let reach = LazyCell::new(|| Reach::new(cluster, &now, next));
    let edited_classes: BTreeSet<String> =
        edit.changed.keys().filter(|class| now.revision_of(class) != next.revision_of(class)).cloned().collect();

    let relabelled: Vec<_> = cluster.namespaces.iter().filter_map(|namespace| edit.relabel(namespace)).collect();
    let requested_classes: BTreeSet<String> =
        relabelled.iter().filter_map(class_of).flat_map(|class| next.catalog.included_in(class)).collect();
    let edited_and_requested = &requested_classes & &edited_classes;

    let is_edited = |old: &WatchedNamespace| edit.relabel(old).is_some_and(|new| new.metadata != old.metadata);
    let edits_namespaces = cluster.namespaces.iter().any(is_edited);

    let whole = LazyCell::new(|| Losses::of(effects));
    let check = |part: &str, first: Edit, after: Vec<String>| {
        if after.is_empty() {
            return None;
        }
        let of_class = first.classes().first().map(|class| reach.of_class(class));
        let cluster = of_class.as_ref().unwrap_or(cluster);
        // An invalid change deletes nothing.
        let (alone, _) = compare_with(&now.with(&cluster.classes), cluster, &first, environment, existing).ok()?;
        wrong_order(part, &first, after, &alone, &whole)
    };
    let then_namespaces = |classes: BTreeSet<String>| {
        let mut parts = Vec::from_iter(classes);
        if !edit.teams.is_empty() {
            parts.push(TEAMS.to_owned());
        }
        if edits_namespaces {
            parts.push(NAMESPACES.to_owned());
        }
        parts
    };

    let mut orders = Vec::new();
    let successors = successors(effects);
    for (done, class) in edited_classes.iter().enumerate() {
        progress(&format!("checking the order: class {} of {}", done + 1, edited_classes.len()));
        let mut others = reach.relatives(class);
        others.extend(successors.get(class.as_str()).into_iter().flatten().cloned());
        others.retain(|other| edited_classes.contains(other));
        others.extend(edited_and_requested.iter().cloned());
        others.remove(class);
        let first = Edit { changed: [(class.clone(), edit.changed[class].clone())].into(), ..Edit::default() };
        orders.extend(check(class, first, then_namespaces(others)));
    }

    progress("");

    for class in &edit.deleted {
        let first = Edit { deleted: vec![class.clone()], ..Edit::default() };
        orders.extend(check(class, first, then_namespaces(edited_classes.clone())));
    }

    let first = Edit { namespaces: edit.namespaces.clone(), labelled: edit.labelled.clone(), ..Edit::default() };
    let then = |part: &str, is_edited: bool| {
        edited_and_requested.iter().cloned().chain(is_edited.then(|| part.to_owned())).collect()
    };
    orders.extend(check(NAMESPACES, first, then(TEAMS, !edit.teams.is_empty())));
    if !edit.teams.is_empty() {
        let mut first = Edit::default();
        first.change_teams(next.teams(), now.teams(), &cluster.namespaces);
        orders.extend(check(TEAMS, first, then(NAMESPACES, edits_namespaces)));
    }
    orders
}

/// What is lost if the edit `first` is stored before the parts `after`. `alone` has the effects of only that edit.
fn wrong_order(
    part: &str,
    first: &Edit,
    after: Vec<String>,
    alone: &Effects,
    whole: &Losses<'_>,
) -> Option<WrongOrder> {
    let objects = whole.more_removals(alone);
    let roles = whole.more_lost_roles(alone);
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
    effects: &mut Effects,
) {
    if effects.suspended.is_empty() {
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
        let losses = Losses::of(effects);
        (effects.removed_on_resume, effects.lost_on_resume) =
            (losses.more_removals(&resumed), losses.more_lost_roles(&resumed));
        // The files do not wait for a suspension, so what they take away meanwhile counts too.
        effects.protection.merge(resumed.protection);
        effects.restrictions.resume(resumed.restrictions, &effects.suspended);
        effects.network_changes.resume(resumed.network_changes);
    }
}

/// What a change takes away, each with its namespace.
struct Losses<'a> {
    deletions: BTreeSet<(&'a str, &'a str)>,
    roles: BTreeSet<(&'a Grant, &'a str)>,
}

impl<'a> Losses<'a> {
    fn of(effects: &'a Effects) -> Self {
        Self { deletions: effects.deletions(), roles: effects.lost_roles().collect() }
    }

    /// The objects that another change deletes in a namespace where this change keeps them.
    fn more_removals(&self, other: &Effects) -> Vec<String> {
        let more_deletions = other.deletions().into_iter().filter(|deletion| !self.deletions.contains(deletion));
        Vec::from_iter(more_deletions.map(|(object, _)| object.to_owned()).collect::<BTreeSet<_>>())
    }

    /// The roles that another change takes away, each with the namespaces where this change keeps it.
    fn more_lost_roles(&self, other: &Effects) -> BTreeMap<Grant, Vec<String>> {
        let mut lost_roles: BTreeMap<Grant, Vec<String>> = BTreeMap::new();
        for (grant, namespace) in other.lost_roles().filter(|loss| !self.roles.contains(loss)) {
            lost_roles.entry(grant.clone()).or_default().push(namespace.to_owned());
        }
        lost_roles
    }
}

/// For each class, those to which its namespaces switch, also through selectors.
fn successors(effects: &Effects) -> BTreeMap<&str, BTreeSet<String>> {
    let mut successors: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for group in &effects.groups {
        if let Some(previous) = &group.effect.previous_class {
            successors.entry(previous).or_default().insert(group.effect.class.clone());
        }
    }
    successors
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

//! Simulates the operator in every namespace, with and without the change.
//!
//! `namespace` compares one namespace, and `groups` joins the results. `states` compares the guardrails of all
//! namespaces. `exceptions` compares what the operator leaves alone, and `rivals` what the files have beside a class.
//! `teams` and `overrides` find what an edit does not reach. `timing` repeats the comparison for parts of the
//! change, each in the part of the cluster that `reach` finds. The other modules add notes.

mod canaries;
mod exceptions;
mod groups;
mod keys;
mod lists;
pub(super) mod namespace;
mod overrides;
pub(super) mod reach;
mod rivals;
mod sentences;
mod states;
mod steps;
mod teams;
pub(super) mod timing;

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

use anyhow::{Result, ensure};
use kube::ResourceExt;
use nsclass_reconcile::{catalog::Catalog, claims::is_home, namespace::suspension};
use nsclass_shared::{
    names::HOME_LABEL,
    scope::{Verdict, WatchedNamespace},
};

use super::{
    change::{Cluster, Edit, Input, homes, in_parallel},
    effects::Effects,
    findings::assumption::Assumption,
    read::{
        files::{Files, InvalidClasses},
        manifests,
    },
};
use crate::{
    output::progress,
    preview::{
        classes::{Classes, Environment, class_of},
        existing::ExistingObjects,
    },
};
use groups::Groups;
use namespace::Comparison;

/// What the change does, in whichever order it arrives. Also returns the classes after it.
pub(super) fn in_any_order<'a>(input: &'a Input, files: &Files) -> Result<(Effects, Classes<'a>)> {
    let Input { cluster, edit, environment, removed_keys, existing, .. } = input;
    progress(&format!("comparing {} namespaces", cluster.namespaces.len()));
    let compared = compare(cluster, edit, environment, existing);
    progress("");

    let (mut effects, next) = compared.map_err(|error| files.locate(error))?;
    effects.wrong_orders = timing::wrong_orders(cluster, edit, environment, existing, &effects, &next);
    timing::on_resume(cluster, edit, environment, existing, &mut effects);
    let now = next.with(&cluster.classes);
    effects.rivals = rivals::find(cluster, edit, [&now, &next]);
    effects.remarks = [teams::find, overrides::find].map(|find| find(cluster, edit, [&now, &next])).into();
    effects.skipped.clone_from(&files.skipped);
    effects.removed_keys.clone_from(removed_keys);
    effects.notes.extend(manifests::warning(removed_keys));
    Ok((effects, next))
}

/// Finds the effect of the change in every namespace. Also returns the classes after it.
pub(super) fn compare<'a>(
    cluster: &Cluster,
    edit: &Edit,
    environment: &'a Environment,
    existing: &ExistingObjects,
) -> Result<(Effects, Classes<'a>)> {
    compare_with(&Classes::new(&cluster.classes, environment), cluster, edit, environment, existing)
}

/// Like [`compare`]. `now` are the classes of the cluster.
fn compare_with<'a>(
    now: &Classes<'a>,
    cluster: &Cluster,
    edit: &Edit,
    environment: &'a Environment,
    existing: &ExistingObjects,
) -> Result<(Effects, Classes<'a>)> {
    let changed = edit.apply(&cluster.classes, environment)?;
    let meanwhile = now.just_changed_to(&changed, &edit.teams);
    let next = now.changed_to(&changed, &edit.teams);
    validate(cluster, edit, &next)?;

    let compare_part = |namespaces: &[WatchedNamespace]| {
        let comparison =
            Comparison { now, meanwhile: meanwhile.as_ref(), next: &next, existing, diffs: HashMap::new() };
        compare_namespaces(comparison, namespaces, cluster, edit, environment)
    };

    let mut groups = Groups::default();
    for of_part in in_parallel(&cluster.namespaces, compare_part) {
        groups.merge(of_part);
    }
    states::compare(&mut groups, cluster, edit, [now, &next], existing);

    let count_bindings =
        |class: &str| cluster.bindings.values().filter(|binding| binding.has_objects_of(class)).count();
    let items = std::mem::take(&mut groups.items);
    let mut effects = groups.into_effects(count_bindings, environment.settings.config.removals.pace_percent);
    let (exceptions, needed_kinds) = exceptions::compare(cluster, edit, [now, &next]);
    effects.exceptions = exceptions;
    effects.protection.needs.extend(needed_kinds);
    add_notes(&mut effects, &canaries::Change { cluster, edit, environment, now, next: &next, items: &items });
    Ok((effects, next))
}

/// Fails if an edited class has errors, or if the edit labels a namespace that does not exist.
fn validate(cluster: &Cluster, edit: &Edit, next: &Classes<'_>) -> Result<()> {
    let mut errors = Vec::new();
    for name in edit.changed.keys() {
        errors.extend(next.catalog.errors(name).iter().map(|error| (name.clone(), error.clone())));
    }
    ensure!(errors.is_empty(), InvalidClasses(errors));

    if let Some((name, _)) = &edit.labelled {
        let exists = cluster.namespaces.iter().any(|namespace| namespace.name_any() == *name);
        ensure!(exists, "namespace {name} does not exist");
    }
    Ok(())
}

fn compare_namespaces(
    mut comparison: Comparison<'_>,
    namespaces: &[WatchedNamespace],
    cluster: &Cluster,
    edit: &Edit,
    environment: &Environment,
) -> Groups {
    let Comparison { now, next, .. } = comparison;
    let edited_classes = edit.classes();
    let is_edited = |class: &str| now.has_part(class, &edited_classes) || next.has_part(class, &edited_classes);

    let mut groups = Groups::default();
    for namespace in namespaces {
        let name = namespace.name_any();
        let binding = cluster.bindings.get(&name);
        let relabelled = edit.relabel(namespace);
        let after = relabelled.as_ref().unwrap_or(namespace);
        let old = now.labelled(namespace);
        let new = next.labelled(after);

        for class in next.selecting_in_vain(&new).filter(|class| edit.changed.contains_key(*class)) {
            groups.other_class.entry(class.to_owned()).or_default().push(name.clone());
        }

        let bound_class = binding.map(|binding| binding.spec.class_name.as_str());
        let is_written = edit.namespaces.contains_key(&name) && (class_of(&new).is_some() || bound_class.is_some());
        let mut old_classes = class_of(&old).into_iter().chain(bound_class);
        let is_affected = is_written || class_of(&old) != class_of(&new) || old_classes.any(is_edited);
        if !is_affected {
            groups.restrictions.add_labels(namespace, after);
            groups.add_labels(namespace, after, after);
            continue;
        }

        if let Some(assumption) = binding.and_then(|binding| Assumption::of([(now, &old), (next, &new)], binding)) {
            groups.restrictions.add_assumption(&name, &assumption);
            groups.network.add_assumption(&name, &assumption);
            groups.protection.add_assumption(&name, &assumption);
        }

        if let Some(instance) = binding.and_then(|binding| now.other_instance(binding)) {
            groups.other_instance.entry(instance.to_owned()).or_default().push(name.clone());
        } else if environment.scope(after) != Verdict::InScope {
            groups.out_of_scope.push(name.clone());
        } else if suspension(&next.catalog, &new, binding.map(Arc::as_ref)).is_some() {
            groups.suspended.push(name.clone());
        }

        let is_named = is_written || relabelled.is_some();
        for note in keys::notes([(now, &old), (next, &new)], binding.map(Arc::as_ref), is_named) {
            groups.key_notes.entry(note).or_default().push(name.clone());
        }
        let compared = comparison.effect(&old, &new, binding, &mut groups);
        groups.add(&name, compared);
    }

    groups
}

/// Adds what concerns whole classes, claims and rollouts.
fn add_notes(effects: &mut Effects, change: &canaries::Change<'_>) {
    let canaries::Change { cluster, edit, now, next, .. } = *change;
    effects.notes.extend(edit.changed.keys().flat_map(|class| next.warnings(class)));
    if !effects.emptied_lists.is_empty() || effects.lost_roles().next().is_some() {
        let namespaces = cluster.namespaces.iter().chain(edit.namespaces.values());
        effects.notes.extend(keys::lacking_everywhere(&edit.changed, next, namespaces));
    }

    let named_homes: BTreeSet<&String> =
        cluster.namespaces.iter().filter_map(|namespace| namespace.labels().get(HOME_LABEL)).collect();
    let is_of_claims = |namespace: &&WatchedNamespace| {
        is_home(namespace) || namespace.labels().contains_key(HOME_LABEL) || named_homes.contains(&namespace.name_any())
    };
    let of_claims = cluster.namespaces.iter().filter(is_of_claims);
    let (before, after): (Vec<_>, Vec<_>) =
        of_claims.map(|namespace| (namespace.clone(), edit.relabel(namespace).unwrap_or(namespace.clone()))).unzip();
    effects.notes.extend(homes::notes((&before, now), (&after, next)));
    effects.expired = timing::ending([&before, &after], [now, next]);

    let classes: BTreeSet<&str> = effects.groups.iter().map(|group| group.effect.class.as_str()).collect();
    for class in &classes {
        let note =
            timing::still_suspended(class, [now, next]).or_else(|| steps::note(class, cluster, edit, [now, next]));
        effects.notes.extend(note);
    }
    effects.notes.extend(edit.changed.keys().filter_map(|class| timing::unfinished(&*next.catalog.get(class)?)));

    let edited_classes = edit.classes();
    for class in next.names.iter().filter(|class| next.has_part(class, &edited_classes)) {
        effects.notes.extend(change.notes(class));
    }
}

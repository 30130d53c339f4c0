//! Makes the states of the guardrails before and after a change, and compares them (class.md C133).
//!
//! ```text
//! plain objects and those of classes ──▶ writes of the files ──▶ writes of the operator ──▶ after
//! ```
//!
//! A state has only the topics and namespaces that the change affects.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use kube::ResourceExt;
use nsclass_reconcile::{live::role_binding::is_role_binding, namespace::suspension};
use nsclass_shared::{
    api::{Adoption, Drift, InventoryEntry, NamespaceClassBinding},
    identity::ObjectIdentity,
    scope::WatchedNamespace,
};

use super::groups::Groups;
use crate::{
    commands::plan::change::{
        Cluster, Edit, in_parallel,
        state::{State, Write},
    },
    guardrails::object::{Topic, is_same, reduced},
    preview::{
        classes::{Classes, class_of},
        existing::ExistingObjects,
        simulation::Change,
    },
};

pub(super) fn compare(
    groups: &mut Groups,
    cluster: &Cluster,
    edit: &Edit,
    [now, next]: [&Classes<'_>; 2],
    existing: &ExistingObjects,
) {
    let [mut meanwhile, mut at_end] = std::mem::take(&mut groups.writes);
    let caused = meanwhile.iter().chain(&at_end).filter(|write| write.is_caused);
    let mut reach = Reach::of(caused, cluster, edit);
    if cluster.is_from_files && (reach.0.contains_key(&Topic::Traffic) || groups.network.namespaces().next().is_some())
    {
        // Traffic depends on the policies at its other end too. Against a cluster, their check lists them.
        reach.0.insert(Topic::Traffic, [None].into());
    }

    let mut baseline = Baseline::of(&reach, cluster, now, existing);
    for writes in [&mut meanwhile, &mut at_end] {
        // An update that changes only our marks does not overwrite an edit of the plain manifest.
        writes.retain(|write| !edit.objects.contains_key(&write.object) || !baseline.keeps_its_content(write));
    }

    let enforced = enforced_objects(&baseline.state, cluster, edit, [now, next]);
    let of_files = baseline.writes_of_files(cluster, edit, &enforced, &at_end);
    for write in meanwhile.iter().chain(&at_end).filter(|write| write.is_caused) {
        groups.protection.add_needs(write, &baseline.state);
    }
    let new_namespaces = cluster.new_namespaces();
    for write in &of_files {
        if write.object.namespace.as_ref().is_none_or(|name| !new_namespaces.contains(name)) {
            groups.protection.add_mistake(write);
        }
    }

    // What the operator takes away in any case is no loss of this change, and makes up for none.
    let pending = at_end.iter().filter(|write| !write.is_caused && !matches!(write.change, Change::Created(_)));
    let before = baseline.state.after(pending);
    let after = |writes: &[Write]| before.clone().after(of_files.iter().chain(writes).filter(|write| write.is_caused));
    let interim = if meanwhile == at_end { None } else { Some(after(&meanwhile)) };
    let end = after(&at_end);
    groups.protection.add_states(&before, interim.as_ref(), &end, &baseline.unseen);
    groups.protection.adopted_in_new_namespaces = adopted_with_a_change(&before, &end, &new_namespaces);

    for write in at_end.iter().filter(|write| write.is_caused && write.only_if_absent && end.is_plain(&write.object)) {
        let note = format!("{} exists, so its item is applied only with adoption: Adopt", write.object.readable());
        groups.key_notes.entry(note).or_default().extend(write.home.clone());
    }

    let stages = [&meanwhile, &at_end].map(|writes| of_files.iter().chain(writes).collect::<Vec<_>>());
    groups.restrictions.add_writes(&stages);
    groups.network.add_writes(&stages);
    groups.network.before = before;
}

/// The plain policies and limits in these namespaces that a class has afterwards, with another content.
fn adopted_with_a_change(before: &State, end: &State, namespaces: &BTreeSet<String>) -> BTreeSet<ObjectIdentity> {
    let is_changed = |object: &&ObjectIdentity| {
        object.namespace.as_ref().is_some_and(|name| namespaces.contains(name))
            && Topic::of(object) != Some(Topic::Access)
            && before.is_plain(object)
            && !is_same(object, before.objects.get(object), end.objects.get(object))
    };
    end.homes.keys().filter(is_changed).cloned().collect()
}

/// The namespaces in which each topic changes. `None` stands for the whole cluster.
struct Reach(BTreeMap<Topic, BTreeSet<Option<String>>>);

impl Reach {
    fn of<'w>(writes: impl Iterator<Item = &'w Write>, cluster: &Cluster, edit: &'w Edit) -> Self {
        let edited =
            edit.objects.iter().filter(|(object, new)| !is_same(object, cluster.objects.get(object), new.as_ref()));
        let mut reach = Self(BTreeMap::new());
        for object in writes.map(|write| &write.object).chain(edited.map(|(object, _)| object)) {
            let Some(topic) = Topic::of(object) else { continue };
            if topic != Topic::Traffic || cluster.is_from_files || edit.objects.contains_key(object) {
                reach.0.entry(topic).or_default().insert(object.namespace.clone());
            }
        }
        reach
    }

    fn has(&self, object: &ObjectIdentity) -> bool {
        let Some(places) = Topic::of(object).and_then(|topic| self.0.get(&topic)) else { return false };
        object.namespace.is_none() || places.contains(&None) || places.contains(&object.namespace)
    }
}

/// The objects of the files whose plain manifest has no effect, because a class adopts and repairs them both before
/// and after the change.
fn enforced_objects<'e>(
    before: &State,
    cluster: &Cluster,
    edit: &'e Edit,
    [now, next]: [&Classes<'_>; 2],
) -> BTreeSet<&'e ObjectIdentity> {
    let namespaces: BTreeMap<_, _> =
        cluster.namespaces.iter().map(|namespace| (namespace.name_any(), namespace)).collect();
    let is_enforced = |object: &&ObjectIdentity| {
        let Some(home) = before.homes.get(*object) else { return false };
        let Some(&namespace) = namespaces.get(home) else { return false };
        let binding = cluster.bindings.get(home).map(Arc::as_ref);
        let relabelled = edit.relabel(namespace);
        enforces(now, namespace, binding, object)
            && enforces(next, relabelled.as_ref().unwrap_or(namespace), binding, object)
    };
    edit.objects.keys().filter(is_enforced).collect()
}

fn enforces(
    classes: &Classes<'_>,
    namespace: &WatchedNamespace,
    binding: Option<&NamespaceClassBinding>,
    object: &ObjectIdentity,
) -> bool {
    let namespace = classes.labelled(namespace);
    let Some(class) = class_of(&namespace) else { return false };
    let version = classes.version(class, &namespace, binding);
    let Some(item) = classes.item(&version, &namespace, object) else { return false };

    item.settings().adoption != Adoption::Refuse
        && item.settings().drift == Drift::Repair
        && classes.is_in_scope(&namespace)
        && suspension(&classes.catalog, &namespace, binding).is_none()
}

/// What exists before the change.
#[derive(Default)]
struct Baseline {
    state: State,
    /// The role bindings that are exceptions and cannot be seen, as their items have them (class.md C141).
    unseen: State,
}

impl Baseline {
    fn of(reach: &Reach, cluster: &Cluster, now: &Classes<'_>, existing: &ExistingObjects) -> Self {
        let mut all = Self::default();
        let adopted = existing.iter().filter_map(|(object, found)| Some((object, found.manifest.as_ref()?)));
        for (object, manifest) in cluster.objects.iter().chain(adopted).filter(|(object, _)| reach.has(object)) {
            all.state.insert(object, manifest.clone(), None);
        }

        let parts = in_parallel(&cluster.namespaces, |namespaces| {
            let mut part = Self::default();
            for namespace in namespaces {
                part.add_class(namespace, reach, cluster, now);
            }
            part
        });
        for part in parts {
            for (state, more) in [(&mut all.state, part.state), (&mut all.unseen, part.unseen)] {
                state.objects.extend(more.objects);
                state.homes.extend(more.homes);
            }
        }
        all
    }

    /// Adds what a namespace has from its class, as far as the content is known.
    fn add_class(&mut self, namespace: &WatchedNamespace, reach: &Reach, cluster: &Cluster, now: &Classes<'_>) {
        let home = namespace.name_any();
        let Some(binding) = cluster.bindings.get(&home) else { return };
        let Some(status) = &binding.status else { return };
        let created = status.inventory.iter().filter(|entry| entry.was_created()).map(InventoryEntry::identity);
        let recorded: Vec<_> = created.filter(|object| reach.has(object)).collect();
        if recorded.is_empty() && status.exceptions.is_empty() {
            return;
        }

        let version = now.version(&binding.spec.class_name, namespace, Some(binding));
        let mut manifests = now.in_effect(&version, namespace, Some(binding));
        for object in recorded {
            let Some(manifest) = manifests.remove(&object).or_else(|| cluster.objects.get(&object).cloned()) else {
                continue;
            };
            self.state.insert(&object, reduced(&object, &manifest), Some(&home));
        }

        let exceptions = now.exceptions(namespace);
        for (object, manifest) in manifests {
            let is_seen = cluster.has_all_role_bindings || cluster.objects.contains_key(&object);
            if is_role_binding(&object) && !is_seen && exceptions.covers(&object.group_kind(), &object.name) {
                self.unseen.insert(&object, manifest, Some(&home));
            }
        }
    }

    fn keeps_its_content(&self, write: &Write) -> bool {
        let Change::Updated(new) = &write.change else { return false };
        is_same(&write.object, self.state.objects.get(&write.object), Some(new))
    }

    /// The writes of the files that last. If a class has the same object and does not enforce it, the plain manifest
    /// can be the one in effect, so an edit of it is compared with its earlier version.
    fn writes_of_files(
        &mut self,
        cluster: &Cluster,
        edit: &Edit,
        enforced: &BTreeSet<&ObjectIdentity>,
        of_operator: &[Write],
    ) -> Vec<Write> {
        let changes: BTreeMap<_, _> = of_operator.iter().map(|write| (&write.object, &write.change)).collect();
        let mut writes = Vec::new();
        for (object, new) in &edit.objects {
            let old = cluster.objects.get(object);
            let manifest = match changes.get(object) {
                Some(Change::Released) => new.clone(),
                _ if is_same(object, old, new.as_ref()) => continue,
                _ if !self.state.homes.contains_key(object) => new.clone(),
                None if !enforced.contains(object) => {
                    let of_class = self.state.objects.get(object).cloned();
                    self.state.objects.extend(old.map(|old| (object.clone(), old.clone())));
                    new.clone().or(of_class)
                }
                _ => continue,
            };

            if !is_same(object, self.state.objects.get(object), manifest.as_ref()) {
                writes.push(Write::of_files(object.clone(), manifest));
            }
        }
        writes
    }
}

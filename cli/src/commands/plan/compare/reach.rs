//! Finds the part of a cluster that the edit of one class can change.
//!
//! The plan compares each edited class alone, to find wrong orders. In the whole cluster, that would take quadratic time.

use std::collections::{BTreeMap, BTreeSet};

use kube::ResourceExt;
use nsclass_reconcile::catalog::Catalog;
use nsclass_shared::{identity::ObjectIdentity, names::HOME_LABEL, scope::WatchedNamespace};

use crate::{
    commands::plan::change::Cluster,
    guardrails::Objects,
    preview::classes::{Classes, class_of},
};

/// How the classes and the namespaces of a cluster depend on each other, before or after a change.
pub(crate) struct Reach<'a> {
    cluster: &'a Cluster,
    now: &'a Classes<'a>,
    /// For each class, itself and the classes that it includes.
    parts: BTreeMap<String, BTreeSet<String>>,
    /// For each class, itself and the classes that include it.
    including: BTreeMap<String, BTreeSet<String>>,
    /// For each namespace, the classes that it requests, has objects of, or is selected by.
    classes_of: Vec<BTreeSet<String>>,
    /// The reverse, with the positions of the namespaces.
    namespaces_of: BTreeMap<String, Vec<usize>>,
    positions: BTreeMap<String, usize>,
    objects_in: BTreeMap<Option<&'a str>, Vec<&'a ObjectIdentity>>,
}

impl<'a> Reach<'a> {
    pub(crate) fn new(cluster: &'a Cluster, now: &'a Classes<'a>, next: &Classes<'_>) -> Self {
        let mut parts = BTreeMap::new();
        let mut including: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for class in &next.names {
            let of_class = &now.catalog.included_in(class) | &next.catalog.included_in(class);
            for part in &of_class {
                including.entry(part.clone()).or_default().insert(class.clone());
            }
            parts.insert(class.clone(), of_class);
        }

        let classes_of: Vec<_> =
            cluster.namespaces.iter().map(|namespace| classes_of(namespace, cluster, [now, next])).collect();
        let mut namespaces_of: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for (position, classes) in classes_of.iter().enumerate() {
            for class in classes {
                namespaces_of.entry(class.clone()).or_default().push(position);
            }
        }

        let positions = cluster.namespaces.iter().map(ResourceExt::name_any).zip(0..).collect();
        let mut objects_in: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for object in cluster.objects.keys() {
            objects_in.entry(object.namespace.as_deref()).or_default().push(object);
        }
        Self { cluster, now, parts, including, classes_of, namespaces_of, positions, objects_in }
    }

    /// The classes that include this one, that it includes, or that a third class includes beside it.
    pub(super) fn relatives(&self, class: &str) -> BTreeSet<String> {
        self.with_parts(self.including.get(class).into_iter().flatten())
    }

    /// The namespaces that an edit or the deletion of this class can change, with all that decides about them.
    pub(crate) fn of_class(&self, class: &str) -> Cluster {
        let including = self.including.get(class).into_iter().flatten();
        let mut positions: BTreeSet<usize> =
            including.clone().filter_map(|class| self.namespaces_of.get(class)).flatten().copied().collect();
        let home_of =
            |position: &usize| self.positions.get(self.cluster.namespaces[*position].labels().get(HOME_LABEL)?);
        let homes: Vec<usize> = positions.iter().filter_map(home_of).copied().collect();
        positions.extend(homes);

        // An object is not deleted while any class copies it. One other class for each source says that.
        let copying = self.now.catalog.copying().filter_map(|classes| classes.iter().find(|other| *other != class));
        let of_namespaces = positions.iter().flat_map(|position| &self.classes_of[*position]);
        let classes = self.with_parts(including.chain(of_namespaces).chain(copying));

        let namespaces: Vec<_> = positions.iter().map(|position| self.cluster.namespaces[*position].clone()).collect();
        let names: Vec<String> = namespaces.iter().map(ResourceExt::name_any).collect();
        let places = names.iter().map(|name| Some(name.as_str())).chain([None]);
        let objects = places.filter_map(|place| self.objects_in.get(&place)).flatten();

        let Cluster { bindings, unreadable_bindings, has_all_role_bindings, is_from_files, .. } = self.cluster;
        Cluster {
            classes: classes.iter().filter_map(|name| self.cluster.classes.get_key_value(name)).map(cloned).collect(),
            bindings: names.iter().filter_map(|name| bindings.get_key_value(name)).map(cloned).collect(),
            unreadable_bindings: names
                .iter()
                .filter_map(|name| unreadable_bindings.get_key_value(name))
                .map(cloned)
                .collect(),
            objects: objects.filter_map(|object| self.cluster.objects.get_key_value(*object)).map(cloned).collect(),
            namespaces,
            has_all_role_bindings: *has_all_role_bindings,
            is_from_files: *is_from_files,
            manifests: Objects::new(),
        }
    }

    fn with_parts<'c>(&self, classes: impl Iterator<Item = &'c String>) -> BTreeSet<String> {
        let distinct: BTreeSet<&String> = classes.collect();
        distinct.into_iter().filter_map(|class| self.parts.get(class)).flatten().cloned().collect()
    }
}

fn classes_of(namespace: &WatchedNamespace, cluster: &Cluster, sides: [&Classes<'_>; 2]) -> BTreeSet<String> {
    let mut classes: BTreeSet<&str> = class_of(namespace).into_iter().collect();
    if let Some(binding) = cluster.bindings.get(&namespace.name_any()) {
        classes.insert(&binding.spec.class_name);
        classes.extend(binding.waiting_classes());
        if let Some(status) = &binding.status {
            classes.extend(status.inventory.iter().map(|entry| entry.from.as_str()));
            classes.extend(status.fields.iter().map(|entry| entry.from.as_str()));
        }
    }
    let mut classes: BTreeSet<String> = classes.into_iter().map(str::to_owned).collect();

    // The selector of a class that is not accepted counts too, because one part of the change can make it accepted.
    for side in sides {
        classes.extend(side.with_matching_selector(namespace).map(str::to_owned));
    }
    classes
}

fn cloned<K: Clone, V: Clone>((key, value): (&K, &V)) -> (K, V) {
    (key.clone(), value.clone())
}

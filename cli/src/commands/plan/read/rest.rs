//! Makes a cluster of the base, in which the operator has done everything.

use std::{collections::BTreeMap, sync::Arc};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::{
    ResourceExt,
    api::DynamicObject,
    core::{ObjectMeta, PartialObjectMetaExt},
};
use nsclass_reconcile::{catalog::Catalog, live::host::with_fields};
use nsclass_shared::{
    api::{Host, NamespaceClassBinding},
    names::SUSPEND_ANNOTATION,
    scope::WatchedNamespace,
};
use serde_json::{Value, json};

use super::manifests::not_yet_created;
use crate::{
    commands::plan::change::{Cluster, Edit, in_parallel},
    input::schema::with_defaults,
    preview::{
        classes::{Classes, Environment},
        existing::ExistingObjects,
    },
};

/// The labels that a class sets can decide about its items, so a namespace can need further rounds.
const MOST_ROUNDS: usize = 3;

type Keys = BTreeMap<String, String>;

/// What is suspended is taken to have been up to date when its suspension began.
pub(crate) fn settle(
    mut stored: BTreeMap<String, DynamicObject>,
    manifests: &[WatchedNamespace],
    environment: &Environment,
) -> Cluster {
    for class in stored.values_mut() {
        class.metadata = as_stored(&class.metadata, environment);
        class.data = json!({ "spec": with_defaults(&class.data["spec"]) });
    }

    let mut active = stored.clone();
    for class in active.values_mut() {
        class.annotations_mut().remove(SUSPEND_ANNOTATION);
    }
    let classes = Classes::new(&active, environment);
    for class in stored.values_mut() {
        let revision = classes.catalog.composed(class, &environment.settings.guarded).revision;
        class.data["status"] = json!({ "revision": revision });
    }

    let mut cluster = Cluster { classes: stored, is_from_files: true, ..Cluster::default() };
    let parts = in_parallel(manifests, |part| {
        part.iter().map(|manifest| AtRest::of(manifest, &classes, environment)).collect::<Vec<_>>()
    });
    for AtRest { namespace, binding } in parts.into_iter().flatten() {
        cluster.bindings.extend(binding.map(|binding| (namespace.name_any(), binding)));
        cluster.namespaces.push(namespace);
    }
    cluster
}

/// Without a creation time, a namespace would count as new, and so could lose nothing.
fn as_stored(written: &ObjectMeta, environment: &Environment) -> ObjectMeta {
    let ObjectMeta { name, labels, annotations, .. } = written.clone();
    let creation_timestamp = Some(Time(environment.now));
    ObjectMeta {
        uid: name.clone(),
        name,
        labels,
        annotations,
        creation_timestamp,
        generation: Some(1),
        ..ObjectMeta::default()
    }
}

struct AtRest {
    namespace: WatchedNamespace,
    binding: Option<Arc<NamespaceClassBinding>>,
}

impl AtRest {
    fn of(manifest: &WatchedNamespace, classes: &Classes<'_>, environment: &Environment) -> Self {
        let namespace = as_stored(&manifest.metadata, environment).into_response_partial();
        let mut state = Self { namespace, binding: None };
        let suspension = state.namespace.annotations_mut().remove_entry(SUSPEND_ANNOTATION);
        for _ in 0..MOST_ROUNDS {
            let labelled = classes.labelled(&state.namespace).into_owned();
            state.reconcile(&labelled, classes);
            if state.namespace.metadata == labelled.metadata {
                break;
            }
        }
        state.namespace.annotations_mut().extend(suspension);
        state
    }

    fn reconcile(&mut self, labelled: &WatchedNamespace, classes: &Classes<'_>) {
        let simulation = classes.simulation(labelled, self.binding.as_ref()).run(&ExistingObjects::new());
        self.binding = simulation.binding().cloned();
        self.namespace = simulation.namespace().clone();
    }
}

/// Adds the new and the edited Namespaces to the edit. Returns the names of those that only the `old` side has. They
/// stay in the cluster, because many tools do not prune Namespaces.
pub(crate) fn apply_namespaces(
    cluster: &mut Cluster,
    edit: &mut Edit,
    old: Vec<WatchedNamespace>,
    new: Vec<WatchedNamespace>,
) -> Vec<String> {
    let mut new: BTreeMap<_, _> = new.into_iter().map(|manifest| (manifest.name_any(), manifest)).collect();
    let mut removed = Vec::new();

    // The cluster has its namespaces in the order of the manifests.
    for (stored, old) in cluster.namespaces.iter().zip(old) {
        let name = stored.name_any();
        let Some(new) = new.remove(&name) else {
            removed.push(name);
            continue;
        };

        if (old.labels(), old.annotations()) != (new.labels(), new.annotations()) {
            let status = cluster.bindings.get(&name).and_then(|binding| binding.status.as_ref());
            let of_class = with_fields(Host::Namespace, status.map_or(&[], |status| &status.fields));
            let mut after = stored.clone();
            replace_keys(after.labels_mut(), old.labels(), new.labels(), &of_class["metadata"]["labels"]);
            replace_keys(
                after.annotations_mut(),
                old.annotations(),
                new.annotations(),
                &of_class["metadata"]["annotations"],
            );
            edit.namespaces.insert(name, after);
        }
    }

    for (name, manifest) in new {
        let mut after = not_yet_created(&name);
        cluster.namespaces.push(after.clone());
        after.metadata.labels = manifest.metadata.labels;
        after.metadata.annotations = manifest.metadata.annotations;
        edit.namespaces.insert(name, after);
    }
    removed
}

/// A key that only the old manifest has goes, unless the class sets it too.
fn replace_keys(stored: &mut Keys, old: &Keys, new: &Keys, of_class: &Value) {
    stored.retain(|key, _| !old.contains_key(key) || of_class.get(key).is_some());
    stored.extend(new.clone());
}

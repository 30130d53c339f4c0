//! The classes from the watch, parsed and compiled once per generation.

mod lookups;

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, Mutex},
};

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api, Client, CustomResourceExt, ResourceExt,
    api::{ApiResource, DynamicObject},
    runtime::reflector::{ObjectRef, Store},
};
use nsclass_reconcile::{
    catalog::{Catalog, ParsedClass},
    rollout::undo::UndoMark,
};
use nsclass_runtime::{Scopes, ServedKinds};
use nsclass_shared::{
    api::NamespaceClass,
    class::parse::{CompiledClass, copy::Source},
    identity::Gvk,
    mutex::lock,
    names,
};

use super::{revisions::Revisions, sources::Sources};
use crate::api::requests;

/// The classes in the store of the watch, and their parsed form.
pub struct Classes {
    client: Client,
    watched: Store<DynamicObject>,
    resource: ApiResource,
    /// The parsed classes by name.
    cache: Mutex<HashMap<String, CachedClass>>,
    /// The objects that classes copy.
    pub sources: Sources,
    /// The revisions of classes.
    pub revisions: Revisions,
}

/// A parsed class and the version that it was parsed from.
#[derive(Debug)]
struct CachedClass {
    uid: String,
    generation: i64,
    class: ParsedClass,
}

impl Classes {
    /// Reads from the store that the watch fills.
    pub(crate) fn new(client: Client, watched: Store<DynamicObject>) -> Self {
        let resource = ApiResource::erase::<NamespaceClass>(&());
        let revisions = Revisions::new(client.clone());
        Self { client, watched, resource, cache: Mutex::default(), sources: Sources::default(), revisions }
    }

    /// The store that the watch fills.
    pub(crate) fn watched(&self) -> &Store<DynamicObject> {
        &self.watched
    }

    /// A class as it is stored.
    pub fn get(&self, name: &str) -> Option<Arc<DynamicObject>> {
        self.watched.get(&ObjectRef::new_with(name, self.resource.clone()))
    }

    /// The kinds of a class's items. Empty if the class cannot be read.
    pub(crate) fn gvks(&self, object: &DynamicObject) -> Vec<Gvk> {
        self.parsed(object).compiled.as_ref().map(|compiled| gvks(compiled).collect()).unwrap_or_default()
    }

    /// The classes with an item that copies this object, also in an earlier revision that namespaces have.
    pub(crate) fn that_copy(&self, source: &Source) -> Vec<String> {
        let all: BTreeSet<_> =
            Catalog::that_copy(self, source).into_iter().chain(self.revisions.that_copy(source)).collect();
        all.into_iter().collect()
    }

    /// The names of a class and of all classes that it includes, whether they exist or not.
    pub(crate) fn included_in(&self, name: &str) -> BTreeSet<String> {
        Catalog::included_in(self, name)
    }

    /// Drops the parsed form of a deleted class.
    pub(crate) fn forget(&self, name: &str) {
        lock(&self.cache).remove(name);
    }
}

impl Catalog for Classes {
    fn get(&self, name: &str) -> Option<Arc<DynamicObject>> {
        Classes::get(self, name)
    }

    fn all(&self) -> Vec<Arc<DynamicObject>> {
        self.watched.state()
    }

    fn parsed(&self, object: &DynamicObject) -> ParsedClass {
        let name = object.name_any();
        let uid = object.uid().unwrap_or_default();
        let generation = object.metadata.generation.unwrap_or_default();
        let mut cache = lock(&self.cache);
        if let Some(known) = cache.get(&name).filter(|known| known.uid == uid && known.generation == generation) {
            return known.class.clone();
        }
        let class = ParsedClass::of(&name, generation, &object.data["spec"]);
        cache.insert(name, CachedClass { uid, generation, class: class.clone() });
        class
    }
}

/// Looks up the kinds of a class's items.
pub(crate) async fn kinds_of(class: &ParsedClass, kinds: &ServedKinds) -> Result<Scopes, kube::Error> {
    let used: Vec<Gvk> = class.compiled.iter().flat_map(|compiled| gvks(compiled)).collect();
    kinds.learn(used).await
}

/// Whether the CRD of classes is being deleted or does not exist. The API server then deletes all classes, but nobody
/// decided to delete each of them, so they count as absent (class.md C03). This sends a request, because the watch of
/// CRDs may be behind the watch of classes.
///
/// # Errors
/// The request failed, so this is unknown.
pub(crate) async fn definition_is_going(client: &Client) -> Result<bool, kube::Error> {
    let api: Api<CustomResourceDefinition> = Api::all(client.clone());
    let name = NamespaceClass::crd_name();
    match api.get_metadata(name).await {
        Ok(definition) => Ok(definition.metadata.deletion_timestamp.is_some()),
        Err(kube::Error::Api(status)) if requests::is_definitely_absent(&status, name) => Ok(true),
        Err(error) => Err(error),
    }
}

/// Drops unused metadata to save memory. It can be large: `kubectl apply` stores a copy of the whole class in an
/// annotation.
pub(crate) fn slim(class: &mut DynamicObject) {
    let metadata = &mut class.metadata;
    let used = [
        names::SUSPEND_ANNOTATION,
        names::ALLOW_REMOVALS_ANNOTATION,
        names::UNDO_ANNOTATION,
        names::RESTORED_ANNOTATION,
    ];
    // Valid values are shorter than that.
    let annotations = metadata.annotations.get_or_insert_default();
    annotations.retain(|key, value| used.contains(&key.as_str()) && value.len() <= UndoMark::MAX_LENGTH);
    metadata.labels = None;
    metadata.owner_references = None;
}

fn gvks<'c>(compiled: &'c CompiledClass<'_>) -> impl Iterator<Item = Gvk> + 'c {
    compiled.items().iter().map(|item| item.gvk().clone())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn bad21_unused_metadata_of_a_class_is_dropped() {
        let text = "x".repeat(1 << 20);
        let mut class: DynamicObject = serde_json::from_value(json!({
            "metadata": {
                "name": "std", "uid": "u", "finalizers": [names::FINALIZER, "other"], "labels": { "a": text },
                "annotations": { "kubectl.kubernetes.io/last-applied-configuration": text, names::SUSPEND_ANNOTATION: "true" },
            },
            "spec": { "resources": [] },
        }))
        .unwrap();
        slim(&mut class);
        let kept = json!({
            "metadata": {
                "name": "std", "uid": "u", "finalizers": [names::FINALIZER, "other"],
                "annotations": { names::SUSPEND_ANNOTATION: "true" },
            },
            "spec": { "resources": [] },
        });
        assert_eq!(json!(class), kept);
    }
}

//! A cache of all objects of the four write-back kinds, whether their namespaces are in scope or not (scope.md S24,
//! S25).

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard},
};

use kube::{Resource, ResourceExt, runtime::watcher::Event};
use nsclass_runtime::TextObject;
use nsclass_shared::{
    api::{ClusterWatchRule, GitProvider, GitTarget, WatchRule},
    mutex::lock,
    names::SUSPEND_ANNOTATION,
};
use serde::de::DeserializeOwned;
use serde_json::json;

/// The cached objects of all four kinds.
#[derive(Debug, Default)]
pub(crate) struct Objects {
    /// The repositories.
    pub providers: Cache<GitProvider>,
    /// The folders.
    pub targets: Cache<GitTarget>,
    /// The rules for namespaced objects.
    pub rules: Cache<WatchRule>,
    /// The rules for cluster-scoped objects.
    pub cluster_rules: Cache<ClusterWatchRule>,
}

/// The maximum size in bytes of an object's spec and status. Typical objects have less than a hundredth of it.
const MAX_BYTES: usize = 64 << 10;

/// The cached objects of one kind.
#[derive(Debug)]
pub(crate) struct Cache<K>(Mutex<Maps<K>>);

/// Objects by namespace and name.
type Map<K> = BTreeMap<(String, String), Arc<K>>;

#[derive(Debug)]
struct Maps<K> {
    objects: Map<K>,
    /// The objects of a new list that is not complete yet.
    relist: Map<K>,
}

impl<K> Default for Cache<K> {
    fn default() -> Self {
        Self(Mutex::new(Maps { objects: Map::new(), relist: Map::new() }))
    }
}

impl<K: Resource + DeserializeOwned> Cache<K> {
    /// Updates the cache from a watch event. An object that cannot be parsed or is too large is ignored, so that it
    /// does not affect others (admission.md A06), and the reason is returned.
    pub fn update(&self, event: &Event<TextObject>) -> Option<String> {
        let mut maps = self.maps();
        let (object, map) = match event {
            Event::Init => {
                maps.relist.clear();
                return None;
            }
            Event::InitDone => {
                maps.objects = std::mem::take(&mut maps.relist);
                return None;
            }
            Event::Delete(object) => {
                maps.objects.remove(&key(object));
                return None;
            }
            Event::Apply(object) => (object, &mut maps.objects),
            Event::InitApply(object) => (object, &mut maps.relist),
        };

        match parse::<K>(object) {
            Ok(parsed) => {
                map.insert(key(object), Arc::new(parsed));
                None
            }
            Err(why) => {
                let (namespace, name) = key(object);
                let error = format!("{namespace}/{name}: {why}");
                map.remove(&(namespace, name));
                Some(error)
            }
        }
    }

    /// All objects, ordered by namespace and name.
    pub fn all(&self) -> Vec<Arc<K>> {
        self.maps().objects.values().cloned().collect()
    }

    /// Whether this namespace has an object.
    pub(crate) fn has_any_in(&self, namespace: &str) -> bool {
        let first = (namespace.to_owned(), String::new());
        self.maps().objects.range(first..).next().is_some_and(|((found, _), _)| found == namespace)
    }

    fn maps(&self) -> MutexGuard<'_, Maps<K>> {
        lock(&self.0)
    }
}

/// Parses an object. Only the metadata that we need is kept.
fn parse<K: DeserializeOwned>(object: &TextObject) -> Result<K, String> {
    let mut fields = object.fields().map_err(|error| error.to_string())?;
    fields.retain(|field, _| ["spec", "status"].contains(&&**field));
    let bytes: usize = fields.values().map(|text| text.get().len()).sum();
    if bytes > MAX_BYTES {
        return Err(format!("spec and status have {bytes} bytes; the limit is {MAX_BYTES}"));
    }

    let mut value = json!(fields);
    value["metadata"] = json!(object.meta());
    if object.is_suspended() {
        value["metadata"]["annotations"] = json!({ SUSPEND_ANNOTATION: "true" });
    }
    serde_json::from_value(value).map_err(|error| error.to_string())
}

fn key(object: &TextObject) -> (String, String) {
    (object.namespace().unwrap_or_default(), object.name_any())
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn target(name: &str, spec: &Value) -> TextObject {
        serde_json::from_value(json!({
            "apiVersion": "nsclass.io/v1alpha1", "kind": "GitTarget", "metadata": { "namespace": "pay", "name": name }, "spec": spec,
        }))
        .unwrap()
    }

    #[test]
    fn bad21_only_the_needed_metadata_is_kept() {
        let cache = Cache::<GitTarget>::default();
        let used = json!({ "namespace": "pay", "name": "good", "uid": "u", "generation": 7, "resourceVersion": "9" });
        let mut object = json!({
            "metadata": used, "spec": { "providerRef": { "name": "origin" }, "branch": "main", "path": "apps" },
        });
        for field in ["annotations", "labels"] {
            object["metadata"][field] = json!({ "a": "x".repeat(1 << 20) });
        }
        object["metadata"]["finalizers"] = json!(["x".repeat(1 << 20)]);
        assert_eq!(cache.update(&Event::Apply(serde_json::from_value(object).unwrap())), None);
        assert_eq!(json!(cache.all()[0].metadata), used);
    }

    #[test]
    fn a06_an_object_that_cannot_be_parsed_is_ignored_and_does_not_affect_others() {
        let cache = Cache::<GitTarget>::default();
        let spec = json!({ "providerRef": { "name": "origin" }, "branch": "main", "path": "apps" });
        assert_eq!(cache.update(&Event::Apply(target("good", &spec))), None);
        assert_eq!(cache.update(&Event::Apply(target("bad", &spec))), None);
        assert!(cache.update(&Event::Apply(target("bad", &json!({ "path": 7 })))).is_some());
        let names = || cache.all().iter().map(|target| target.name_any()).collect::<Vec<_>>();
        assert_eq!(names(), ["good"]);
        let mut large = spec.clone();
        large["path"] = json!("x".repeat(100_000));
        assert!(cache.update(&Event::Apply(target("large", &large))).unwrap().contains("the limit is 65536"));
        assert_eq!(names(), ["good"]);
        // An object that was deleted while the watch was interrupted is removed once the next list is complete.
        cache.update(&Event::Init);
        cache.update(&Event::InitApply(target("new", &spec)));
        assert!(names().contains(&"good".to_owned()));
        cache.update(&Event::InitDone);
        assert_eq!(names(), ["new"]);
    }
}

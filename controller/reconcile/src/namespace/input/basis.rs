//! The basis of a pass (class.md C53).
//!
//! Cached data is good enough to create objects. Before a removal, the basis is read again from the API server.
//!
//! ```text
//! caches ──Basis::cached──▶ pass ──▶ first removal ──▶ read a second Basis ──▶ the same: go on
//!                                                                         └──▶ another: a new pass, from that one
//! ```

use std::{collections::BTreeMap, sync::Arc};

use jiff::Timestamp;
use kube::{ResourceExt, core::DynamicObject};
use nsclass_shared::{
    api::{Host, NamespaceClassBinding},
    class::{
        parse::rollout_source,
        render::{exception, overrides::object_of},
    },
    config::Settings,
    names::{ALLOW_REMOVALS_ANNOTATION, PROTECTED_LABEL, SELECTED_ANNOTATION, SUSPEND_ANNOTATION},
    scope::{Verdict, WatchedNamespace},
};
use serde_json::{Value, json};

use crate::{
    catalog::{Catalog, ParsedClass, class_label, class_of, next_class, own_rollout, selecting},
    rollout::undo::UndoMark,
};

/// The annotations that decide about removals, beside exceptions and overrides. Those that templates use are never cached.
const ANNOTATIONS: [&str; 3] = [SUSPEND_ANNOTATION, ALLOW_REMOVALS_ANNOTATION, SELECTED_ANNOTATION];

/// A namespace, its binding, and the classes that these name.
#[derive(Clone, Debug)]
pub struct Basis {
    /// `None` if it is gone.
    pub namespace: Option<WatchedNamespace>,
    /// Its binding.
    pub binding: Option<Arc<NamespaceClassBinding>>,
    classes: BTreeMap<String, Option<Arc<DynamicObject>>>,
}

impl Basis {
    /// Has no classes yet. Add each [missing one](Self::missing_class).
    pub fn new(namespace: Option<WatchedNamespace>, binding: Option<Arc<NamespaceClassBinding>>) -> Self {
        Self { namespace, binding, classes: BTreeMap::new() }
    }

    /// Takes the classes from a cache.
    pub fn cached(
        catalog: &dyn Catalog,
        namespace: Option<WatchedNamespace>,
        binding: Option<Arc<NamespaceClassBinding>>,
    ) -> Self {
        Self::new(namespace, binding).completed(catalog)
    }

    /// A snapshot of one class and its cached includes.
    pub fn of_class(catalog: &dyn Catalog, class: Arc<DynamicObject>) -> Self {
        Self { classes: [(class.name_any(), Some(class))].into(), ..Self::new(None, None) }.completed(catalog)
    }

    fn completed(mut self, catalog: &dyn Catalog) -> Self {
        while let Some(name) = self.missing_class(None) {
            let class = catalog.get(&name);
            self.add_class(name, class);
        }
        self
    }

    /// A class that the namespace, the binding or another class names, or that `used` has, and that was not added yet.
    pub fn missing_class(&self, used: Option<&Self>) -> Option<String> {
        let of_binding = self.binding.iter().flat_map(|binding| {
            let status = binding.status.iter();
            let objects = status.clone().flat_map(|status| &status.inventory).map(|entry| entry.from.as_str());
            let fields = status.flat_map(|status| &status.fields).map(|entry| entry.from.as_str());
            binding.waiting_classes().chain([binding.spec.class_name.as_str()]).chain(objects).chain(fields)
        });
        let included = self.classes.values().flatten().filter_map(|class| class.data["spec"]["includes"].as_array());
        let names = self.namespace.iter().filter_map(class_of).chain(of_binding);
        let names = names.chain(included.flatten().filter_map(Value::as_str));
        let mut names = names.chain(used.into_iter().flat_map(|used| used.classes.keys().map(String::as_str)));
        names.find(|name| !name.is_empty() && !self.classes.contains_key(*name)).map(str::to_owned)
    }

    /// Adds a class, or that there is none with this name.
    pub fn add_class(&mut self, name: String, class: Option<Arc<DynamicObject>>) {
        self.classes.insert(name, class);
    }

    /// Whether the cached inputs still match those in `live`, from the API server. `binding` is the last one that the
    /// pass has written.
    pub fn holds(&self, live: &Self, binding: Option<&NamespaceClassBinding>) -> bool {
        let version = |binding: &NamespaceClassBinding| (binding.uid(), binding.resource_version());
        let [cached_namespace, live_namespace] = [self, live]
            .map(|basis| basis.namespace.as_ref().map(|namespace| namespace_fingerprint(namespace, binding)));
        let is_same = |(name, class): (&String, &Option<Arc<DynamicObject>>)| {
            let has_rollout = self.has_rollout(name);
            live.classes.get(name).is_some_and(|live| {
                let [live, cached] =
                    [live, class].map(|class| class.as_deref().map(|class| class_fingerprint(class, has_rollout)));
                live == cached
            })
        };
        cached_namespace == live_namespace
            && binding.map(version) == live.binding.as_deref().map(version)
            && self.classes.iter().all(is_same)
    }

    fn has_rollout(&self, class: &str) -> bool {
        rollout_source(class, |name| self.classes.get(name)?.as_deref().map(own_rollout)).is_some()
    }

    /// The value for a merge patch of the class label, if the selectors say that it changes.
    pub(crate) fn class_label(&self, cached: &dyn Catalog, settings: &Settings, scope: Verdict) -> Option<Value> {
        let catalog = self.over(cached);
        let all: Vec<_> = catalog.all().iter().filter_map(|class| selecting(&catalog, settings, class)).collect();
        class_label(&catalog, settings, self.namespace.as_ref()?, scope, &all).label()
    }

    /// Like [`Self::class_label`], or else the [next class](next_class) after a deleted one.
    pub fn class_label_at(
        &self,
        cached: &dyn Catalog,
        settings: &Settings,
        scope: Verdict,
        now: Timestamp,
    ) -> Option<Value> {
        let next =
            || next_class(&self.over(cached), settings, (self.namespace.as_ref()?, scope), self.binding.as_ref()?, now);
        self.class_label(cached, settings, scope).or_else(|| next().map(Value::from))
    }

    /// These classes, and all others from a cache.
    pub fn over<'a>(&'a self, cached: &'a dyn Catalog) -> impl Catalog + 'a {
        Overlay { basis: self, cached }
    }
}

/// The fields of a namespace that [`Basis::holds`] compares, without the labels that the pass itself sets.
fn namespace_fingerprint(namespace: &WatchedNamespace, binding: Option<&NamespaceClassBinding>) -> Value {
    let fields = binding.iter().flat_map(|binding| &binding.status).flat_map(|status| &status.fields);
    let mut labels = namespace.labels().clone();
    for key in
        fields.filter(|field| field.id.kind == Host::Namespace).map(|field| &*field.id.key).chain([PROTECTED_LABEL])
    {
        labels.remove(key);
    }
    let names_objects = |key: &str| exception::resembles_key(key) || object_of(key).is_some();
    let annotations: Vec<_> = namespace.annotations().iter().filter(|(key, _)| names_objects(key)).collect();
    json!([labels, annotations, metadata_fingerprint(namespace)])
}

fn class_fingerprint(class: &DynamicObject, has_rollout: bool) -> (&Value, Value) {
    let spec = &class.data["spec"];
    let status = &class.data["status"];
    let progress = [&status["revision"], &status["rollout"]["previous"], &status["rollout"]["below"]];
    (spec, json!([metadata_fingerprint(class), has_rollout.then_some(progress), UndoMark::of(class)]))
}

fn metadata_fingerprint(object: &impl ResourceExt) -> Value {
    let annotations = ANNOTATIONS.map(|key| object.annotations().get(key));
    json!([object.uid(), object.meta().deletion_timestamp.is_some(), annotations])
}

struct Overlay<'a> {
    basis: &'a Basis,
    cached: &'a dyn Catalog,
}

impl Catalog for Overlay<'_> {
    fn get(&self, name: &str) -> Option<Arc<DynamicObject>> {
        self.basis.classes.get(name).map_or_else(|| self.cached.get(name), Clone::clone)
    }

    fn all(&self) -> Vec<Arc<DynamicObject>> {
        let others = self.cached.all().into_iter().filter(|other| !self.basis.classes.contains_key(&other.name_any()));
        others.chain(self.basis.classes.values().flatten().cloned()).collect()
    }

    fn parsed(&self, class: &DynamicObject) -> ParsedClass {
        let name = class.name_any();
        let generation = class.metadata.generation;
        // After a restore of etcd, one generation can have had two specs.
        let is_same = |other: &Arc<DynamicObject>| {
            other.metadata.generation == generation
                && (std::ptr::eq(Arc::as_ptr(other), class) || other.data["spec"] == class.data["spec"])
        };
        match self.cached.get(&name).filter(is_same) {
            Some(cached) => self.cached.parsed(&cached),
            None => ParsedClass::of(&name, generation.unwrap_or_default(), &class.data["spec"]),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c53_an_exception_changes_the_basis_also_under_a_mistyped_key() {
        let with = |key: &str| {
            let mut namespace = WatchedNamespace::default();
            namespace.annotations_mut().insert(key.to_owned(), "ResourceQuota/compute".to_owned());
            namespace_fingerprint(&namespace, None)
        };
        let without = namespace_fingerprint(&WatchedNamespace::default(), None);

        for key in ["nsclass.io/except", "nsclass.io/except-until", "nsclass.io/except-untill"] {
            assert_ne!(with(key), without, "{key}");
        }
        assert_eq!(with("example.com/except"), without);
    }
}

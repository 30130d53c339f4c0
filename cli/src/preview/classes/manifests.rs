//! The manifests of a class for people to read: in a diff, and with the origin of each field.
//!
//! A **general** manifest has placeholders for the name and the UID of its namespace, so many namespaces share it.

use std::{
    collections::{BTreeMap, HashMap},
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
};

use kube::ResourceExt;
use nsclass_reconcile::{
    catalog::ClassFacts,
    namespace::{ClassState, Target, Version, last_applied},
};
use nsclass_shared::{
    api::{Adoption, NamespaceClassBinding, Revision},
    class::{
        finding::ItemRef,
        parse::{CompiledClass, CompiledItem, variables::Variables},
        path::FieldPath,
        render::{RenderedItems, RenderedObject, overrides::object_of},
    },
    identity::ObjectIdentity,
    mutex::lock,
    scope::WatchedNamespace,
};
use serde_json::Value;

use super::{Classes, class_of};

/// Stands for the name of a namespace. It is short, and valid wherever a real name is.
const ANY_NAME: &str = "zz9zz";
const ANY_UID: &str = "zz8zz";

/// The most [general manifests](Classes::general_manifests) that are kept. If every namespace has other values, they
/// would fill the memory.
const MAX_CACHE_ENTRIES: usize = 100;

/// Manifests with placeholders, by namespace or placeholder, class, revision and values.
pub(super) type GeneralManifests =
    HashMap<(String, String, Option<Revision>, BTreeMap<String, String>), Arc<Vec<(ObjectIdentity, General)>>>;

/// A manifest with placeholders.
#[derive(Clone)]
pub(crate) struct General {
    pub(crate) manifest: Arc<Value>,
    pub(crate) hash: u64,
}

impl General {
    fn new(manifest: Arc<Value>) -> Self {
        let mut hasher = DefaultHasher::new();
        manifest.hash(&mut hasher);
        Self { manifest, hash: hasher.finish() }
    }

    /// This manifest with the texts of `other` wherever both mean the same in a namespace.
    pub(crate) fn aligned_with(&self, other: &Self, namespace: &str) -> Self {
        fn align(value: &mut Value, other: &Value, namespace: &str) {
            match (value, other) {
                (Value::String(text), Value::String(other))
                    if text.replace(ANY_NAME, namespace) == other.replace(ANY_NAME, namespace) =>
                {
                    text.clone_from(other);
                }
                (Value::Array(values), Value::Array(others)) => {
                    values.iter_mut().zip(others).for_each(|(value, other)| align(value, other, namespace));
                }
                (Value::Object(fields), _) => {
                    fields.iter_mut().for_each(|(key, value)| align(value, &other[key], namespace));
                }
                _ => {}
            }
        }

        let mut manifest = Value::clone(&self.manifest);
        align(&mut manifest, &other.manifest, namespace);
        Self::new(manifest.into())
    }
}

/// Replaces the placeholders of [`Classes::manifests`].
pub(crate) fn with_variables(text: &str) -> String {
    text.replace(ANY_NAME, "{{ .Namespace.Name }}").replace(ANY_UID, "{{ .Namespace.UID }}")
}

/// What a text from [`with_variables`] says in one namespace.
pub(crate) fn without_variables(text: &str, namespace: &WatchedNamespace) -> String {
    text.replace("{{ .Namespace.Name }}", &namespace.name_any())
        .replace("{{ .Namespace.UID }}", &namespace.uid().unwrap_or_default())
}

/// Where the fields of an object come from.
pub(crate) struct Origin {
    pub(crate) item: ItemRef,
    /// As rendered, without labels and annotations of the operator.
    pub(crate) manifest: Value,
    /// The fields with variables, as the class has them.
    templates: BTreeMap<FieldPath, String>,
    /// The lists with marked elements, each with their keys.
    lists: BTreeMap<FieldPath, Vec<String>>,
}

impl Origin {
    /// What a field is made from, unless it is constant. In a list with marked elements, positions differ from the
    /// class.
    pub(crate) fn template(&self, path: &FieldPath) -> Option<String> {
        let list = self.lists.iter().find(|(list, _)| path.below(list).is_some());
        let list = list.map(|(_, keys)| format!("a list with elements for {}", keys.join(" and ")));
        list.or_else(|| self.templates.get(path).cloned())
    }
}

impl Classes<'_> {
    /// The version of a class that a namespace gets, or else the one that it has.
    pub(crate) fn version(
        &self,
        class: &str,
        namespace: &WatchedNamespace,
        binding: Option<&NamespaceClassBinding>,
    ) -> Version {
        let settings = &self.environment.settings;
        let history = self.history();
        let Ok(version) = Version::of(&self.catalog, &history, settings, class, Target::of(namespace, binding));
        let Some(binding) = binding.filter(|binding| version.class().is_none() && binding.spec.class_name == class)
        else {
            return version;
        };
        let Ok(applied) = last_applied(&self.catalog, &history, settings, binding);
        let revision = binding.status.as_ref().and_then(|status| status.revision);
        applied.map_or(version, |class| Version::Whole(ClassFacts { revision, ..ClassFacts::default() }, class))
    }

    /// The labels and annotations that items need for a namespace, and that it lacks.
    pub(crate) fn lacking_keys(&self, version: &Version, namespace: &WatchedNamespace) -> Vec<String> {
        let Some(class) = version.class() else { return Vec::new() };
        let target = Target::of(namespace, None);
        let variables = self.variables(namespace, class);
        let withheld = version.rendered(target, &self.lookups(namespace), &self.environment.settings).withheld;
        let items =
            class.items().iter().filter(|item| withheld.iter().any(|withheld| withheld.item == *item.item_ref()));
        items.flat_map(|item| item.lacking_keys(&variables)).collect()
    }

    /// The manifests of a class for a namespace, with `{{ .Namespace.Name }}` and `{{ .Namespace.UID }}` in place of
    /// their values, so that the same change looks the same in every namespace. If a function in this version or in the
    /// `other` one needs the real values, the manifests have those.
    pub(crate) fn manifests(
        &self,
        [version, other]: [&Version; 2],
        namespace: &WatchedNamespace,
    ) -> BTreeMap<ObjectIdentity, General> {
        let name = namespace.name_any();
        let uid = namespace.uid().unwrap_or_default();
        let real = |text: &str| text.replace(ANY_NAME, &name).replace(ANY_UID, &uid);
        let has_override_by_name = |item: &CompiledItem<'_>| {
            let mut kinds = namespace.annotations().keys().filter_map(|key| object_of(key));
            kinds.any(|(kind, _)| kind == item.gvk().kind) && item.constant(&["metadata", "name"]).is_none()
        };
        let needs_real = [version, other].iter().filter_map(|version| version.class()).any(|class| {
            class.transforms_identity()
                || class.items().iter().any(|item| item.target().as_ref() == Some(&name) || has_override_by_name(item))
        });
        let general =
            self.general_manifests(version, namespace, if needs_real { [&name, &uid] } else { [ANY_NAME, ANY_UID] });
        let objects = general.iter().map(|(identity, manifest)| {
            let ObjectIdentity { group, kind, namespace, name } = identity.clone();
            let identity =
                ObjectIdentity { group, kind, namespace: namespace.map(|name| real(&name)), name: real(&name) };
            (identity, manifest.clone())
        });
        objects.collect()
    }

    /// The manifests for any namespace with the same values, which are usually most of them.
    fn general_manifests(
        &self,
        version: &Version,
        namespace: &WatchedNamespace,
        [name, uid]: [&str; 2],
    ) -> Arc<Vec<(ObjectIdentity, General)>> {
        let (Version::Whole(facts, class) | Version::Guardrails(facts, class, _)) = version else {
            return Arc::default();
        };
        let variables = Variables::live(name, uid, namespace.labels(), namespace.annotations(), class.name())
            .with_teams(&self.teams);
        let mut values = class.values(&variables);
        let overrides = namespace.annotations().iter().filter(|(key, _)| object_of(key).is_some());
        values.extend(overrides.map(|(key, text)| (key.clone(), text.clone())));
        let key = (name.to_owned(), class.name().to_owned(), facts.revision, values);
        if let Some(known) = lock(&self.general).get(&key) {
            return known.clone();
        }
        let any = Target { name, uid, ..Target::of(namespace, None) };
        let state = version.state(any, &self.lookups(namespace), &self.environment.settings, None);
        let ClassState::Accepted(_, rendering) = state else { return Arc::default() };
        let own = General::new(rendering.namespace_metadata.manifest(name).into());
        let own = (ObjectIdentity::of_namespace(name), own);
        let objects = rendering
            .desired
            .iter()
            .chain(&rendering.account)
            .cloned()
            .map(|desired| (desired.identity, General::new(desired.manifest)));
        let manifests = Arc::new(objects.chain([own]).collect::<Vec<_>>());
        let mut general = lock(&self.general);
        if general.len() >= MAX_CACHE_ENTRIES {
            general.clear();
        }
        general.insert(key, manifests.clone());
        manifests
    }

    /// The objects that a version gives a namespace, or gave it when they could last be rendered.
    pub(crate) fn rendered(
        &self,
        version: &Version,
        namespace: &WatchedNamespace,
        binding: Option<&NamespaceClassBinding>,
    ) -> BTreeMap<ObjectIdentity, Arc<Value>> {
        let target = Target::of(namespace, binding);
        let lookups = self.lookups(namespace);
        let ClassState::Accepted(_, rendering) = version.state(target, &lookups, &self.environment.settings, None)
        else {
            return BTreeMap::new();
        };
        let all = rendering.desired.iter().chain(rendering.waiting.iter().filter_map(|item| item.last.as_ref()));
        all.map(|object| (object.identity.clone(), object.manifest.clone())).collect()
    }

    /// The objects that are known to be applied. Keys and class can have changed since, for example while the namespace
    /// was suspended.
    pub(crate) fn applied(
        &self,
        namespace: &WatchedNamespace,
        binding: &NamespaceClassBinding,
    ) -> BTreeMap<ObjectIdentity, Arc<Value>> {
        let settings = &self.environment.settings;
        let lookups = self.lookups(namespace);
        let Ok(Some(class)) = last_applied(&self.catalog, &self.history(), settings, binding) else {
            return BTreeMap::new();
        };
        let target = Target::of(namespace, Some(binding));
        let objects = target.as_recorded(&class, &lookups, settings).into_iter();
        objects.filter(|object| target.has_applied(object)).map(|object| (object.identity, object.manifest)).collect()
    }

    /// The applied objects. Where their content is not known, that of this version stands in.
    pub(crate) fn in_effect(
        &self,
        version: &Version,
        namespace: &WatchedNamespace,
        binding: Option<&NamespaceClassBinding>,
    ) -> BTreeMap<ObjectIdentity, Arc<Value>> {
        let mut objects = self.rendered(version, namespace, binding);
        if let Some(binding) = binding {
            objects.extend(self.applied(namespace, binding));
        }
        objects
    }

    /// The item that an object of a namespace comes from.
    pub(crate) fn item<'v>(
        &self,
        version: &'v Version,
        namespace: &WatchedNamespace,
        object: &ObjectIdentity,
    ) -> Option<&'v CompiledItem<'v>> {
        let class = version.class()?;
        class.item_for(object, &self.variables(namespace, class), &self.environment.settings.guarded)
    }

    /// Whether the class of a [labelled](Self::labelled) namespace can take this object over if it exists.
    pub(crate) fn adopts(&self, namespace: &WatchedNamespace, object: &ObjectIdentity) -> bool {
        let Some(class) = class_of(namespace) else { return false };
        let version = self.version(class, namespace, None);
        self.item(&version, namespace, object).is_some_and(|item| item.settings().adoption != Adoption::Refuse)
    }

    /// Where the fields of an object come from.
    pub(crate) fn origin(
        &self,
        version: &Version,
        namespace: &WatchedNamespace,
        object: &ObjectIdentity,
    ) -> Option<Origin> {
        let mut objects = self.objects(version, namespace).into_iter();
        let (rendered, item) = objects.find(|(rendered, _)| rendered.identity.as_ref() == Some(object))?;
        let templates = item.leaves().iter().map(|leaf| (leaf.path.clone(), leaf.template.to_string()));
        let mut lists: BTreeMap<FieldPath, Vec<String>> = BTreeMap::new();
        for repeat in item.marked_elements() {
            let mut list = repeat.path.clone();
            list.pop();
            lists
                .entry(list)
                .or_default()
                .extend(repeat.holders.iter().find_map(|holder| holder.key()).map(str::to_owned));
        }
        Some(Origin { templates: templates.collect(), lists, item: rendered.item, manifest: rendered.manifest })
    }

    /// The class that defines each object of a namespace: its own class, or one that this includes.
    pub(crate) fn parts(&self, version: &Version, namespace: &WatchedNamespace) -> BTreeMap<ObjectIdentity, String> {
        let objects = self.objects(version, namespace).into_iter();
        let class = version.class().map_or("", CompiledClass::name);
        let part = |item: &CompiledItem<'_>| item.included_class().unwrap_or(class).to_owned();
        objects.filter_map(|(rendered, item)| Some((rendered.identity?, part(item)))).collect()
    }

    /// What a version gives a namespace that has no binding.
    pub(crate) fn items(&self, version: &Version, namespace: &WatchedNamespace) -> RenderedItems {
        version.rendered(Target::of(namespace, None), &self.lookups(namespace), &self.environment.settings)
    }

    /// The objects of a class in a namespace, each with its item.
    fn objects<'v>(
        &self,
        version: &'v Version,
        namespace: &WatchedNamespace,
    ) -> Vec<(RenderedObject, &'v CompiledItem<'static>)> {
        let rendered = self.items(version, namespace);
        let find = |rendered: RenderedObject| {
            let item = version.class()?.items().iter().find(|item| *item.item_ref() == rendered.item)?;
            Some((rendered, item))
        };
        rendered.objects.into_iter().filter_map(find).collect()
    }
}

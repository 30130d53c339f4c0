//! The classes from the watch, parsed and compiled once per generation.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::{Arc, Mutex},
};

use k8s_openapi::{
    api::core::v1::Namespace, apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
};
use kube::{
    Api, Client, CustomResourceExt, ResourceExt,
    api::{ApiResource, DynamicObject},
    runtime::reflector::{ObjectRef, Store},
};
use nsclass_shared::{
    api::{Assessment, ClassStatus, NamespaceClass, NamespaceClassBinding, OnDelete, Revision},
    class::{
        self, CompiledClass,
        copy::Source,
        finding::{Finding, sentences},
        guarded::GuardedKeys,
        variables::Variables,
    },
    config::Settings,
    identity::Gvk,
    mutex::lock,
    names,
    plan::{ClassFacts, ClassState, Desired, Rendering, marks::Owner, protection, rendering, rollout::RolloutState},
    reason::Remark,
    runtime::ServedKinds,
    scope::Selector,
};
use serde_json::Value;

use crate::{
    api::requests,
    state::read_class::{ReadClass, read_class, spec_of_revision},
    state::revisions::Revisions,
    state::sources::Sources,
};

/// The classes in the store of the watch, and their parsed form.
pub struct Classes {
    client: Client,
    watched: Store<DynamicObject>,
    resource: ApiResource,
    /// The parsed classes by name.
    read: Mutex<HashMap<String, Read>>,
    /// The objects that classes copy.
    pub sources: Sources,
    /// The revisions of classes.
    pub revisions: Revisions,
}

/// A parsed class and the version that it was parsed from.
#[derive(Debug)]
struct Read {
    uid: String,
    generation: i64,
    class: ReadClass,
}

/// The namespace that a class is rendered for.
#[derive(Clone, Copy, Debug)]
pub struct Target<'a> {
    /// Its name.
    pub name: &'a str,
    /// Its UID.
    pub uid: &'a str,
    /// Its labels.
    pub labels: &'a BTreeMap<String, String>,
    /// What the binding says, if there is one.
    pub binding: Option<&'a NamespaceClassBinding>,
}

impl Classes {
    /// Reads from the store that the watch fills.
    pub fn new(client: Client, watched: Store<DynamicObject>) -> Self {
        let resource = ApiResource::erase::<NamespaceClass>(&());
        let revisions = Revisions::new(client.clone());
        Self { client, watched, resource, read: Mutex::default(), sources: Sources::default(), revisions }
    }

    /// The store that the watch fills.
    pub fn watched(&self) -> &Store<DynamicObject> {
        &self.watched
    }

    /// A class as it is stored.
    pub fn get(&self, name: &str) -> Option<Arc<DynamicObject>> {
        self.watched.get(&ObjectRef::new_with(name, self.resource.clone()))
    }

    /// Renders a class for a namespace, in the revision that the namespace should have. This sends requests only for what
    /// was not read yet: kinds, earlier revisions, and the annotations of the namespace if a template uses them.
    ///
    /// # Errors
    /// A request failed, so the state is unknown.
    pub async fn state(
        &self,
        name: &str,
        target: Target<'_>,
        kinds: &ServedKinds,
        settings: &Settings,
    ) -> Result<ClassState, kube::Error> {
        let Some(object) = self.get(name) else { return Ok(ClassState::Absent) };
        let mut class = self.composed(&object, &settings.guarded);
        if object.metadata.deletion_timestamp.is_some() {
            if definition_is_going(&self.client).await? {
                return Ok(ClassState::Absent);
            }
            return Ok(ClassState::Deleting(class.facts.unwrap_or_else(|| unreadable_facts(&object))));
        }
        let had = target
            .binding
            .filter(|binding| binding.spec.class_name == name)
            .and_then(|binding| binding.status.as_ref());
        let wanted = wanted(&class, &object, target, had.and_then(|had| had.revision));
        if let Some(revision) = wanted.filter(|revision| *revision != class.revision) {
            let Some(earlier) = self.revision(&object, revision, settings).await? else {
                let why = "was deleted; to apply the class as it is, remove spec.rollout";
                return Ok(ClassState::Invalid(format!("revision {revision} of NamespaceClass {name} {why}")));
            };
            class = ReadClass { facts: earlier.facts.map(|facts| facts.seen_in(had)), ..earlier };
        }
        let (facts, compiled) = match (class.facts, &class.compiled) {
            (Some(facts), Ok(compiled)) => (facts, compiled),
            (_, Err(why)) => return Ok(ClassState::Invalid(why.clone())),
            (None, Ok(_)) => return Ok(ClassState::Absent),
        };
        let faults = compiled.faults(&settings.guarded);
        if !faults.is_empty() {
            return Ok(ClassState::Invalid(sentences(&faults)));
        }
        if !is_protected(&object) {
            return Ok(ClassState::Unprotected);
        }
        let kinds = kinds.learn(gvks(compiled)).await?;
        let annotations = if compiled.reads_annotations() {
            let live = Api::<Namespace>::all(self.client.clone()).get_metadata(target.name).await?;
            live.metadata.annotations.unwrap_or_default()
        } else {
            BTreeMap::new()
        };
        let variables = Variables::live(target.name, target.uid, target.labels, &annotations, name);
        let last = had.map(|had| Variables::recorded(target.name, target.uid, &had.values, name));
        let owner = Owner { class: name, namespace: target.name, uid: target.uid };
        let mut rendered = compiled.render(&variables, last.as_ref(), &kinds, &settings.guarded);
        rendered.copy(&self.sources.read(rendered.sources()).await);
        let namespace_metadata = compiled.namespace_metadata().clone();
        let rendering = Rendering { namespace_metadata, ..rendering(rendered, &settings.policy, &owner) };
        Ok(ClassState::Accepted(facts, Arc::new(rendering)))
    }

    /// The objects that are still protected against drift although the requested class cannot be applied (class.md C02,
    /// C50): those of the bound class, with the variable values of its last successful rendering. There are none if the
    /// class does not exist, is being deleted, or cannot be read.
    ///
    /// # Errors
    /// As [`Self::state`].
    pub async fn protection(
        &self,
        binding: &NamespaceClassBinding,
        target: Target<'_>,
        kinds: &ServedKinds,
        settings: &Settings,
    ) -> Result<Vec<Desired>, kube::Error> {
        let name = &binding.spec.class_name;
        let (Some(object), Some(status)) = (self.get(name), &binding.status) else { return Ok(Vec::new()) };
        if object.metadata.deletion_timestamp.is_some() {
            return Ok(Vec::new());
        }
        let mut class = self.composed(&object, &settings.guarded);
        if let Some(revision) = status.revision.filter(|revision| *revision != class.revision) {
            class = self.revision(&object, revision, settings).await?.unwrap_or(class);
        }
        let Ok(compiled) = class.compiled else { return Ok(Vec::new()) };
        let kinds = kinds.learn(gvks(&compiled)).await?;
        let variables = Variables::recorded(target.name, target.uid, &status.values, name);
        let owner = Owner { class: name, namespace: target.name, uid: target.uid };
        let mut rendered = compiled.render(&variables, None, &kinds, &settings.guarded);
        rendered.copy(&self.sources.read(rendered.sources()).await);
        Ok(protection(rendered, &owner))
    }

    /// The kinds of a class's items. Empty if the class cannot be read.
    pub fn gvks(&self, object: &DynamicObject) -> Vec<Gvk> {
        self.read(object).compiled.as_ref().map(|compiled| gvks(compiled).collect()).unwrap_or_default()
    }

    /// The condition `Accepted` of a class.
    ///
    /// # Errors
    /// As [`Self::state`].
    pub async fn verdict(
        &self,
        object: &DynamicObject,
        kinds: &ServedKinds,
        settings: &Settings,
    ) -> Result<Assessment, kube::Error> {
        let class = self.composed(object, &settings.guarded);
        let refused = match &class.compiled {
            Err(why) => Some(why.clone()),
            Ok(compiled) => {
                let kinds = kinds.learn(gvks(compiled)).await?;
                let mut findings = compiled.validate(&settings.policy, &kinds, &settings.guarded);
                findings.retain(Finding::is_error);
                (!findings.is_empty()).then(|| sentences(&findings))
            }
        };
        let (status, reason, message) = match refused {
            Some(why) => (false, Remark::Invalid, why),
            None => (true, Remark::Valid, "every item can be applied".to_owned()),
        };
        Ok(Assessment { status: Some(status), reason: reason.to_string(), message })
    }

    /// The classes with an item that copies this object.
    pub fn that_copy(&self, source: &Source) -> Vec<String> {
        let copies =
            |class: &CompiledClass<'_>| class.items().iter().any(|item| item.source().as_ref() == Some(source));
        let classes = self.watched.state().into_iter();
        classes
            .filter(|class| self.read(class).compiled.is_ok_and(|class| copies(&class)))
            .map(|class| class.name_any())
            .collect()
    }

    /// The namespaces that get an edit of a class first.
    pub fn canary(&self, object: &DynamicObject) -> Option<Selector> {
        self.read(object).compiled.ok()?.canary().cloned()
    }

    /// The `namespaceSelector` of a class.
    pub fn selector(&self, object: &DynamicObject) -> Option<Selector> {
        self.read(object).compiled.ok()?.selector().cloned()
    }

    /// The names of a class and of all classes that it includes, whether they exist or not.
    pub fn included_in(&self, name: &str) -> BTreeSet<String> {
        let (mut names, mut next) = (BTreeSet::new(), vec![name.to_owned()]);
        while let Some(name) = next.pop() {
            let includes = self.get(&name).and_then(|class| class.data.pointer("/spec/includes")?.as_array().cloned());
            if names.insert(name) {
                next.extend(includes.iter().flatten().filter_map(Value::as_str).map(str::to_owned));
            }
        }
        names
    }

    /// A class with the items of the classes that it includes.
    pub fn composed(&self, object: &DynamicObject, guarded: &GuardedKeys) -> ReadClass {
        let find = |name: &str| {
            let object = self.get(name).filter(|object| object.metadata.deletion_timestamp.is_none());
            let object = object.ok_or("does not exist")?;
            self.read(&object).compiled.map_err(|why| format!("is invalid: {why}"))
        };
        let class = self.read(object);
        let parts = self.included_in(&object.name_any()).into_iter().filter_map(|name| Some((self.get(&name)?, name)));
        let parts: Vec<_> = parts.map(|(part, name)| (name, self.read(&part).revision)).collect();
        let revision = Revision::of_classes(parts.iter().map(|(name, revision)| (name.as_str(), *revision)));
        let facts = class.facts.map(|facts| ClassFacts { revision: Some(revision), ..facts });
        ReadClass { revision, facts, compiled: class.compiled.map(|own| class::compose(&own, guarded, &find)), ..class }
    }

    /// An earlier revision of a class, if it still exists.
    async fn revision(
        &self,
        object: &DynamicObject,
        revision: Revision,
        settings: &Settings,
    ) -> Result<Option<ReadClass>, kube::Error> {
        let name = object.name_any();
        let Some(parts) = self.revisions.get(&settings.config.operator_namespace, &name, revision).await? else {
            return Ok(None);
        };
        let find = |name: &str| {
            let part = parts.get(name).ok_or("does not exist")?;
            part.compiled.clone().map_err(|why| format!("is invalid: {why}"))
        };
        Ok(parts.get(&name).cloned().map(|class| {
            let facts = class.facts.map(|facts| ClassFacts { revision: Some(revision), ..facts });
            let compiled = class.compiled.map(|own| class::compose(&own, &settings.guarded, &find));
            ReadClass { facts, compiled, revision, ..class }
        }))
    }

    /// The specs of a class and of the classes that it includes, without what is not part of a revision.
    pub fn specs(&self, name: &str) -> BTreeMap<String, Value> {
        let parts = self.included_in(name).into_iter();
        parts.filter_map(|name| Some((name.clone(), spec_of_revision(self.get(&name)?.data.get("spec")?)))).collect()
    }

    fn read(&self, object: &DynamicObject) -> ReadClass {
        let (name, uid) = (object.name_any(), object.uid().unwrap_or_default());
        let generation = object.metadata.generation.unwrap_or_default();
        let mut read = lock(&self.read);
        if let Some(known) = read.get(&name).filter(|known| known.uid == uid && known.generation == generation) {
            return known.class.clone();
        }
        let class = read_class(&name, generation, object.data.get("spec"));
        read.insert(name, Read { uid, generation, class: class.clone() });
        class
    }

    /// Drops the parsed form of a deleted class.
    pub fn forget(&self, name: &str) {
        lock(&self.read).remove(name);
    }
}

/// Whether the CRD of classes is being deleted or does not exist. The API server then deletes all classes, but nobody
/// decided to delete each of them, so they count as absent (class.md C03). This sends a request, because the watch of
/// CRDs may be behind the watch of classes.
///
/// # Errors
/// The request failed, so this is unknown.
pub async fn definition_is_going(client: &Client) -> Result<bool, kube::Error> {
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
pub fn slim(class: &mut DynamicObject) {
    let metadata = &mut class.metadata;
    // Valid values, `true` and timestamps, are shorter than that.
    metadata.annotations.get_or_insert_default().retain(|key, value| {
        [names::SUSPEND_ANNOTATION, names::ALLOW_REMOVALS_ANNOTATION].contains(&key.as_str()) && value.len() <= 64
    });
    (metadata.labels, metadata.owner_references) = (None, None);
}

/// Whether a class has our finalizer.
pub fn is_protected(object: &DynamicObject) -> bool {
    object.finalizers().iter().any(|f| f == names::FINALIZER)
}

/// The revision that a namespace should have, or `None` if it gets the class as it is.
fn wanted(class: &ReadClass, object: &DynamicObject, target: Target<'_>, has: Option<Revision>) -> Option<Revision> {
    class.rollout.as_ref()?;
    let canary = class.compiled.as_ref().ok().and_then(|class| class.canary());
    let is_canary = canary.is_some_and(|canary| canary.matches(target.labels));
    RolloutState::of(&ClassStatus::of(object)?).wanted(&object.name_any(), target.name, is_canary, has)
}

/// The facts of an unreadable class that is being deleted. Only `onDelete` is needed then.
fn unreadable_facts(object: &DynamicObject) -> ClassFacts {
    let orphan = object.data.pointer("/spec/onDelete").and_then(Value::as_str) == Some("Orphan");
    ClassFacts { on_delete: if orphan { OnDelete::Orphan } else { OnDelete::Delete }, ..ClassFacts::default() }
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

//! Classes from a list or from files, as they will be once the controller has judged them.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use kube::{ResourceExt, core::DynamicObject};
use nsclass_shared::{
    class::{
        finding::Finding,
        parse::{CompiledItem, copy::Source, guarded::GuardedKeys},
    },
    config::Settings,
    kinds::Kinds,
    names::FINALIZER,
};
use serde_json::json;

use super::{Catalog, ParsedClass, composed};

/// All classes at one point in time.
#[derive(Default)]
pub struct ClassSnapshot {
    classes: BTreeMap<String, Class>,
    /// The classes that copy each object.
    copying: BTreeMap<Source, Vec<String>>,
}

struct Class {
    object: Arc<DynamicObject>,
    own: ParsedClass,
    composed: ParsedClass,
    errors: Vec<Finding>,
}

impl ClassSnapshot {
    /// Compiles and validates the classes. `missing` ends the sentence about an included class that is not among them.
    pub fn new(
        classes: impl IntoIterator<Item = DynamicObject>,
        settings: &Settings,
        kinds: &dyn Kinds,
        missing: &'static str,
    ) -> Self {
        Self::default().changed_to(classes, settings, kinds, missing)
    }

    /// Like [`Self::new`], but compiles only the versions of classes that this snapshot lacks.
    #[must_use]
    pub fn changed_to(
        &self,
        classes: impl IntoIterator<Item = DynamicObject>,
        settings: &Settings,
        kinds: &dyn Kinds,
        missing: &'static str,
    ) -> Self {
        let mut next = Self::default();
        for mut object in classes {
            // The controller adds it as soon as a namespace requests the class.
            object.finalizers_mut().push(FINALIZER.to_owned());
            let known = self.find(&object).filter(|known| is_same_version(&known.object, &object));
            let own = known.map_or_else(|| parse(&object), |known| known.own.clone());
            let name = object.name_any();
            next.classes.insert(name, Class { object: object.into(), composed: own.clone(), own, errors: Vec::new() });
        }

        let all: Vec<_> =
            next.classes.values().map(|class| composed(&next, &class.object, &settings.guarded, missing)).collect();
        for ((name, class), composed) in next.classes.iter_mut().zip(all) {
            class.errors = composed.errors(settings, kinds);
            class.composed = composed;

            let items = class.own.compiled.iter().flat_map(|compiled| compiled.items());
            for source in items.filter_map(CompiledItem::source).collect::<BTreeSet<_>>() {
                next.copying.entry(source).or_default().push(name.clone());
            }
        }
        next
    }

    /// For each object that is copied, the classes that copy it.
    pub fn copying(&self) -> impl Iterator<Item = &[String]> {
        self.copying.values().map(Vec::as_slice)
    }

    /// Skips to the end of the rollout of each accepted class that has another revision than `before`.
    pub fn roll_out_since(&mut self, before: &Self) {
        for (name, class) in self.classes.iter_mut().filter(|(_, class)| class.errors.is_empty()) {
            let revision = class.composed.revision;
            if before.classes.get(name).is_none_or(|before| before.composed.revision != revision) {
                Arc::make_mut(&mut class.object).data["status"] = json!({ "revision": revision });
            }
        }
    }

    /// What is wrong with a class.
    pub fn errors(&self, class: &str) -> &[Finding] {
        self.classes.get(class).map_or(&[], |class| &class.errors)
    }

    fn find(&self, class: &DynamicObject) -> Option<&Class> {
        self.classes.get(class.metadata.name.as_deref()?)
    }
}

fn is_same_version(one: &DynamicObject, other: &DynamicObject) -> bool {
    one.metadata.generation == other.metadata.generation && one.data["spec"] == other.data["spec"]
}

fn parse(class: &DynamicObject) -> ParsedClass {
    ParsedClass::of(&class.name_any(), class.metadata.generation.unwrap_or_default(), &class.data["spec"])
}

impl Catalog for ClassSnapshot {
    fn get(&self, name: &str) -> Option<Arc<DynamicObject>> {
        self.classes.get(name).map(|class| class.object.clone())
    }

    fn all(&self) -> Vec<Arc<DynamicObject>> {
        self.classes.values().map(|class| class.object.clone()).collect()
    }

    fn parsed(&self, class: &DynamicObject) -> ParsedClass {
        self.find(class).map_or_else(|| parse(class), |class| class.own.clone())
    }

    fn composed(&self, class: &DynamicObject, guarded: &GuardedKeys) -> ParsedClass {
        self.find(class)
            .map_or_else(|| composed(self, class, guarded, "does not exist"), |found| found.composed.clone())
    }

    fn that_copy(&self, source: &Source) -> Vec<String> {
        self.copying.get(source).cloned().unwrap_or_default()
    }

    fn is_starting(&self, _: &DynamicObject) -> bool {
        false
    }

    fn is_accepted(&self, class: &DynamicObject) -> bool {
        self.find(class).is_some_and(|class| class.errors.is_empty())
    }
}

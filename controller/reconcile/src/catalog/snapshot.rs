//! Classes from a list or from files, as they will be once the controller has judged them.

use std::{collections::BTreeMap, sync::Arc};

use kube::{ResourceExt, core::DynamicObject};
use nsclass_shared::{
    class::{finding::Finding, guarded::GuardedKeys},
    config::Settings,
    kinds::Kinds,
    names::FINALIZER,
};
use serde_json::json;

use super::{Catalog, ParsedClass, composed};

/// All classes at one point in time.
pub struct ClassSnapshot(BTreeMap<String, Class>);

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
        let parse = |mut object: DynamicObject| {
            // The controller adds it as soon as a namespace requests the class.
            object.finalizers_mut().push(FINALIZER.to_owned());
            let own = parse(&object);
            (object.name_any(), Class { object: object.into(), composed: own.clone(), own, errors: Vec::new() })
        };
        let mut snapshot = Self(classes.into_iter().map(parse).collect());
        let all: Vec<_> =
            snapshot.0.values().map(|class| composed(&snapshot, &class.object, &settings.guarded, missing)).collect();
        for (class, composed) in snapshot.0.values_mut().zip(all) {
            class.errors = composed.errors(settings, kinds);
            class.composed = composed;
        }
        snapshot
    }

    /// Skips to the end of the rollout of each accepted class that has another revision than `before`.
    pub fn roll_out_since(&mut self, before: &Self) {
        for (name, class) in self.0.iter_mut().filter(|(_, class)| class.errors.is_empty()) {
            let revision = class.composed.revision;
            if before.0.get(name).is_none_or(|before| before.composed.revision != revision) {
                Arc::make_mut(&mut class.object).data["status"] = json!({ "revision": revision });
            }
        }
    }

    /// What is wrong with a class.
    pub fn errors(&self, class: &str) -> &[Finding] {
        self.0.get(class).map_or(&[], |class| &class.errors)
    }

    fn find(&self, class: &DynamicObject) -> Option<&Class> {
        self.0.get(class.metadata.name.as_deref()?)
    }
}

fn parse(class: &DynamicObject) -> ParsedClass {
    ParsedClass::of(&class.name_any(), class.metadata.generation.unwrap_or_default(), &class.data["spec"])
}

impl Catalog for ClassSnapshot {
    fn get(&self, name: &str) -> Option<Arc<DynamicObject>> {
        self.0.get(name).map(|class| class.object.clone())
    }

    fn all(&self) -> Vec<Arc<DynamicObject>> {
        self.0.values().map(|class| class.object.clone()).collect()
    }

    fn parsed(&self, class: &DynamicObject) -> ParsedClass {
        self.find(class).map_or_else(|| parse(class), |class| class.own.clone())
    }

    fn composed(&self, class: &DynamicObject, guarded: &GuardedKeys) -> ParsedClass {
        self.find(class)
            .map_or_else(|| composed(self, class, guarded, "does not exist"), |found| found.composed.clone())
    }

    fn is_starting(&self, _: &DynamicObject) -> bool {
        false
    }

    fn is_accepted(&self, class: &DynamicObject) -> bool {
        self.find(class).is_some_and(|class| class.errors.is_empty())
    }
}

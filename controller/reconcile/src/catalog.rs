//! The classes that a process knows, from a watch or from a list, and which class label a namespace gets.

mod facts;
mod label;
mod parsed;
mod snapshot;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

pub use facts::ClassFacts;
use kube::{ResourceExt, core::DynamicObject};
pub(crate) use label::{Successor, successor};
pub use label::{class_after_deletion, class_label, class_of, is_deselected, next_class, selecting};
use nsclass_shared::{
    api::{ClassStatus, Revision, conditions, get_condition},
    class::parse::{OwnRollout, copy::Source, guarded::GuardedKeys, rollout_source},
    names::FINALIZER,
    suspension::is_suspended,
};
pub use parsed::{ParsedClass, Parts, parse_revision, spec_of_revision};
use serde_json::Value;
pub use snapshot::ClassSnapshot;

/// All classes, in memory.
pub trait Catalog: Sync {
    /// A class as it is stored.
    fn get(&self, name: &str) -> Option<Arc<DynamicObject>>;

    /// All classes.
    fn all(&self) -> Vec<Arc<DynamicObject>>;

    /// A class without those that it includes. This is called often, so the result should be cached.
    fn parsed(&self, class: &DynamicObject) -> ParsedClass;

    /// A class with those that it includes.
    fn composed(&self, class: &DynamicObject, guarded: &GuardedKeys) -> ParsedClass {
        composed(self, class, guarded, "does not exist")
    }

    /// Whether the last version of a class is accepted.
    fn is_accepted(&self, class: &DynamicObject) -> bool {
        ClassStatus::of(class).is_some_and(|status| {
            let accepted = get_condition(&status.conditions, conditions::ACCEPTED);
            status.observed_generation == class.metadata.generation
                && accepted.is_some_and(|condition| condition.status == "True")
        })
    }

    /// Whether namespaces without a revision must wait, because the class [is starting](is_starting).
    fn is_starting(&self, class: &DynamicObject) -> bool {
        is_starting(class)
    }

    /// The names of a class and of all classes that it includes, whether they exist or not.
    fn included_in(&self, name: &str) -> BTreeSet<String> {
        let mut names = BTreeSet::new();
        let mut next = vec![name.to_owned()];
        while let Some(name) = next.pop() {
            let includes = self.get(&name).and_then(|class| class.data.pointer("/spec/includes")?.as_array().cloned());
            if names.insert(name) {
                next.extend(includes.iter().flatten().filter_map(Value::as_str).map(str::to_owned));
            }
        }
        names
    }

    /// The class whose `rollout` applies to `name`: itself, or one that it includes (class.md C70).
    fn rollout_source(&self, name: &str) -> Option<String> {
        rollout_source(name, |name| Some(own_rollout(&*self.get(name)?)))
    }

    /// The first suspended class among `name` and the classes that it includes.
    fn suspended_part(&self, name: &str) -> Option<String> {
        self.included_in(name)
            .into_iter()
            .find(|part| self.get(part).is_some_and(|part| is_suspended(part.annotations())))
    }

    /// The specs of `name` and of the classes that it includes, without what is not part of a revision.
    fn specs(&self, name: &str) -> BTreeMap<String, Value> {
        let parts = self.included_in(name).into_iter();
        parts.filter_map(|name| Some((name.clone(), spec_of_revision(self.get(&name)?.data.get("spec")?)))).collect()
    }

    /// The classes with an item that copies this object.
    fn that_copy(&self, source: &Source) -> Vec<String> {
        let copies = |class: &Arc<DynamicObject>| {
            self.parsed(class)
                .compiled
                .is_ok_and(|class| class.items().iter().any(|item| item.source().as_ref() == Some(source)))
        };
        self.all().into_iter().filter(copies).map(|class| class.name_any()).collect()
    }
}

/// `missing` ends the sentence about an included class that is not there.
fn composed(
    catalog: &(impl Catalog + ?Sized),
    class: &DynamicObject,
    guarded: &GuardedKeys,
    missing: &'static str,
) -> ParsedClass {
    let names = catalog.included_in(&class.name_any());
    let parts = names.iter().filter_map(|name| Some((name.as_str(), catalog.parsed(&*catalog.get(name)?).revision)));
    let find = |name: &str| {
        let part = catalog.get(name).filter(|part| part.metadata.deletion_timestamp.is_none());
        part.map(|part| catalog.parsed(&part)).ok_or(missing)
    };
    catalog.parsed(class).with_includes(Revision::of_classes(parts), guarded, &find)
}

/// What a stored class says itself about its rollout.
pub fn own_rollout(class: &DynamicObject) -> OwnRollout {
    let spec = &class.data["spec"];
    let includes = spec["includes"].as_array().into_iter().flatten().filter_map(Value::as_str);
    OwnRollout { is_set: spec["rollout"].is_object(), includes: includes.map(str::to_owned).collect() }
}

/// Whether this version of a class has a rollout of its own, or that of an included class.
pub fn has_rollout(catalog: &dyn Catalog, class: &DynamicObject) -> bool {
    let own = own_rollout(class);
    own.is_set || own.includes.iter().any(|included| catalog.rollout_source(included).is_some())
}

/// Whether the controller has yet to find out how far the rollout of a new or restored class has come.
pub fn is_starting(class: &DynamicObject) -> bool {
    let status = ClassStatus::of(class).unwrap_or_default();
    status.revision.is_none()
        && get_condition(&status.conditions, conditions::ACCEPTED).is_none_or(|accepted| accepted.status != "False")
}

/// Whether a class has our finalizer.
pub fn has_finalizer(class: &DynamicObject) -> bool {
    class.finalizers().iter().any(|finalizer| finalizer == FINALIZER)
}

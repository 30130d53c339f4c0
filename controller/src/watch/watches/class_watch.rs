//! Handles events of classes: enqueues the class, and its namespaces if the change affects them.

use std::collections::{HashMap, HashSet};

use kube::{ResourceExt, api::DynamicObject, runtime::watcher::Event};
use nsclass_reconcile::{
    catalog::{has_finalizer, has_rollout, is_starting},
    rollout::RolloutState,
};
use nsclass_shared::{
    api::{ClassStatus, RolloutProgress},
    names,
    suspension::is_suspended,
};

use super::{enqueue_bound, enqueue_labelled, enqueue_namespaces};
use crate::{namespace::selection, state::context::Context};

/// The parts of a class that affect its namespaces. Of the status, only the state of the rollout does.
#[derive(Clone, Debug, PartialEq)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
struct ClassFingerprint {
    uid: String,
    generation: i64,
    deleting: bool,
    has_finalizer: bool,
    /// Whether new namespaces wait for the state of its rollout.
    starting: bool,
    suspended: bool,
    /// Until when objects may be deleted without waiting.
    removals_allowed: Option<String>,
    /// Which namespaces get which revision, if the class has a rollout.
    rollout: Option<RolloutState>,
}

/// The last known version of each class.
#[derive(Debug, Default)]
pub struct ClassWatch {
    versions: HashMap<String, ClassFingerprint>,
    /// The classes that the current list has returned so far.
    relist: HashSet<String>,
}

impl ClassWatch {
    /// Handles an event.
    pub(crate) fn on_class(&mut self, context: &Context, event: Event<DynamicObject>) {
        match event {
            Event::Apply(class) => {
                context.class_queue.add(&class.name_any());
                selection::follow(context, &class.name_any(), Some(&class));
                let affects_namespaces = self.record(context, &class);
                if affects_namespaces {
                    enqueue_users(context, &class.name_any());
                }
            }
            Event::InitApply(class) => {
                self.record(context, &class);
                selection::follow(context, &class.name_any(), Some(&class));
                self.relist.insert(class.name_any());
            }
            Event::Delete(class) => self.deleted(context, &class.name_any()),
            Event::Init => self.relist.clear(),
            Event::InitDone => self.on_listed(context),
        }
    }

    /// Handles the end of a list. Classes that were deleted while the watch was down have no event.
    fn on_listed(&mut self, context: &Context) {
        let vanished: Vec<String> = self.versions.keys().filter(|name| !self.relist.contains(*name)).cloned().collect();
        for name in vanished {
            self.deleted(context, &name);
        }

        // The store was outdated until now, so enqueue everything. One scan for all classes is cheaper than one
        // for each.
        for class in &self.relist {
            // After a restore of etcd, a generation can have another spec than before.
            context.classes.forget(class);
            context.class_queue.add(class);
        }
        enqueue_labelled(context);
        enqueue_bound(context);
    }

    /// Records the version of a class. Returns whether the change affects its namespaces.
    fn record(&mut self, context: &Context, class: &DynamicObject) -> bool {
        let name = class.name_any();
        let has_rollout = has_rollout(&context.classes, class);
        let version = ClassFingerprint {
            uid: class.metadata.uid.clone().unwrap_or_default(),
            generation: class.metadata.generation.unwrap_or_default(),
            deleting: class.metadata.deletion_timestamp.is_some(),
            has_finalizer: has_finalizer(class),
            starting: has_rollout && is_starting(class),
            suspended: is_suspended(class.annotations()),
            rollout: if has_rollout { rollout_state(class) } else { None },
            removals_allowed: class.annotations().get(names::ALLOW_REMOVALS_ANNOTATION).cloned(),
        };

        let version_before = self.versions.insert(name, version.clone());
        version_before != Some(version)
    }

    fn deleted(&mut self, context: &Context, name: &str) {
        self.versions.remove(name);
        context.class_queue.add(name);
        selection::follow(context, name, None);
        enqueue_users(context, name);
    }
}

/// The state of the rollout without `ready_since`.
fn rollout_state(class: &DynamicObject) -> Option<RolloutState> {
    let status = ClassStatus::of(class)?;
    let progress = status.rollout.clone().map(|progress| RolloutProgress { ready_since: None, ..progress });
    Some(RolloutState { progress, ..RolloutState::of(&status) })
}

/// Enqueues the namespaces of a class, and all classes that include it with their namespaces.
pub(crate) fn enqueue_users(context: &Context, name: &str) {
    enqueue_namespaces(context, name);
    for class in context.classes.watched().state() {
        let other = class.name_any();
        if other != name && context.classes.included_in(&other).contains(name) {
            context.class_queue.add(&other);
            enqueue_namespaces(context, &other);
        }
    }
}

//! Handles events of bindings: enqueues the namespace after a change by another client, and the affected classes.

use std::collections::{BTreeSet, HashMap, HashSet};

use kube::{ResourceExt, runtime::watcher::Event};

use crate::state::{bindings::Guarded, context::Context};

/// The classes of each binding: the one that the namespace has, and the one that it requests. They are kept because an
/// event does not name the class that a binding had before.
#[derive(Debug, Default)]
pub struct BindingWatch {
    /// The classes by namespace. No set is empty.
    classes: HashMap<String, BTreeSet<String>>,
    /// The namespaces whose bindings the current list has returned so far.
    relist: HashSet<String>,
}

impl BindingWatch {
    /// Handles an event.
    pub(crate) fn on_binding(&mut self, context: &Context, event: Event<Guarded>) {
        match event {
            Event::Apply(binding) => {
                let namespace = binding.name_any();
                let is_changed = context.bindings.observe(binding);
                if is_changed {
                    context.namespace_queue.add(&namespace);
                }
                self.record(context, &namespace);
            }
            Event::InitApply(binding) => {
                let namespace = binding.name_any();
                let is_changed = context.bindings.observe_listed(binding);
                let class = self.record(context, &namespace);
                if is_changed {
                    context.namespace_queue.add_to(&class, &namespace);
                }
                self.relist.insert(namespace);
            }
            Event::Delete(binding) => {
                context.bindings.observe_deleted(&binding);
                self.deleted(context, &binding.name_any());
            }
            Event::Init => {
                self.relist.clear();
                context.bindings.list_begins();
            }
            // Bindings that were deleted while the watch was down have no event.
            Event::InitDone => {
                let listed = std::mem::take(&mut self.relist);
                let vanished = context.bindings.relisted(&listed);
                for namespace in vanished {
                    self.deleted(context, &namespace);
                }
            }
        }
    }

    /// Records the newest version of a binding. Returns its class.
    fn record(&mut self, context: &Context, namespace: &str) -> String {
        context.homes.on_change(namespace, None);
        crate::namespace::home::on_change(context, namespace);

        let instance = &context.settings().config.instance;
        let classes = context.bindings.read(namespace, |binding| {
            let status = binding.status.as_ref();
            let own_status = if binding.spec.instance == *instance { status } else { None };
            context.drift.set_inventory(namespace, own_status.map_or(&[][..], |status| &status.inventory));
            (binding.spec.class_name.clone(), status.map(|status| status.requested_class.clone()).unwrap_or_default())
        });

        // An unreadable binding keeps the classes that it had before.
        let Some((class, requested)) = classes else { return String::new() };
        for class in self.record_classes(namespace, &[&class, &requested]) {
            context.class_queue.add(&class);
        }
        class
    }

    fn deleted(&mut self, context: &Context, namespace: &str) {
        context.drift.set_inventory(namespace, &[]);
        context.namespace_queue.add(namespace);
        for class in self.record_classes(namespace, &[]) {
            context.class_queue.add(&class);
        }
    }

    /// Records the classes of a binding; empty names are ignored. Returns the classes whose status may change.
    fn record_classes(&mut self, namespace: &str, classes: &[&str]) -> BTreeSet<String> {
        let new_classes: BTreeSet<String> =
            classes.iter().filter(|class| !class.is_empty()).map(|class| (*class).to_owned()).collect();
        let old_classes = if new_classes.is_empty() {
            self.classes.remove(namespace)
        } else {
            self.classes.insert(namespace.to_owned(), new_classes.clone())
        };
        old_classes.into_iter().flatten().chain(new_classes).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changed_class_affects_the_old_and_the_new_one_and_a_deletion_the_last_one() {
        let mut watch = BindingWatch::default();
        let set = |classes: &[&str]| classes.iter().map(|&class| class.to_owned()).collect::<BTreeSet<_>>();
        assert_eq!(watch.record_classes("pay", &["", ""]), set(&[]));
        assert_eq!(watch.record_classes("pay", &["", "a"]), set(&["a"]));
        assert_eq!(watch.record_classes("pay", &["a", "a"]), set(&["a"]));
        assert_eq!(watch.record_classes("pay", &["a", "b"]), set(&["a", "b"]));
        assert_eq!(watch.record_classes("pay", &["b", "b"]), set(&["a", "b"]));
        assert_eq!(watch.record_classes("pay", &[]), set(&["b"]));
        assert_eq!(watch.record_classes("pay", &[]), set(&[]));
    }
}

//! What the dashboard knows of the cluster: a few fields of each class and each binding, from two watches.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kube::ResourceExt;
use kube::api::DynamicObject;
use kube::runtime::watcher::{Error, Event, Result};
use nsclass_shared::api::conditions;
use nsclass_shared::api::{ClassStatus, Rollout, get_condition};
use nsclass_shared::class_pass::status::NamespaceSummary;
use nsclass_shared::reason::Reason;
use nsclass_shared::runtime::sentence;
use serde_json::Value;

use crate::preview::reader::binding;

/// All classes and bindings.
#[derive(Default)]
pub(super) struct Cluster {
    pub(super) classes: Kept<Class>,
    pub(super) namespaces: Kept<Namespace>,
    /// The number of changes so far.
    changes: u64,
}

/// The objects of a watch.
pub(super) struct Kept<T> {
    pub(super) by_name: BTreeMap<String, T>,
    /// While a list is read again: the objects that it did not contain so far.
    unlisted: BTreeSet<String>,
    /// Whether the first list was complete.
    pub(super) is_complete: bool,
    /// Why the watch cannot be started now.
    pub(super) error: Option<String>,
}

/// A class.
pub(super) struct Class {
    pub(super) status: ClassStatus,
    /// The kind and the name of each of its own items.
    pub(super) items: Vec<[String; 2]>,
    pub(super) includes: Vec<String>,
    pub(super) values: Vec<String>,
    pub(super) inputs: Vec<String>,
    pub(super) rollout: Option<Rollout>,
}

/// A namespace with a binding.
pub(super) struct Namespace {
    pub(super) summary: NamespaceSummary,
    pub(super) state: State,
    /// The class that it requests, or else the one that it leaves.
    pub(super) class: String,
    /// The message of its condition `Ready`.
    pub(super) message: String,
    pub(super) removal: Option<Timestamp>,
    /// The number of the change that it is from.
    change: u64,
}

/// The state of a namespace, the most urgent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum State {
    Failing,
    Waiting,
    Leaving,
    Ready,
}

impl State {
    pub(super) const ALL: [Self; 4] = [Self::Failing, Self::Waiting, Self::Leaving, Self::Ready];

    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Failing => "failing",
            Self::Waiting => "waiting",
            Self::Leaving => "leaving",
            Self::Ready => "ready",
        }
    }
}

fn kind_and_name(item: &Value) -> [String; 2] {
    let [kind, name] = [&item["kind"], &item["metadata"]["name"]].map(|text| text.as_str().unwrap_or_default());
    let place = item["metadata"]["namespace"].as_str().map(|namespace| format!(" in namespace {namespace}"));
    [kind.to_owned() + &place.unwrap_or_default(), name.to_owned()]
}

impl Cluster {
    pub(super) fn on_class(&mut self, event: Result<Event<DynamicObject>>) {
        self.changes += 1;
        self.classes.on(event, |class| Class {
            status: ClassStatus::of(&class).unwrap_or_default(),
            items: class.data["spec"]["resources"].as_array().into_iter().flatten().map(kind_and_name).collect(),
            rollout: serde_json::from_value(class.data["spec"]["rollout"].clone()).ok(),
            // Only their keys, because a value can fill a Secret.
            values: class.data["spec"]["values"].as_object().into_iter().flat_map(|all| all.keys().cloned()).collect(),
            inputs: class.data["spec"]["inputs"].as_object().into_iter().flat_map(|all| all.keys().cloned()).collect(),
            includes: serde_json::from_value(class.data["spec"]["includes"].clone()).unwrap_or_default(),
        });
    }

    pub(super) fn on_binding(&mut self, event: Result<Event<DynamicObject>>) {
        self.changes += 1;
        self.namespaces.on(event, |object| Namespace::of(object, self.changes));
    }

    /// A number that changes with every change, or only with those of one namespace.
    pub(super) fn version(&self, namespace: Option<&str>) -> u64 {
        let change = |name| self.namespaces.by_name.get(name).map_or(0, |namespace| namespace.change);
        namespace.map_or(self.changes, change)
    }

    pub(super) fn is_complete(&self) -> bool {
        self.classes.is_complete && self.namespaces.is_complete
    }

    /// Whether all classes and bindings were read, or cannot be read.
    pub(super) fn is_known(&self) -> bool {
        let has_error = self.classes.error.is_some() || self.namespaces.error.is_some();
        self.is_complete() || has_error
    }

    /// The namespaces of a class.
    pub(super) fn of_class(&self, class: &str) -> impl Iterator<Item = &Namespace> {
        self.namespaces.by_name.values().filter(move |namespace| namespace.class == class)
    }

    /// Whether the rollout of its class has not reached a namespace yet.
    pub(super) fn is_behind(&self, namespace: &Namespace) -> bool {
        let class = self.classes.by_name.get(&namespace.class);
        class.is_some_and(|class| class.status.is_ahead_of(namespace.summary.revision))
    }
}

impl<T> Default for Kept<T> {
    fn default() -> Self {
        Self { by_name: BTreeMap::new(), unlisted: BTreeSet::new(), is_complete: false, error: None }
    }
}

impl<T> Kept<T> {
    fn on(&mut self, event: Result<Event<DynamicObject>>, read: impl FnOnce(DynamicObject) -> T) {
        match event {
            Ok(Event::Init) => {
                self.unlisted = self.by_name.keys().cloned().collect();
                // The list can still fail.
                return;
            }
            Ok(Event::InitApply(object) | Event::Apply(object)) => {
                let name = object.name_any();
                self.unlisted.remove(&name);
                self.by_name.insert(name, read(object));
            }
            Ok(Event::Delete(object)) => drop(self.by_name.remove(&object.name_any())),
            Ok(Event::InitDone) => {
                for name in std::mem::take(&mut self.unlisted) {
                    self.by_name.remove(&name);
                }
                self.is_complete = true;
            }
            Err(Error::InitialListFailed(error) | Error::WatchStartFailed(error)) => {
                self.error = Some(sentence(&error));
                return;
            }
            // The watch starts again, which is normal after a while.
            Err(_) => return,
        }
        self.error = None;
    }
}

impl Namespace {
    fn of(object: DynamicObject, change: u64) -> Self {
        let (name, class) =
            (object.name_any(), object.data["spec"]["className"].as_str().unwrap_or_default().to_owned());
        let binding = match binding(object) {
            Ok(binding) => binding,
            Err(error) => {
                let reason = Reason::InventoryCorrupted.to_string();
                let summary = NamespaceSummary { namespace: name, reason, ..NamespaceSummary::default() };
                let message = format!("its NamespaceClassBinding cannot be read: {error}");
                return Self { summary, state: State::Failing, class, message, removal: None, change };
            }
        };
        let (summary, removal) = (NamespaceSummary::of(&binding), binding.leaves_at());
        let status = binding.status.unwrap_or_default();
        let is_leaving = status.requested_class.is_empty() && !binding.spec.class_name.is_empty();
        let state = match summary.ready {
            _ if is_leaving => State::Leaving,
            Some(true) => State::Ready,
            Some(false) => State::Failing,
            None => State::Waiting,
        };
        Self {
            message: get_condition(&status.conditions, conditions::READY)
                .map(|ready| ready.message.clone())
                .unwrap_or_default(),
            class: if is_leaving { binding.spec.class_name } else { status.requested_class },
            removal,
            summary,
            state,
            change,
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use serde_json::json;

    use super::*;

    /// A namespace as its binding has it. `ready` is the status of its condition.
    pub(in super::super) fn namespace(name: &str, class: &str, ready: &str, reason: &str) -> DynamicObject {
        let time = "2026-12-01T00:00:00Z";
        let condition = json!({ "type": conditions::READY, "status": ready, "reason": reason, "message": "", "lastTransitionTime": time });
        let object = json!({
            "metadata": { "name": name }, "spec": { "namespaceName": name, "className": class },
            "status": { "requestedClass": if reason == "OptingOut" { "" } else { class }, "conditions": [condition] },
        });
        serde_json::from_value(object).unwrap()
    }

    #[test]
    fn c102_a_new_list_removes_what_is_gone_and_keeps_the_rest_meanwhile() {
        let mut cluster = Cluster::default();
        let [a, b] = ["a", "b"].map(|name| namespace(name, "std", "True", "BindingRecorded"));
        for event in [Event::Init, Event::InitApply(a), Event::InitApply(b.clone()), Event::InitDone] {
            cluster.on_binding(Ok(event));
        }
        let (all, of_b) = (cluster.version(None), cluster.version(Some("b")));
        cluster.on_binding(Ok(Event::Init));
        assert_eq!(cluster.namespaces.by_name.len(), 2);
        for event in [Event::InitApply(b), Event::InitDone] {
            cluster.on_binding(Ok(event));
        }
        assert_eq!(cluster.namespaces.by_name.keys().collect::<Vec<_>>(), ["b"]);
        assert!(cluster.version(None) != all && cluster.version(Some("b")) != of_b && cluster.version(Some("a")) == 0);
    }

    #[test]
    fn c101_a_binding_that_cannot_be_read_fails_alone() {
        let mut damaged = namespace("a", "std", "True", "BindingRecorded");
        damaged.data["status"]["inventory"] = json!("none");
        let mut cluster = Cluster::default();
        cluster.on_binding(Ok(Event::Apply(damaged)));
        cluster.on_binding(Ok(Event::Apply(namespace("b", "std", "False", "OptingOut"))));
        let states = cluster.namespaces.by_name.values().map(|namespace| namespace.state).collect::<Vec<_>>();
        assert_eq!(states, [State::Failing, State::Leaving]);
    }
}

//! What the dashboard knows of the cluster: the operator, and a few fields of each class, binding and namespace.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kube::{
    ResourceExt,
    api::DynamicObject,
    runtime::watcher::{Error, Event, Result},
};
use nsclass_reconcile::{claims::home_of, class::status::NamespaceSummary};
use nsclass_runtime::sentence;
use nsclass_shared::{
    api::{ClassStatus, Exception, OnDelete, Rollout, conditions, get_condition},
    class::parse::{OwnRollout, rollout_source, team::team_of},
    config::Settings,
    names::{CLAIMS_PREFIX, CLASS_LABEL, HOME_USAGE_ANNOTATION, WHEN_ANNOTATION},
    reason::Reason,
    scope::{Selector, Verdict},
    suspension::is_suspended,
};
use serde_json::Value;

use super::operator::Processes;
pub(super) use crate::readiness::State;
use crate::{preview::reader::binding, readiness::lacks_class};

/// Stands for the reason of a namespace that has a class label and no binding.
pub(super) const NO_BINDING: &str = "NoBinding";

/// All that is known.
#[derive(Default)]
pub(super) struct Cluster {
    pub(super) classes: WatchedObjects<Class>,
    pub(super) bindings: WatchedObjects<Namespace>,
    pub(super) labelled: WatchedObjects<Labelled>,
    pub(super) processes: Processes,
    settings: Option<Settings>,
}

/// The objects of a watch.
pub(super) struct WatchedObjects<T> {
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
    pub(super) is_suspended: bool,
    pub(super) is_deleted: bool,
    /// The kind, the name and the condition of each of its own items. Several items can have one name.
    pub(super) items: Vec<[String; 3]>,
    pub(super) includes: Vec<String>,
    pub(super) values: Vec<String>,
    pub(super) inputs: Vec<String>,
    /// Its own. See [`Cluster::rollout_of`].
    pub(super) rollout: Option<Rollout>,
}

/// The labels of a namespace.
pub(super) struct Labelled {
    pub(super) labels: BTreeMap<String, String>,
    is_deleted: bool,
    pub(super) is_suspended: bool,
    /// In a home: its counts and its budget, and how much of them is used.
    pub(super) usage: Option<String>,
    /// How it is shown while it has a class label and no binding.
    unbound: Namespace,
}

/// A namespace as the pages show it.
pub(super) struct Namespace {
    pub(super) summary: NamespaceSummary,
    pub(super) state: State,
    /// The class that it requests, or else the one that it leaves.
    pub(super) class: String,
    /// The message of its condition `Ready`.
    pub(super) message: String,
    /// The message of its condition `MistypedKeys`.
    pub(super) slips: Option<String>,
    pub(super) removal: Option<Timestamp>,
    /// Whether that class has given it objects.
    pub(super) has_objects_of_class: bool,
    /// Whether objects are deleted at the time of its `removal`, and not only released.
    pub(super) loses_objects: bool,
    pub(super) exceptions: Vec<Exception>,
}

/// Whether a namespace has the latest edit of its class.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Edit {
    Arrived,
    Pending,
}

impl Edit {
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Arrived => "with-the-edit",
            Self::Pending => "without-the-edit",
        }
    }
}

fn describe(item: &Value) -> [String; 3] {
    let [kind, name, condition] =
        [&item["kind"], &item["metadata"]["name"], &item["metadata"]["annotations"][WHEN_ANNOTATION]]
            .map(|text| text.as_str().unwrap_or_default());
    let place = item["metadata"]["namespace"].as_str().map(|namespace| format!(" in namespace {namespace}"));
    [kind.to_owned() + &place.unwrap_or_default(), name.to_owned(), condition.to_owned()]
}

impl Cluster {
    pub(super) fn on_class(&mut self, event: Result<Event<DynamicObject>>) {
        self.classes.on(event, |class| Class {
            status: ClassStatus::of(&class).unwrap_or_default(),
            is_suspended: is_suspended(class.annotations()),
            is_deleted: class.metadata.deletion_timestamp.is_some(),
            items: class.data["spec"]["resources"].as_array().into_iter().flatten().map(describe).collect(),
            rollout: serde_json::from_value(class.data["spec"]["rollout"].clone()).ok(),
            // Only their keys, because a value can fill a Secret.
            values: class.data["spec"]["values"].as_object().into_iter().flat_map(|all| all.keys().cloned()).collect(),
            inputs: class.data["spec"]["inputs"].as_object().into_iter().flat_map(|all| all.keys().cloned()).collect(),
            includes: serde_json::from_value(class.data["spec"]["includes"].clone()).unwrap_or_default(),
        });
    }

    /// The name and the `rollout` of the class whose rollout applies to this one.
    pub(super) fn rollout_of(&self, class: &str) -> Option<(&str, &Rollout)> {
        let source = rollout_source(class, |name| {
            let class = self.classes.by_name.get(name)?;
            Some(OwnRollout { is_set: class.rollout.is_some(), includes: class.includes.clone() })
        })?;
        let (name, source) = self.classes.by_name.get_key_value(&source)?;
        Some((name, source.rollout.as_ref()?))
    }

    pub(super) fn on_binding(&mut self, event: Result<Event<DynamicObject>>) {
        self.bindings.on(event, Namespace::of);
    }

    pub(super) fn on_namespace(&mut self, event: Result<Event<DynamicObject>>) {
        self.labelled.on(event, |object| Labelled {
            unbound: Namespace::unbound(&object.name_any(), object.labels(), self.settings.as_ref()),
            is_deleted: object.metadata.deletion_timestamp.is_some(),
            is_suspended: is_suspended(object.annotations()),
            usage: object.annotations().get(HOME_USAGE_ANNOTATION).cloned(),
            labels: object.metadata.labels.unwrap_or_default(),
        });
    }

    pub(super) fn on_operator(&mut self, processes: Processes, settings: Option<Settings>) {
        self.processes = processes;
        self.settings = settings.or(self.settings.take());

        for (name, labelled) in &mut self.labelled.by_name {
            labelled.unbound = Namespace::unbound(name, &labelled.labels, self.settings.as_ref());
        }
    }

    /// Those with a binding, and then those with only a class label.
    pub(super) fn namespaces(&self) -> impl Iterator<Item = &Namespace> {
        self.bindings.by_name.values().chain(self.labelled.by_name.keys().filter_map(|name| self.unbound(name)))
    }

    pub(super) fn namespace(&self, name: &str) -> Option<&Namespace> {
        self.bindings.by_name.get(name).or_else(|| self.unbound(name))
    }

    pub(super) fn has_label(&self, namespace: &str, key: &str) -> bool {
        self.labelled.by_name.get(namespace).is_some_and(|labelled| labelled.labels.contains_key(key))
    }

    pub(super) fn team_of(&self, namespace: &str) -> Option<&str> {
        team_of(&self.labelled.by_name.get(namespace)?.labels)
    }

    fn unbound(&self, name: &str) -> Option<&Namespace> {
        if !self.bindings.is_complete || self.bindings.by_name.contains_key(name) {
            return None;
        }
        let Labelled { is_deleted, unbound, .. } = self.labelled.by_name.get(name)?;
        (!is_deleted && !unbound.class.is_empty()).then_some(unbound)
    }

    /// How many namespaces in scope have no class. `None` until the namespaces and the settings are read.
    pub(super) fn count_without_class(&self) -> Option<usize> {
        let settings = self.settings.as_ref()?;
        let staying = self.labelled.by_name.iter().filter(|(_, labelled)| !labelled.is_deleted);
        let count = staying.filter(|(name, labelled)| lacks_class(settings, name, &labelled.labels)).count();
        self.labelled.is_complete.then_some(count)
    }

    pub(super) fn is_complete(&self) -> bool {
        self.classes.is_complete && self.bindings.is_complete
    }

    /// Whether everything was read, or cannot be read.
    pub(super) fn is_known(&self) -> bool {
        let has_error = self.classes.error.is_some() || self.bindings.error.is_some();
        let has_labels = self.labelled.is_complete || self.labelled.error.is_some();
        (self.is_complete() || has_error) && has_labels && self.processes != Processes::default()
    }

    /// The namespaces of a class.
    pub(super) fn of_class(&self, class: &str) -> impl Iterator<Item = &Namespace> {
        self.namespaces().filter(move |namespace| namespace.class == class)
    }

    /// The namespaces that have neither a class nor a binding.
    pub(super) fn without_class(&self) -> impl Iterator<Item = &String> {
        self.labelled.by_name.keys().filter(|name| self.namespace(name).is_none())
    }

    /// The classes that include this class, directly or through further classes.
    pub(super) fn including<'c>(&'c self, name: &'c str) -> BTreeSet<&'c str> {
        let mut including = BTreeSet::new();
        let mut to_visit = vec![name];
        while let Some(included) = to_visit.pop() {
            for (other, class) in &self.classes.by_name {
                let is_including = other != name && class.includes.iter().any(|part| part == included);
                if !is_including {
                    continue;
                }
                let is_new = including.insert(other.as_str());
                if is_new {
                    to_visit.push(other.as_str());
                }
            }
        }
        including
    }

    /// The suspended ones among this class and those that it includes.
    pub(super) fn suspended_parts(&self, class: &str) -> impl Iterator<Item = &str> {
        let suspended =
            self.classes.by_name.iter().filter(|(_, part)| part.is_suspended).map(|(name, _)| name.as_str());
        suspended.filter(move |part| *part == class || self.including(part).contains(class))
    }

    /// The namespaces of a class that get an edit first.
    pub(super) fn canaries(&self, class: &str) -> Vec<&Namespace> {
        let canary = self.rollout_of(class).and_then(|(_, rollout)| rollout.canary.as_ref());
        let Some(selector) = canary.and_then(|canary| Selector::with_patterns(canary).ok()) else { return Vec::new() };
        let labels = |namespace: &Namespace| self.labelled.by_name.get(&namespace.summary.namespace);
        self.of_class(class)
            .filter(|namespace| labels(namespace).is_some_and(|it| selector.matches(&it.labels)))
            .collect()
    }

    /// The namespaces that may claim others.
    pub(super) fn homes(&self) -> impl Iterator<Item = (&String, &Labelled)> {
        let may_claim = |labelled: &Labelled| labelled.labels.keys().any(|key| key.starts_with(CLAIMS_PREFIX));
        self.labelled.by_name.iter().filter(move |(name, labelled)| may_claim(labelled) && home_of(name).is_none())
    }

    /// How many namespaces have one of the classes that include this class.
    pub(super) fn count_through_includes(&self, name: &str) -> usize {
        let including = self.including(name);
        if including.is_empty() {
            return 0;
        }
        self.namespaces().filter(|namespace| including.contains(namespace.class.as_str())).count()
    }

    /// Whether it is behind, or an exception or an override has kept the edit from an object.
    pub(super) fn lacks_edit(&self, namespace: &Namespace) -> bool {
        let latest = self.classes.by_name.get(&namespace.class).and_then(|class| class.status.revision);
        self.is_behind(namespace) || namespace.summary.left_out.iter().any(|(edit, _)| Some(*edit) == latest)
    }

    /// Whether the rollout of its class has not reached a namespace yet.
    pub(super) fn is_behind(&self, namespace: &Namespace) -> bool {
        let class = self.classes.by_name.get(&namespace.class);
        class.is_some_and(|class| class.status.is_ahead_of(namespace.summary.revision))
    }
}

impl<T> Default for WatchedObjects<T> {
    fn default() -> Self {
        Self { by_name: BTreeMap::new(), unlisted: BTreeSet::new(), is_complete: false, error: None }
    }
}

impl<T> WatchedObjects<T> {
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
    fn unbound(name: &str, labels: &BTreeMap<String, String>, settings: Option<&Settings>) -> Self {
        let is_out = |settings: &Settings| {
            settings.is_reserved(name) || settings.scope.judge(name, labels) == Verdict::OutOfScope
        };
        let (state, reason) = if settings.is_some_and(is_out) {
            (State::OutOfScope, Reason::OutOfScope.as_str())
        } else {
            (State::Waiting, NO_BINDING)
        };
        Self {
            summary: NamespaceSummary {
                namespace: name.to_owned(),
                reason: reason.to_owned(),
                ..NamespaceSummary::default()
            },
            state,
            class: labels.get(CLASS_LABEL).cloned().unwrap_or_default(),
            message: String::new(),
            slips: None,
            removal: None,
            has_objects_of_class: false,
            loses_objects: false,
            exceptions: Vec::new(),
        }
    }

    /// Its state on the page of its class. As in `kubectl get nsc`, it fails if `Ready` is false, also if it is
    /// suspended.
    pub(super) fn state_in_class(&self) -> State {
        match (self.summary.ready, self.state) {
            (Some(false), State::Waiting) => State::Failing,
            (None, State::Failing) => State::Waiting,
            (_, state) => state,
        }
    }

    /// Whether its objects wait for their deletion, and can still be saved.
    pub(super) fn will_be_emptied(&self) -> bool {
        self.loses_objects && self.summary.says(&[Reason::OptingOut])
    }

    /// Whether the overview names it: it fails, is suspended, has not got its class, or will lose its objects.
    pub(super) fn needs_attention(&self) -> bool {
        self.state == State::Failing
            || self.will_be_emptied()
            || self.summary.reason == NO_BINDING
            || self.summary.says(&[Reason::Suspended, Reason::LicenceRequired])
    }

    fn of(object: DynamicObject) -> Self {
        let name = object.name_any();
        let class = object.data["spec"]["className"].as_str().unwrap_or_default().to_owned();
        let binding = match binding(object) {
            Ok(binding) => binding,
            Err(error) => {
                let reason = Reason::InventoryCorrupted.to_string();
                let summary = NamespaceSummary { namespace: name, reason, ..NamespaceSummary::default() };
                let message = format!("its NamespaceClassBinding cannot be read: {error}");
                return Self {
                    summary,
                    state: State::Failing,
                    class,
                    message,
                    slips: None,
                    removal: None,
                    has_objects_of_class: true,
                    loses_objects: false,
                    exceptions: Vec::new(),
                };
            }
        };

        let summary = NamespaceSummary::of(&binding);
        let state = State::of(&binding);
        let removal = binding.leaves_at();
        let status = binding.status.unwrap_or_default();
        let is_leaving = status.requested_class.is_empty() && !binding.spec.class_name.is_empty();

        Self {
            message: get_condition(&status.conditions, conditions::READY)
                .map(|ready| ready.message.clone())
                .unwrap_or_default(),
            slips: get_condition(&status.conditions, conditions::MISTYPED_KEYS).map(|slips| slips.message.clone()),
            loses_objects: removal.is_some()
                && !status.inventory.is_empty()
                && (status.on_delete == OnDelete::Delete || status.selected),
            has_objects_of_class: !status.inventory.is_empty() && status.requested_class == binding.spec.class_name,
            class: if is_leaving { binding.spec.class_name } else { status.requested_class },
            removal,
            summary,
            state,
            exceptions: status.exceptions,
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
        cluster.on_binding(Ok(Event::Init));
        assert_eq!(cluster.bindings.by_name.len(), 2);
        for event in [Event::InitApply(b), Event::InitDone] {
            cluster.on_binding(Ok(event));
        }
        assert_eq!(cluster.bindings.by_name.keys().collect::<Vec<_>>(), ["b"]);
    }

    #[test]
    fn c105_a_namespace_fails_only_for_the_reasons_of_the_alert() {
        let states =
            [("Unknown", "OutOfScope"), ("Unknown", "KindUnreachable"), ("False", "Suspended"), ("False", "Newer")]
                .map(|(ready, reason)| Namespace::of(namespace("a", "std", ready, reason)).state);
        assert_eq!(states, [State::OutOfScope, State::Failing, State::Waiting, State::Failing]);
    }

    #[test]
    fn c101_a_binding_that_cannot_be_read_fails_alone() {
        let mut damaged = namespace("a", "std", "True", "BindingRecorded");
        damaged.data["status"]["inventory"] = json!("none");
        let mut cluster = Cluster::default();
        cluster.on_binding(Ok(Event::Apply(damaged)));
        cluster.on_binding(Ok(Event::Apply(namespace("b", "std", "False", "OptingOut"))));
        let states = cluster.bindings.by_name.values().map(|namespace| namespace.state).collect::<Vec<_>>();
        assert_eq!(states, [State::Failing, State::Leaving]);
    }

    #[test]
    fn c101_an_included_class_reaches_each_namespace_once() {
        let mut cluster = Cluster::default();
        for (name, includes) in
            [("base", vec![]), ("team", vec!["base"]), ("gpu", vec!["team"]), ("both", vec!["base", "team"])]
        {
            let class = json!({ "metadata": { "name": name }, "spec": { "includes": includes } });
            cluster.on_class(Ok(Event::Apply(serde_json::from_value(class).unwrap())));
            cluster.on_binding(Ok(Event::Apply(namespace(name, name, "True", "BindingRecorded"))));
        }
        assert_eq!(["base", "team", "gpu"].map(|name| cluster.count_through_includes(name)), [3, 2, 0]);
    }
}

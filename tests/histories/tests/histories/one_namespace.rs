//! One namespace and two classes that are rendered already, so that a test can stop a pass at every step.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};
use nsclass_histories::{
    at_once,
    server::{Object, Server},
};
use nsclass_reconcile::{
    catalog::ClassFacts,
    live::{marks, object::Held},
    namespace::{
        ClassState, Cluster, Confirmation, Coverage, Intent, NamespaceFacts, NamespaceState, Observed, Progress,
        Rendering, Requeue, Situation, Suspect, Waiting, intent, reconcile,
    },
    object::{Desired, Refusal},
    request::{Outcome, Step},
};
use nsclass_shared::{
    api::{BindingStatus, Drift, Host, NamespaceClassBinding, OnDelete, OptOutDelay},
    class::parse::ItemSettings,
    config::NamespaceFinalizer,
    identity::{ObjectIdentity, rank::Rank},
    reason::Reason,
    scope::Verdict,
};
use proptest::prelude::*;
use serde_json::json;

const NAMESPACE: &str = "payments";
const CLASSES: [&str; 2] = ["alpha", "beta"];

/// The objects of the classes: three kinds in the namespace (one guardrail, one grant), two cluster-scoped kinds.
const POOL: [(&str, &str, bool, &str); 6] = [
    ("networking.k8s.io", "NetworkPolicy", true, "deny"),
    ("", "ConfigMap", true, "one"),
    ("", "ConfigMap", true, "two"),
    ("rbac.authorization.k8s.io", "RoleBinding", true, "team"),
    ("rbac.authorization.k8s.io", "ClusterRole", false, "payments-reader"),
    ("example.io", "Zone", false, "payments"),
];

/// The guardrail among the items.
pub(crate) const RESTRICTION: usize = 0;

/// All grants among the items.
pub(crate) const GRANTS: [usize; 2] = [3, GRANT];

/// The cluster-scoped grant among the items.
pub(crate) const GRANT: usize = 4;

/// An action of a user or another controller.
#[derive(Clone, Debug)]
pub(crate) enum Event {
    Label(Option<usize>),
    /// Class, items, revision of their content.
    Edit(usize, BTreeSet<usize>, u8),
    SetOnDelete(usize, OnDelete),
    DeleteClass(usize),
    ForeignObject(usize),
    RemoveForeign,
    AddFinalizer(usize),
    ReleaseFinalizers,
    /// Another client deletes or changes one of our objects.
    Drift(usize, Drifts),
    /// These items can no longer be rendered for the namespace; all others can.
    Failing(BTreeSet<usize>),
    DeleteNamespace,
    MakeNamespace,
    Later,
    /// The namespace enters the scope, or leaves it.
    Scope(bool),
    /// Many other namespaces wait from now on, or no longer.
    Busy(bool),
    /// Another replica becomes the leader. It knows only what the API server has.
    NewLeader,
}

/// A change of one of our objects by another client.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Drifts {
    Delete,
    /// One of our fields is changed. The client may hide it in the managedFields.
    Change {
        hidden: bool,
    },
    /// Another field is added. The client may hide it too.
    Add {
        hidden: bool,
    },
}

pub(crate) fn drift() -> impl Strategy<Value = Event> {
    let drifts = prop_oneof![
        Just(Drifts::Delete),
        any::<bool>().prop_map(|hidden| Drifts::Change { hidden }),
        any::<bool>().prop_map(|hidden| Drifts::Add { hidden })
    ];
    (0..POOL.len(), drifts).prop_map(|(item, drifts)| Event::Drift(item, drifts))
}

pub(crate) fn event() -> impl Strategy<Value = Event> {
    let class = 0..CLASSES.len();
    let item = 0..POOL.len();
    prop_oneof![
        4 => proptest::option::weighted(0.8, class.clone()).prop_map(Event::Label),
        5 => (class.clone(), proptest::collection::btree_set(item.clone(), 1..5), 0_u8..3).prop_map(|(c, i, r)| Event::Edit(c, i, r)),
        1 => (class.clone(), prop_oneof![Just(OnDelete::Delete), Just(OnDelete::Orphan)]).prop_map(|(c, o)| Event::SetOnDelete(c, o)),
        1 => class.prop_map(Event::DeleteClass),
        1 => item.clone().prop_map(Event::ForeignObject),
        1 => Just(Event::RemoveForeign),
        1 => item.prop_map(Event::AddFinalizer),
        2 => Just(Event::ReleaseFinalizers),
        1 => Just(Event::DeleteNamespace),
        2 => Just(Event::MakeNamespace),
        2 => Just(Event::Later),
        2 => proptest::bool::weighted(0.6).prop_map(Event::Scope),
        2 => any::<bool>().prop_map(Event::Busy),
        1 => Just(Event::NewLeader),
    ]
}

#[derive(Clone, Debug, Default)]
struct Class {
    items: BTreeSet<usize>,
    revision: u8,
    generation: i64,
    on_delete: OnDelete,
    deleting: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct World {
    now: Timestamp,
    in_scope: bool,
    label: Option<usize>,
    classes: BTreeMap<usize, Class>,
    server: Server,
    failing: BTreeSet<usize>,
    /// All removals have to wait.
    pub(crate) removals_wait: bool,
}

/// A cluster whose answers a test chooses.
struct Scripted<'w, F> {
    world: &'w mut World,
    sent: usize,
    answer: F,
}

impl<F: FnMut(&mut World, usize, &Step) -> Option<Outcome>> Cluster for Scripted<'_, F> {
    async fn send(&mut self, step: &Step) -> Outcome {
        self.sent += 1;
        match (self.answer)(self.world, self.sent, step) {
            Some(outcome) => outcome,
            None => std::future::pending().await,
        }
    }

    async fn confirm(&mut self, _: Option<&NamespaceClassBinding>) -> Confirmation {
        // There are no caches here.
        Confirmation::Confirmed
    }
}

impl Default for World {
    fn default() -> Self {
        let (mut server, classes, failing) = (Server::new(NAMESPACE), BTreeMap::new(), BTreeSet::new());
        server.create_namespace(&json!({}));
        Self { now: Timestamp::UNIX_EPOCH, in_scope: true, label: None, classes, server, failing, removals_wait: false }
    }
}

fn content(object: &Object) -> &str {
    if object.is_marked() { object.json["content"].as_str().unwrap() } else { "foreign" }
}

fn identity(item: usize) -> ObjectIdentity {
    let (group, kind, namespaced, name) = POOL[item];
    ObjectIdentity {
        group: group.into(),
        kind: kind.into(),
        namespace: namespaced.then(|| NAMESPACE.into()),
        name: name.into(),
    }
}

/// Whether a step only reads.
fn changes_nothing(step: &Step) -> bool {
    matches!(step, Step::Read(_) | Step::Inspect { .. } | Step::AskPace { .. })
}

/// Replaces the hash of a rendering. Like the real one, it has no dash.
fn hash(content: &str, namespace_uid: &str) -> String {
    format!("{content}/{namespace_uid}").replace('-', "_")
}

impl World {
    pub(crate) fn apply(&mut self, event: &Event) {
        match event {
            Event::Label(class) => self.label = *class,
            Event::Edit(class, items, revision) => {
                let entry = self.classes.entry(*class).or_default();
                if !entry.deleting {
                    entry.generation += 1;
                    entry.items.clone_from(items);
                    entry.revision = *revision;
                }
            }
            Event::SetOnDelete(class, on_delete) => {
                if let Some(class) = self.classes.get_mut(class) {
                    class.on_delete = *on_delete;
                }
            }
            Event::DeleteClass(class) => {
                if let Some(class) = self.classes.get_mut(class) {
                    class.deleting = true;
                }
            }
            Event::ForeignObject(item) => drop(self.server.create(identity(*item), json!({}))),
            Event::RemoveForeign => {
                self.server.objects.retain(|identity, object| object.is_marked() || Host::of(identity).is_some());
                self.server.collect();
            }
            Event::AddFinalizer(item) => {
                self.server.patch(&identity(*item), &json!({ "metadata": { "finalizers": ["example.io/hold"] } }));
            }
            Event::ReleaseFinalizers => {
                for item in 0..POOL.len() {
                    self.server.patch(&identity(item), &json!({ "metadata": { "finalizers": null } }));
                }
            }
            Event::Drift(item, drifts) => self.drift(&identity(*item), *drifts),
            Event::Failing(items) => self.failing.clone_from(items),
            Event::DeleteNamespace => self.server.delete(&Host::Namespace.identity(NAMESPACE)),
            Event::MakeNamespace => self.server.create_namespace(&json!({})),
            Event::Scope(in_scope) => self.in_scope = *in_scope,
            Event::Busy(is_busy) => self.server.is_busy = *is_busy,
            Event::NewLeader => self.server.deferred = None,
            Event::Later => self.now = self.now.checked_add(SignedDuration::from_mins(2)).unwrap(),
        }
        self.release_classes();
    }

    fn drift(&mut self, identity: &ObjectIdentity, drifts: Drifts) {
        let Some(object) = self.server.objects.get_mut(identity).filter(|object| object.is_marked()) else { return };
        match drifts {
            Drifts::Delete => self.server.delete(identity),
            Drifts::Change { hidden } => {
                object.json["content"] = json!("tampered");
                object.fields = Some(if hidden { "ours" } else { "less" });
            }
            Drifts::Add { hidden } => {
                let held = Held { manager: "tenant".into(), fields: json!({ "f:spec": { "f:x": {} } }).into() };
                object.extended = Some(if hidden { vec![] } else { vec![held] });
            }
        }
    }

    /// A deleted class is removed when the binding has recorded the deletion of its objects.
    fn release_classes(&mut self) {
        let holds = |name: &str| {
            let is_bound = self.server.binding.as_ref().is_some_and(|binding| binding.spec.class_name == name);
            let recorded = |s: &BindingStatus| s.objects_go.as_ref().is_some_and(|gone| gone.class_deleted);
            let waits = self.server.status().is_some_and(|status| !status.inventory.is_empty() && !recorded(status));
            self.in_scope && self.server.is_active() && is_bound && waits
        };
        self.classes.retain(|i, c| !c.deleting || holds(CLASSES[*i]));
    }

    fn namespace(&self) -> Option<NamespaceFacts> {
        self.server.namespace().as_ref().map(NamespaceFacts::of)
    }

    fn namespace_uid(&self) -> &str {
        self.server.host(Host::Namespace).map_or("", Object::uid)
    }

    /// The objects of the items.
    fn items(&self) -> impl Iterator<Item = (&ObjectIdentity, &Object)> {
        self.server.objects.iter().filter(|(identity, _)| Host::of(identity).is_none())
    }

    fn class_state(&self, index: usize, uid: &str) -> ClassState {
        let Some(class) = self.classes.get(&index) else { return ClassState::Absent };
        let facts = ClassFacts {
            generation: class.generation,
            on_delete: class.on_delete,
            opt_out_delay: OptOutDelay::default(),
            ..ClassFacts::default()
        };
        if class.deleting {
            return ClassState::Deleting(facts);
        }
        if class.items.is_empty() {
            return ClassState::Absent;
        }
        let mut rendering = Rendering::default();
        for &item in &class.items {
            let desired = Self::desired(CLASSES[index], class.revision, item, uid);
            if self.failing.contains(&item) {
                rendering.waiting.push(Waiting {
                    kind: desired.identity.group_kind(),
                    name: Some(desired.identity.name.clone()),
                    reason: Reason::RenderFailed,
                    message: "a label is missing".into(),
                    withdrawn: false,
                    last: Some(desired),
                });
            } else {
                rendering.desired.push(desired);
            }
        }
        ClassState::Accepted(facts, rendering.into())
    }

    fn desired(class: &str, revision: u8, item: usize, uid: &str) -> Desired {
        let identity = identity(item);
        // Half of the items are the same in every class and revision.
        let content = if item.is_multiple_of(2) { "same".to_owned() } else { format!("{class}-{revision}") };
        let mut manifest = json!({ "kind": identity.kind, "metadata": {}, "content": content });
        marks::mark(&mut manifest, &identity, &marks::Owner { class: "any", namespace: NAMESPACE, uid }, Drift::Repair);
        Desired {
            version: "v1".into(),
            manifest: manifest.into(),
            hash: hash(&content, uid),
            exact: Rank::of(&identity.group, &identity.kind).is_exact(),
            identity,
            settings: ItemSettings::default(),
        }
    }

    pub(crate) fn observe(&self) -> Observed {
        let uid = self.namespace_uid();
        let requested =
            self.label.filter(|_| !uid.is_empty()).map(|i| (CLASSES[i].to_owned(), self.class_state(i, uid)));
        let bound = self.server.known_binding().and_then(|b| CLASSES.iter().position(|c| *c == b.spec.class_name));
        Observed {
            now: self.now,
            name: NAMESPACE.into(),
            instance: "default".into(),
            namespace: self.namespace().map_or(NamespaceState::Gone, NamespaceState::Present),
            reserved: false,
            scope: if self.in_scope { Verdict::InScope } else { Verdict::OutOfScope },
            suspended: None,
            unlicensed: None,
            search: None,
            unrecorded: Vec::new(),
            namespace_finalizer: NamespaceFinalizer::WhenOwed,
            mark_protected: true,
            requested,
            bound: bound.filter(|i| self.label != Some(*i)).map(|i| self.class_state(i, uid)),
            binding: self.server.known_binding().cloned(),
            suspects: BTreeMap::new(),
            contested: BTreeMap::new(),
            coverage: Coverage::default(),
            unpaced: false,
            last_applied: Vec::new(),
        }
    }

    pub(crate) fn execute(&mut self, step: &Step) -> Outcome {
        let recorded = self.server.status().map_or("", |status| &status.observed_namespace_uid);
        let keeps = !self.in_scope && self.server.is_active() && ["", self.namespace_uid()].contains(&recorded);
        assert!(!keeps || matches!(step, Step::WriteBinding(_)), "a write for a namespace out of scope: {step:?}");
        let outcome = match step {
            Step::AskPace { .. } if self.removals_wait => Outcome::Wait(self.now + SignedDuration::from_mins(1)),
            Step::AskPace { .. } => Outcome::Done,
            step => self.server.answer(step),
        };
        self.release_classes();
        outcome
    }

    /// Runs one pass. `answer` gets the number of each step and the step. If it gives no outcome, the process dies there.
    pub(crate) fn pass(
        &mut self,
        observed: Observed,
        answer: impl FnMut(&mut Self, usize, &Step) -> Option<Outcome>,
    ) -> Option<Progress> {
        at_once(reconcile(&mut Scripted { world: self, sent: 0, answer }, &Situation::of_observed(observed)))
    }

    /// Runs one pass for at most `after` steps. With `lose_answer`, the response to the last one is lost, and the pass goes on.
    pub(crate) fn run_cut(&mut self, after: usize, lose_answer: bool) {
        self.pass(self.observe(), |world, number, step| {
            let outcome = (number <= after || lose_answer).then(|| world.execute(step))?;
            let lost = Outcome::Refused(Refusal { reason: Reason::ApplyFailed, message: "connection reset".into() });
            Some(if lose_answer && number == after { lost } else { outcome })
        });
    }

    /// Runs passes until one has nothing to do, like the queue.
    pub(crate) fn settle(&mut self) {
        for _ in 0..20 {
            if self.steps_of_one_pass_here().iter().all(changes_nothing) {
                return;
            }
        }
        panic!("still steps after 20 passes: {self:#?}");
    }

    /// The steps of the next pass, in a copy of the world.
    pub(crate) fn steps_of_one_pass(&self) -> Vec<Step> {
        let mut copy = self.clone();
        let steps = copy.steps_of_one_pass_here();
        // Reads do not count: passes check entries without a UID and blocked objects again.
        steps.into_iter().filter(|step| !changes_nothing(step)).collect()
    }

    pub(crate) fn steps_of_one_pass_here(&mut self) -> Vec<Step> {
        self.run(self.observe())
    }

    fn run(&mut self, observed: Observed) -> Vec<Step> {
        let (mut steps, mut applied) = (vec![], BTreeSet::new());
        let leaves = matches!(intent(&observed), Intent::LeaveNow(..));
        let pass = self.pass(observed, |world, _, step| {
            if let Step::Apply { object, .. } = step {
                applied.insert(object.identity.clone());
            }
            if let Step::Delete { object, .. } = step {
                assert!(!applied.contains(&object.identity), "applied and deleted in one pass: {object:?}");
                assert!(!world.removals_wait || !leaves, "deleted before its turn: {object:?}");
            }
            steps.push(step.clone());
            Some(world.execute(step))
        });
        let spins = pass.unwrap().report().requeue == Requeue::Now && steps.is_empty();
        assert!(!spins, "a pass without steps wants to run again at once");
        steps
    }

    /// The result as a user sees it: the objects, the binding and its conditions.
    pub(crate) fn summary(&self) -> String {
        let objects: Vec<_> =
            self.items().map(|(id, o)| format!("{id}={} deleting={}", content(o), o.is_deleted())).collect();
        let binding = self.server.known_binding().map(|b| {
            let status = b.status.clone().unwrap_or_default();
            let entries: Vec<_> = status.inventory.iter().map(|e| e.identity().to_string()).collect();
            let ready: Vec<_> = status.conditions.iter().map(|c| format!("{}/{}", c.status, c.reason)).collect();
            format!("{} wants {:?}: {entries:?} {ready:?}", b.spec.class_name, status.requested_class)
        });
        let namespace = self.namespace().map(|n| (n.held, n.terminating));
        format!("{namespace:?}\n{objects:#?}\n{binding:#?}")
    }

    /// Whether the namespace is marked as protected.
    pub(crate) fn is_protected(&self) -> bool {
        self.namespace().is_some_and(|namespace| namespace.protected)
    }

    /// The live content of an item, if it exists.
    pub(crate) fn content_of(&self, item: usize) -> Option<String> {
        self.server.objects.get(&identity(item)).map(|object| content(object).to_owned())
    }

    /// The live objects with their UIDs.
    pub(crate) fn objects(&self) -> Vec<(ObjectIdentity, String)> {
        self.items().map(|(identity, object)| (identity.clone(), object.uid().to_owned())).collect()
    }

    /// A periodic pass, which checks every object in the inventory.
    pub(crate) fn verify(&mut self) {
        let mut observed = self.observe();
        let status = self.server.known_binding().and_then(|b| b.status.clone()).unwrap_or_default();
        observed.suspects = status.inventory.iter().map(|entry| (entry.identity(), Suspect::default())).collect();
        self.run(observed);
    }

    /// A pass that checks every object after watch events. If the class is invalid or missing, it uses the last valid one.
    pub(crate) fn heal(&mut self) {
        let mut observed = self.observe();
        let status = self.server.known_binding().and_then(|b| b.status.clone()).unwrap_or_default();
        let seen = Suspect { seen: true, waits: false };
        observed.suspects = status.inventory.iter().map(|entry| (entry.identity(), seen)).collect();
        let bound = self.server.known_binding().and_then(|b| CLASSES.iter().position(|c| *c == b.spec.class_name));
        let uid = self.namespace_uid();
        if let Some(ClassState::Accepted(_, rendering)) = bound.map(|i| self.class_state(i, uid)) {
            observed.last_applied.clone_from(&rendering.desired);
        }
        self.pass(observed, |world, _, step| Some(world.execute(step)));
    }

    /// The remaining changes by others to objects in the inventory.
    pub(crate) fn remaining_drift(&self) -> Vec<String> {
        let recorded =
            self.server.known_binding().into_iter().filter_map(|b| b.status.as_ref()).flat_map(|s| &s.inventory);
        let mut remaining_drift = vec![];
        for entry in recorded {
            let id = entry.identity();
            match self.server.objects.get(&id) {
                None => remaining_drift.push(format!("{id} is missing")),
                Some(o) if content(o) == "tampered" => remaining_drift.push(format!("{id} is changed")),
                Some(o) if o.extended.is_some() && Rank::of(&entry.group, &entry.kind).is_exact() => {
                    remaining_drift.push(format!("{id} has more"));
                }
                Some(_) => {}
            }
        }
        remaining_drift
    }

    /// Checks that the namespace has exactly the objects of its class, except for unmanaged ones.
    pub(crate) fn check_converged(&self) {
        let Some(namespace) = self.namespace().filter(|n| !n.terminating) else { return };
        let Some((_, ClassState::Accepted(_, rendering))) = self.observe().requested else { return };
        for wanted in &rendering.desired {
            let object =
                self.server.objects.get(&wanted.identity).unwrap_or_else(|| panic!("{} is missing", wanted.identity));
            assert!(
                content(object) == "foreign" || hash(content(object), &namespace.uid) == wanted.hash,
                "{}: {}",
                wanted.identity,
                content(object)
            );
        }
    }
}

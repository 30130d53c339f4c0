//! A simulated cluster with one namespace and two classes, as far as the property tests of plans need it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::{SignedDuration, Timestamp};
use nsclass_shared::{
    api::{BindingStatus, NamespaceClassBinding, OnDelete, OptOutDelay},
    class::{ItemSettings, rank::Rank},
    config::NamespaceFinalizer,
    identity::ObjectIdentity,
    names,
    plan::{
        ClassFacts, ClassState, Coverage, Desired, Held, Inspected, Intent, LiveObject, NamespaceFacts, NamespaceState,
        Observed, Outcome, Pass, Precondition, Refusal, Rendering, Requeue, Step, Suspect, Waiting,
    },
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
struct Object {
    live: LiveObject,
    content: String,
    /// Whether another client has added fields.
    extended: bool,
}

#[derive(Clone, Debug)]
struct Namespace {
    uid: String,
    held: bool,
    protected: bool,
    terminating: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct World {
    now: Timestamp,
    in_scope: bool,
    serial: u32,
    label: Option<usize>,
    namespace: Option<Namespace>,
    classes: BTreeMap<usize, Class>,
    objects: BTreeMap<ObjectIdentity, Object>,
    binding: Option<Arc<NamespaceClassBinding>>,
    /// The binding that the leader has not written yet.
    deferred: Option<Arc<NamespaceClassBinding>>,
    is_busy: bool,
    failing: BTreeSet<usize>,
    /// All removals have to wait.
    pub(crate) removals_wait: bool,
}

impl Default for World {
    fn default() -> Self {
        let namespace = Namespace { uid: "namespace-0".into(), held: false, protected: false, terminating: false };
        Self {
            now: Timestamp::UNIX_EPOCH,
            in_scope: true,
            serial: 0,
            label: None,
            namespace: Some(namespace),
            classes: BTreeMap::new(),
            objects: BTreeMap::new(),
            binding: None,
            deferred: None,
            is_busy: false,
            failing: BTreeSet::new(),
            removals_wait: false,
        }
    }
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
        self.serial += 1;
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
            Event::ForeignObject(item) => {
                let live = LiveObject {
                    uid: format!("foreign-{}", self.serial),
                    managers: vec!["kubectl".into()],
                    ..Default::default()
                };
                let there = POOL[*item].2 && self.namespace.as_ref().is_none_or(|n| n.terminating);
                if !there {
                    self.objects.entry(identity(*item)).or_insert(Object {
                        live,
                        content: "foreign".into(),
                        extended: false,
                    });
                }
            }
            Event::RemoveForeign => self.objects.retain(|_, o| o.content != "foreign"),
            Event::AddFinalizer(item) => {
                if let Some(object) = self.objects.get_mut(&identity(*item)) {
                    object.live.finalizers = vec!["example.io/hold".into()];
                }
            }
            Event::ReleaseFinalizers => {
                for object in self.objects.values_mut() {
                    object.live.finalizers.clear();
                }
                self.objects.retain(|_, o| o.live.deleting_since.is_none());
            }
            Event::Drift(item, drifts) => self.drift(&identity(*item), *drifts),
            Event::Failing(items) => self.failing.clone_from(items),
            Event::DeleteNamespace => {
                if let Some(namespace) = &mut self.namespace {
                    namespace.terminating = true;
                }
            }
            Event::MakeNamespace => {
                let uid = format!("namespace-{}", self.serial);
                self.namespace.get_or_insert(Namespace { uid, held: false, protected: false, terminating: false });
            }
            Event::Scope(in_scope) => self.in_scope = *in_scope,
            Event::Busy(is_busy) => self.is_busy = *is_busy,
            Event::NewLeader => self.deferred = None,
            Event::Later => self.now = self.now.checked_add(SignedDuration::from_mins(2)).unwrap(),
        }
        self.run_other_controllers();
    }

    fn drift(&mut self, identity: &ObjectIdentity, drifts: Drifts) {
        let Some(object) = self.objects.get_mut(identity).filter(|o| o.live.uid.starts_with("object")) else { return };
        match drifts {
            Drifts::Delete => {
                self.objects.remove(identity);
            }
            Drifts::Change { hidden } => {
                "tampered".clone_into(&mut object.content);
                object.live.fields = Some(if hidden { "fields" } else { "less" }.into());
            }
            Drifts::Add { hidden } => {
                object.extended = true;
                let held = Held { manager: "tenant".into(), fields: json!({ "f:spec": { "f:x": {} } }).into() };
                object.live.others = if hidden { vec![] } else { vec![held] };
            }
        }
    }

    /// What the namespace controller and the reconcile of classes do.
    fn run_other_controllers(&mut self) {
        if self.namespace.as_ref().is_some_and(|n| n.terminating) {
            self.objects.retain(|id, o| id.namespace.is_none() || !o.live.finalizers.is_empty());
            let empty = self.objects.keys().all(|id| id.namespace.is_none());
            if empty && self.namespace.as_ref().is_some_and(|n| !n.held) {
                self.namespace = None;
            }
        }
        // A deleted class is removed when the binding has recorded the deletion of its objects.
        let holds = |name: &str| {
            let status = self.binding.as_ref().filter(|b| b.spec.class_name == name).and_then(|b| b.status.as_ref());
            let is_there = self.in_scope && self.namespace.as_ref().is_some_and(|n| !n.terminating);
            let recorded = |s: &BindingStatus| s.objects_go.as_ref().is_some_and(|gone| gone.class_deleted);
            is_there && status.is_some_and(|status| !status.inventory.is_empty() && !recorded(status))
        };
        self.classes.retain(|i, c| !c.deleting || holds(CLASSES[*i]));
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
        Desired {
            version: "v1".into(),
            manifest: json!({ "content": content, "uid": uid, "class": class, "hash": hash(&content, uid) }).into(),
            hash: hash(&content, uid),
            exact: Rank::of(&identity.group, &identity.kind).is_exact(),
            identity,
            settings: ItemSettings::default(),
        }
    }

    pub(crate) fn observe(&self) -> Observed {
        let uid = self.namespace.as_ref().map_or("", |n| &n.uid);
        let requested =
            self.label.filter(|_| self.namespace.is_some()).map(|i| (CLASSES[i].to_owned(), self.class_state(i, uid)));
        let bound = self.known_binding().and_then(|b| CLASSES.iter().position(|c| *c == b.spec.class_name));
        Observed {
            now: self.now,
            name: NAMESPACE.into(),
            instance: "default".into(),
            namespace: match &self.namespace {
                Some(n) => NamespaceState::Present(NamespaceFacts {
                    uid: n.uid.clone(),
                    terminating: n.terminating,
                    held: n.held,
                    protected: n.protected,
                    metadata: None,
                }),
                None => NamespaceState::Gone,
            },
            reserved: false,
            scope: if self.in_scope { Verdict::InScope } else { Verdict::OutOfScope },
            suspended: None,
            unlicensed: None,
            search: None,
            namespace_finalizer: NamespaceFinalizer::WhenOwed,
            mark_protected: true,
            requested,
            bound: bound.filter(|i| self.label != Some(*i)).map(|i| self.class_state(i, uid)),
            binding: self.known_binding().cloned(),
            suspects: BTreeMap::new(),
            contested: BTreeMap::new(),
            coverage: Coverage::default(),
            unpaced: false,
            protected: Vec::new(),
            refused: BTreeMap::new(),
        }
    }

    /// A pass for the current state.
    pub(crate) fn pass(&self) -> Pass {
        Pass::begin(self.observe())
    }

    /// Executes a step as the API server would.
    fn execute(&mut self, step: &Step) -> Outcome {
        let keeps = !self.in_scope && self.namespace.as_ref().is_some_and(|n| !n.terminating && self.is_of_binding(n));
        assert!(!keeps || matches!(step, Step::WriteBinding(_)), "a write for a namespace out of scope: {step:?}");
        let outcome = self.answer(step);
        self.check_inventory_is_complete(step);
        self.run_other_controllers();
        outcome
    }

    /// The binding as the leader knows it.
    fn known_binding(&self) -> Option<&Arc<NamespaceClassBinding>> {
        self.deferred.as_ref().or(self.binding.as_ref())
    }

    fn write_binding(&mut self, binding: &NamespaceClassBinding) -> Outcome {
        let stored_version = self.binding.as_ref().and_then(|b| b.metadata.resource_version.clone());
        if binding.metadata.resource_version != stored_version {
            return Outcome::Stale;
        }
        let mut written = binding.clone();
        written.metadata.resource_version = Some(self.serial.to_string());
        let written = Arc::new(written);
        (self.binding, self.deferred) = (Some(written.clone()), None);
        Outcome::BindingWritten(written)
    }

    fn delete_binding(&mut self) -> Outcome {
        (self.binding, self.deferred) = (None, None);
        Outcome::Done
    }

    fn revoke(&mut self, identity: &ObjectIdentity) -> Outcome {
        if let Some(there) = self.objects.get_mut(identity) {
            (there.live.own, there.live.fields) = (json!(null).into(), None);
        }
        Outcome::Done
    }

    fn answer(&mut self, step: &Step) -> Outcome {
        self.serial += 1;
        match step {
            Step::AskPace { .. } if self.removals_wait => {
                Outcome::Wait(self.now.checked_add(SignedDuration::from_mins(1)).unwrap())
            }
            Step::AskPace { .. } => Outcome::Done,
            Step::Revoke { object, .. } => self.revoke(&object.identity),
            Step::RecordSuccess(binding) if self.is_busy => {
                self.deferred = Some(binding.clone());
                Outcome::BindingDeferred(binding.clone())
            }
            Step::WriteBinding(binding) | Step::RecordSuccess(binding) => self.write_binding(binding),
            Step::DeleteBinding(_) => self.delete_binding(),
            Step::HoldNamespace { uid } => self.set_held(uid, true),
            Step::FreeNamespace { uid } => self.set_held(uid, false),
            Step::MarkProtected { uid, protected } => self.set_protected(uid, *protected),
            Step::Read(object) => Outcome::Read(self.objects.get(&object.identity).map(|o| Box::new(o.live.clone()))),
            Step::Inspect { object, manifest, exact, .. } => {
                let Some(there) = self.objects.get(&object.identity) else { return Outcome::Read(None) };
                let differs = manifest["content"] != there.content || (*exact && there.extended);
                let difference = Ok(differs.then(|| json!({ "f:spec": {} })));
                Outcome::Inspected(Box::new(Inspected { live: there.live.clone(), difference }))
            }
            Step::Apply { object, manifest, precondition, .. } => {
                let there = self.objects.get(&object.identity);
                let holds = match precondition {
                    Precondition::Absent => there.is_none(),
                    Precondition::Uid(uid) => there.is_some_and(|o| o.live.uid == *uid),
                };
                if !holds {
                    return Outcome::PreconditionFailed;
                }
                if there.is_none()
                    && object.identity.namespace.is_some()
                    && self.namespace.as_ref().is_none_or(|n| n.terminating)
                {
                    return Outcome::Refused(Refusal {
                        reason: Reason::ApplyFailed,
                        message: "namespace is terminating".into(),
                    });
                }
                let fresh = format!("object-{}", self.serial);
                let entry = self.objects.entry(object.identity.clone()).or_insert_with(|| Object {
                    live: LiveObject { uid: fresh, ..LiveObject::default() },
                    content: String::new(),
                    extended: false,
                });
                manifest["content"].as_str().unwrap().clone_into(&mut entry.content);
                let live = &mut entry.live;
                live.labels.insert(names::MANAGED_LABEL.into(), "true".into());
                live.labels.insert(names::OBJECT_NAMESPACE_LABEL.into(), NAMESPACE.into());
                live.annotations.insert(names::OBJECT_ANNOTATION.into(), object.identity.to_string());
                live.annotations.insert(names::OWNER_UID_ANNOTATION.into(), manifest["uid"].as_str().unwrap().into());
                live.annotations.insert(names::RENDERED_ANNOTATION.into(), manifest["hash"].as_str().unwrap().into());
                live.fields = Some("fields".into());
                live.own = json!({ "f:spec": { "f:content": {} }, "f:rules": {} }).into();
                let extended = !live.beside().is_empty();
                Outcome::Applied { uid: live.uid.clone(), fields: "fields".into(), extended }
            }
            Step::Replace { object, uid, manifest } => match self.objects.get_mut(&object.identity) {
                Some(there) if there.live.uid == *uid => {
                    manifest["content"].as_str().unwrap().clone_into(&mut there.content);
                    there.extended = false;
                    there.live.others.clear();
                    let fields = there.live.fields.clone().unwrap_or_default();
                    Outcome::Applied { uid: uid.clone(), fields, extended: false }
                }
                Some(_) => Outcome::PreconditionFailed,
                None => Outcome::Read(None),
            },
            Step::Delete { object, uid } => match self.objects.get_mut(&object.identity) {
                None => Outcome::Read(None),
                Some(there) if there.live.uid != *uid => Outcome::PreconditionFailed,
                Some(there) => {
                    assert!(there.content != "foreign", "deleted a foreign object: {step:?}");
                    if there.live.finalizers.is_empty() {
                        self.objects.remove(&object.identity);
                    } else {
                        there.live.deleting_since = Some(self.now);
                    }
                    Outcome::DeleteAccepted
                }
            },
            Step::Disown { object, uid } => match self.objects.get_mut(&object.identity) {
                Some(there) if there.live.uid == *uid => {
                    there.live.labels.clear();
                    there.live.annotations.clear();
                    "foreign".clone_into(&mut there.content);
                    Outcome::Done
                }
                Some(_) => Outcome::PreconditionFailed,
                None => Outcome::Read(None),
            },
        }
    }

    /// Whether the inventory belongs to this namespace.
    fn is_of_binding(&self, namespace: &Namespace) -> bool {
        let recorded = self.binding.as_ref().and_then(|b| b.status.as_ref()).map_or("", |s| &s.observed_namespace_uid);
        recorded.is_empty() || recorded == namespace.uid
    }

    fn set_protected(&mut self, meant: &str, protected: bool) -> Outcome {
        match &mut self.namespace {
            Some(namespace) if namespace.uid == meant => namespace.protected = protected,
            _ => return Outcome::Stale,
        }
        Outcome::Done
    }

    fn set_held(&mut self, meant: &str, held: bool) -> Outcome {
        match &mut self.namespace {
            Some(n) if n.uid == meant && !(held && n.terminating) => n.held = held,
            _ => return Outcome::Stale,
        }
        Outcome::Done
    }

    /// At every moment, all managed objects are in the inventory.
    fn check_inventory_is_complete(&self, after: &Step) {
        let recorded: BTreeSet<_> = self
            .binding
            .iter()
            .filter_map(|b| b.status.as_ref())
            .flat_map(|s| s.inventory.iter().map(nsclass_shared::api::InventoryEntry::identity))
            .collect();
        for (identity, object) in &self.objects {
            let ours = object.live.annotations.contains_key(names::OBJECT_ANNOTATION);
            // In a terminating namespace, the namespace controller deletes the remaining objects.
            let there = identity.namespace.is_none() || self.namespace.as_ref().is_some_and(|n| !n.terminating);
            assert!(
                !ours || !there || recorded.contains(identity),
                "{identity} is managed and not in the inventory after {after:?}"
            );
        }
    }

    /// Runs one pass for at most `after` steps. With `lose_answer`, the response to the last one is lost.
    pub(crate) fn run_cut(&mut self, after: usize, lose_answer: bool) {
        let mut pass = self.pass();
        for i in 0..after {
            let Some(step) = pass.next_step() else { return };
            let outcome = self.execute(&step);
            let lost = lose_answer && i + 1 == after;
            pass.record(if lost {
                Outcome::Refused(Refusal { reason: Reason::ApplyFailed, message: "connection reset".into() })
            } else {
                outcome
            });
        }
        if lose_answer {
            // The pass continues without that response.
            while let Some(step) = pass.next_step() {
                let outcome = self.execute(&step);
                pass.record(outcome);
            }
        }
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
        self.run(self.pass())
    }

    fn run(&mut self, mut pass: Pass) -> Vec<Step> {
        let (mut steps, mut applied) = (vec![], BTreeSet::new());
        while let Some(step) = pass.next_step() {
            if let Step::Apply { object, .. } = &step {
                applied.insert(object.identity.clone());
            }
            if let Step::Delete { object, .. } = &step {
                assert!(!applied.contains(&object.identity), "applied and deleted in one pass: {object:?}");
                let leaves = matches!(pass.intent(), Intent::Leave(..));
                assert!(!self.removals_wait || !leaves, "deleted before its turn: {object:?}");
            }
            let outcome = self.execute(&step);
            pass.record(outcome);
            steps.push(step);
        }
        let spins = pass.report().requeue == Requeue::Now && steps.is_empty();
        assert!(!spins, "a pass without steps wants to run again at once");
        steps
    }

    /// The result as a user sees it: the objects, the binding and its conditions.
    pub(crate) fn summary(&self) -> String {
        let objects: Vec<_> = self
            .objects
            .iter()
            .map(|(id, o)| format!("{id}={} deleting={}", o.content, o.live.deleting_since.is_some()))
            .collect();
        let binding = self.known_binding().map(|b| {
            let status = b.status.clone().unwrap_or_default();
            let entries: Vec<_> = status.inventory.iter().map(|e| e.identity().to_string()).collect();
            let ready: Vec<_> = status.conditions.iter().map(|c| format!("{}/{}", c.status, c.reason)).collect();
            format!("{} wants {:?}: {entries:?} {ready:?}", b.spec.class_name, status.requested_class)
        });
        let namespace = self.namespace.as_ref().map(|n| (n.held, n.terminating));
        format!("{namespace:?}\n{objects:#?}\n{binding:#?}")
    }

    /// Whether the namespace is marked as protected.
    pub(crate) fn is_protected(&self) -> bool {
        self.namespace.as_ref().is_some_and(|namespace| namespace.protected)
    }

    /// The live content of an item, if it exists.
    pub(crate) fn content_of(&self, item: usize) -> Option<String> {
        self.objects.get(&identity(item)).map(|object| object.content.clone())
    }

    /// The live objects with their UIDs.
    pub(crate) fn objects(&self) -> Vec<(ObjectIdentity, String)> {
        self.objects.iter().map(|(identity, object)| (identity.clone(), object.live.uid.clone())).collect()
    }

    /// A periodic pass, which checks every object in the inventory.
    pub(crate) fn verify(&mut self) {
        let mut observed = self.observe();
        let status = self.known_binding().and_then(|b| b.status.clone()).unwrap_or_default();
        observed.suspects = status.inventory.iter().map(|entry| (entry.identity(), Suspect::default())).collect();
        self.run(Pass::begin(observed));
    }

    /// A pass that checks every object after watch events. If the class is invalid or missing, it uses the last valid one.
    pub(crate) fn heal(&mut self) -> Pass {
        let mut observed = self.observe();
        let status = self.known_binding().and_then(|b| b.status.clone()).unwrap_or_default();
        let seen = Suspect { seen: true, waits: false };
        observed.suspects = status.inventory.iter().map(|entry| (entry.identity(), seen)).collect();
        let bound = self.known_binding().and_then(|b| CLASSES.iter().position(|c| *c == b.spec.class_name));
        let uid = self.namespace.as_ref().map_or("", |n| &n.uid);
        if let Some(ClassState::Accepted(_, rendering)) = bound.map(|i| self.class_state(i, uid)) {
            observed.protected.clone_from(&rendering.desired);
        }
        let mut pass = Pass::begin(observed);
        while let Some(step) = pass.next_step() {
            let outcome = self.execute(&step);
            pass.record(outcome);
        }
        pass
    }

    /// The remaining changes by others to objects in the inventory.
    pub(crate) fn remaining_drift(&self) -> Vec<String> {
        let recorded = self.known_binding().into_iter().filter_map(|b| b.status.as_ref()).flat_map(|s| &s.inventory);
        let mut remaining_drift = vec![];
        for entry in recorded {
            let id = entry.identity();
            match self.objects.get(&id) {
                None => remaining_drift.push(format!("{id} is missing")),
                Some(o) if o.content == "tampered" => remaining_drift.push(format!("{id} is changed")),
                Some(o) if o.extended && Rank::of(&entry.group, &entry.kind).is_exact() => {
                    remaining_drift.push(format!("{id} has more"));
                }
                Some(_) => {}
            }
        }
        remaining_drift
    }

    /// Checks that the namespace has exactly the objects of its class, except for unmanaged ones.
    pub(crate) fn check_converged(&self) {
        let Some(namespace) = self.namespace.as_ref().filter(|n| !n.terminating) else { return };
        let Some((_, ClassState::Accepted(_, rendering))) = self.observe().requested else { return };
        for wanted in &rendering.desired {
            let object = self.objects.get(&wanted.identity).unwrap_or_else(|| panic!("{} is missing", wanted.identity));
            assert!(
                object.content == "foreign" || hash(&object.content, &namespace.uid) == wanted.hash,
                "{}: {}",
                wanted.identity,
                object.content
            );
        }
    }
}

//! Runs the operator's reconcile of one namespace against an API server that accepts everything except bad values.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use futures::FutureExt;
use jiff::SignedDuration;
use kube::ResourceExt;
use nsclass_reconcile::{
    inventory::fate::Decision,
    live::{host::with_fields, object::LiveObject, role_binding::cluster_role_of},
    namespace::{ClassState, Cluster, Confirmation, Requeue, Situation, Suspect, Trial, Waiting, reconcile},
    object::{Desired, Failure, ObjectRef},
    request::{Cause, Inspected, Outcome, Precondition, Step},
};
use nsclass_shared::{
    api::{Adoption, Drift, Host, NamespaceClassBinding},
    identity::ObjectIdentity,
    names::{
        ELSEWHERE_ANNOTATION, LOCKED_KEYS_ANNOTATION, NAMESPACE_METADATA_ANNOTATION, OBJECT_ANNOTATION,
        OBJECT_NAMESPACE_LABEL, OWNER_UID_ANNOTATION, SOURCE_VERSION_ANNOTATION,
    },
    reason::Reason,
    scope::WatchedNamespace,
};
use serde_json::{Value, json};

use super::{
    existing::{Existing, ExistingObjects},
    keys::ValueCheck,
    roles::KnownRoles,
};

/// The most passes of one simulation. Leaving a class takes two: one that waits, and one that removes.
const MAX_PASSES: u8 = 4;

/// What happens to an object.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Change {
    Created(Arc<Value>),
    Updated(Arc<Value>),
    /// It existed already, and the class takes it over.
    Adopted(Arc<Value>),
    Deleted,
    /// It is kept, and no longer managed.
    Released,
}

impl Change {
    /// What is written, if anything.
    pub(crate) fn manifest(&self) -> Option<&Arc<Value>> {
        match self {
            Self::Created(manifest) | Self::Updated(manifest) | Self::Adopted(manifest) => Some(manifest),
            Self::Deleted | Self::Released => None,
        }
    }

    /// Whether the object is a copy. Its hash contains the version of its source, so it is unknown whether it is up to
    /// date.
    pub(crate) fn is_copy(&self) -> bool {
        let Some(manifest) = self.manifest() else { return false };
        !manifest["metadata"]["annotations"][SOURCE_VERSION_ANNOTATION].is_null()
    }
}

/// What a simulation can ask the API server.
#[derive(Clone, Copy)]
pub(crate) enum Question<'a> {
    Step(&'a Step, Cause<'a>),
    /// Whether the object could be created once its name is free.
    Creation(&'a Desired),
}

/// The passes until the namespace has what it should have.
pub(crate) struct Simulation<'a> {
    situation: Situation,
    roles: KnownRoles,
    values: Option<ValueCheck>,
    /// With the keys that were set on it.
    namespace: Cow<'a, WatchedNamespace>,
    /// Objects that an earlier simulation left behind.
    released: BTreeSet<ObjectIdentity>,
    /// The binding before the first pass.
    stored: Option<Arc<NamespaceClassBinding>>,
    /// The binding as it was last written.
    binding: Option<Arc<NamespaceClassBinding>>,
    /// The items that cannot be applied.
    pub(crate) waiting: Vec<Waiting>,
    /// The fates of the objects that the class does not have, or that leave it.
    pub(crate) decisions: BTreeMap<ObjectIdentity, Decision>,
    /// What happened so far.
    pub(crate) changes: BTreeMap<ObjectIdentity, Change>,
    /// The objects that the pass has deleted in order to create them again.
    pub(crate) recreated: BTreeSet<ObjectIdentity>,
    /// The objects that need no edit, and are written only to undo what others may have changed.
    pub(crate) repaired: BTreeSet<ObjectIdentity>,
    pub(crate) failures: Vec<Failure>,
    /// What the first grants of the namespace wait for because of the `failures`.
    awaited: Option<String>,
    /// The class whose pace of removals applies.
    pub(crate) paced: Option<String>,
    /// How long the operator waits before it removes the objects.
    pub(crate) delay: Option<SignedDuration>,
}

impl<'a> Simulation<'a> {
    pub(crate) fn new(
        situation: Situation,
        namespace: &'a WatchedNamespace,
        roles: KnownRoles,
        values: Option<ValueCheck>,
    ) -> Self {
        Self {
            roles,
            values,
            stored: situation.observed.binding.clone(),
            binding: situation.observed.binding.clone(),
            situation,
            namespace: Cow::Borrowed(namespace),
            released: BTreeSet::new(),
            waiting: Vec::new(),
            decisions: BTreeMap::new(),
            changes: BTreeMap::new(),
            recreated: BTreeSet::new(),
            repaired: BTreeSet::new(),
            failures: Vec::new(),
            awaited: None,
            paced: None,
            delay: None,
        }
    }

    /// An object is not repaired while its edit is refused. So if the failing objects for which `is_edited` holds get
    /// their earlier manifest back, they count as changed by others.
    pub(crate) fn with_blocked_repairs(mut self, is_edited: impl Fn(&ObjectIdentity) -> bool) -> Self {
        let failing = self.all_desired().iter().filter(|desired| self.fails_today(&desired.identity));
        let blocked = failing.filter(|desired| desired.settings.drift == Drift::Repair && is_edited(&desired.identity));
        self.situation.observed.suspects =
            blocked.map(|desired| (desired.identity.clone(), Suspect::default())).collect();
        self
    }

    /// Runs to the end, without a request.
    pub(crate) fn run(mut self, existing: &ExistingObjects) -> Self {
        // Without requests, the future is ready at its first poll.
        self.run_asking(existing, async |_| None).now_or_never();
        self
    }

    /// Runs to the end. `ask` can answer a step with what the API server says about it.
    pub(crate) async fn run_asking(
        &mut self,
        existing: &ExistingObjects,
        ask: impl AsyncFn(Question<'_>) -> Option<Outcome>,
    ) {
        for _ in 0..MAX_PASSES {
            let situation = self.situation.clone();
            let pass = reconcile(&mut Assumed { simulation: self, existing, ask: &ask }, &situation).await;
            let report = pass.report();
            self.binding = pass.binding().cloned();
            self.failures = report.failures;
            self.waiting = pass.intent().rendering().map(|rendering| rendering.waiting.clone()).unwrap_or_default();
            self.awaited = pass.wait_for_first_grants().map(str::to_owned);
            self.decisions.extend(pass.decisions().clone());

            let observed = &mut self.situation.observed;
            match report.requeue {
                Requeue::At(time) if time > observed.now => {
                    self.delay = Some(time.duration_since(observed.now));
                    observed.now = time;
                }
                Requeue::Now | Requeue::At(_) => {}
                Requeue::Rest | Requeue::Backoff => return,
            }
            observed.binding.clone_from(&self.binding);
        }
    }

    /// The binding at the end.
    pub(crate) fn binding(&self) -> Option<&Arc<NamespaceClassBinding>> {
        self.binding.as_ref()
    }

    /// The object as the class of the namespace wants it.
    pub(crate) fn desired(&self, object: &ObjectIdentity) -> Option<&Desired> {
        self.all_desired().iter().find(|desired| desired.identity == *object)
    }

    fn all_desired(&self) -> &[Desired] {
        let Some((_, ClassState::Accepted(_, class))) = &self.situation.observed.requested else { return &[] };
        &class.desired
    }

    /// Whether the stored binding reports this object as failing.
    pub(crate) fn fails_today(&self, object: &ObjectIdentity) -> bool {
        self.stored.as_ref().and_then(|binding| binding.status.as_ref()).is_some_and(|status| status.is_failing(object))
    }

    /// Whether the write of this object could also take over an object that exists already.
    pub(crate) fn creates_or_adopts(&self, object: &ObjectIdentity) -> bool {
        matches!(self.changes.get(object), Some(Change::Created(_)))
            && self.desired(object).is_some_and(|desired| desired.settings.adoption != Adoption::Refuse)
    }

    /// The namespace at the end.
    pub(crate) fn namespace(&self) -> &WatchedNamespace {
        &self.namespace
    }

    /// Begins where `earlier` ended.
    pub(crate) fn after(mut self, earlier: &Self) -> Self {
        let released = earlier.changes.iter().filter(|(_, change)| **change == Change::Released);
        self.released = released.map(|(object, _)| object.clone()).collect();
        self
    }

    /// The outcome of a step that has a bad value.
    fn refusal(&self, step: &Step) -> Option<Outcome> {
        self.values.as_ref()?.refusal(step, &self.namespace).map(Outcome::Refused)
    }

    /// The outcome if the API server accepts the step, if every recorded object is as it was applied, and if no other
    /// objects exist than these.
    fn assume(&self, step: &Step, existing: &ExistingObjects) -> Outcome {
        let released = Existing::default();
        let foreign = |object: &ObjectRef| {
            if self.released.contains(&object.identity) { Some(&released) } else { existing.get(&object.identity) }
        };

        match step {
            Step::WriteBinding(binding) | Step::RecordSuccess(binding) => Outcome::BindingWritten(binding.clone()),
            Step::Read(object) => {
                let mut live = self.recorded(&object.identity).or_else(|| Some(foreign(object)?.live.clone()));
                if let Some(host) = Host::of(&object.identity) {
                    let fields = self.situation.observed.status().map_or(&[][..], |status| &status.fields);
                    let whole = if host == Host::Namespace { json!(self.namespace) } else { with_fields(host, fields) };
                    live = Some(LiveObject { whole, ..live.unwrap_or_default() });
                }
                Outcome::Read(live.map(Box::new))
            }
            Step::Inspect { object, .. } => self.recorded(&object.identity).map_or(Outcome::Read(None), differs),
            Step::TryAdoption { object, .. } => foreign(object).map_or(Outcome::Read(None), Existing::tried_adoption),
            Step::Apply { object, precondition: Precondition::Absent, .. } if foreign(object).is_some() => {
                Outcome::PreconditionFailed
            }
            Step::Apply { object, .. } if foreign(object).is_some_and(|existing| existing.refused.is_some()) => {
                foreign(object).and_then(|existing| existing.refused.clone()).unwrap_or(Outcome::Done)
            }
            Step::Apply { object, .. } | Step::Replace { object, .. } | Step::Patch { object, .. } => {
                let uid = self.recorded(&object.identity).map_or_else(|| "new".to_owned(), |live| live.uid);
                Outcome::Applied { uid, fields: String::new(), extended: false, left_out: Vec::new() }
            }
            Step::Delete { .. } => Outcome::Read(None),
            _ => Outcome::Done,
        }
    }

    /// The object as the binding records it.
    fn recorded(&self, object: &ObjectIdentity) -> Option<LiveObject> {
        let status = self.binding()?.status.as_ref()?;
        let entry = status.inventory.iter().find(|entry| entry.is(object) && entry.has_uid())?;
        let annotations = [
            (OBJECT_ANNOTATION.to_owned(), object.to_string()),
            (OWNER_UID_ANNOTATION.to_owned(), status.observed_namespace_uid.clone()),
        ];
        Some(LiveObject {
            uid: entry.uid.clone(),
            labels: [(OBJECT_NAMESPACE_LABEL.to_owned(), self.situation.observed.name.clone())].into(),
            annotations: annotations
                .into_iter()
                .chain(entry.elsewhere.then(|| (ELSEWHERE_ANNOTATION.into(), "true".into())))
                .collect(),
            ..LiveObject::default()
        })
    }

    /// Notes what a step has changed. Returns the outcome for the pass.
    fn record(&mut self, step: &Step, mut outcome: Outcome) -> Outcome {
        if let (Step::Read(object), Outcome::Read(None)) = (step, &outcome)
            && matches!(self.changes.get(&object.identity), Some(Change::Created(_)))
        {
            // A new quota is read again before the first grants.
            outcome = Outcome::Read(Some(Box::default()));
        }

        let change = match (step, &outcome) {
            (Step::AskPace { class }, _) => {
                self.paced = Some(class.clone());
                None
            }
            (Step::Inspect { object, .. }, _) => {
                self.repaired.insert(object.identity.clone());
                None
            }
            (Step::Apply { object, manifest, precondition: Precondition::Absent, .. }, Outcome::Applied { .. }) => {
                Some((object, Change::Created(manifest.clone())))
            }
            (Step::Apply { object, manifest, .. }, Outcome::Applied { .. }) => {
                let is_ours = self.recorded(&object.identity).is_some();
                let change = if is_ours { Change::Updated } else { Change::Adopted };
                Some((object, change(manifest.clone())))
            }
            (Step::Patch { object, patch, .. }, Outcome::Applied { .. }) if Host::of(&object.identity).is_some() => {
                if Host::of(&object.identity) == Some(Host::Namespace) {
                    let namespace = self.namespace.to_mut();
                    set_keys(namespace.labels_mut(), &patch["metadata"]["labels"]);
                    set_keys(namespace.annotations_mut(), &patch["metadata"]["annotations"]);
                }
                let change = if only_unlocks(patch) { Change::Released } else { Change::Updated(patch.clone()) };
                Some((object, change))
            }
            (Step::WriteBinding(_) | Step::RecordSuccess(_), Outcome::BindingWritten(binding)) => {
                self.binding = Some(binding.clone());
                None
            }
            (Step::Delete { object, .. }, Outcome::Read(None)) => Some((object, Change::Deleted)),
            (Step::Disown { object, .. }, Outcome::Done) => Some((object, Change::Released)),
            _ => None,
        };

        if let Some((object, change)) = change {
            self.changes.insert(object.identity.clone(), change);
        }
        outcome
    }

    /// What cannot be applied, in sentences.
    pub(crate) fn problems(&self) -> Vec<String> {
        self.failures.iter().map(problem).chain(self.awaited.clone()).collect()
    }

    /// For each of these `problems` that says that a manifest is wrong, the class and the index of its item.
    pub(crate) fn wrong_items(&self, problems: &[String]) -> BTreeMap<String, (String, usize)> {
        let mut items = BTreeMap::new();
        for failure in self.failures.iter().filter(|failure| failure.reason == Reason::InvalidManifest) {
            let words = problem(failure);
            if problems.contains(&words)
                && let Some((values, object)) = self.values.as_ref().zip(failure.object.as_ref())
                && let Some(item) = values.item_of(object, &self.namespace)
            {
                items.insert(words, item);
            }
        }
        items
    }
}

fn problem(failure: &Failure) -> String {
    format!("{} ({})", failure.phrase(), failure.reason)
}

/// The cluster of a simulation. What `ask` does not answer is assumed.
struct Assumed<'s, 'a, F> {
    simulation: &'s mut Simulation<'a>,
    existing: &'s ExistingObjects,
    ask: F,
}

impl<F: AsyncFn(Question<'_>) -> Option<Outcome>> Cluster for Assumed<'_, '_, F> {
    async fn send(&mut self, step: &Step) -> Outcome {
        self.send_with_cause(step, Cause::default()).await
    }

    async fn send_with_cause(&mut self, step: &Step, cause: Cause<'_>) -> Outcome {
        if let Some(refused) = self.simulation.refusal(step) {
            return refused;
        }

        // The API server still has an object that was deleted here in order to create it again.
        let was_deleted =
            step.object().is_some_and(|object| self.simulation.changes.get(&object.identity) == Some(&Change::Deleted));
        if was_deleted && let Step::Apply { object, .. } = step {
            self.simulation.recreated.insert(object.identity.clone());
        }

        let answer = (self.ask)(Question::Step(step, cause))
            .await
            .filter(|outcome| !(was_deleted && *outcome == Outcome::PreconditionFailed));
        let outcome = answer.unwrap_or_else(|| self.simulation.assume(step, self.existing));
        self.simulation.record(step, outcome)
    }

    async fn lacks_cluster_role(&mut self, name: &str) -> bool {
        self.simulation.roles.lack(name)
    }

    async fn try_role_binding(&mut self, Desired { identity, version, manifest, .. }: &Desired) -> Trial {
        let is_new = |role: &str| {
            self.simulation.changes.keys().any(|object| object.kind == "ClusterRole" && object.name == role)
        };
        if cluster_role_of(manifest).is_some_and(|role| self.simulation.roles.lack(role) && !is_new(role)) {
            return Trial::NoRole;
        }

        let object = ObjectRef { identity: identity.clone(), version: version.clone() };
        let create =
            Step::Apply { object, manifest: manifest.clone(), precondition: Precondition::Absent, force: true };
        if let Some(refused) = self.simulation.refusal(&create) {
            return Trial::from(refused);
        }
        (self.ask)(Question::Step(&create, Cause::default())).await.map_or(Trial::Passed, Trial::from)
    }

    async fn try_creation(&mut self, object: &Desired) -> Trial {
        (self.ask)(Question::Creation(object)).await.map_or(Trial::Passed, Trial::from)
    }

    async fn confirm(&mut self, _: Option<&NamespaceClassBinding>) -> Confirmation {
        // Nothing is really taken away.
        Confirmation::Confirmed
    }
}

/// The outcome of a comparison that finds a difference, in fields that are not known.
pub(crate) fn differs(live: LiveObject) -> Outcome {
    Outcome::Inspected(Box::new(Inspected { live, difference: Ok(Some(json!({}))) }))
}

/// Applies the part of a merge patch that is for labels or annotations.
fn set_keys(keys: &mut BTreeMap<String, String>, patch: &Value) {
    for (key, value) in patch.as_object().into_iter().flatten() {
        match value.as_str() {
            Some(value) => keys.insert(key.clone(), value.to_owned()),
            None => keys.remove(key),
        };
    }
}

/// Whether a patch removes only our own annotations from a namespace.
fn only_unlocks(patch: &Value) -> bool {
    let unlocked = json!({ LOCKED_KEYS_ANNOTATION: null, NAMESPACE_METADATA_ANNOTATION: null });
    patch["metadata"]["labels"].is_null() && patch["metadata"]["annotations"] == unlocked
}

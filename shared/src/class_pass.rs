//! The reconcile of a class, without I/O: its finalizer, its revisions, its rollout and its status.
//!
//! ```text
//! caches ──ClassPass::begin──▶ finalizer ──▶ awaited objects ──▶ outcome: the revisions to store, the status, when to look again
//! ```
//! The finalizer comes first and needs no discovery, so that a class can be deleted while an API server is away.

mod canaries;
pub mod status;
mod usage;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kube::ResourceExt;
use kube::core::DynamicObject;

use crate::api::{Assessment, ClassStatus, NamespaceClassBinding, Revision, conditions, get_condition};
use crate::class::CompiledClass;
use crate::class::selection::Selecting;
use crate::class_pass::status::{ClassNow, FinalizerChange, FinalizerFacts, NamespaceSummary, updated_status};
use crate::config::Settings;
use crate::kinds::Kinds;
use crate::plan::pace::Waits;
use crate::reason::{Reason, Remark};
use crate::rollout::{Checkpoint, RolloutState, StepFacts, Wait};
use crate::scope::{Snapshot, Verdict};
use crate::wanted::{Catalog, ParsedClass, has_finalizer};
use canaries::Health;
pub use canaries::{Awaited, Unhealthy};
use usage::Usage;
pub use usage::other_instance;

/// How many namespaces are remembered of a halted rollout, beyond `maxFailing`.
const MOST_HALTED_BY: usize = 100;

/// The classes, the namespaces and the configuration, at one time.
#[derive(Clone, Copy)]
pub struct Caches<'a> {
    /// The classes.
    pub catalog: &'a dyn Catalog,
    /// The namespaces.
    pub scope: &'a Snapshot,
    /// The configuration.
    pub settings: &'a Settings,
}

/// What the leader knows besides its caches.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Leader {
    /// The namespaces that wait to lose the objects of the class.
    pub removals: Option<Waits>,
    /// All classes whose selectors take effect, by name.
    pub selecting: BTreeMap<String, Selecting>,
    /// Why the last class label could not be set.
    pub label_refused: Option<String>,
    /// What the last revision stores about its rollout, if the pass [needs it](ClassPass::needs_checkpoint).
    pub checkpoint: Option<Checkpoint>,
}

/// What to write, in this order.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ClassOutcome {
    /// The revisions to store.
    pub revisions: KeptRevisions,
    /// The status, if it has changed.
    pub status: Option<ClassStatus>,
    /// When the pause of the rollout ends.
    pub holds_until: Option<Timestamp>,
    /// Whether namespaces wait for the class label. No event tells the class if one of them stops matching.
    pub awaits_labels: bool,
}

/// The revisions of a class that must be stored (class.md C71).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct KeptRevisions {
    /// The class as it is, unless it is not accepted or its rollout is suspended.
    pub last: Option<Revision>,
    /// Whether the status does not name that revision yet.
    pub is_new: bool,
    /// Those that namespaces have or get.
    pub used: BTreeSet<Revision>,
    /// What the last revision stores about its rollout.
    pub checkpoint: Option<Checkpoint>,
    /// Whether a stored checkpoint is out of date. It stays after a rollout that ended only because no namespace was left.
    pub is_rolled_out: bool,
}

/// A rollout after a reconcile.
struct Step {
    rollout: (RolloutState, Wait),
    halted_by: Vec<String>,
    /// Only while it counts.
    health: Option<Health>,
}

/// One reconcile of a class.
pub struct ClassPass<'a> {
    caches: Caches<'a>,
    class: &'a DynamicObject,
    name: String,
    last: ParsedClass,
    usage: Usage,
    /// The status that the class has.
    stored: Option<ClassStatus>,
    /// What is wrong with the awaited objects.
    unhealthy: Vec<Unhealthy>,
}

impl<'a> ClassPass<'a> {
    /// Finds out who uses the class. `bindings` calls its argument with each binding.
    pub fn begin(
        caches: Caches<'a>,
        class: &'a DynamicObject,
        bindings: impl FnOnce(&mut dyn FnMut(&NamespaceClassBinding)),
    ) -> Self {
        let last = caches.catalog.composed(class, &caches.settings.guarded);
        let (usage, stored) = (Usage::of(caches, class, &last, bindings), ClassStatus::of(class));
        Self { caches, class, name: class.name_any(), last, usage, stored, unhealthy: Vec::new() }
    }

    /// The class with those that it includes. [`Self::outcome`] needs the kinds of its items.
    pub fn last(&self) -> &ParsedClass {
        &self.last
    }

    /// The specs that the last revision consists of.
    pub fn specs(&self) -> BTreeMap<String, serde_json::Value> {
        self.caches.catalog.specs(&self.name)
    }

    /// What to do about our finalizer (class.md C03).
    pub fn finalizer(&self, definition_is_going: bool) -> FinalizerChange {
        let Usage { requested, requested_elsewhere, bound, .. } = self.usage;
        let (deleting, protected) = (self.class.metadata.deletion_timestamp.is_some(), has_finalizer(self.class));
        let withdrawn = deleting && definition_is_going;
        FinalizerFacts { deleting, withdrawn, protected, requested, requested_elsewhere, bound }.change()
    }

    /// Whether the class has rollouts and no state of them, because it is new or restored.
    pub fn needs_checkpoint(&self) -> bool {
        self.last.rollout.is_some() && self.stored.as_ref().is_none_or(|status| status.revision.is_none())
    }

    /// The objects to read before [`Self::outcome`]. There are some only during the step of the canaries.
    pub fn awaited(&self, kinds: &dyn Kinds, leader: &Leader) -> &[Awaited] {
        let is_due = self.class_in_canary_step(&self.stored_rollout(leader).0).is_some()
            && !self.is_frozen(&self.last.accepted(self.caches.settings, kinds));
        if is_due { &self.usage.awaited } else { &[] }
    }

    /// Records what is wrong with the [awaited](Self::awaited) objects.
    pub fn set_unhealthy(&mut self, unhealthy: Vec<Unhealthy>) {
        self.unhealthy = unhealthy;
    }

    /// Whether the health of the canaries counts after this outcome, or can end a halt. No event tells the class if that changes.
    pub fn awaits_health(&self, outcome: &ClassOutcome) -> bool {
        self.last.waiting_for_health().is_some()
            && outcome.status.as_ref().or(self.stored.as_ref()).is_some_and(|status| {
                status.halted_by.is_some() || self.class_in_canary_step(&RolloutState::of(status)).is_some()
            })
    }

    /// Judges the class, takes the next step of its rollout, and sums up its namespaces.
    pub fn outcome(&self, kinds: &dyn Kinds, leader: &Leader, now: Timestamp) -> ClassOutcome {
        let Self { caches, class, name, last, usage, stored: before, .. } = self;
        let state = before.as_ref().map(RolloutState::of).unwrap_or_default();
        let accepted = last.accepted(caches.settings, kinds);
        let (is_accepted, suspended) = (accepted.status == Some(true), caches.catalog.suspended_part(name).is_some());
        let (is_frozen, is_new, mut used) =
            (self.is_frozen(&accepted), state.revision != Some(last.revision), self.used(&state));
        let Step { rollout, halted_by, health } = if is_frozen {
            let halted_by = before.as_ref().and_then(|it| it.halted_by.clone()).unwrap_or_default();
            Step { rollout: state.frozen(last.revision), halted_by, health: None }
        } else {
            self.step(before.as_ref().filter(|_| !is_new), leader, now)
        };
        let remark = health.as_ref().and_then(Health::words).or_else(|| self.lack_of_canaries());
        used.extend(self.used(&rollout.0));
        let progress = rollout.0.progress.as_ref();
        let revisions = KeptRevisions {
            last: (!is_frozen).then_some(last.revision),
            is_new,
            used,
            checkpoint: progress.map(|it| Checkpoint {
                previous: it.previous,
                step: it.step,
                halted_by: halted_by.clone(),
            }),
            is_rolled_out: progress.is_none() && usage.namespaces.iter().any(|it| it.revision == Some(last.revision)),
        };
        let holds_until = if let Wait::Holding(until) = rollout.1 { Some(until) } else { None };
        let state = ClassNow {
            name,
            generation: class.metadata.generation.unwrap_or_default(),
            accepted,
            suspended,
            removals: leader.removals,
            selection: usage::selection(caches.scope, name, leader),
            rollout,
            instance: &caches.settings.config.instance,
            elsewhere: &usage.elsewhere,
        };
        let unlabelled = if is_accepted { self.unlabelled(&state) } else { Vec::new() };
        let awaits_labels = !unlabelled.is_empty();
        let namespaces = [usage.namespaces.clone(), unlabelled].concat();
        let mut status = updated_status(before.as_ref(), &state, &namespaces, remark.as_deref(), now);
        status.conditions.retain(|condition| condition.type_ != conditions::CANARIES_HEALTHY);
        status.conditions.extend(health.and_then(|health| health.condition));
        status.halted_by = Some(halted_by).filter(|names| !names.is_empty());
        // The counts of an earlier release can be equal and still lack `total` or `bound`.
        let is_stored = before.as_ref() == Some(&status)
            && class.data["status"]["namespaces"] == serde_json::json!(status.namespaces);
        let status = (!is_stored && (is_frozen || !self.is_step_of_other_instance(leader))).then_some(status);
        ClassOutcome { revisions, status, holds_until, awaits_labels }
    }

    fn is_frozen(&self, accepted: &Assessment) -> bool {
        accepted.status != Some(true)
            || (self.last.rollout.is_some() && self.caches.catalog.suspended_part(&self.name).is_some())
    }

    /// The rollout as the status or the checkpoint has it, and the namespaces that have halted that of the last revision.
    fn stored_rollout(&self, leader: &Leader) -> (RolloutState, Vec<String>) {
        let (Self { name, last, usage, stored, .. }, empty) = (self, ClassStatus::default());
        let status = stored.as_ref().unwrap_or(&empty);
        if let (Some(checkpoint), Some(rollout), None) = (&leader.checkpoint, &last.rollout, status.revision) {
            return (
                RolloutState::restored(checkpoint, name, rollout, last.revision, &usage.namespaces),
                checkpoint.halted_by.clone(),
            );
        }
        (
            RolloutState::of(status),
            status.halted_by.clone().filter(|_| status.revision == Some(last.revision)).unwrap_or_default(),
        )
    }

    /// Takes the next step of the rollout, if it is due. `before` is the status, if it is about the last revision.
    fn step(&self, before: Option<&ClassStatus>, leader: &Leader, now: Timestamp) -> Step {
        let (Self { name, last, usage, .. }, (mut state, halted_by)) = (self, self.stored_rollout(leader));
        let health = self.class_in_canary_step(&state).map(|class| {
            let behind = self.canaries().filter_map(|canary| Unhealthy::unless_applied(canary, class, last.revision));
            let stored = before.and_then(|status| get_condition(&status.conditions, conditions::CANARIES_HEALTHY));
            Health::of(behind.chain(self.unhealthy.clone()).collect(), stored, now)
        });
        if let Some(progress) = state.progress.as_mut().filter(|_| health.as_ref().is_some_and(Health::is_pending)) {
            progress.ready_since = None;
        }
        let mut counted = health.as_ref().map(|health| health.counted(&usage.namespaces, last.revision));
        if last.waiting_for_health().is_some() && state.progress.as_ref().is_some_and(|progress| progress.step == 0) {
            // Nothing shows that a former canary has recovered, so it keeps the halt like one that is gone.
            let counts = |it: &NamespaceSummary| it.is_canary || !halted_by.contains(&it.namespace);
            counted.get_or_insert_with(|| usage.namespaces.clone()).retain(counts);
        }
        let facts = StepFacts { halted_by: &halted_by, waits_for_health: health.is_some() };
        let namespaces = counted.as_ref().unwrap_or(&usage.namespaces);
        let rollout = state.next_after(facts, name, last.rollout.as_ref(), last.revision, namespaces, now);
        let health = health.filter(|_| rollout.0.progress.as_ref().is_some_and(|progress| progress.step == 0));
        Step { halted_by: self.halted_by(&halted_by, &rollout.1), rollout, health }
    }

    fn canaries(&self) -> impl Iterator<Item = &NamespaceSummary> {
        self.usage.namespaces.iter().filter(|namespace| namespace.is_canary)
    }

    /// The class, if it waits for the health of its canaries, and only they get its last revision.
    fn class_in_canary_step(&self, state: &RolloutState) -> Option<&CompiledClass<'static>> {
        let class = self.last.waiting_for_health().filter(|_| self.canaries().next().is_some())?;
        let progress =
            state.progress_of(&self.name, self.last.rollout.as_ref()?, self.last.revision, &self.usage.namespaces)?;
        (progress.step == 0).then_some(class)
    }

    /// All instances write the status of a class, but only the one that manages the canaries can read their objects.
    fn is_step_of_other_instance(&self, leader: &Leader) -> bool {
        self.canaries().all(|canary| self.caches.scope.verdict(&canary.namespace) != Verdict::InScope)
            && self.class_in_canary_step(&self.stored_rollout(leader).0).is_some()
    }

    fn lack_of_canaries(&self) -> Option<String> {
        let lacks = self.last.waiting_for_health().is_some() && self.canaries().next().is_none();
        lacks.then(|| "no namespace is a canary, so nsclass.io/wait-for has no effect".to_owned())
    }

    fn used(&self, state: &RolloutState) -> BTreeSet<Revision> {
        let of_namespaces = self.usage.namespaces.iter().filter_map(|namespace| namespace.revision);
        of_namespaces.chain(state.revision).chain(state.progress.as_ref().map(|progress| progress.previous)).collect()
    }

    /// The namespaces to remember of a halted rollout, those of `before` first. A namespace that a person has suspended or taken
    /// out of the class says nothing about the edit.
    fn halted_by(&self, before: &[String], wait: &Wait) -> Vec<String> {
        let Wait::Halted(failing) = wait else { return Vec::new() };
        let others = [
            Reason::OptingOut,
            Reason::Suspended,
            Reason::LicenceRequired,
            Reason::ClassNotFound,
            Reason::ClassInvalid,
        ];
        let fails = |it: &&NamespaceSummary| !it.says(&others) && !before.contains(&it.namespace);
        let new = self.usage.namespaces.iter().filter(fails).map(|it| &it.namespace);
        let allowed = self.last.rollout.as_ref().and_then(|rollout| usize::try_from(rollout.max_failing).ok());
        let names = before.iter().chain(new).filter(|name| failing.binary_search(name).is_ok());
        names.take(allowed.unwrap_or_default().saturating_add(MOST_HALTED_BY)).cloned().collect()
    }

    /// The namespaces that wait for the label of the class. It is not ready before they have it.
    fn unlabelled(&self, state: &ClassNow<'_>) -> Vec<NamespaceSummary> {
        let mut summary = NamespaceSummary::default();
        if state.selection.as_ref().is_some_and(|selection| selection.refused.is_some()) {
            (summary.ready, summary.reason) = (Some(false), Remark::SelectionRefused.to_string());
        }
        let waiting = usage::unlabelled(self.caches, self.class).into_iter();
        waiting.map(|namespace| NamespaceSummary { namespace, ..summary.clone() }).collect()
    }
}

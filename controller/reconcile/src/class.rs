//! The reconcile of a class, without I/O: its finalizer, its revisions, its rollout and its status.
//!
//! ```text
//! caches ──ClassPass::begin──▶ finalizer ──▶ awaited objects ──▶ revisions to store, status, next reconcile
//! ```
//! The finalizer comes first and needs no discovery, so that a class can be deleted while an API server is away.

mod canaries;
mod messages;
pub mod status;
mod unwritten;
mod usage;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kube::{ResourceExt, core::DynamicObject};

pub use crate::rollout::summary::Unhealthy;
use crate::{
    catalog::{Catalog, ParsedClass, has_finalizer},
    namespace::pace::Waits,
    object::Refusal,
    rollout::{
        Checkpoint, RolloutState, Wait,
        advance::{Facts, Standing},
        history::RolloutHistory,
        latest::BecameLatest,
        undo::restored_revision,
    },
};
pub use canaries::Awaited;
use messages::Messages;
use nsclass_shared::{
    api::{Assessment, ClassStatus, NamespaceClassBinding, Revision, RolloutRecord, conditions, get_condition},
    class::{check::selection::Selecting, parse::CompiledClass},
    config::Settings,
    kinds::Kinds,
    names::{CHECKPOINT_ANNOTATION, UNFINISHED_ANNOTATION},
    reason::Remark,
    scope::{Snapshot, Verdict},
};
use status::{ClassNow, FinalizerChange, FinalizerFacts, NamespaceSummary, Selection, updated_status};
pub use unwritten::{refused_write, without_stored_revision};
use usage::ClassUsage;
pub use usage::{awaits_label, other_instance};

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
pub struct LeaderFacts {
    /// The namespaces that wait to lose the objects of the class.
    pub removals: Option<Waits>,
    /// All classes whose selectors take effect, by name.
    pub selecting: BTreeMap<String, Selecting>,
    /// Why the last class label could not be set.
    pub label_refused: Option<String>,
    /// The stored revisions of the class, if the pass [needs them](ClassPass::needs_checkpoint).
    pub history: RolloutHistory,
    /// What is wrong with the [awaited](ClassPass::awaited) objects.
    pub unhealthy: Vec<Unhealthy>,
    /// Why the bindings of these namespaces cannot be written (class.md C130).
    pub unwritten: BTreeMap<String, Refusal>,
}

/// What to write, in this order.
#[derive(Clone, Debug)]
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
pub struct KeptRevisions {
    /// The class as it is, unless it is not accepted or its rollout is suspended.
    pub last: Option<Revision>,
    /// Whether the status does not name that revision yet.
    pub is_new: bool,
    /// What to record on that revision, if an edit makes it the latest one now.
    pub became_latest: Option<BecameLatest>,
    /// Those that namespaces have or get.
    pub used: BTreeSet<Revision>,
    /// What the latest revision stores about its rollout.
    pub checkpoint: Option<Checkpoint>,
    /// Whether a stored checkpoint is out of date. It stays after a rollout that ended only because no namespace was
    /// left.
    pub is_rolled_out: bool,
    /// Of the last revision and the one that it replaces, those whose rollout has not taken its last step
    /// (class.md C74).
    pub unfinished: BTreeSet<Revision>,
}

impl KeptRevisions {
    /// The annotations that say how far the rollout of a revision has come. `None` removes an annotation.
    pub fn annotations(&self, revision: Revision) -> BTreeMap<&'static str, Option<String>> {
        let unfinished = self.unfinished.contains(&revision).then(|| "true".to_owned());
        let mut annotations = BTreeMap::from([(UNFINISHED_ANNOTATION, unfinished)]);

        if self.last == Some(revision) && (self.checkpoint.is_some() || self.is_rolled_out) {
            let checkpoint = self.checkpoint.as_ref().map(|checkpoint| serde_json::json!(checkpoint).to_string());
            annotations.insert(CHECKPOINT_ANNOTATION, checkpoint);
        }
        annotations
    }
}

/// One reconcile of a class.
pub struct ClassPass<'a> {
    caches: Caches<'a>,
    class: &'a DynamicObject,
    name: String,
    latest: ParsedClass,
    usage: ClassUsage,
    /// The status that the class has.
    stored: Option<ClassStatus>,
}

impl<'a> ClassPass<'a> {
    /// Finds out who uses the class. `bindings` calls its argument with each binding.
    pub fn begin(
        caches: Caches<'a>,
        class: &'a DynamicObject,
        bindings: impl FnOnce(&mut dyn FnMut(&NamespaceClassBinding)),
    ) -> Self {
        let latest = caches.catalog.composed(class, &caches.settings.guarded);
        let usage = ClassUsage::of(caches, class, &latest, bindings);
        let stored = ClassStatus::of(class);
        Self { caches, class, name: class.name_any(), latest, usage, stored }
    }

    /// The class with those that it includes. [`Self::outcome`] needs the kinds of its items.
    pub fn last(&self) -> &ParsedClass {
        &self.latest
    }

    /// The specs that the latest revision consists of.
    pub fn specs(&self) -> BTreeMap<String, serde_json::Value> {
        self.caches.catalog.specs(&self.name)
    }

    /// What to do about our finalizer (class.md C03).
    pub fn finalizer(&self, definition_is_going: bool) -> FinalizerChange {
        let ClassUsage { requested, requested_elsewhere, bound, .. } = self.usage;
        let deleting = self.class.metadata.deletion_timestamp.is_some();
        let facts = FinalizerFacts {
            deleting,
            withdrawn: deleting && definition_is_going,
            has_finalizer: has_finalizer(self.class),
            requested,
            requested_elsewhere,
            bound,
        };
        facts.change()
    }

    /// Whether the class has rollouts and no state of them, because it is new or restored.
    pub fn needs_checkpoint(&self) -> bool {
        self.latest.rollout.is_some() && self.stored.as_ref().is_none_or(|status| status.revision.is_none())
    }

    /// The objects to read before [`Self::outcome`]. There are some only during the step of the canaries.
    pub fn awaited(&self, kinds: &dyn Kinds, leader: &LeaderFacts) -> &[Awaited] {
        let is_due = self.class_in_canary_step(&self.stored_rollout(leader).state).is_some()
            && !self.is_frozen(&self.latest.accepted(self.caches.settings, kinds));
        if is_due { &self.usage.awaited } else { &[] }
    }

    /// Whether the health of the canaries counts after this outcome, or can end a halt. No event tells the class if
    /// that changes.
    pub fn awaits_health(&self, outcome: &ClassOutcome) -> bool {
        self.latest.waiting_for_health().is_some()
            && outcome.status.as_ref().or(self.stored.as_ref()).is_some_and(|status| {
                status.halted_by.is_some() || self.class_in_canary_step(&RolloutState::of(status)).is_some()
            })
    }

    /// Judges the class, takes the next step of its rollout, and sums up its namespaces.
    pub fn outcome(&self, kinds: &dyn Kinds, leader: &LeaderFacts, now: Timestamp) -> ClassOutcome {
        let Self { caches, class, name, latest, usage, stored: before, .. } = self;
        let accepted = latest.accepted(caches.settings, kinds);
        let is_accepted = accepted.status == Some(true);
        let is_frozen = self.is_frozen(&accepted);

        let stored = before.as_ref().map(Standing::of).unwrap_or_default();
        let stored_state = stored.state.clone();
        let standing =
            if is_frozen { self.resumed_rollout(leader).unwrap_or(stored) } else { self.stored_rollout(leader) };
        let unhealthy = if is_frozen { None } else { self.unhealthy(&standing.state, leader) };
        let facts = Facts {
            class: name,
            revision: latest.revision,
            namespaces: &usage.namespaces,
            failures: &usage.failures,
            unhealthy: unhealthy.as_deref(),
            now,
        };
        let (standing, wait) = if is_frozen {
            standing.frozen(latest.revision)
        } else {
            standing.advance(latest.rollout.as_ref(), &facts)
        };
        let messages = Messages { pass: self, standing: &standing, facts: &facts };
        let remark = messages.remark(&wait);

        let revisions = self.kept_revisions(&stored_state, &standing, is_frozen, now);
        let holds_until = if let Wait::Holding(until) = wait { Some(until) } else { None };

        let selection = usage::selection(caches.scope, name, leader);
        let unlabelled = if is_accepted { self.unlabelled(selection.as_ref()) } else { Vec::new() };
        let awaits_labels = !unlabelled.is_empty();
        let mut namespaces = [usage.namespaces.clone(), unlabelled].concat();
        // This comes after the step of the rollout, which waits for these namespaces and does not halt.
        let unwritten = unwritten::mark_as_failing(&mut namespaces, &leader.unwritten);

        let suspended = caches.catalog.suspended_part(name);
        let state = ClassNow {
            name,
            generation: class.metadata.generation.unwrap_or_default(),
            accepted,
            suspended: suspended.as_deref(),
            removals: leader.removals,
            selection,
            rollout: (standing.state.clone(), wait),
            rollout_from: latest.rollout_from(),
            instance: &caches.settings.config.instance,
            elsewhere: &usage.elsewhere,
            remark: remark.as_deref(),
            unwritten: unwritten.as_deref(),
            follows_undo: leader.removals.is_some() && self.follows_undo(),
        };
        let mut status = updated_status(before.as_ref(), &state, &namespaces, now);
        status.conditions.retain(|condition| condition.type_ != conditions::CANARIES_HEALTHY);
        status.conditions.extend(messages.canaries_healthy());

        status.halted_by = Some(standing.halted_by).filter(|names| !names.is_empty());
        status.rollout_record = Some(standing.record).filter(|record| *record != RolloutRecord::default());
        let out_of_scope = usage.namespaces.iter().filter(|namespace| namespace.has_left_scope()).count();
        status.out_of_scope = u32::try_from(out_of_scope).ok().filter(|count| *count > 0);
        status.promotion = standing.promotion;

        let is_stored = before.as_ref() == Some(&status);
        let changed_status = if self.is_used_only_by_other_instances() {
            self.with_own_condition(&status)
        } else {
            let must_write = !is_stored && (is_frozen || !self.is_step_of_other_instance(leader));
            must_write.then_some(status)
        };
        ClassOutcome { revisions, status: changed_status, holds_until, awaits_labels }
    }

    /// The revisions to store after the rollout has gone from `stored` to `standing`.
    fn kept_revisions(
        &self,
        stored: &RolloutState,
        standing: &Standing,
        is_frozen: bool,
        now: Timestamp,
    ) -> KeptRevisions {
        let Self { class, latest, usage, .. } = self;
        let is_new = stored.revision != Some(latest.revision);
        // An earlier pass can have ended its rollout, and then failed to write the status.
        let replaced = if is_new && stored.progress.is_some() { stored.revision } else { None };

        let mut used = self.used_revisions(stored);
        used.extend(self.used_revisions(&standing.state));

        let progress = standing.state.progress.as_ref();
        KeptRevisions {
            last: (!is_frozen).then_some(latest.revision),
            is_new,
            became_latest: is_new.then(|| BecameLatest::new(&class.data["spec"], now)),
            used,
            checkpoint: progress.map(|progress| Checkpoint {
                previous: progress.previous,
                step: progress.step,
                halted_by: standing.halted_by.clone(),
            }),
            is_rolled_out: progress.is_none()
                && usage.namespaces.iter().any(|summary| summary.revision == Some(latest.revision)),
            unfinished: progress.map(|_| latest.revision).into_iter().chain(replaced).collect(),
        }
    }

    /// The message of the halt in this status, unless the stored status has that halt already.
    pub fn new_halt<'s>(&self, status: &'s ClassStatus) -> Option<&'s str> {
        let was_halted =
            self.stored.as_ref().is_some_and(|stored| stored.revision == status.revision && stored.halt().is_some());
        if was_halted { None } else { status.halt() }
    }

    /// Whether an undo has changed the class or one that it includes, and what it has restored was not edited since.
    fn follows_undo(&self) -> bool {
        let Caches { catalog, settings, .. } = self.caches;
        let parts = catalog.included_in(&self.name);
        let mut restored = parts.iter().filter_map(|part| restored_revision(&*catalog.get(part)?));
        restored.any(|revision| {
            catalog.all().iter().any(|class| catalog.composed(class, &settings.guarded).revision == revision)
        })
    }

    /// Whether the rollout must stay where it is: the class is not accepted, or it has rollouts and is suspended.
    fn is_frozen(&self, accepted: &Assessment) -> bool {
        accepted.status != Some(true)
            || (self.latest.rollout.is_some() && self.caches.catalog.suspended_part(&self.name).is_some())
    }

    /// The rollout of a class that was created again. A frozen class needs it too, or a new namespace would get its
    /// spec as soon as that can be applied.
    fn resumed_rollout(&self, leader: &LeaderFacts) -> Option<Standing> {
        if !self.needs_checkpoint() {
            return None;
        }
        leader.history.resumed(&self.name, self.latest.rollout.as_ref()?, &self.usage.namespaces)
    }

    /// The rollout as the status has it, or else as the stored revisions have it.
    fn stored_rollout(&self, leader: &LeaderFacts) -> Standing {
        let Self { name, latest, usage, stored, .. } = self;
        let standing = stored.as_ref().map(Standing::of).unwrap_or_default();
        let (Some(rollout), None) = (&latest.rollout, standing.state.revision) else { return standing };
        if let Some(resumed) = self.resumed_rollout(leader) {
            return resumed;
        }

        // After a restore without bindings, only the same spec shows that this is the same class.
        let Some(checkpoint) = leader.history.checkpoint(latest.revision) else { return standing };
        let state = RolloutState::restored(checkpoint, name, rollout, latest.revision, &usage.namespaces);
        Standing::at_checkpoint(state, checkpoint)
    }

    /// What is wrong in the canaries, as long as their health counts.
    fn unhealthy(&self, state: &RolloutState, leader: &LeaderFacts) -> Option<Vec<Unhealthy>> {
        let class = self.class_in_canary_step(state)?;
        let behind = self.canaries().filter_map(|canary| canaries::unless_applied(canary, class, self.latest.revision));
        let mut faults: Vec<_> = behind.chain(leader.unhealthy.iter().cloned()).collect();
        faults.sort_by(|a, b| (a.timeout, &a.cause).cmp(&(b.timeout, &b.cause)));
        Some(faults)
    }

    fn canaries(&self) -> impl Iterator<Item = &NamespaceSummary> {
        self.usage.namespaces.iter().filter(|namespace| namespace.is_canary)
    }

    /// The class, if it waits for the health of its canaries, and only they get its latest revision.
    fn class_in_canary_step(&self, state: &RolloutState) -> Option<&CompiledClass<'static>> {
        let class = self.latest.waiting_for_health()?;
        let progress = state.progress_of(
            &self.name,
            self.latest.rollout.as_ref()?,
            self.latest.revision,
            &self.usage.namespaces,
        )?;
        (progress.step == 0).then_some(class)
    }

    /// Then the status is theirs. Ours would differ, because we know nothing of their removals and selections.
    fn is_used_only_by_other_instances(&self) -> bool {
        let instances = &self.usage.instances;
        !instances.is_empty() && !instances.contains(&self.caches.settings.config.instance)
    }

    /// The stored status with the condition `OtherInstance.NAME` of this instance, if that has changed in `status`.
    fn with_own_condition(&self, status: &ClassStatus) -> Option<ClassStatus> {
        let kind = format!("{}.{}", conditions::OTHER_INSTANCE, self.caches.settings.config.instance);
        let own = get_condition(&status.conditions, &kind)?;
        let mut stored = self.stored.clone()?;
        if get_condition(&stored.conditions, &kind) == Some(own) {
            return None;
        }
        match stored.conditions.iter_mut().find(|condition| condition.type_ == kind) {
            Some(condition) => condition.clone_from(own),
            None => stored.conditions.push(own.clone()),
        }
        Some(stored)
    }

    /// Each instance with a namespace of the class writes its status, but only the one that manages the canaries can read their objects.
    fn is_step_of_other_instance(&self, leader: &LeaderFacts) -> bool {
        let managed = || self.canaries().filter(|canary| !canary.has_left_scope());
        managed().next().is_some()
            && managed().all(|canary| self.caches.scope.verdict(&canary.namespace) != Verdict::InScope)
            && self.class_in_canary_step(&self.stored_rollout(leader).state).is_some()
    }

    fn used_revisions(&self, state: &RolloutState) -> BTreeSet<Revision> {
        let of_namespaces = self.usage.namespaces.iter().filter_map(|namespace| namespace.revision);
        of_namespaces.chain(state.revision).chain(state.progress.as_ref().map(|progress| progress.previous)).collect()
    }

    /// The namespaces that wait for the label of the class. It is not ready before they have it.
    fn unlabelled(&self, selection: Option<&Selection>) -> Vec<NamespaceSummary> {
        let mut summary = NamespaceSummary::default();
        if selection.is_some_and(|selection| selection.refused.is_some()) {
            summary.ready = Some(false);
            summary.reason = Remark::SelectionRefused.to_string();
        }
        let waiting = usage::unlabelled(self.caches, self.class).into_iter();
        waiting.map(|namespace| NamespaceSummary { namespace, ..summary.clone() }).collect()
    }
}

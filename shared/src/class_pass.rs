//! The reconcile of a class, without I/O: its finalizer, its revisions, its rollout and its status.
//!
//! ```text
//! caches ──ClassPass::begin──▶ finalizer ──▶ outcome: a revision to record, the status, when to look again
//! ```
//! The finalizer comes first and needs no discovery, so that a class can be deleted while an API server is away.

mod usage;

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use kube::ResourceExt;
use kube::core::DynamicObject;
use serde_json::Value;

use crate::api::{ClassStatus, NamespaceClassBinding, Revision};
use crate::class::selection::Selecting;
use crate::config::Settings;
use crate::kinds::Kinds;
use crate::plan::class_status::{ClassNow, FinalizerChange, NamespaceSummary, Protection, class_status};
use crate::plan::pace::Waits;
use crate::plan::rollout::{RolloutState, Wait};
use crate::reason::Remark;
use crate::scope::Snapshot;
use crate::wanted::{Catalog, ParsedClass, has_finalizer};
use usage::Usage;
pub use usage::other_instance;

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

/// What the reconciles of namespaces know, and no object records.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Leader {
    /// The namespaces that wait to lose the objects of the class.
    pub removals: Option<Waits>,
    /// All classes whose selectors take effect, by name.
    pub selecting: BTreeMap<String, Selecting>,
    /// Why the last class label could not be set.
    pub label_refused: Option<String>,
}

/// What to write, in this order.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ClassOutcome {
    /// The revision to store, if it is new.
    pub record: Option<NewRevision>,
    /// The status, if it has changed.
    pub status: Option<ClassStatus>,
    /// When the pause of the rollout ends.
    pub holds_until: Option<Timestamp>,
    /// Whether namespaces wait for the class label. No event tells the class if one of them stops matching.
    pub awaits_labels: bool,
}

/// A revision of a class that is about to reach namespaces (class.md C71).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct NewRevision {
    /// Its name.
    pub revision: Revision,
    /// The specs of the class and of those that it includes.
    pub specs: BTreeMap<String, Value>,
    /// The earlier revisions that must be kept.
    pub used: BTreeSet<Revision>,
}

/// One reconcile of a class.
pub struct ClassPass<'a> {
    caches: Caches<'a>,
    class: &'a DynamicObject,
    name: String,
    last: ParsedClass,
    usage: Usage,
}

impl<'a> ClassPass<'a> {
    /// Finds out who uses the class. `bindings` calls its argument with each binding.
    pub fn begin(
        caches: Caches<'a>,
        class: &'a DynamicObject,
        bindings: impl FnOnce(&mut dyn FnMut(&NamespaceClassBinding)),
    ) -> Self {
        let last = caches.catalog.composed(class, &caches.settings.guarded);
        Self { caches, class, name: class.name_any(), last, usage: Usage::of(caches, class, bindings) }
    }

    /// The class with those that it includes. [`Self::outcome`] needs the kinds of its items.
    pub fn last(&self) -> &ParsedClass {
        &self.last
    }

    /// What to do about our finalizer (class.md C03).
    pub fn finalizer(&self, definition_is_going: bool) -> FinalizerChange {
        let Usage { requested, requested_elsewhere, bound, .. } = self.usage;
        let (deleting, protected) = (self.class.metadata.deletion_timestamp.is_some(), has_finalizer(self.class));
        let withdrawn = deleting && definition_is_going;
        Protection { deleting, withdrawn, protected, requested, requested_elsewhere, bound }.change()
    }

    /// Judges the class, takes the next step of its rollout, and sums up its namespaces.
    pub fn outcome(&self, kinds: &dyn Kinds, leader: &Leader, now: Timestamp) -> ClassOutcome {
        let Self { caches, class, name, last, usage } = self;
        let before = ClassStatus::of(class);
        let state = before.as_ref().map(RolloutState::of).unwrap_or_default();
        let accepted = last.accepted(caches.settings, kinds);
        let (is_accepted, suspended) = (accepted.status == Some(true), caches.catalog.suspended_part(name).is_some());
        let is_frozen = !is_accepted || (last.rollout.is_some() && suspended);
        let record = (!is_frozen && state.revision != Some(last.revision)).then(|| self.new_revision(&state));
        let rollout = if is_frozen {
            state.frozen(last.revision)
        } else {
            state.next(name, last.rollout.as_ref(), last.revision, &usage.namespaces, now)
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
        let status = class_status(before.as_ref(), &state, &[usage.namespaces.clone(), unlabelled].concat(), now);
        // The counts of an earlier release can be equal and still lack `total` or `bound`.
        let is_stored = before.as_ref() == Some(&status)
            && class.data["status"]["namespaces"] == serde_json::json!(status.namespaces);
        ClassOutcome { record, status: (!is_stored).then_some(status), holds_until, awaits_labels }
    }

    fn new_revision(&self, state: &RolloutState) -> NewRevision {
        let of_namespaces = self.usage.namespaces.iter().filter_map(|namespace| namespace.revision);
        let used = of_namespaces.chain(state.revision).chain(state.progress.as_ref().map(|progress| progress.previous));
        NewRevision { revision: self.last.revision, specs: self.caches.catalog.specs(&self.name), used: used.collect() }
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

//! What the marks say about the past of a class. `rollout history` and the rules of an undo ask here, and read no mark
//! themselves.
//!
//! | mark | on | meaning |
//! | --- | --- | --- |
//! | `status.rollout.previous` | the class | what the namespaces had before the rollout that is going |
//! | `nsclass.io/unfinished` | a revision | its last rollout has not taken the last step |
//! | `nsclass.io/first-number` | a revision | the class has returned to it, and so has taken back the newer ones |
//! | `nsclass.io/became-latest` | a revision | the time of its edit, and the fields that are in no revision |
//! | `nsclass.io/restored` | each class that an undo has changed | the revision that the undo has restored |
//! | `nsclass.io/taken-back` | the same classes | the revisions that the undo has taken back |
//! | `nsclass.io/undo` | the same classes | the undo has lifted the pace of removals |
//!
//! A stored revision can lack `became-latest`, and a stored class can have `restored` without the other two.
//!
//! The revisions alone are not enough: they lack an undo if the class was edited again before a controller saw it.
//! Nothing here counts generations, because a pause raises the generation too.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use jiff::SignedDuration;
use kube::{ResourceExt, api::DynamicObject};
use nsclass_reconcile::{
    catalog::Catalog,
    rollout::{
        latest::BecameLatest,
        undo::{UndoMark, restored_revision, revision_to_restore},
    },
};
use nsclass_shared::{
    api::{ClassStatus, NamespaceClassRevision, Revision},
    names::UNFINISHED_ANNOTATION,
};
use serde_json::Value;

use super::facts::{Facts, contains_spec, is_same_spec};
use crate::{
    commands::rollout::revision::{RevisionName, is_listed_as_taken_back, listed_number, was_taken_back},
    revisions::{first_number, hash, latest_since, specs},
};

/// Edits of different classes that follow each other within this time can come from one apply.
const ONE_APPLY: SignedDuration = SignedDuration::from_secs(10);

/// The history of each class that an undo can concern, by name.
pub(super) type Histories<'a> = BTreeMap<&'a str, History<'a>>;

/// What has become of a revision.
#[derive(Clone, Copy)]
struct RevisionState {
    is_finished: bool,
    is_taken_back: bool,
}

/// The past of one class.
pub(super) struct History<'a> {
    facts: &'a Facts,
    /// Its revisions, the latest at the end.
    pub(super) stored: &'a [NamespaceClassRevision],
    /// The class as it is. That revision is not stored if the class is not accepted, or not yet.
    pub(super) current: Revision,
    status: ClassStatus,
    /// The undos of this class that have left their marks.
    undos: Vec<PastUndo<'a>>,
    /// The state of each stored revision, by its number.
    states: BTreeMap<i64, RevisionState>,
}

/// An earlier undo, as one of the classes that it has changed records it.
struct PastUndo<'a> {
    changed: Arc<DynamicObject>,
    /// `None` if that revision is no longer stored.
    restored: Option<&'a NamespaceClassRevision>,
    /// The latest revision that the undo has taken back, with its number at that time.
    last_undone: Option<(i64, &'a NamespaceClassRevision)>,
}

impl<'a> PastUndo<'a> {
    /// `None` if the marks name none of these revisions. They are then those of the undo of another class.
    fn of(changed: Arc<DynamicObject>, stored: &'a [NamespaceClassRevision]) -> Option<Self> {
        let restored = RevisionName::Hash(restored_revision(&changed)?).find(stored);
        let undone = stored.iter().filter_map(|revision| Some((listed_number(revision, &changed)?, revision)));
        let last_undone = undone.max_by_key(|(number, _)| *number);
        (restored.is_some() || last_undone.is_some()).then_some(Self { changed, restored, last_undone })
    }

    fn has_lifted_pace(&self) -> bool {
        let restored = self.restored.map(specs).unwrap_or_default();
        let spec = restored.get(&self.changed.name_any());
        spec.is_some_and(|spec| UndoMark::was_set_for(&self.changed, Revision::of_spec(spec)))
    }
}

impl<'a> History<'a> {
    pub(super) fn of_all(facts: &'a Facts) -> Histories<'a> {
        facts.revisions.iter().map(|(class, stored)| (class.as_str(), Self::of(facts, class, stored))).collect()
    }

    fn of(facts: &'a Facts, class: &str, stored: &'a [NamespaceClassRevision]) -> Self {
        let mut history = Self {
            facts,
            stored,
            current: facts.classes.revision(class),
            status: facts.classes.get(class).and_then(|class| ClassStatus::of(&class)).unwrap_or_default(),
            undos: facts.classes.all().into_iter().filter_map(|changed| PastUndo::of(changed, stored)).collect(),
            states: BTreeMap::new(),
        };
        history.states = stored.iter().map(|revision| (revision.spec.number, history.read_state(revision))).collect();
        history
    }

    fn read_state(&self, revision: &NamespaceClassRevision) -> RevisionState {
        // An undo lifts the pace only for a finished revision.
        let was_finished_at_undo =
            self.undos_to(revision).any(|undo| undo.has_lifted_pace() || self.has_finished_earlier(revision));
        let is_listed = self.undos.iter().any(|undo| is_listed_as_taken_back(revision, &undo.changed));
        RevisionState {
            is_finished: has_taken_last_step(revision) || was_finished_at_undo,
            is_taken_back: is_listed || was_taken_back(revision, self.stored, Some(self.current)),
        }
    }

    /// The revision that last reached all namespaces.
    pub(super) fn completed(&self) -> Option<&'a NamespaceClassRevision> {
        self.find(self.before_rollout().or(self.status.revision)?)
    }

    /// The fields outside of revisions that were edited after the latest revision, if its rollout is over and no other
    /// edit has followed. `spec` is that of the class now.
    pub(super) fn fields_of_last_edit(&self, spec: &Value) -> Vec<&'static str> {
        if !self.is_last_edit_finished() {
            return Vec::new();
        }
        self.stored.last().map(|latest| Self::fields_edited_since(latest, spec)).unwrap_or_default()
    }

    /// The fields outside of revisions that were different when this revision last became the latest one. None are known
    /// without its record. `spec` is that of the class now.
    pub(super) fn fields_edited_since(revision: &NamespaceClassRevision, spec: &Value) -> Vec<&'static str> {
        BecameLatest::of(revision).map(|record| record.edited_fields(spec)).unwrap_or_default()
    }

    pub(super) fn is_last_edit_finished(&self) -> bool {
        self.is_last_edit_stored() && self.status.rollout.is_none()
    }

    pub(super) fn find(&self, revision: Revision) -> Option<&'a NamespaceClassRevision> {
        RevisionName::Hash(revision).find(self.stored)
    }

    /// What the namespaces had before the rollout, if one is going.
    pub(super) fn before_rollout(&self) -> Option<Revision> {
        self.status.rollout.as_ref().map(|progress| progress.previous)
    }

    /// Whether the rollout that is going returns to a finished revision which is older than this one.
    pub(super) fn is_rolling_back_from(&self, revision: &NamespaceClassRevision) -> bool {
        let Some(current) = self.find(self.current) else { return false };
        let was_finished = self.is_finished(current) || self.has_finished_earlier(current);
        was_finished
            && first_number(current) < first_number(revision)
            && self.status.rollout.is_some()
            && self.status.revision == Some(self.current)
    }

    pub(super) fn is_last_edit_stored(&self) -> bool {
        self.stored.last().is_some_and(|last| self.facts.edited_since(last).is_empty())
    }

    /// The last revision before the edit that reached all namespaces. See [`Self::restored_after`] for an undo that did not.
    pub(super) fn finished_before_edit(&self) -> Option<&'a NamespaceClassRevision> {
        let stored = self.stored.iter().filter_map(|revision| Some((hash(revision)?, has_taken_last_step(revision))));
        self.find(revision_to_restore(&stored.collect::<Vec<_>>(), &self.status, self.is_last_edit_stored())?)
    }

    /// What the last undo has restored, if that undo came after the revision with this number, and edits have followed.
    pub(super) fn restored_after(&self, number: i64) -> Option<&'a NamespaceClassRevision> {
        let undos = self.undos.iter().filter_map(|undo| Some((undo.last_undone?, undo.restored?)));
        // Of two undos in a row, the second goes further back.
        let ((undone_number, undone), restored) =
            undos.max_by_key(|((number, _), restored)| (*number, -first_number(restored)))?;
        let differing = self.facts.edited_since(restored);
        // That undo has left a class alone which was no longer included. Such a difference is no later edit.
        let included = specs(undone);
        let is_edited = !differing.is_empty() && differing.iter().all(|class| included.contains_key(class));
        (undone_number >= number && is_edited).then_some(restored)
    }

    fn undos_to(&self, revision: &NamespaceClassRevision) -> impl Iterator<Item = &PastUndo<'a>> {
        let number = revision.spec.number;
        self.undos.iter().filter(move |undo| undo.restored.is_some_and(|restored| restored.spec.number == number))
    }

    /// Whether an undo has restored this revision.
    pub(super) fn was_restored(&self, revision: &NamespaceClassRevision) -> bool {
        self.undos_to(revision).next().is_some()
    }

    /// Whether an undo to this revision has left the class as it was, because it was no longer included.
    pub(super) fn was_left_alone(&self, class: &str, revision: &NamespaceClassRevision) -> bool {
        let mut undone = self.undos_to(revision).filter_map(|undo| undo.last_undone);
        // A revision that has come back as a whole has a higher number than those that were taken back.
        undone.any(|(number, undone)| revision.spec.number < number && !specs(undone).contains_key(class))
    }

    /// Whether the rollout of a revision has finished. An undo to a finished revision starts another rollout of it,
    /// which does not count.
    pub(super) fn is_finished(&self, revision: &NamespaceClassRevision) -> bool {
        self.states.get(&revision.spec.number).is_some_and(|state| state.is_finished)
    }

    /// Whether the status remembers that all namespaces once had this revision.
    pub(super) fn has_finished_earlier(&self, revision: &NamespaceClassRevision) -> bool {
        let mut earlier = self.status.rollout_record.iter().flat_map(|record| &record.earlier_revisions);
        earlier.any(|earlier| hash(revision) == Some(*earlier))
    }

    /// Whether an undo or a revert has taken this revision back, and nobody has asked for it again.
    pub(super) fn is_taken_back(&self, revision: &NamespaceClassRevision) -> bool {
        self.states.get(&revision.spec.number).is_some_and(|state| state.is_taken_back)
    }

    /// The revision with which an undo has taken back this spec of a class, unless a later revision has the spec again.
    pub(super) fn taken_back_with(&self, class: &str, spec: &Value) -> Option<&'a NamespaceClassRevision> {
        let undo = self.undos.iter().find(|undo| undo.changed.name_any() == class)?;
        let has_spec = |revision: &NamespaceClassRevision| contains_spec(&specs(revision), class, spec);
        let last = self.stored.iter().rfind(|revision| has_spec(revision))?;
        (is_listed_as_taken_back(last, &undo.changed) && !has_spec(undo.restored?)).then_some(last)
    }

    /// The revision before the last edits, if there are several that can come from one apply. An apply writes each
    /// class once.
    pub(super) fn before_last_apply(&self) -> Option<&'a NamespaceClassRevision> {
        if !self.is_last_edit_stored() {
            return None;
        }
        let mut edited = BTreeSet::new();
        let mut edits: Vec<&NamespaceClassRevision> = Vec::new();
        for (before, edit) in self.stored.iter().zip(&self.stored[1..]).rev() {
            let classes = edited_between(before, edit);
            let is_undo = first_number(edit) != edit.spec.number && self.was_restored(edit);
            let is_close = edits.last().is_none_or(|next| follows_closely(edit, next));
            if is_undo || !is_close || !edited.is_disjoint(&classes) {
                break;
            }
            edited.extend(classes);
            edits.push(edit);
        }
        if edits.len() > 1 { self.stored.iter().nth_back(edits.len()) } else { None }
    }
}

/// Whether the last rollout of a revision has ended. A revision without `nsclass.io/unfinished` counts as ended.
fn has_taken_last_step(revision: &NamespaceClassRevision) -> bool {
    !revision.annotations().contains_key(UNFINISHED_ANNOTATION)
}

/// The classes that both revisions have, with different specs.
fn edited_between(before: &NamespaceClassRevision, after: &NamespaceClassRevision) -> BTreeSet<String> {
    let before = specs(before);
    let mut edited = specs(after);
    edited.retain(|class, spec| before.get(class).is_some_and(|earlier| !is_same_spec(earlier, spec)));
    edited.into_keys().collect()
}

fn follows_closely(first: &NamespaceClassRevision, second: &NamespaceClassRevision) -> bool {
    let times = latest_since(first).zip(latest_since(second));
    times.is_some_and(|(first, second)| second.duration_since(first).abs() <= ONE_APPLY)
}

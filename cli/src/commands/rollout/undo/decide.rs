//! Decides what an undo restores, and whether its removals keep their pace. The rules have the numbers of class.md C74.
//!
//! The **target** is the revision to restore. The **pace** limits how fast namespaces lose their objects, and an undo
//! usually lifts it. `refusal.rs` defines **finished** and **taken back**.

use std::sync::Arc;

use kube::api::{ApiResource, DynamicObject};
use nsclass_reconcile::catalog::Catalog;
use nsclass_shared::api::{NamespaceClass, NamespaceClassRevision, Revision};
use serde_json::Value;

use super::{
    difference,
    facts::{Facts, Specs, contains_spec},
    history::{Histories, History},
    refusal::{Choice, Refusal},
};
use crate::{
    classes::including::RelatedClasses,
    commands::rollout::{
        appliers::Applied,
        revision::{RevisionName, list_taken_back},
    },
    revisions::{first_number, hash, specs},
};

pub(super) const SELECTOR: &str = "namespaceSelector";

/// What an undo does.
pub(super) struct Undo<'a> {
    /// The revision to restore.
    pub(super) target: &'a NamespaceClassRevision,
    pub(super) changes: Vec<ClassChange>,
    /// The classes of the target that stay as they are, because they were no longer included.
    pub(super) left_alone: Vec<String>,
    /// The unfinished revisions between the target and the last edit.
    pub(super) skipped: Vec<&'a NamespaceClassRevision>,
    /// The revisions that namespaces can lose, the latest first.
    pub(super) undone: Vec<Specs>,
    /// The value of `nsclass.io/taken-back`.
    pub(super) taken_back: String,
    /// All classes after the undo.
    pub(super) after: RelatedClasses,
    pub(super) pace: Pace,
}

/// A class that gets another spec.
pub(super) struct ClassChange {
    pub(super) name: String,
    /// `None` if the class was deleted.
    pub(super) before: Option<Arc<DynamicObject>>,
    pub(super) after: DynamicObject,
}

/// Whether the removals of an undo wait for their turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pace {
    Lifted,
    /// The target was taken back or did not finish. It may be the very mistake that the pace protects from.
    KeptForRedo,
    /// The undo may delete objects that the class has not created.
    KeptForAdoption,
}

/// `named` is the value of `--to-revision`.
pub(super) fn decide<'a>(
    facts: &'a Facts,
    histories: &Histories<'a>,
    named: Option<RevisionName>,
) -> Result<Undo<'a>, Refusal<'a>> {
    let history = &histories[&*facts.name];

    // 1. Choose the revision.
    let target = match named {
        Some(named) => named.find(history.stored).ok_or(Refusal::NoSuchRevision)?,
        None => before_last_edit(history).ok_or(Refusal::NothingFinished)?,
    };
    // 2. Choose the classes.
    let mut undo = restore(facts, histories, target, named)?;

    if named.is_none() {
        // 3. Nothing comes back that was taken back.
        refuse_taken_back(histories, history, &undo)?;
        // 4. A second undo goes no further back.
        refuse_second_undo(history, &undo)?;
        // 5. No class gets an unfinished revision.
        refuse_unfinished(histories, history, &undo)?;
        // 6. The last change is not skipped.
        refuse_earlier_edit(facts, history, &undo)?;
        // 7. No half of a change is taken back.
        refuse_half_a_change(facts, history, &undo)?;
        refuse_other_selector(facts, history, &undo)?;
    }

    if !history.is_finished(target) || history.is_taken_back(target) {
        // 8. A return to a doubtful revision keeps the pace.
        undo.pace = Pace::KeptForRedo;
    } else if histories.iter().any(|(class, history)| may_have_adopted(facts, class, history, &undo)) {
        // 9. What may have been adopted keeps the pace.
        undo.pace = Pace::KeptForAdoption;
    }
    Ok(undo)
}

/// The last finished revision before the edit, or the revision to which an undo has returned since then.
fn before_last_edit<'a>(history: &History<'a>) -> Option<&'a NamespaceClassRevision> {
    let finished = history.finished_before_edit();
    let restored = history.restored_after(finished.map_or(0, |finished| finished.spec.number));
    restored.filter(|restored| history.is_finished(restored)).or(finished)
}

/// The undo that gives each class its spec from the target.
fn restore<'a>(
    facts: &'a Facts,
    histories: &Histories<'a>,
    target: &'a NamespaceClassRevision,
    named: Option<RevisionName>,
) -> Result<Undo<'a>, Refusal<'a>> {
    let history = &histories[&*facts.name];
    let included = history.stored.last().map(specs).unwrap_or_default();
    let mut changes = Vec::new();
    let mut left_alone = Vec::new();
    for (name, spec) in specs(target) {
        if let Some(answer) = facts.forbidden.get(&name) {
            return Err(Refusal::Forbidden { answer });
        }
        let class = facts.classes.get(&name);
        // The edits of a class that was no longer included were no edits of the named class.
        if named.is_none() && class.is_some() && !included.contains_key(&name) {
            left_alone.push(name);
        } else if !facts.has_spec(&name, &spec) {
            changes.push(ClassChange::new(name, class, spec));
        }
    }
    let mut after = facts.classes.clone();
    after.extend(changes.iter().map(|change| change.after.clone()));

    let mut undone = Vec::new();
    let mut skipped = Vec::new();
    for revision in history.stored {
        let is_later = revision.spec.number > target.spec.number;
        // Namespaces that an earlier undo has not reached still have the revision that it took back.
        if is_later || (hash(revision) == history.before_rollout() && history.is_taken_back(revision)) {
            undone.insert(0, specs(revision));
        }
        if named.is_none() && is_later && !history.is_finished(revision) && hash(revision) != Some(history.current) {
            skipped.push(revision);
        }
    }
    let taken_back = list_all_taken_back(facts, histories, target, &changes, &after);
    Ok(Undo { target, changes, left_alone, skipped, undone, taken_back, after, pace: Pace::Lifted })
}

/// The revisions that the undo takes back, in the named class and in each included class that it changes. The named
/// class alone is not enough: while it is not accepted, the edit of an included class gives it no revision.
fn list_all_taken_back(
    facts: &Facts,
    histories: &Histories<'_>,
    target: &NamespaceClassRevision,
    changes: &[ClassChange],
    after: &RelatedClasses,
) -> String {
    let mut lists = vec![list_taken_back(target, histories[&*facts.name].stored)];
    for change in changes.iter().filter(|change| change.name != facts.name) {
        let Some(included) = histories.get(&*change.name) else { continue };
        if let Some(restored) = included.find(after.revision(&change.name)) {
            lists.push(list_taken_back(restored, included.stored));
        }
    }
    lists.retain(|list| !list.is_empty());
    lists.join(", ")
}

/// An edit can have been taken back in the named class, in a class that it includes, or in one that includes it.
fn refuse_taken_back<'a>(histories: &Histories<'a>, history: &History<'a>, undo: &Undo<'a>) -> Result<(), Refusal<'a>> {
    let target = undo.target;
    if history.is_taken_back(target) {
        let rolling_back_to = history.is_rolling_back_from(target).then_some(history.current);
        return Err(Refusal::TakenBack { target, rolling_back_to });
    }
    for (class, history) in histories {
        let whole = undo.next_revision(class, history).filter(|next| history.is_taken_back(next));
        let part = undo.changes.iter().find_map(|change| history.taken_back_with(&change.name, change.spec()));
        if let Some(revision) = whole.or(part) {
            return Err(Refusal::EditTakenBack { target, class, revision });
        }
    }
    Ok(())
}

/// Rule 3 stops most second undos, but not if the edit had no revision, or an unfinished one.
fn refuse_second_undo<'a>(history: &History<'a>, undo: &Undo<'a>) -> Result<(), Refusal<'a>> {
    let is_restored = history.find(history.current).is_some_and(|current| history.was_restored(current));
    let is_rest_of_undo = undo.changes.iter().all(|change| history.was_left_alone(&change.name, undo.target));
    if (is_restored || is_rest_of_undo) && !undo.changes.is_empty() {
        return Err(Refusal::UndoneAlready { target: undo.target });
    }
    Ok(())
}

/// Without `rollout`, each revision of a class is finished, also if a class that includes it has stopped that edit at
/// its canaries.
fn refuse_unfinished<'a>(histories: &Histories<'a>, history: &History<'a>, undo: &Undo<'a>) -> Result<(), Refusal<'a>> {
    let repeats_undo = history.was_restored(undo.target);
    for (class, history) in histories {
        let Some(revision) = undo.next_revision(class, history) else { continue };
        // The earlier undo has started a rollout in this class too.
        let is_finished = history.is_finished(revision) || (repeats_undo && history.has_finished_earlier(revision));
        if !is_finished {
            return Err(Refusal::Unfinished { target: undo.target, class, revision });
        }
    }
    Ok(())
}

/// An edit of only `rollout`, `namespaceSelector` or `claims` makes no revision, so rule 1 has chosen the edit before.
fn refuse_earlier_edit<'a>(facts: &Facts, history: &History<'a>, undo: &Undo<'a>) -> Result<(), Refusal<'a>> {
    let Some(class) = facts.classes.get(&facts.name) else { return Ok(()) };
    let fields = history.fields_of_last_edit(&class.data["spec"]);
    if fields.is_empty() {
        return Ok(());
    }
    let difference = difference::describe(&facts.name, &facts.classes.specs(&facts.name), &specs(undo.target));
    Err(Refusal::LastEditHasNoRevision { fields, target: undo.target, difference })
}

/// With `rollout`, the first half of a change is an unfinished revision, which rule 1 skips.
fn refuse_half_a_change<'a>(facts: &Facts, history: &History<'a>, undo: &Undo<'a>) -> Result<(), Refusal<'a>> {
    if facts.classes.rollout_source(&facts.name).is_some() {
        return Ok(());
    }
    let choice = |target| Choice { target, classes: facts.edited_since(target) };
    match history.before_last_apply() {
        Some(before) if before.spec.number < undo.target.spec.number => {
            Err(Refusal::HalfAChange { all: choice(before), last: choice(undo.target) })
        }
        _ => Ok(()),
    }
}

/// The old items with the new selector could give access that no version of the class has given. An unfinished rollout
/// is urgent to stop, so its undo only warns.
fn refuse_other_selector<'a>(facts: &Facts, history: &History<'a>, undo: &Undo<'a>) -> Result<(), Refusal<'a>> {
    if !history.is_last_edit_finished() || !undo.unrestored_fields(&facts.name, history).contains(&SELECTOR) {
        return Ok(());
    }
    let difference = difference::describe(&facts.name, &facts.classes.specs(&facts.name), &specs(undo.target));
    Err(Refusal::OtherSelector { target: undo.target, difference })
}

/// Whether the undo takes a spec with `adoption: Adopt` from the named class, or from one that includes a restored
/// class. All revisions since the first use of the restored one count, because an earlier undo may not have removed
/// their objects yet. If the class gets a revision that it never had, all of its revisions count.
fn may_have_adopted(facts: &Facts, class: &str, history: &History<'_>, undo: &Undo<'_>) -> bool {
    let next = undo.after.revision(class);
    let target = if class == facts.name {
        Some(undo.target)
    } else if next == history.current {
        return false;
    } else {
        history.find(next)
    };
    let restored = target.map_or_else(|| undo.after.specs(class).into_iter().collect(), specs);
    let since_target = history.stored.iter().filter(|revision| revision.spec.number > target.map_or(0, first_number));
    let mut undone = since_target.flat_map(specs).chain(facts.classes.specs(class));
    undone.any(|(class, spec)| spec["adoption"] == "Adopt" && !contains_spec(&restored, &class, &spec))
}

impl<'a> Undo<'a> {
    /// The fields that the class had with other values when it last got the restored revision. There are none if the undo
    /// writes nothing. Under Flux or Argo CD, the revert of the commit restores these fields too.
    pub(super) fn unrestored_fields(&self, class: &str, history: &History<'a>) -> Vec<&'static str> {
        let is_to_commit = |change: &ClassChange| change.before.as_deref().and_then(Applied::of).is_some();
        if self.changes.iter().all(is_to_commit) {
            return Vec::new();
        }

        // A class that the undo leaves alone can make the result differ from the target.
        let own_target = history.stored.iter().find(|stored| stored.metadata.name == self.target.metadata.name);
        let restored = own_target.or_else(|| self.next_revision(class, history));
        let (Some(restored), Some(class)) = (restored, self.after.get(class)) else { return Vec::new() };
        History::fields_edited_since(restored, &class.data["spec"])
    }

    /// The classes whose unfinished edits reach the namespaces of `class` together with the undo. Skipping the steps
    /// would skip them for these edits too.
    pub(super) fn unfinished_edits(&self, class: &str, history: &History<'a>) -> Vec<String> {
        if hash(self.target) == Some(self.after.revision(class)) {
            return Vec::new();
        }
        let restored = specs(self.target);
        let completed = history.completed().map(specs).unwrap_or_default();
        let mut parts = self.after.specs(class);
        parts.retain(|part, spec| {
            // The undo of an included class can also return to an edit that the including class has stopped.
            let uses: Vec<_> = history.stored.iter().filter(|used| contains_spec(&specs(used), part, spec)).collect();
            let was_stopped = !uses.is_empty()
                && !uses.iter().any(|used| history.is_finished(used) || history.has_finished_earlier(used));
            let is_restored = contains_spec(&restored, part, spec) && !was_stopped;
            !is_restored && !contains_spec(&completed, part, spec)
        });
        parts.into_keys().collect()
    }

    /// The last finished revision of an including class that has the restored specs.
    pub(super) fn last_finished_with_it(&self, history: &History<'a>) -> Option<&'a NamespaceClassRevision> {
        history.stored.iter().rfind(|revision| {
            let parts = specs(revision);
            let is_restored = |change: &ClassChange| contains_spec(&parts, &change.name, change.spec());
            let mut changed_parts = self.changes.iter().filter(|change| parts.contains_key(&change.name));
            history.is_finished(revision) && !history.is_taken_back(revision) && changed_parts.all(is_restored)
        })
    }

    /// The stored revision that the undo gives to a class, unless the class has it already.
    fn next_revision(&self, class: &str, history: &History<'a>) -> Option<&'a NamespaceClassRevision> {
        let next = self.after.revision(class);
        if next == history.current { None } else { history.find(next) }
    }
}

impl ClassChange {
    /// The class keeps the fields that are in no revision.
    fn new(name: String, before: Option<Arc<DynamicObject>>, mut spec: Value) -> Self {
        let mut after = match &before {
            Some(class) => DynamicObject::clone(class),
            None => DynamicObject::new(&name, &ApiResource::erase::<NamespaceClass>(&())),
        };
        for field in Revision::OTHER_FIELDS {
            if let Some(value) = after.data["spec"].get(field) {
                spec[field] = value.clone();
            }
        }
        after.data["spec"] = spec;
        Self { name, before, after }
    }

    /// The spec after the undo.
    pub(super) fn spec(&self) -> &Value {
        &self.after.data["spec"]
    }
}

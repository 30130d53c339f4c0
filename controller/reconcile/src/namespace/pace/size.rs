//! Whether a removal is large, so that it needs a turn, and whether it has had that turn (class.md C47).
//!
//! Ordinary changes are not slowed down, such as removing one of several items from a class, or deleting a namespace.
//!
//! A removal is large if the namespace loses more than half of what it has, its last guardrail of a kind, or its level
//! of Pod Security. It is also large if a selector has let the namespace go, because a typo there can lock everybody out.

use std::collections::BTreeMap;

use nsclass_shared::{
    api::BindingStatus,
    identity::{GroupKind, rank::Rank},
};

use crate::{
    inventory::{
        fate::Fate,
        field::FieldRecord,
        object::{ObjectRecord, State},
    },
    namespace::{
        input::{intent::Intent, observed::Observed},
        record::Records,
    },
};

impl Records {
    /// The class whose pace applies, or `None` if the removal needs no turn.
    pub(crate) fn paced_class(&self, observed: &Observed, intent: &Intent) -> Option<String> {
        self.needs_turn(observed, intent).then(|| self.class_that_sets_pace(observed, intent))
    }

    /// Decides by what the namespace loses. It does not matter whether the class was edited, switched or deleted.
    fn needs_turn(&self, observed: &Observed, intent: &Intent) -> bool {
        let deleted = || self.lifecycles().filter(|lifecycle| lifecycle.fate() == Fate::DeleteInTurn);
        if observed.unpaced || deleted().next().is_none() {
            return false;
        }

        // A removal records a class when it has to wait. It keeps waiting, even if new objects make it look small now.
        let already_waits = deleted().any(|lifecycle| lifecycle.removal.class().is_some());
        already_waits || intent.is_deselected() || self.loses_most() || self.loses_last_guardrail(intent)
    }

    /// The class at whose pace the removal already waits, else the class in the binding, else the requested class.
    fn class_that_sets_pace(&self, observed: &Observed, intent: &Intent) -> String {
        // An object or field that waited for removal can be wanted again. The class that it recorded is ignored then.
        let mut leaving = self.lifecycles().filter(|lifecycle| lifecycle.fate().leaves());
        let recorded_class = leaving.find_map(|lifecycle| lifecycle.removal.class());
        let requested_class = if let Intent::Converge(goal) = intent { &goal.class } else { "" };
        recorded_class.or(observed.bound_class()).unwrap_or(requested_class).to_owned()
    }

    /// Whether the namespace loses more than half of what its class gave it. A new object makes up for an old one of
    /// the same kind, and a new field for an old one.
    fn loses_most(&self) -> bool {
        let new = count_by_kind(self.objects.iter().filter(|object| object.state == State::New));
        let lost_of =
            |(kind, deleted): (GroupKind, usize)| deleted.saturating_sub(new.get(&kind).copied().unwrap_or(0));
        let lost: usize = count_by_kind(self.paced_objects()).into_iter().map(lost_of).sum();
        let had = self.managed_objects().count();

        // A pending field is recorded but may not be set yet, so it counts as new. For `is_undone`, see `managed_objects`.
        let new_fields = self.fields.iter().filter(|field| field.is_pending).count();
        let lost_fields = self.paced_fields().count().saturating_sub(new_fields);
        let had_fields = self.fields.iter().filter(|field| !field.is_pending && !field.lifecycle.is_undone).count();

        // Objects are also counted alone, so that many labels do not outweigh them.
        2 * lost > had || 2 * (lost + lost_fields) > had + had_fields
    }

    /// Whether it loses its Pod Security level, or its last guardrail of a kind.
    fn loses_last_guardrail(&self, intent: &Intent) -> bool {
        let had = count_by_kind(self.managed_objects());
        let desired = intent.rendering().map_or(&[][..], |class| &class.desired);
        let is_last = |(kind, deleted): (GroupKind, usize)| {
            Rank::of(&kind.group, &kind.kind) == Rank::Restriction
                && had.get(&kind).is_none_or(|had| *had <= deleted)
                && !desired.iter().any(|desired| kind.is(&desired.identity.group, &desired.identity.kind))
        };
        count_by_kind(self.paced_objects()).into_iter().any(is_last)
            || self.paced_fields().any(|field| field.id.is_guardrail())
    }

    /// Whether there is a paced removal, and the `stored` status marks all its objects and fields as begun (`going`).
    ///
    /// Such a removal was interrupted, and is finished without being measured again. Its remainder can look large even
    /// if the whole was small, and the namespace would then wait with the removal half done.
    pub(crate) fn removal_has_begun_in(&self, stored: Option<&BindingStatus>) -> bool {
        let Some(BindingStatus { inventory, fields, .. }) = stored else { return false };
        let objects =
            self.paced_objects().map(|object| inventory.iter().any(|entry| entry.going && entry.is(&object.identity)));
        let fields = self.paced_fields().map(|field| fields.iter().any(|entry| entry.going && entry.id == field.id));
        let begun_flags: Vec<bool> = objects.chain(fields).collect();
        !begun_flags.is_empty() && begun_flags.iter().all(|has_begun| *has_begun)
    }

    /// Records whether the paced removal has begun, and clears that flag on all other records.
    pub(crate) fn set_removal_begun(&mut self, has_begun: bool) {
        for object in &mut self.objects {
            let is_paced = is_paced(object);
            object.lifecycle.removal.set_begun(has_begun && is_paced);
        }
        for lifecycle in self.fields.iter_mut().map(|field| &mut field.lifecycle) {
            lifecycle.removal.set_begun(has_begun && lifecycle.fate() == Fate::DeleteInTurn);
        }
    }

    /// Whether the paced removal has several parts, so that it can be interrupted between them.
    pub(crate) fn removes_several(&self) -> bool {
        self.paced_objects().count() + self.paced_fields().count() > 1
    }

    /// The created objects against which a loss is measured. These do not count:
    /// - `is_exception`: the namespace names the object as an exception from its class.
    /// - `is_undone`: it leaves only because an edit of the class was undone, which needs no turn. Counting it would
    ///   make another removal in the same pass look small.
    fn managed_objects(&self) -> impl Iterator<Item = &ObjectRecord> {
        let created = self.objects.iter().filter(|object| object.state.was_created());
        created.filter(|object| !object.lifecycle.is_exception && !object.lifecycle.is_undone)
    }

    fn paced_objects(&self) -> impl Iterator<Item = &ObjectRecord> {
        self.objects.iter().filter(|object| is_paced(object))
    }

    fn paced_fields(&self) -> impl Iterator<Item = &FieldRecord> {
        self.fields.iter().filter(|field| field.lifecycle.fate() == Fate::DeleteInTurn)
    }
}

fn is_paced(object: &ObjectRecord) -> bool {
    object.lifecycle.fate() == Fate::DeleteInTurn && object.state.was_created()
}

fn count_by_kind<'a>(objects: impl Iterator<Item = &'a ObjectRecord>) -> BTreeMap<GroupKind, usize> {
    let mut counts = BTreeMap::new();
    objects.for_each(|object| *counts.entry(object.identity.group_kind()).or_default() += 1);
    counts
}

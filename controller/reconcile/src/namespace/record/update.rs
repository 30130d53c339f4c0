//! Brings the records up to date before a pass sends its first write.

use nsclass_shared::{
    api::{Adoption, Host, OnDelete},
    identity::{ObjectIdentity, rank::Rank},
    reason::Reason,
};

use super::{
    Records, compare,
    compare::{Hosts, ReadResults},
    rules::{Obstacles, Recorded},
};
use crate::{
    inventory::{
        fate::{Awaited, Fate},
        lifecycle::{Lifecycle, Removal, Retention},
        object::{ObjectRecord, State},
    },
    live::object::Ownership,
    namespace::input::{
        intent::{Convergence, Intent},
        observed::Observed,
        situation::Situation,
    },
    object::ObjectRef,
};

impl Records {
    /// The records with what the class adds, and each with its fate. Also returns the hosts of fields that were read.
    pub(crate) fn plan(
        situation: &Situation,
        intent: &Intent,
        found: &ReadResults,
        obstacles: &Obstacles,
    ) -> (Self, Hosts) {
        let observed = &situation.observed;
        let mut records = Self::read(observed, intent);
        records.forget_deleted_namespace(intent);
        records.note_found(found, situation);
        let hosts = compare::with_hosts(&mut records.fields, observed, intent, found);

        records.note_exceptions(situation, intent);
        if !matches!(intent, Intent::Rebuild(..)) {
            records.remember_what_classes_say(situation, intent);
        }
        if let Intent::Converge(goal) = intent {
            records.add_objects_of(goal, &observed.name);
            records.note_undone(situation);
        }

        records.decide(situation, intent, obstacles);
        records.remember_class_of_stale(situation, intent);
        records.note_values(situation, intent);
        records.note_lost_elements(situation, intent);

        if intent.namespace().is_some() {
            // If the pass stops after a deletion, and the object is wanted again, the next pass must not believe that
            // it exists.
            for object in records.objects.iter_mut().filter(|object| object.lifecycle.fate().leaves()) {
                object.state.doubt();
            }
        }
        (records, hosts)
    }

    /// Lets a removal wait that has become large through a failure.
    pub(crate) fn wait_after_all(&mut self, situation: &Situation, intent: &Intent, obstacles: &Obstacles) {
        for object in self.objects.iter_mut().filter(|object| object.lifecycle.fate() == Fate::DeleteInTurn) {
            object.note_delay();
        }
        self.set_removal_begun(false);
        self.decide(situation, intent, obstacles);
        self.remember_class_of_stale(situation, intent);
    }

    /// The values with which the next pass compares the keys.
    fn note_values(&mut self, situation: &Situation, intent: &Intent) {
        let Some(access) = situation.access(intent) else { return };
        // If the namespace returns to its class, only the old values show which of the grants that it kept are
        // withdrawn.
        let keeps_all = matches!(intent, Intent::LeaveLater(_, departure) if departure.keeps_access());
        let keeps_withdrawn_access =
            |record: &ObjectRecord| record.leaves_as_it_is(situation, intent) && access.no_longer_gives(record);
        if keeps_all || self.objects.iter().any(keeps_withdrawn_access) {
            return;
        }

        let mut values = access.values.clone();
        if self.objects.iter().any(|object| object.rank() == Rank::Grant && object.lifecycle.fate() == Fate::Wait) {
            values.extend(situation.keys.unchanged.clone());
        }
        self.values = Some(values);
    }

    /// Records what has left the lists of objects elsewhere, because the next pass knows only the new keys.
    fn note_lost_elements(&mut self, situation: &Situation, intent: &Intent) {
        if !situation.observed.allows_writes(intent) {
            return;
        }
        for (identity, lists) in &situation.elsewhere.lists {
            if let Some(record) = self.object_mut(identity) {
                record.lost.retain(|element| !lists.lost.contains(element));
                record.lost.extend(lists.lost.iter().cloned());
            }
        }
    }

    /// Records the objects of ours that were found: those that an interrupted pass has created, those of a lost
    /// binding, and the grants that a restore has brought back.
    fn note_found(&mut self, found: &ReadResults, situation: &Situation) {
        let home = &situation.observed.name;
        let state_of = |object: &ObjectIdentity| match found.get(object) {
            Some(Ok(Some(live))) if live.ownership(None, object, home, "") == Ownership::Ours => {
                Some(State::Unverified { uid: live.uid.clone() })
            }
            _ => None,
        };

        for object in self.objects.iter_mut().filter(|object| object.state == State::Reserved) {
            object.state = state_of(&object.identity).unwrap_or(State::Reserved);
        }
        let is_grant = |object: &&ObjectRef| Rank::of(&object.identity.group, &object.identity.kind) == Rank::Grant;
        for object in situation.failed_access().iter().chain(situation.observed.unrecorded.iter().filter(is_grant)) {
            if let (None, Some(state)) = (self.object(&object.identity), state_of(&object.identity)) {
                self.objects.push(ObjectRecord { state, ..ObjectRecord::new(object, home) });
            }
        }
    }

    /// What was in a deleted namespace is gone. If there is a new one with its name, a backup may have brought it back.
    fn forget_deleted_namespace(&mut self, intent: &Intent) {
        match intent {
            Intent::Collect => {
                self.objects.retain(ObjectRecord::is_outside);
                self.fields.clear();
            }
            Intent::Renew(namespace) => {
                for object in self.objects.iter_mut().filter(|object| !object.is_outside()) {
                    object.state = if object.state.was_created() { State::MayBeRestored } else { State::Reserved };
                }
                self.fields.retain(|field| field.id.kind == Host::ServiceAccount || namespace.metadata.is_some());
                for field in &mut self.fields {
                    field.is_pending = true;
                }
                self.exceptions.clear();
            }
            _ => {}
        }
    }

    /// Records what the classes and the keys of the namespace say now, because a later pass may not be able to find it
    /// out.
    fn remember_what_classes_say(&mut self, situation: &Situation, intent: &Intent) {
        let is_released =
            |object: &ObjectRecord| object.lifecycle.is_exception && situation.observed.allows_writes(intent);
        let removal_waits = matches!(intent, Intent::Converge(goal) if self.removal_waits(&situation.observed, goal));
        for object in self.objects.iter_mut().filter(|object| !is_released(object)) {
            object.note_access(situation, intent, removal_waits);
        }
        for field in self.fields.iter_mut().filter(|field| field.lifecycle.is_stale) {
            if situation.spared_fields.contains(&field.id) {
                field.lifecycle.retention.record(OnDelete::Orphan, None);
            }
        }
    }

    /// Whether something that the namespace's class does not have waits for its turn.
    fn removal_waits(&self, observed: &Observed, goal: &Convergence) -> bool {
        let stale =
            self.objects.iter().filter(|record| !goal.rendering.has(&record.identity)).map(|record| &record.lifecycle);
        let mut lifecycles = stale.chain(self.fields.iter().map(|field| &field.lifecycle));
        observed.bound_class() == Some(&goal.class) && lifecycles.any(|lifecycle| lifecycle.removal.class().is_some())
    }

    /// Adds the new objects of the class. The recorded objects that it does not have are stale.
    fn add_objects_of(&mut self, goal: &Convergence, home: &str) {
        let rendering = &goal.rendering;
        for desired in &rendering.desired {
            if self.object(&desired.identity).is_none() {
                self.objects.push(ObjectRecord::new(&desired.reference(), home));
            }
        }
        self.objects.sort_by(|a, b| a.identity.cmp(&b.identity));

        for object in &mut self.objects {
            match rendering.desired.iter().find(|desired| desired.identity == object.identity) {
                Some(desired) => {
                    let included = rendering.included.get(&desired.identity).cloned();
                    let retention = Retention::new(desired.settings.on_delete, included);
                    object.lifecycle = Lifecycle { retention, ..Lifecycle::default() };
                    // Until we create the object, it can be one that was there before, also after a lost binding.
                    let may_be_found = object.state == State::New && desired.settings.adoption == Adoption::IfEqual;
                    object.was_found = (object.was_found || may_be_found) && !desired.owns_its_name();
                }
                None => object.lifecycle.is_stale = true,
            }

            // The objects of a kind that is not served may be gone when it is served again.
            let mut unserved_items = rendering.waiting.iter().filter(|item| item.reason == Reason::KindNotFound);
            if unserved_items.any(|item| item.may_give(&object.identity)) {
                object.state.doubt();
            }
        }
    }

    /// Finds what an undo removes. What waits for its turn already belongs to an earlier removal.
    fn note_undone(&mut self, situation: &Situation) {
        let Some(undone) = &situation.edit.undone else { return };
        self.undone = Some(undone.revision);
        let objects = self.objects.iter_mut().filter(|object| undone.objects.contains(&object.identity));
        let fields = self
            .fields
            .iter_mut()
            .filter(|field| undone.keys.contains(&field.id) || undone.objects.contains(&field.host));
        for lifecycle in objects.map(|object| &mut object.lifecycle).chain(fields.map(|field| &mut field.lifecycle)) {
            lifecycle.is_undone = lifecycle.is_stale && lifecycle.removal.class().is_none();
        }
    }

    /// Records the `onDelete` and the pace of what is stale. In the next pass, the binding no longer names the class
    /// that it is from.
    fn remember_class_of_stale(&mut self, situation: &Situation, intent: &Intent) {
        let Intent::Converge(goal) = intent else { return };
        if goal.rendering.partial.is_some() {
            return;
        }

        let bound_class = situation.observed.bound_class().unwrap_or(&goal.class);
        // What an edit takes out of a class with `Orphan` is deleted, so that class is not asked again.
        let asked_again =
            (bound_class != goal.class || goal.facts.on_delete == OnDelete::Delete).then_some(bound_class);
        let remember = |lifecycle: &mut Lifecycle, rule: OnDelete| {
            lifecycle.retention.record(rule, asked_again);
            if lifecycle.fate() == Fate::Wait && lifecycle.removal.class().is_none() {
                lifecycle.removal = Removal::Waiting(bound_class.to_owned());
            }
        };

        // An object that is kept for a failed item still follows `Orphan` of the old class.
        let inherits_orphan =
            |lifecycle: &Lifecycle| goal.departing == OnDelete::Orphan && lifecycle.retention.rule().is_none();
        let has_left = |lifecycle: &Lifecycle| {
            lifecycle.fate() != Fate::Keep || lifecycle.decision.awaited == Some(Awaited::KnownKinds)
        };
        let is_decided =
            |lifecycle: &Lifecycle| lifecycle.is_stale && (has_left(lifecycle) || inherits_orphan(lifecycle));

        for object in
            self.objects.iter_mut().filter(|record| is_decided(&record.lifecycle) && !record.lifecycle.is_exception)
        {
            let rule = Recorded::Object(object).on_delete(situation, intent);
            remember(&mut object.lifecycle, rule);
        }
        for field in self.fields.iter_mut().filter(|field| is_decided(&field.lifecycle)) {
            let rule = Recorded::Field(field).on_delete(situation, intent);
            remember(&mut field.lifecycle, rule);
        }
    }
}

//! Which objects may give more access than their class does with today's keys (class.md C50, rule 5).
//!
//! [`decide`] judges the state at the end of a pass, and not what has changed. So its answer also holds after a crash,
//! or if the binding was lost.
//!
//! The *excess* of an object is the access that it gives beyond its class.

use std::collections::BTreeMap;

use nsclass_shared::{
    class::render::{Fallback, gives_access},
    identity::{ObjectIdentity, rank::Rank},
    reason::Reason,
    scope::HomeState,
};

use super::condition::{Excess, Holders, Remaining};
use crate::{
    inventory::{fate::Fate, object::ObjectRecord},
    namespace::{
        input::{intent::Intent, observed::Waiting, situation::Situation},
        record::Records,
    },
    object::{Desired, Failure, Refusal},
};

/// The state at the end of a pass.
pub(crate) struct PassResult<'a> {
    pub(crate) situation: &'a Situation,
    pub(crate) intent: &'a Intent,
    pub(crate) records: &'a Records,
    pub(crate) failures: &'a [Failure],
    /// The role bindings that the pass has read after a failure, each with those who may have its role wrongly.
    pub(crate) holders: &'a BTreeMap<ObjectIdentity, Holders>,
}

/// Everything that the condition `AccessRemains` names.
pub(crate) fn decide(outcome: &PassResult<'_>) -> Vec<Remaining> {
    let remaining = |object: &ObjectIdentity, excess| {
        // The operator would create any other grant again.
        let can_be_deleted = Rank::of(&object.group, &object.kind) == Rank::Grant && outcome.failure(object).is_some();
        Remaining::new(object, &excess, &outcome.cause(object), can_be_deleted)
    };

    let unrecorded = outcome.unrecorded().into_iter().filter(|object| gives_access(&object.group, &object.kind));
    let unrecorded = unrecorded.map(|object| remaining(object, Excess::Unknown));
    let recorded = outcome.records.objects.iter().filter_map(|record| match outcome.excess(record) {
        Some(excess) => Some(remaining(&record.identity, excess)),
        None => outcome.of_former_home(record),
    });
    unrecorded.chain(recorded).collect()
}

impl PassResult<'_> {
    /// The objects that have our marks and no record. While no whole class is applied, nothing says that any of them is
    /// right.
    fn unrecorded(&self) -> Vec<&ObjectIdentity> {
        let Self { situation, intent, records, failures, .. } = self;
        let is_held =
            matches!(intent, Intent::Hold(..)) || intent.rendering().is_some_and(|class| class.partial.is_some());
        if is_held && situation.observed.allows_writes(intent) {
            let seen = situation.observed.unrecorded.iter().map(|object| &object.identity);
            return seen
                .filter(|object| records.object(object).is_none() && !situation.exceptions.covers_object(object))
                .collect();
        }

        failures
            .iter()
            .filter(|failure| failure.reason == Reason::Unrecorded)
            .filter_map(|failure| failure.object.as_ref())
            .collect()
    }

    /// What a recorded object gives beyond its class. `None` if there is nothing to report.
    fn excess(&self, record: &ObjectRecord) -> Option<Excess> {
        let Self { situation, intent, .. } = self;
        let object = &record.identity;
        let failure = self.failure(&record.identity).map(|failure| failure.reason);
        let is_exempt = record.lifecycle.is_exception || record.leaves_as_it_is(situation, intent);
        if is_exempt || !(gives_access(&object.group, &object.kind) || record.is_elsewhere) {
            return None;
        }

        match record.lifecycle.fate() {
            // Its deletion was refused. A grant that only waits for finalizers is empty by now.
            Fate::DeleteNow | Fate::DeleteInTurn => {
                let is_empty = record.rank() == Rank::Grant && failure == Some(Reason::DeleteBlocked);
                if !record.state.was_created() || failure.is_none() || is_empty {
                    return None;
                }
                self.holders.get(object).map_or(Some(Excess::Unknown), Holders::excess)
            }
            Fate::Keep if situation.observed.allows_writes(intent) && !matches!(intent, Intent::LeaveNow(..)) => {
                match self.holders.get(object) {
                    Some(holders) => holders.excess(),
                    None if !record.lost.is_empty() => Some(Excess::Elements(record.lost.clone())),
                    None => self.may_give_more(record, failure).then_some(Excess::Unknown),
                }
            }
            Fate::Keep | Fate::Wait | Fate::Release => None,
        }
    }

    /// A grant that follows the keys of its namespace, although these no longer follow the home.
    fn of_former_home(&self, record: &ObjectRecord) -> Option<Remaining> {
        let keys = &self.situation.keys;
        let is_in_effect = record.state.uid().is_some() && record.lifecycle.fate() == Fate::Keep;
        if !is_in_effect {
            return None;
        }
        if record.rank() == Rank::Grant && keys.home_state != HomeState::Served {
            return Some(Remaining::of_unserved_home(&record.identity, keys.home.as_ref()?, keys.home_state));
        }
        let key = keys.of_former_home.get(&record.identity)?;
        Some(Remaining::of_former_home(&record.identity, keys.home.as_ref()?, key))
    }

    /// Whether an object that stays can differ from what its item gives with today's keys.
    fn may_give_more(&self, record: &ObjectRecord, failure: Option<Reason>) -> bool {
        let Self { situation, intent, .. } = self;
        let object = &record.identity;
        let waits_for_turn = record.lifecycle.removal.class().is_some() && intent.rendering().is_none();
        if record.state.uid().is_none() || waits_for_turn {
            return false;
        }
        if situation.switch.is_leaving_class {
            return true;
        }

        let Some(class) = situation.access(intent) else { return true };
        let is_applied = |wanted: &Desired| record.state.hashes().is_some_and(|hashes| hashes.manifest == wanted.hash);
        if let Some(wanted) = class.desired.iter().find(|desired| desired.identity == *object) {
            let was_refused =
                failure.is_some_and(|reason| !matches!(reason, Reason::AdmissionChanged | Reason::NotOwned));
            return was_refused && !is_applied(wanted);
        }

        let has_todays_keys =
            matches!(situation.fallback(object), None | Some(Fallback::Updated { has_old_keys: false }));
        let mut of_failed_items = class.waiting.iter().filter_map(|item| item.last.as_ref());
        !(has_todays_keys && of_failed_items.any(|wanted| wanted.identity == *object && is_applied(wanted)))
    }

    fn failed_items(&self) -> &[Waiting] {
        self.situation.access(self.intent).map_or(&[], |class| &class.waiting)
    }

    fn failure(&self, object: &ObjectIdentity) -> Option<&Failure> {
        self.failures.iter().find(|failure| failure.object.as_ref() == Some(object))
    }

    /// Why an object does not follow its class.
    fn cause(&self, object: &ObjectIdentity) -> Refusal {
        let Self { intent, records, failures, .. } = self;
        let because = |reason: Reason, message: &String| Refusal { reason, message: message.clone() };
        let items = self.failed_items();
        let item = items.iter().find(|item| item.is_named(object)).or(items.iter().find(|item| item.may_give(object)));
        match (self.failure(object), item, intent) {
            // The item says which key is wrong.
            (Some(failure), ..) if failure.reason != Reason::RenderFailed => because(failure.reason, &failure.message),
            (_, Some(item), _) => because(item.reason, &item.message),
            (.., Intent::Hold(_, reason, message)) => because(*reason, message),
            _ => {
                let why = records.object(object).map_or("", |record| record.lifecycle.decision.reason());
                let first = failures.first();
                let obstacle = first.map(|failure| format!("; {}", failure.phrase())).unwrap_or_default();
                let reason = first.map_or(Reason::OptingOut, |failure| failure.reason);
                Refusal { reason, message: format!("it is kept, because {why}{obstacle}") }
            }
        }
    }

    /// Whether something explains why an object still has an element that its key has lost.
    pub(crate) fn explains(&self, record: &ObjectRecord) -> bool {
        self.failure(&record.identity).is_some()
            || self.failed_items().iter().any(|item| item.may_give(&record.identity))
            || matches!(self.intent, Intent::Hold(..))
            || record.lifecycle.is_stale
    }
}

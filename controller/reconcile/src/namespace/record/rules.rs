//! Decides what happens to each recorded object and field: it is kept, released or deleted. A new rule about that goes
//! into [`RULES`].
//!
//! The rules read only the record and the situation. A rule that needs the live object goes into `pass/remove.rs`, which
//! checks just before a deletion that the object still has our marks and the recorded UID, and no data of others.
//!
//! One deletion is not decided here, because the class still has the object: `pass/apply/object.rs` replaces an object
//! in which an immutable field must change. For a role binding, `access/table.rs` decides that.

use nsclass_shared::{
    api::{Host, OnDelete},
    identity::{GroupKind, ObjectIdentity, rank::Rank},
    text::first_few,
};
use wildmatch::WildMatch;

use super::Records;
use crate::{
    inventory::{
        fate::{
            Awaited::{KnownKinds, NewGuardrails, NewObject},
            Decision, Fate,
        },
        field::FieldRecord,
        lifecycle::{Lifecycle, Retention},
        object::ObjectRecord,
    },
    namespace::input::{
        intent::Intent,
        observed::{Rendering, Waiting},
        situation::Situation,
    },
};
use Fate::{DeleteInTurn, DeleteNow, Keep, Release, Wait};

/// A condition, and the decision if it holds.
type Rule = (fn(&Case<'_>) -> bool, Decision);

pub(crate) const EXCEPTION: Decision = Release.because("it is an exception");
/// Only the live object shows this, so `pass/remove.rs` decides it.
pub(crate) const DATA_OF_OTHERS: Decision = Release.because("it holds data of others; it loses the keys of the class");
pub(crate) const DATA_OF_OTHERS_WHOLE: Decision =
    Release.because("it holds data of others; it stays whole, with any key of the class that cannot be removed");

/// The first rule that applies decides. So only what stands below `waits_for_turn` can wait.
const RULES: &[Rule] = &[
    (goes_with_its_namespace, Keep.because("Kubernetes deletes it with its namespace")),
    (writes_are_stopped, Keep.because("the operator writes nothing in this namespace now")),
    (is_exception, EXCEPTION),
    (
        is_withdrawn_but_orphaned,
        Release.because("the namespace no longer asks for this access, and its item says Orphan"),
    ),
    (is_withdrawn, DeleteNow.because("the namespace no longer asks for this access")),
    (waits_to_leave, Keep.because("the namespace is leaving its class, and the time for that has not come")),
    (class_is_not_applied, Keep.because("no class can be applied now")),
    (is_in_class, Keep.because("its class has it")),
    (item_cannot_be_applied, Keep.because("it may belong to an item that cannot be applied now")),
    (successor_is_unknown, KnownKinds.because("it may be replaced by an item of an unknown kind")),
    (is_default_account, Release.because("the service account default is never deleted")),
    (is_not_replaced_yet, NewObject.because("the object that may replace it could not be created")),
    (waits_for_turn, Wait.because("many namespaces are losing objects, and this one waits for its turn")),
    (replacement_is_missing, NewGuardrails.because("old guardrails stay until the new ones are applied")),
    (is_grant_of_deleted_namespace, DeleteNow.because("its namespace is deleted")),
    (was_found, Release.because("it was there before its class")),
    (is_orphaned_volume_claim, Release.because("it holds data, and its item has no nsclass.io/on-delete: Delete")),
    (is_orphaned, Release.because("onDelete: Orphan applies to it, or a class copies it")),
    (namespace_is_deleted, DeleteNow.because("its namespace is deleted")),
    (guards_remaining_access, Keep.because("guardrails stay until the old grants are gone")),
    (is_undone, DeleteNow.because("an undo takes back the edit that added it")),
    (class_is_deleted, DeleteInTurn.because("its class is deleted")),
    (namespace_leaves_class, DeleteInTurn.because("the namespace has no class any more")),
    (|_| true, DeleteInTurn.because("the class of the namespace does not have it")),
];

/// What a pass finds out on its way that holds removals back. It decides all fates again when one of these changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Obstacles {
    /// It is not the turn of the namespace yet.
    pub(crate) must_wait: bool,
    /// The kinds of the guardrails of the class that could not be applied.
    pub(crate) failed_guardrails: Vec<GroupKind>,
    /// The objects whose successors, with another name or in another namespace, could not be created.
    pub(crate) not_replaced: Vec<ObjectIdentity>,
    /// A grant that the pass deletes is still in effect.
    pub(crate) access_remains: bool,
}

impl Records {
    /// Gives each record its fate.
    pub(crate) fn decide(&mut self, situation: &Situation, intent: &Intent, obstacles: &Obstacles) {
        let decide = |record: Recorded<'_>| {
            let case = Case { record, situation, intent, obstacles };
            let rule = RULES.iter().find(|(applies, ..)| applies(&case));
            rule.map_or_else(Decision::default, |(_, decision)| *decision)
        };
        for object in &mut self.objects {
            object.lifecycle.decision = decide(Recorded::Object(object));
        }
        for field in &mut self.fields {
            field.lifecycle.decision = decide(Recorded::Field(field));
        }
    }

    /// What stays although the class does not have it, in phrases for the binding.
    pub(crate) fn kept(&self, namespace: &str) -> Vec<String> {
        let phrase = |(awaited, words)| {
            let objects = self.objects.iter().filter(|object| object.lifecycle.decision.awaited == Some(awaited));
            let fields = self.fields.iter().filter(|field| field.lifecycle.decision.awaited == Some(awaited));
            let names: Vec<String> =
                objects.map(|object| object.identity.readable()).chain(fields.map(FieldRecord::readable)).collect();
            (!names.is_empty()).then(|| format!("{words}: {}", first_few(names, ", ")))
        };
        let command = format!("nsclass allow-removals --namespace {namespace} --for 10m");
        let announced = [
            (KnownKinds, format!("kept until all kinds of the class are known, or until you run {command}")),
            (NewGuardrails, "old guardrails are kept until the new ones are applied".to_owned()),
            (NewObject, format!("kept, and following no key, until the new object is applied or you run {command}")),
        ];
        announced.into_iter().filter_map(phrase).collect()
    }
}

/// The input of a rule.
struct Case<'a> {
    record: Recorded<'a>,
    situation: &'a Situation,
    intent: &'a Intent,
    obstacles: &'a Obstacles,
}

fn goes_with_its_namespace(case: &Case<'_>) -> bool {
    namespace_is_deleted(case) && !matches!(case.record, Recorded::Object(object) if object.is_outside())
}

/// A suspension does not hold for a deleted namespace, because it would block that deletion.
fn writes_are_stopped(case: &Case<'_>) -> bool {
    !namespace_is_deleted(case) && !case.situation.observed.allows_writes(case.intent)
}

fn is_exception(case: &Case<'_>) -> bool {
    case.record.lifecycle().is_exception
}

/// `optOutDelay` has not passed, or it has and the namespace waits for its turn.
fn waits_to_leave(case: &Case<'_>) -> bool {
    matches!(case.intent, Intent::LeaveLater(..))
}

/// The class is missing or invalid, or only its guardrails are known.
fn class_is_not_applied(case: &Case<'_>) -> bool {
    let is_partial = case.intent.rendering().is_some_and(|rendering| rendering.partial.is_some());
    is_partial || matches!(case.intent, Intent::Hold(..))
}

fn is_in_class(case: &Case<'_>) -> bool {
    matches!(case.intent, Intent::Converge(_)) && !case.record.lifecycle().is_stale
}

fn is_withdrawn_but_orphaned(case: &Case<'_>) -> bool {
    is_withdrawn(case) && is_orphaned(case)
}

/// `access/table.rs` decides whether a grant is withdrawn.
fn is_withdrawn(case: &Case<'_>) -> bool {
    matches!(case.record, Recorded::Object(object) if object.is_withdrawn)
}

fn item_cannot_be_applied(case: &Case<'_>) -> bool {
    case.intent.rendering().is_some_and(|rendering| {
        rendering.may_still_have(case.record.object())
            || matches!(case.record, Recorded::Field(field) if rendering.lacks_key(Some(&field.id)))
    })
}

/// An item whose kind is mistyped or not installed can be meant to replace anything. Access does not wait for that.
fn successor_is_unknown(case: &Case<'_>) -> bool {
    may_wait_for_successor(case) && case.intent.rendering().is_some_and(|class| class.unknown_items().next().is_some())
}

fn may_wait_for_successor(Case { record, situation, .. }: &Case<'_>) -> bool {
    record.rank() != Rank::Grant
        && !situation.items.left_their_list.contains(record.object())
        && !situation.observed.unpaced
}

/// A stored inventory can have that account, although a class only sets fields on it.
fn is_default_account(case: &Case<'_>) -> bool {
    case.record.is_default_account()
}

fn waits_for_turn(case: &Case<'_>) -> bool {
    case.obstacles.must_wait && !is_undone(case)
}

fn is_undone(case: &Case<'_>) -> bool {
    case.record.lifecycle().is_undone
}

/// A network policy also gives access, so only another network policy holds it back.
fn replacement_is_missing(case: &Case<'_>) -> bool {
    let is_policy = Rank::is_network_policy(&case.record.object().group_kind());
    let may_replace_it = |failed: &GroupKind| !is_policy || Rank::is_network_policy(failed);
    case.record.rank() == Rank::Restriction && case.obstacles.failed_guardrails.iter().any(may_replace_it)
}

/// Grants and the objects of removed elements do not wait for that.
fn is_not_replaced_yet(case: &Case<'_>) -> bool {
    case.obstacles.not_replaced.contains(case.record.object()) && may_wait_for_successor(case)
}

/// A new namespace with that name must not inherit access. Only the annotation of its item keeps such a grant, and no
/// class does.
fn is_grant_of_deleted_namespace(case: &Case<'_>) -> bool {
    namespace_is_deleted(case)
        && case.record.rank() == Rank::Grant
        && case.record.lifecycle().retention.class().is_some()
}

fn was_found(case: &Case<'_>) -> bool {
    match case.record {
        Recorded::Object(object) => object.was_found && is_orphaned(case),
        Recorded::Field(field) => field.was_found,
    }
}

/// The next rule would release it too. This one has the better reason.
fn is_orphaned_volume_claim(case: &Case<'_>) -> bool {
    case.record.is_volume_claim() && is_orphaned(case)
}

/// See [`Recorded::on_delete`].
fn is_orphaned(case: &Case<'_>) -> bool {
    case.record.on_delete(case.situation, case.intent) == OnDelete::Orphan
}

fn namespace_is_deleted(case: &Case<'_>) -> bool {
    matches!(case.intent, Intent::Collect | Intent::Terminate(_) | Intent::Renew(_))
}

fn guards_remaining_access(case: &Case<'_>) -> bool {
    case.obstacles.access_remains && case.record.rank() == Rank::Restriction
}

fn class_is_deleted(case: &Case<'_>) -> bool {
    matches!(case.intent, Intent::LeaveNow(_, departure) if departure.gone.class_deleted)
}

fn namespace_leaves_class(case: &Case<'_>) -> bool {
    matches!(case.intent, Intent::LeaveNow(..))
}

/// An object or a field.
#[derive(Clone, Copy)]
pub(crate) enum Recorded<'a> {
    Object(&'a ObjectRecord),
    Field(&'a FieldRecord),
}

impl<'a> Recorded<'a> {
    /// Whether it is deleted or stays when it leaves its class. What is recorded overrides the class. In three cases only
    /// its item has a say: an object that was there before its class stays, a grant goes while the namespace has a
    /// class, which then says who has access, and grants and copies go when a selector lets the namespace go.
    ///
    /// `access/table.rs` and `update.rs` record it: `Delete` for a withdrawn grant, unless its item has an annotation;
    /// else `Orphan` for what is [spared](crate::namespace::input::situation::Situation::spared); else the annotation of the item, or what the
    /// class said when the object left it.
    pub(crate) fn on_delete(self, situation: &Situation, intent: &Intent) -> OnDelete {
        let retention = &self.lifecycle().retention;
        let was_found = matches!(self, Self::Object(object) if object.was_found);
        let is_of_item = matches!(retention, Retention::Fixed(_));
        let loses_access = match self.rank() {
            Rank::Grant => intent.has_class() || intent.is_deselected(),
            _ => situation.items.deselected_copies.contains(self.object()),
        };
        match retention.rule() {
            _ if self.is_default_account() => OnDelete::Orphan,
            _ if was_found && !is_of_item => OnDelete::Orphan,
            _ if loses_access && !is_of_item => OnDelete::Delete,
            Some(recorded) => recorded,
            None if self.is_volume_claim() => OnDelete::Orphan,
            None => intent.on_delete(),
        }
    }

    /// The object itself, or the one that has the field.
    fn object(self) -> &'a ObjectIdentity {
        match self {
            Self::Object(object) => &object.identity,
            Self::Field(field) => &field.host,
        }
    }

    fn lifecycle(self) -> &'a Lifecycle {
        match self {
            Self::Object(object) => &object.lifecycle,
            Self::Field(field) => &field.lifecycle,
        }
    }

    fn rank(self) -> Rank {
        match self {
            Self::Object(object) => object.rank(),
            Self::Field(field) => field.rank(),
        }
    }

    fn is_default_account(self) -> bool {
        matches!(self, Self::Object(object) if Host::of(&object.identity) == Some(Host::ServiceAccount))
    }

    fn is_volume_claim(self) -> bool {
        self.object().group.is_empty() && self.object().kind == "PersistentVolumeClaim"
    }
}

impl Rendering {
    /// Whether an item that cannot be applied now may be that of this object, or may be meant to replace it.
    pub(crate) fn may_still_have(&self, object: &ObjectIdentity) -> bool {
        let is_grant = Rank::of(&object.group, &object.kind) == Rank::Grant;
        let is_its_item = |item: &Waiting| item.may_give(object) && (item.name.is_some() || !is_grant);
        let may_be_typo = |item: &Waiting| {
            is_grant && !item.withdrawn && item.name.as_ref() == Some(&object.name) && resembles(&item.kind, object)
        };
        let matches = |(kind, pattern): &(GroupKind, String)| {
            kind.is(&object.group, &object.kind) && WildMatch::new(pattern).matches(&object.name)
        };
        self.waiting.iter().any(is_its_item)
            || self.unknown_items().any(may_be_typo)
            || self.unnamed_grants.iter().any(matches)
    }
}

/// Whether an unknown kind can be that of a grant with a typo.
pub(crate) fn resembles(kind: &GroupKind, grant: &ObjectIdentity) -> bool {
    kind.group == grant.group || kind.kind.eq_ignore_ascii_case(&grant.kind)
}

impl Waiting {
    /// Whether this can be the item of an object. Without a name, it can be that of every object of its kind.
    pub(crate) fn may_give(&self, object: &ObjectIdentity) -> bool {
        self.kind.is(&object.group, &object.kind)
            && self.name.as_ref().is_none_or(|name| *name == object.name && !self.withdrawn)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_that_deletes_in_turn_stands_below_the_one_that_waits() {
        let first = |fate| RULES.iter().position(|rule| rule.1.fate == fate).unwrap();
        assert!(first(Wait) < first(DeleteInTurn));
    }
}

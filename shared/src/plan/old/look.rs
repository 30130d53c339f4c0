//! The objects that a pass reads before it plans, and what it found.

use std::collections::BTreeMap;

use super::{Failure, Intent, LiveObject, ObjectRef, Outcome, Ownership, Refusal, Situation};
use crate::api::Host;
use crate::identity::ObjectIdentity;
use crate::reason::Reason;

/// The most unrecorded objects that one pass reads. A message names fewer.
const MOST_UNRECORDED: usize = 10;

/// Each object that was read: as it is, absent, or why that is unknown.
pub(super) type Found = BTreeMap<ObjectIdentity, Result<Option<LiveObject>, Refusal>>;

/// Whether the result of a read of this object must have [`LiveObject::whole`].
pub fn is_read_whole(object: &ObjectIdentity) -> bool {
    Host::of(object).is_some() || is_quota(object)
}

pub(super) fn is_quota(object: &ObjectIdentity) -> bool {
    object.group.is_empty() && object.kind == "ResourceQuota"
}

/// The result of a read.
pub(super) fn found(outcome: Outcome) -> Result<Option<LiveObject>, Refusal> {
    match outcome {
        Outcome::Read(live) => Ok(live.map(|live| *live)),
        Outcome::Refused(refusal) => Err(refusal),
        other => Err(Refusal { reason: Reason::ApplyFailed, message: format!("a read ended with {}", other.word()) }),
    }
}

/// The objects that may have our marks although neither the binding nor the class has them (class.md C52).
pub(super) fn unrecorded<'a>(situation: &'a Situation, intent: &Intent) -> Vec<&'a ObjectRef> {
    let Intent::Converge(goal) = intent else { return Vec::new() };
    let is_known = |object: &ObjectIdentity| {
        let rendering = &goal.rendering;
        rendering.partial.is_some()
            || situation.exceptions.covers(&object.group_kind(), &object.name)
            || situation.observed.status().is_some_and(|status| status.inventory.iter().any(|entry| entry.is(object)))
            || rendering.desired.iter().any(|desired| desired.identity == *object)
            || rendering
                .waiting
                .iter()
                .any(|it| it.kind == object.group_kind() && it.name.as_ref() == Some(&object.name))
    };
    situation.unrecorded.iter().filter(|object| !is_known(&object.identity)).take(MOST_UNRECORDED).collect()
}

/// Reports those of them that do have our marks.
pub(super) fn report_unrecorded(situation: &Situation, intent: &Intent, found: &Found) -> Vec<Failure> {
    let is_marked = |object: &&ObjectIdentity| matches!(found.get(object), Some(Ok(Some(live))) if live.ownership(object, &situation.observed.name, "") == Ownership::Ours);
    let message = "it has the operator's marks, but is not in the class; it is kept, because it may be restored data";
    let objects = unrecorded(situation, intent).into_iter().map(|object| &object.identity).filter(is_marked);
    objects.map(|object| Failure::of(object, Reason::Unrecorded, message.to_owned())).collect()
}

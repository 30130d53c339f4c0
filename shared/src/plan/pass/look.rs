//! What a pass reads before it decides, and the problems that it knows then.

use super::{Pass, Stop};
use crate::api::Host;
use crate::identity::ObjectIdentity;
use crate::plan::live::host;
use crate::plan::live::role_binding::is_role_binding;
use crate::plan::record::compare::{Found, must_read};
use crate::plan::record::object::ObjectRecord;
use crate::plan::{
    Cluster, Failure, Intent, LiveObject, ObjectRef, Observed, Outcome, Ownership, Refusal, Situation, Step, Waiting,
};
use crate::reason::Reason;

/// The most unrecorded objects that one pass reads. A message names fewer.
const MAX_UNRECORDED: usize = 10;

/// Reads the hosts of fields, and the objects that may have our marks without a record. At rest there are none of these.
pub(super) async fn read(pass: &mut Pass<'_, impl Cluster>) -> Result<Found, Stop> {
    let (situation, observed, intent) = (pass.situation, &pass.situation.observed, pass.intent());
    let is_needed = |host: &Host| {
        must_read(*host, observed, intent) || (*host == Host::Namespace && label_is_in_doubt(observed, intent))
    };
    let hosts: Vec<_> =
        Host::ALL.into_iter().filter(is_needed).map(|host| host::object(host, &observed.name)).collect();
    let (unrecorded, mut found) = (unrecorded(situation, intent), Found::new());
    let lost = of_lost_binding(situation, intent);
    for object in hosts.iter().chain(&unrecorded).chain(&unconfirmed(observed, intent)).chain(lost.iter().copied()) {
        found.insert(object.identity.clone(), read_one(pass, object.clone()).await?);
    }
    let is_ours = |ObjectRef { identity, .. }: &ObjectRef| matches!(&found[identity], Ok(Some(live)) if live.ownership(identity, &observed.name, "") == Ownership::Ours);
    for object in unrecorded.iter().filter(|object| is_ours(object)) {
        let message =
            "it has the operator's marks, but is not in the class; it is kept, because it may be restored data";
        pass.fail(Some(&object.identity), Reason::Unrecorded, message.to_owned());
    }
    pass.progress.report.lost |= observed.binding.is_none() && lost.into_iter().any(is_ours);
    pass.progress.report.failures.extend(known_problems(situation, pass.intent()));
    Ok(found)
}

/// The objects of failed items that may exist although the binding lacks them (class.md C45). A pass usually finds an object when it
/// applies it. These are not applied, so the access that they give would stay unnoticed.
fn of_lost_binding<'s>(situation: &'s Situation, intent: &Intent) -> Vec<&'s ObjectRef> {
    let is_lost = |object: &&ObjectRef| {
        !situation.exceptions.covers_object(&object.identity)
            && (situation.observed.binding.is_none()
                || situation.unrecorded.iter().any(|it| it.identity == object.identity))
    };
    situation.items.failed_access.iter().filter(|_| intent.rendering().is_some()).filter(is_lost).collect()
}

/// The objects that an interrupted pass may have created, and that the class no longer has. Those that exist count for the pace
/// (class.md C47).
fn unconfirmed(observed: &Observed, intent: &Intent) -> Vec<ObjectRef> {
    let Some(class) = intent.rendering() else { return Vec::new() };
    let inventory = observed.status().into_iter().flat_map(|status| &status.inventory);
    let records = inventory.filter(|entry| !entry.was_created()).map(ObjectRecord::read);
    records.filter(|record| !class.has(&record.identity)).map(|record| record.reference()).collect()
}

/// Whether only the namespace's field managers can tell a restored label `nsclass.io/protected` from a lost binding.
pub(super) fn label_is_in_doubt(observed: &Observed, intent: &Intent) -> bool {
    observed.mark_protected
        && observed.suspended.is_none()
        && observed.bound_class().is_none()
        && intent.namespace().is_some_and(|namespace| namespace.protected)
}

/// An object as it is, nothing if it is absent, or why that is unknown.
pub(super) async fn read_one(
    pass: &mut Pass<'_, impl Cluster>,
    object: ObjectRef,
) -> Result<Result<Option<LiveObject>, Refusal>, Stop> {
    Ok(match pass.send(Step::Read(object)).await? {
        Outcome::Read(live) => Ok(live.map(|live| *live)),
        other => Err(other.into_refusal()),
    })
}

/// Whether the result of a read of this object must have [`LiveObject::whole`]. That of an object in another namespace must too.
pub fn is_read_whole(object: &ObjectIdentity) -> bool {
    Host::of(object).is_some() || is_quota(object) || is_role_binding(object) || object.group_kind().is_stateful_set()
}

pub(super) fn is_quota(object: &ObjectIdentity) -> bool {
    object.group.is_empty() && object.kind == "ResourceQuota"
}

/// The objects that a watch saw with our marks, although neither the binding nor the class has them. They are never deleted.
fn unrecorded(situation: &Situation, intent: &Intent) -> Vec<ObjectRef> {
    let Some(rendering) = intent.rendering().filter(|rendering| rendering.partial.is_none()) else { return Vec::new() };
    let is_known = |object: &ObjectIdentity| {
        situation.exceptions.covers_object(object)
            || situation.observed.status().is_some_and(|status| status.inventory.iter().any(|entry| entry.is(object)))
            || rendering.has(object)
            || rendering.waiting.iter().any(|item| item.is_named(object))
    };
    situation.unrecorded.iter().filter(|object| !is_known(&object.identity)).take(MAX_UNRECORDED).cloned().collect()
}

/// Why the class, or items of it, cannot be applied.
fn known_problems(situation: &Situation, intent: &Intent) -> Vec<Failure> {
    let problem = |reason, message: &String| Failure { object: None, reason, message: message.clone() };
    match intent {
        Intent::Hold(_, reason, message) => vec![problem(*reason, message)],
        Intent::Damaged(message) => vec![problem(Reason::InventoryCorrupted, message)],
        Intent::Converge(goal) => {
            let of_class = goal.rendering.partial.iter().map(|message| problem(Reason::ClassInvalid, message));
            of_class
                .chain(situation.bad_values.iter().map(|bad| problem(Reason::RenderFailed, &bad.to_string())))
                .chain(goal.rendering.waiting.iter().chain(&goal.rendering.left_out).map(Waiting::failure))
                .collect()
        }
        _ => Vec::new(),
    }
}

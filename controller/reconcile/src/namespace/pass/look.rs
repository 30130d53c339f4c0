//! The first step of a pass: reads the live objects that its decisions depend on, and reports the problems known by
//! then.

use nsclass_shared::{
    api::{Host, MAX_INVENTORY, conditions, get_condition},
    identity::{ObjectIdentity, rank::Rank},
    reason::Reason,
};

use super::{Pass, Stop};
use crate::{
    inventory::object::ObjectRecord,
    live::{
        data::has_keys,
        host,
        object::{LiveObject, Ownership},
        role_binding::is_role_binding,
    },
    namespace::{
        input::{
            intent::Intent,
            observed::{Observed, Waiting},
            situation::Situation,
        },
        pass::cluster::Cluster,
        record::compare::{ReadResults, must_read},
    },
    object::{Failure, ObjectRef, Refusal},
    request::{Outcome, Step},
};

/// Limits how many objects one pass reads that have our marks, but are in neither the binding nor the class. Grants do not
/// count.
const MAX_UNRECORDED: usize = 10;

/// Reads the hosts whose fields may need a change, and the objects that may have our marks without a complete record.
pub(super) async fn read(pass: &mut Pass<'_, impl Cluster>) -> Result<ReadResults, Stop> {
    let situation = pass.situation;
    let observed = &situation.observed;
    let hosts = hosts_to_read(observed, pass.intent());
    let unrecorded = unrecorded(situation, pass.intent());
    let unconfirmed = unconfirmed(observed, pass.intent());
    let lost = of_lost_binding(situation, pass.intent());

    let mut found = ReadResults::new();
    for object in hosts.iter().chain(&unrecorded).chain(&unconfirmed).chain(lost.iter().copied()) {
        let result = read_one(pass, object.clone()).await?;
        found.insert(object.identity.clone(), result);
    }

    let is_ours = |identity: &ObjectIdentity| match &found[identity] {
        Ok(Some(live)) => live.ownership(None, identity, &observed.name, "") == Ownership::Ours,
        _ => false,
    };
    // A grant is recorded instead, because it holds no data.
    for object in unrecorded.iter().filter(|object| !is_grant(object) && is_ours(&object.identity)) {
        let message =
            "it has the operator's marks, but is not in the class; it is kept, because it may be restored data";
        pass.fail(Some(&object.identity), Reason::Unrecorded, message.to_owned());
    }
    // An object with our marks shows that the namespace once had a binding.
    let has_found_objects = observed.binding.is_none() && lost.iter().any(|object| is_ours(&object.identity));
    pass.progress.report.lost |= has_found_objects || search_is_due(observed, pass.intent());
    for mut problem in known_problems(situation, pass.intent()) {
        problem.message = situation.keys.secrets.hide(&problem.message);
        pass.progress.report.failures.push(problem);
    }
    Ok(found)
}

/// Whether the binding was made while the namespace was suspended or its class invalid, and that is over. No object was read
/// then, so it is unknown whether an earlier binding was lost (class.md C45).
fn search_is_due(observed: &Observed, intent: &Intent) -> bool {
    let ready = observed.status().and_then(|status| get_condition(&status.conditions, conditions::READY));
    let was_on_hold = |reason: &Reason| ready.is_some_and(|ready| ready.reason == reason.as_str());
    observed.is_binding_new()
        && intent.rendering().is_some_and(|class| class.partial.is_none())
        && [Reason::Suspended, Reason::ClassInvalid].iter().any(was_on_hold)
}

fn is_grant(object: &ObjectRef) -> bool {
    Rank::of(&object.identity.group, &object.identity.kind) == Rank::Grant
}

fn hosts_to_read(observed: &Observed, intent: &Intent) -> Vec<ObjectRef> {
    let is_needed = |host: &Host| {
        must_read(*host, observed, intent) || (*host == Host::Namespace && label_is_in_doubt(observed, intent))
    };
    Host::ALL.into_iter().filter(is_needed).map(|host| host::object(host, &observed.name)).collect()
}

/// The objects of failed items that may exist although the binding lacks them (class.md C45). A pass usually finds an
/// object by applying it. A failed item is not applied, so without a read the access that its object gives would stay
/// unnoticed.
fn of_lost_binding<'s>(situation: &'s Situation, intent: &Intent) -> Vec<&'s ObjectRef> {
    if intent.rendering().is_none() {
        return Vec::new();
    }
    let is_lost = |object: &&ObjectRef| {
        let lacks_record = situation.observed.binding.is_none()
            || situation.observed.unrecorded.iter().any(|seen| seen.identity == object.identity);
        lacks_record && !situation.exceptions.covers_object(&object.identity)
    };
    situation.failed_access().iter().filter(is_lost).collect()
}

/// The objects that an interrupted pass may have created, and that the class no longer has. If they exist, they count
/// towards the size of the removal (class.md C47).
fn unconfirmed(observed: &Observed, intent: &Intent) -> Vec<ObjectRef> {
    let Some(class) = intent.rendering() else { return Vec::new() };
    let inventory = observed.status().into_iter().flat_map(|status| &status.inventory);
    let records = inventory.filter(|entry| !entry.was_created()).map(ObjectRecord::read);
    records.filter(|record| !class.has(&record.identity)).map(|record| record.reference()).collect()
}

/// Whether the namespace has the label `nsclass.io/protected`, although no binding names its class. Either a backup has
/// restored the label, or the binding was lost. Only the field managers of the label tell which.
pub(super) fn label_is_in_doubt(observed: &Observed, intent: &Intent) -> bool {
    observed.mark_protected
        && observed.suspended.is_none()
        && observed.bound_class().is_none()
        && intent.namespace().is_some_and(|namespace| namespace.protected)
}

/// Reads one object. The inner result is the live object, `None` if it does not exist, or the failure of the read.
pub(super) async fn read_one(
    pass: &mut Pass<'_, impl Cluster>,
    object: ObjectRef,
) -> Result<Result<Option<LiveObject>, Refusal>, Stop> {
    Ok(match pass.send(Step::Read(object)).await? {
        Outcome::Read(live) => Ok(live.map(|live| *live)),
        other => Err(other.into_refusal()),
    })
}

/// Whether a read of this object must fill [`LiveObject::whole`], and not only the metadata. The caller must also fill
/// it for every object in another namespace.
pub fn is_read_whole(object: &ObjectIdentity) -> bool {
    Host::of(object).is_some()
        || is_quota(object)
        || has_keys(object)
        || is_role_binding(object)
        || object.group_kind().is_stateful_set()
        || object.group_kind().is("", "Service")
        || object.group_kind().is("", "Pod")
}

pub(super) fn is_quota(object: &ObjectIdentity) -> bool {
    object.group.is_empty() && object.kind == "ResourceQuota"
}

/// The objects that a watch saw with our marks, although neither the binding nor the class has them. In a namespace that
/// leaves its class, only the grants count.
fn unrecorded(situation: &Situation, intent: &Intent) -> Vec<ObjectRef> {
    let observed = &situation.observed;
    let class = intent.rendering().filter(|rendering| rendering.partial.is_none());
    let is_leaving =
        matches!(intent, Intent::LeaveLater(..) | Intent::LeaveNow(..)) && observed.bound_class().is_some();

    let counts = |object: &&ObjectRef| {
        let identity = &object.identity;
        let is_known = situation.exceptions.covers_object(identity)
            || observed.status().is_some_and(|status| status.inventory.iter().any(|entry| entry.is(identity)));
        let is_left_over = match class {
            Some(class) if is_grant(object) => !class.has(identity),
            Some(class) => !class.has(identity) && !class.waiting.iter().any(|item| item.is_named(identity)),
            None => is_leaving && is_grant(object),
        };
        !is_known && is_left_over
    };
    let (grants, others): (Vec<_>, Vec<_>) = observed.unrecorded.iter().filter(counts).cloned().partition(is_grant);
    let room = MAX_INVENTORY.saturating_sub(observed.status().map_or(0, |status| status.inventory.len()));
    let room = room.saturating_sub(class.map_or(0, |class| class.desired.len()));
    grants.into_iter().take(room).chain(others.into_iter().take(MAX_UNRECORDED)).collect()
}

/// Why the class, or items of it, cannot be applied.
fn known_problems(situation: &Situation, intent: &Intent) -> Vec<Failure> {
    let problem = |reason, message: &String| Failure { object: None, reason, message: message.clone() };
    match intent {
        Intent::Hold(_, reason, message) => vec![problem(*reason, message)],
        Intent::Damaged(message) => vec![problem(Reason::InventoryCorrupted, message)],
        Intent::Converge(goal) => {
            let rendering = &goal.rendering;
            let of_class = rendering.partial.iter().map(|message| problem(Reason::ClassInvalid, message));
            let of_inputs = situation.keys.bad_values.iter().map(|bad| problem(bad.reason(), &bad.to_string()));
            let of_items = rendering.waiting.iter().chain(&rendering.left_out).map(Waiting::failure);
            let of_exceptions =
                situation.exceptions.unreadable.iter().map(|words| problem(Reason::RenderFailed, words));
            of_class.chain(of_inputs).chain(of_items).chain(of_exceptions).collect()
        }
        _ => Vec::new(),
    }
}

//! Two checks for the objects that a class creates elsewhere. Both run after the objects were applied (class.md C26, C126).
//!
//! - An old object stays while its *successor*, the new object that may replace it, cannot be created.
//! - A *lost element* is a list element that the class no longer gives. It stays recorded until a read shows that it
//!   has left the live object.

use nsclass_shared::{identity::ObjectIdentity, reason::Reason};
use serde_json::Value;

use super::{Pass, Stop, look::read_one};
use crate::{
    inventory::{fate::Fate, object::ObjectRecord},
    namespace::{pass::cluster::Cluster, record::rules::Obstacles},
};

/// Holds back the removal of the objects whose successors could not be created.
pub(super) fn keep_if_successor_failed<C>(pass: &mut Pass<'_, C>) {
    let mut not_replaced = Vec::new();
    for old in &pass.records.objects {
        if old.lifecycle.is_stale && has_failed_successor(pass, old) {
            not_replaced.push(old.identity.clone());
        }
    }

    if !not_replaced.is_empty() {
        pass.set_obstacles(Obstacles { not_replaced, ..pass.obstacles.clone() });
        // `set_obstacles` has decided again which objects are removed, so update which removals count as begun.
        pass.records.set_removal_begun(true);
    }
}

/// Whether a successor of `old` was refused, or could not be rendered.
fn has_failed_successor<C>(pass: &Pass<'_, C>, old: &ObjectRecord) -> bool {
    for failure in &pass.progress.report.failures {
        if let Some(new) = &failure.object
            && must_wait_for(pass, old, new, failure.reason)
            && pass.intent().rendering().is_some_and(|class| class.has(new))
        {
            return true;
        }
    }
    pass.situation.elsewhere.unrendered.iter().any(|new| must_wait_for(pass, old, new, Reason::RenderFailed))
}

/// Whether `old` must stay because `new`, which has failed for `reason`, may be its successor.
fn must_wait_for<C>(pass: &Pass<'_, C>, old: &ObjectRecord, new: &ObjectIdentity, reason: Reason) -> bool {
    if new.is_namesake_of(&old.identity) {
        // The object keeps its name, and moves to another namespace.
        return true;
    }
    if reason == Reason::QuotaExceeded {
        // Only the deletion of the old object makes room for the new object.
        return false;
    }

    // Any new object of the same kind can be the old object with another name.
    let both_are_elsewhere = old.is_elsewhere && new.elsewhere(&pass.situation.observed.name).is_some();
    both_are_elsewhere
        && new.group_kind() == old.identity.group_kind()
        && old.state.was_created()
        && pass.records.object(new).is_none_or(|record| !record.state.was_created())
}

/// Reads the objects that have lost elements, and forgets the elements that are gone. A successful apply proves
/// nothing, because under `drift: Ignore` it leaves out the lists that others have changed.
pub(super) async fn check_lost_elements(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let due: Vec<ObjectRecord> =
        pass.records.objects.iter().filter(|record| needs_check(pass, record)).cloned().collect();
    for record in due {
        let identity = &record.identity;
        let live = match read_one(pass, record.reference()).await? {
            Ok(live) => live.map(|live| live.whole).unwrap_or_default(),
            Err(refusal) => {
                pass.fail(Some(identity), refusal.reason, refusal.message);
                continue;
            }
        };

        let wanted = wanted_content(pass, identity).unwrap_or(&Value::Null);
        let remaining: Vec<_> = record.lost.iter().filter(|element| element.remains(&live, wanted)).cloned().collect();
        // Report a conflict only if no other problem explains why the elements remain.
        if !remaining.is_empty() && !pass.result().explains(&record) {
            let message = "another client has changed a list, so the class cannot remove an element from it";
            pass.fail(Some(identity), Reason::ApplyConflict, message.to_owned());
        }
        if let Some(record) = pass.records.object_mut(identity) {
            record.lost = remaining;
        }
    }
    Ok(())
}

/// Whether the object has lost elements, stays, and may be changed by this pass.
fn needs_check<C>(pass: &Pass<'_, C>, record: &ObjectRecord) -> bool {
    !record.lost.is_empty()
        && record.lifecycle.fate() == Fate::Keep
        && pass.situation.observed.allows_writes(pass.intent())
        && !record.leaves_as_it_is(pass.situation, pass.intent())
}

/// The rendered manifest of the object or, if there is none, the lists that the object should have.
fn wanted_content<'p, C>(pass: &'p Pass<'_, C>, identity: &ObjectIdentity) -> Option<&'p Value> {
    if let Some(class) = pass.situation.access(pass.intent())
        && let Some(desired) = class.desired.iter().find(|desired| desired.identity == *identity)
    {
        return Some(&*desired.manifest);
    }
    pass.situation.elsewhere.lists.get(identity).map(|lists| &lists.wanted)
}

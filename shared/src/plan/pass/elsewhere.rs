//! What a pass checks about objects in other namespaces, after it has applied them (class.md C26, C126).

use serde_json::Value;

use super::look::read_one;
use super::{Pass, Stop};
use crate::identity::ObjectIdentity;
use crate::plan::record::object::ObjectRecord;
use crate::plan::record::rules::Obstacles;
use crate::plan::{Cluster, Fate};
use crate::reason::Reason;

/// Keeps the objects whose successors could not be created: one with the same name in another target, or one of the same kind in
/// any target. If a quota refuses the latter, only the deletion makes room for it.
pub(super) fn keep_if_successor_failed<C>(pass: &mut Pass<'_, C>) {
    let refused =
        pass.progress.report.failures.iter().filter_map(|failure| Some((failure.object.as_ref()?, failure.reason)));
    let refused = refused.filter(|(new, _)| pass.intent().rendering().is_some_and(|class| class.has(new)));
    let unrendered = pass.situation.unrendered_elsewhere.iter().map(|new| (new, Reason::RenderFailed));
    let failed: Vec<_> = refused.chain(unrendered).collect();
    let is_new = |object: &ObjectIdentity| pass.records.object(object).is_none_or(|record| !record.state.was_created());
    let waits = |old: &&ObjectRecord| {
        failed.iter().any(|(new, reason)| {
            let is_alike =
                new.elsewhere(&pass.situation.observed.name).is_some() && new.group_kind() == old.identity.group_kind();
            let may_be_renamed = old.extras.is_elsewhere && old.state.was_created() && is_alike && is_new(new);
            new.is_namesake_of(&old.identity) || (may_be_renamed && *reason != Reason::QuotaExceeded)
        })
    };
    let stale = pass.records.objects.iter().filter(|old| old.lifecycle.is_stale);
    let not_replaced: Vec<_> = stale.filter(waits).map(|old| old.identity.clone()).collect();
    if !not_replaced.is_empty() {
        pass.meet(Obstacles { not_replaced, ..pass.obstacles.clone() });
        pass.records.set_removal_begun(true);
    }
}

/// Reads the objects whose lists have lost elements, and forgets the elements that are gone. A successful apply proves nothing, because
/// under `drift: Ignore` it leaves out the lists that others have changed.
pub(super) async fn check_lost_elements(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let situation = pass.situation;
    let is_due = |record: &&ObjectRecord| {
        !record.extras.lost.is_empty()
            && record.lifecycle.fate() == Fate::Keep
            && situation.observed.allows_writes(pass.intent())
            && !record.leaves_as_it_is(situation, pass.intent())
    };
    let due: Vec<ObjectRecord> = pass.records.objects.iter().filter(is_due).cloned().collect();
    for record in due {
        let identity = &record.identity;
        let live = match read_one(pass, record.reference()).await? {
            Ok(live) => live.map(|live| live.whole).unwrap_or_default(),
            Err(refusal) => {
                pass.fail(Some(identity), refusal.reason, refusal.message);
                continue;
            }
        };
        let rendered = situation
            .access(pass.intent())
            .and_then(|class| class.desired.iter().find(|desired| desired.identity == *identity));
        let lists = situation.lists_elsewhere.get(identity).map(|lists| &lists.wanted);
        let wanted = rendered.map(|desired| &*desired.manifest).or(lists).unwrap_or(&Value::Null);
        let remaining: Vec<_> =
            record.extras.lost.iter().filter(|element| element.remains(&live, wanted)).cloned().collect();
        if !remaining.is_empty() && !pass.outcome().explains(&record) {
            let message = "another client has changed a list, so the class cannot remove an element from it";
            pass.fail(Some(identity), Reason::ApplyConflict, message.to_owned());
        }
        if let Some(record) = pass.records.object_mut(identity) {
            record.extras.lost = remaining;
        }
    }
    Ok(())
}

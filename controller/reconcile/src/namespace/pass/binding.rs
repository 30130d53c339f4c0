//! Writes the binding: the `NamespaceClassBinding` that records which objects and fields of a namespace are managed.
//!
//! A pass writes the binding ahead of its changes, so that a crash leaves no unrecorded object, and again at the end,
//! to report the result.

use super::{Pass, Stop};
use crate::{
    namespace::{
        access::remaining,
        input::{intent::Intent, observed::NamespaceState},
        pass::cluster::Cluster,
        status::{binding as status, binding::End, report::Requeue},
    },
    request::{Outcome, Step},
};

/// Stores the records before the pass acts on them, unless the stored records are enough to recover from a crash.
pub(super) async fn write_ahead(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let stored = pass.progress.binding.as_deref();
    let intent = pass.intent();
    if stored.is_some_and(|stored| pass.records.are_stored_in(stored.status.as_ref())) {
        return Ok(());
    }

    let binding = match (intent, stored) {
        (Intent::Converge(goal), _) => status::applying(&pass.situation.observed, stored, goal, intent, &pass.records),
        (Intent::LeaveNow(..) | Intent::Hold(..) | Intent::LeaveLater(..), Some(stored)) => {
            status::with_records(stored, intent, &pass.records)
        }
        _ => return Ok(()),
    };
    if pass.records.objects.iter().any(|object| object.is_withdrawn) {
        // Later passes delete a grant that is recorded as withdrawn. So this write needs the same check as a deletion.
        pass.confirm().await?;
    }
    store(pass, Step::WriteBinding(binding.into())).await
}

/// Stores the result of the pass, or deletes a binding that has nothing left to record.
pub(super) async fn write_result(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let progress = &*pass.progress;
    let is_gone_or_leaving = matches!(progress.intent, Intent::Collect | Intent::LeaveNow(..));
    let has_namespace_failure = progress.report.failures.iter().any(|failure| failure.object.is_none());
    if is_gone_or_leaving && pass.records.is_empty() && !has_namespace_failure {
        let must_stay = matches!(progress.intent, Intent::LeaveNow(..)) && pass.records.awaits_end_of_grant();
        return if must_stay { keep_for_exceptions(pass).await } else { delete(pass).await };
    }

    let remaining_access = &remaining::decide(&pass.result());
    let end = End {
        progress,
        records: &pass.records,
        remaining_access,
        situation: pass.situation,
        is_switching: pass.has_label_of_other_class(),
    };
    let Some(result) = status::settled(&pass.situation.observed, end) else { return Ok(()) };

    let step = match progress.binding.as_deref() {
        // The result says nothing new.
        Some(stored) if result == *stored || status::only_repeats(stored, &result) => return Ok(()),
        // The result only says that the recorded objects were applied. Such a write may be deferred.
        Some(stored) if status::only_confirms(stored, &result) => Step::RecordSuccess(result.into()),
        _ => Step::WriteBinding(result.into()),
    };
    store(pass, step).await?;
    pass.progress.note_result_stored();
    Ok(())
}

/// Keeps the binding of a namespace that has left its class, because only the binding knows which grants go at the end of
/// their exceptions (class.md C77).
async fn keep_for_exceptions(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let Some(stored) = pass.progress.binding.as_deref() else { return Ok(()) };
    let remainder = status::without_class(pass.situation, stored, pass.intent(), &pass.records);
    if remainder != *stored {
        store(pass, Step::WriteBinding(remainder.into())).await?;
        // The label can still name a deleted class, and the next pass reports that.
        pass.progress.report.requeue = Requeue::Now;
    }
    Ok(())
}

async fn delete(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let Some(stored) = pass.progress.binding.clone() else { return Ok(()) };
    if matches!(pass.intent(), Intent::Collect) && pass.situation.observed.namespace != NamespaceState::Gone {
        // A namespace with this name exists. Only the cache says that the binding belongs to an earlier namespace.
        pass.confirm().await?;
    }
    store(pass, Step::DeleteBinding(stored)).await
}

/// Writes or deletes the binding, and remembers its new state. The pass ends if the request fails.
pub(super) async fn store(pass: &mut Pass<'_, impl Cluster>, step: Step) -> Result<(), Stop> {
    let deletes = matches!(step, Step::DeleteBinding(_));
    pass.progress.binding = match pass.send(step).await? {
        Outcome::BindingWritten(binding) | Outcome::BindingDeferred(binding) => Some(binding),
        Outcome::Refused(refusal) => {
            pass.fail(None, refusal.reason, format!("binding: {}", refusal.message));
            return Err(Stop::NotRecorded);
        }
        _ if deletes => None,
        _ => return Err(Stop::Outdated),
    };
    Ok(())
}

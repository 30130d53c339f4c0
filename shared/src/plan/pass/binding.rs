//! Writes the binding: ahead of the changes that need a record, and at the end.

use super::{Pass, Stop};
use crate::plan::access::remaining;
use crate::plan::status::binding::{self as status, End};
use crate::plan::{Cluster, Intent, NamespaceState, Outcome, Step};

/// Stores the records, unless the next pass could go on from the stored ones.
pub(super) async fn write_ahead(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let (stored, intent) = (pass.progress.binding.as_deref(), pass.intent());
    if stored.is_some_and(|stored| pass.records.are_stored_in(stored.status.as_ref())) {
        return Ok(());
    }
    let binding = match (intent, stored) {
        (Intent::Converge(goal), _) => status::applying(&pass.situation.observed, stored, goal, intent, &pass.records),
        (Intent::Leave(..) | Intent::Hold(..) | Intent::Depart(..), Some(stored)) => {
            status::with_records(stored, intent, &pass.records)
        }
        _ => return Ok(()),
    };
    if pass.records.objects.iter().any(|object| object.is_withdrawn) {
        // Every later pass believes this record, so it takes the grant away as the deletion does.
        pass.confirm().await?;
    }
    store(pass, Step::WriteBinding(binding.into())).await
}

/// Stores the result of the pass, or deletes a binding that has nothing left to record.
pub(super) async fn write_result(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let (observed, progress) = (&pass.situation.observed, &*pass.progress);
    let is_over = matches!(progress.intent, Intent::Collect | Intent::Leave(..))
        && pass.records.is_empty()
        && progress.report.failures.iter().all(|failure| failure.object.is_some());
    if is_over {
        return delete(pass).await;
    }
    let remaining_access = &remaining::decide(&pass.outcome());
    let (slips, is_switching) = (&pass.situation.slips, pass.has_label_of_other_class());
    let end = End { progress, records: &pass.records, remaining_access, slips, is_switching };
    let step = match (status::settled(observed, end), progress.binding.as_deref()) {
        (None, _) => return Ok(()),
        (Some(result), Some(stored)) if result == *stored || status::only_repeats(stored, &result) => return Ok(()),
        (Some(result), Some(stored)) if status::only_confirms(stored, &result) => Step::RecordSuccess(result.into()),
        (Some(result), _) => Step::WriteBinding(result.into()),
    };
    store(pass, step).await?;
    pass.progress.note_result_stored();
    Ok(())
}

async fn delete(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let Some(stored) = pass.progress.binding.clone() else { return Ok(()) };
    if matches!(pass.intent(), Intent::Collect) && pass.situation.observed.namespace != NamespaceState::Gone {
        // Only a cache says that the namespace is another one than that of the binding.
        pass.confirm().await?;
    }
    store(pass, Step::DeleteBinding(stored)).await
}

/// Sends a write of the binding. The pass ends if that fails.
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

//! Asks whether it is the turn of the namespace for a large removal, and records that this removal has begun (class.md C47).

use super::{Pass, Stop, binding};
use crate::api::{conditions, get_condition};
use crate::class::rank::Rank;
use crate::plan::record::Records;
use crate::plan::record::object::State;
use crate::plan::status::binding::with_records;
use crate::plan::{Cluster, Fate, Intent, Outcome, Step};
use crate::reason::Reason;

/// The right of a pass to a large removal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Turn {
    /// It has none: it removes little or nothing, or it waits.
    None,
    /// The pace has given it the turn.
    Granted,
    /// An earlier pass had the turn, and this one finishes its removal.
    Continued,
}

/// If the namespace must wait, that becomes an obstacle, and the caller plans again.
pub(super) async fn ask(pass: &mut Pass<'_, impl Cluster>) -> Result<Turn, Stop> {
    let observed = &pass.situation.observed;
    if pass.records.removal_has_begun_in(observed.status()) {
        return Ok(Turn::Continued);
    }
    let Some(class) = pass.records.paced_class(observed, pass.intent()) else { return Ok(Turn::None) };
    ask_pace(pass, class).await
}

/// The records as planned, if the pass removes something without a turn. That can be because new objects make up for the old ones.
pub(super) fn exchange<C>(pass: &Pass<'_, C>, turn: Turn) -> Option<Records> {
    let removes = pass.records.objects.iter().any(|object| object.lifecycle.fate() == Fate::DeleteInTurn);
    (removes && turn == Turn::None).then(|| pass.records.clone())
}

/// A new object that has failed makes up for nothing, so the removal can need a turn after all, unless it has begun.
pub(super) async fn ask_if_exchange_failed(
    pass: &mut Pass<'_, impl Cluster>,
    exchange: Option<Records>,
) -> Result<Option<Turn>, Stop> {
    let Some(mut planned) = exchange.filter(|_| !pass.progress.has_deleted) else { return Ok(None) };
    planned.objects.retain(|object| {
        object.rank() != Rank::Plain || pass.records.object(&object.identity).is_none_or(|now| now.state != State::New)
    });
    planned.decide(pass.situation, pass.intent(), &pass.obstacles);
    let Some(class) = planned.paced_class(&pass.situation.observed, pass.intent()) else { return Ok(None) };
    let turn = ask_pace(pass, class).await?;
    if pass.obstacles.must_wait {
        pass.records.wait_after_all(pass.situation, &pass.progress.intent, &pass.obstacles);
        pass.progress.note_fates(&pass.records);
    }
    Ok(Some(turn))
}

async fn ask_pace(pass: &mut Pass<'_, impl Cluster>, class: String) -> Result<Turn, Stop> {
    let Outcome::Wait(time) = pass.send(Step::AskPace { class }).await? else { return Ok(Turn::Granted) };
    (pass.progress.turn, pass.obstacles.must_wait) = (Some(time), true);
    if let Intent::Leave(namespace, departure) = pass.intent().clone() {
        // Until then, the objects are repaired as during `optOutDelay`.
        pass.progress.intent = Intent::Depart(namespace, departure);
    }
    Ok(Turn::None)
}

/// Stores that the removal has begun, unless the binding says so already. After a crash, the rest then needs no second turn.
pub(super) async fn store_as_begun(pass: &mut Pass<'_, impl Cluster>, turn: Turn) -> Result<(), Stop> {
    let is_needed = turn == Turn::Granted && pass.records.removes_several();
    let Some(stored) = pass.progress.binding.as_ref().filter(|_| is_needed) else { return Ok(()) };
    let ready = stored.status.as_ref().and_then(|status| get_condition(&status.conditions, conditions::READY));
    // It is not written again and again for a removal that the API server keeps refusing.
    let refusals = [Reason::DeleteFailed, Reason::Forbidden, Reason::KindUnreachable].map(Reason::as_str);
    if pass.records.removal_has_begun_in(stored.status.as_ref())
        || ready.is_some_and(|it| refusals.contains(&&*it.reason))
    {
        return Ok(());
    }
    let begun = with_records(stored, pass.intent(), &pass.records);
    binding::store(pass, Step::WriteBinding(begun.into())).await
}

/// Undoes the record that a removal has begun, if this pass made it and then deleted nothing. Otherwise all namespaces could go at
/// once when the API server accepts deletions again.
pub(super) fn give_back_if_unused<C>(pass: &mut Pass<'_, C>, turn: Turn) {
    if !pass.progress.has_deleted && turn != Turn::Continued {
        pass.records.set_removal_begun(false);
    }
}

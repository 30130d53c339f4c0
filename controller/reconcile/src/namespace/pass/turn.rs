//! Makes a large removal wait for its turn, so that there is time to undo a mistake (class.md C47).
//!
//! The binding then records that the removal has begun, so that a later pass can finish it without a second turn.

use nsclass_shared::{
    api::{conditions, get_condition},
    identity::rank::Rank,
    reason::Reason,
};

use super::{Pass, Stop, binding};
use crate::{
    inventory::{fate::Fate, object::State},
    namespace::{input::intent::Intent, pass::cluster::Cluster, record::Records, status::binding::with_records},
    request::{Outcome, Step},
};

/// The right of a pass to a large removal.
pub(super) enum Turn {
    /// The pass has no turn: it deletes no object that could need one, or it waits.
    None,
    /// The removal in these planned records is small. That may be only because new objects replace the old ones, so
    /// [`ask_if_replacements_failed`] measures it again.
    NotNeeded(Records),
    /// The pace has given this pass a turn.
    Granted,
    /// An earlier pass had the turn, and this pass finishes the removal.
    Continued,
}

/// Asks for a turn if the planned removal is large. If the namespace must wait, the caller has to plan again.
pub(super) async fn ask(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let observed = &pass.situation.observed;
    pass.turn = if pass.records.removal_has_begun_in(observed.status()) {
        Turn::Continued
    } else if let Some(class) = pass.records.paced_class(observed, pass.intent()) {
        ask_pace(pass, class).await?
    } else if pass.records.objects.iter().any(|object| object.lifecycle.fate() == Fate::DeleteInTurn) {
        Turn::NotNeeded(pass.records.clone())
    } else {
        Turn::None
    };
    Ok(())
}

/// Measures a small removal again, without the new objects that could not be created, and asks for a turn if it is
/// large now.
pub(super) async fn ask_if_replacements_failed(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    let Turn::NotNeeded(planned) = &pass.turn else { return Ok(()) };
    if pass.progress.has_deleted {
        // The removal has begun, so the pass finishes it.
        return Ok(());
    }

    // The pass has just applied the plain objects. A record that is still `New` shows that the creation has failed.
    let mut planned = planned.clone();
    planned.objects.retain(|object| {
        let is_still_new = pass.records.object(&object.identity).is_some_and(|record| record.state == State::New);
        object.rank() != Rank::Plain || !is_still_new
    });
    planned.decide(pass.situation, pass.intent(), &pass.obstacles);
    let Some(class) = planned.paced_class(&pass.situation.observed, pass.intent()) else { return Ok(()) };

    pass.turn = ask_pace(pass, class).await?;
    if pass.obstacles.must_wait {
        pass.records.wait_after_all(pass.situation, &pass.progress.intent, &pass.obstacles);
        pass.progress.note_fates(&pass.records);
    }
    Ok(())
}

/// Asks the pace of `class` for a turn. If the namespace must wait, notes until when.
async fn ask_pace(pass: &mut Pass<'_, impl Cluster>, class: String) -> Result<Turn, Stop> {
    let Outcome::Wait(time) = pass.send(Step::AskPace { class }).await? else { return Ok(Turn::Granted) };

    pass.progress.turn = Some(time);
    pass.obstacles.must_wait = true;
    if let Intent::LeaveNow(namespace, departure) = pass.intent().clone() {
        // Until the turn comes, the objects are repaired as during `optOutDelay`.
        pass.progress.intent = Intent::LeaveLater(namespace, departure);
    }
    Ok(Turn::None)
}

/// Stores that the removal has begun, unless the binding says so already. After a crash, the next pass can then remove
/// the remaining objects without a second turn.
pub(super) async fn store_as_begun(pass: &mut Pass<'_, impl Cluster>) -> Result<(), Stop> {
    if !matches!(pass.turn, Turn::Granted) || !pass.records.removes_several() {
        return Ok(());
    }
    let Some(stored) = pass.progress.binding.as_ref() else { return Ok(()) };
    if pass.records.removal_has_begun_in(stored.status.as_ref()) {
        return Ok(());
    }

    // Do not write the binding again and again for a removal that the API server keeps refusing.
    let ready = stored.status.as_ref().and_then(|status| get_condition(&status.conditions, conditions::READY));
    let refusals = [Reason::DeleteFailed, Reason::Forbidden, Reason::KindUnreachable].map(Reason::as_str);
    if ready.is_some_and(|condition| refusals.contains(&condition.reason.as_str())) {
        return Ok(());
    }

    let begun = with_records(stored, pass.intent(), &pass.records);
    binding::store(pass, Step::WriteBinding(begun.into())).await
}

/// Marks the removal as not begun, if this pass began it and then deleted nothing. Otherwise all namespaces could be
/// emptied at once when the API server accepts deletions again.
pub(super) fn give_back_if_unused<C>(pass: &mut Pass<'_, C>) {
    if !pass.progress.has_deleted && !matches!(pass.turn, Turn::Continued) {
        pass.records.set_removal_begun(false);
    }
}

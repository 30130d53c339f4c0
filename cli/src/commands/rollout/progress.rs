//! Reads from the status of a class whether its last edit has arrived (class.md C75).

use nsclass_shared::{
    api::{ClassStatus, Revision, conditions, get_condition},
    reason::Remark,
};

/// The worst comes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
pub(super) enum Progress {
    Complete,
    Underway,
    /// A person has to act.
    Failed,
}

/// The progress, and the sentence that explains it. An edit of an included class changes only the `revision`, and not
/// the generation. The end of a suspension changes neither.
pub(super) fn of(
    status: &ClassStatus,
    generation: Option<i64>,
    revision: Option<Revision>,
    may_be_suspended: bool,
) -> (Progress, &str) {
    let condition = |kind| get_condition(&status.conditions, kind);
    let is_behind = revision.zip(status.revision).is_some_and(|(last, stored)| last != stored);
    let is_stopped =
        |reason: &str| [Remark::NotAccepted, Remark::Suspended].iter().any(|remark| reason == remark.as_str());
    let ready = condition(conditions::READY).filter(|ready| !is_behind || is_stopped(&ready.reason));
    let ready = ready.filter(|ready| may_be_suspended || ready.reason != Remark::Suspended.as_str());
    let ready = match ready {
        Some(ready) if status.observed_generation == generation => ready,
        _ => return (Progress::Underway, "the controller has not processed the last edit yet"),
    };

    let step = if status.rollout.is_some() { condition(conditions::ROLLED_OUT) } else { None };
    if let Some(stalled) = condition(conditions::STALLED).filter(|stalled| stalled.status == "True") {
        return (Progress::Failed, &stalled.message);
    }

    let is_underway = condition(conditions::RECONCILING).is_some_and(|reconciling| reconciling.status == "True");
    match ready.status.as_str() {
        "True" if step.is_none() => (Progress::Complete, "all namespaces have the latest revision"),
        // All namespaces have left the scope, so only a promotion ends the step.
        "True" if !is_underway => (Progress::Failed, &step.unwrap_or(ready).message),
        "False" if !is_underway => (Progress::Failed, &ready.message),
        _ => (Progress::Underway, &step.unwrap_or(ready).message),
    }
}

/// How many namespaces have the last edit, while it is on its way.
pub(super) fn counts(status: &ClassStatus) -> Option<&str> {
    get_condition(&status.conditions, conditions::RECONCILING)
        .filter(|reconciling| reconciling.status == "True")
        .map(|reconciling| reconciling.message.as_str())
}

/// Whether the rollout is unfinished, and all its namespaces have left the scope. `Ready` does not wait for those.
pub(super) fn is_stranded(status: &ClassStatus) -> bool {
    status.rollout.is_some()
        && get_condition(&status.conditions, conditions::READY).is_some_and(|ready| ready.status == "True")
}

/// How many namespaces wait for their turn to lose objects, until when, and how to speed that up.
pub(super) fn waiting_removals(status: &ClassStatus) -> Option<&str> {
    let waiting = get_condition(&status.conditions, conditions::REMOVALS_WAITING)?;
    (waiting.status == "True").then_some(&waiting.message)
}

use super::{Conditions, Explanation, Overall, Progress};
use crate::spec::{
    WritebackReason,
    world::{StreamId, TargetEvaluation},
};
use nsclass_shared::api::{Assessment, conditions};

/// The latest report of the worker about a target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TargetFacts {
    /// Whether the folder is valid.
    pub repository_valid: Assessment,
    /// Whether all live objects are pushed.
    pub synced: Assessment,
}

/// The conditions of a `GitTarget`.
pub(crate) fn target(
    evaluation: &TargetEvaluation,
    progress: impl Fn(&StreamId) -> Progress,
    facts: Option<&TargetFacts>,
) -> Conditions {
    if let Some(explanation) = Explanation::of_faults(&evaluation.faults) {
        let stopped = || Explanation::new(WritebackReason::NotStarted, "nothing is read or written").with_status(None);
        let mut conditions = vec![
            (conditions::VALIDATED, explanation.clone().with_status(Some(false))),
            (conditions::REPOSITORY_VALID, stopped()),
            (
                conditions::STREAMING,
                Explanation::new(WritebackReason::NotStarted, "nothing is watched").with_status(Some(false)),
            ),
        ];
        conditions.extend(Overall::Stalled(explanation).conditions());
        return conditions;
    }
    let scanning = || Explanation::new(WritebackReason::Scanning, "the folder has not been read yet").with_status(None);
    let valid = facts.map_or_else(scanning, |facts| facts.repository_valid.clone());
    let streaming = streaming(evaluation, progress);
    let overall = overall(evaluation, &streaming, &valid, facts.map(|facts| &facts.synced));
    let mut conditions = vec![
        (conditions::VALIDATED, Explanation::new(WritebackReason::Valid, "the spec is valid").with_status(Some(true))),
        (conditions::REPOSITORY_VALID, valid),
        (conditions::STREAMING, streaming),
    ];
    conditions.extend(overall.conditions());
    conditions
}

fn streaming(evaluation: &TargetEvaluation, progress: impl Fn(&StreamId) -> Progress) -> Assessment {
    let wanted = evaluation.streams.len();
    let live = evaluation.streams.keys().filter(|id| progress(id) == Progress::Live).count();
    let all = wanted + evaluation.waiting;
    if evaluation.bound.is_empty() {
        return Explanation::new(WritebackReason::NoRules, "no rule uses this target").with_status(Some(false));
    }
    let message = format!(
        "{live} of {all} watches for {} are complete",
        nsclass_shared::text::counted(evaluation.bound.len(), "rule")
    );
    if live == all {
        Explanation::new(WritebackReason::Streaming, message).with_status(Some(true))
    } else {
        Explanation::new(WritebackReason::Incomplete, message).with_status(Some(false))
    }
}

/// The overall state. An invalid folder determines it first, because nothing is written until it is fixed; then the
/// report of the worker, then the watches.
fn overall(
    evaluation: &TargetEvaluation,
    streaming: &Assessment,
    valid: &Assessment,
    synced: Option<&Assessment>,
) -> Overall {
    match (valid.status, synced) {
        (Some(false), _) => Overall::Stalled(Explanation::of(valid)),
        (None, Some(synced)) if is_failure(synced) => Overall::Stalled(Explanation::of(synced)),
        (None, _) | (_, None) => Overall::Reconciling(Explanation::of(valid)),
        (Some(true), Some(synced)) => match synced.status {
            Some(false) => Overall::Stalled(Explanation::of(synced)),
            None => Overall::Reconciling(Explanation::of(synced)),
            Some(true) if evaluation.bound.is_empty() => Overall::Ready(Explanation::of(streaming)),
            Some(true) if streaming.status == Some(true) => Overall::Ready(Explanation::of(synced)),
            Some(true) => Overall::Reconciling(Explanation::of(streaming)),
        },
    }
}

/// Whether something has failed, such as the first fetch. That the folder is not read yet is no failure.
fn is_failure(synced: &Assessment) -> bool {
    synced.status == Some(false) && synced.reason != WritebackReason::FolderNotValid.as_str()
}

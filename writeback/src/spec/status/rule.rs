use super::{Conditions, Explanation, Overall};
use crate::spec::{
    WritebackReason,
    fault::Fault,
    world::{KindState, RuleEvaluation, StreamId},
};
use nsclass_shared::api::conditions;

/// The progress of a watch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// The first list is not complete yet.
    Listing,
    /// The first list is complete, and changes are watched.
    Live,
    /// The watch failed for this reason and is being restarted.
    Broken(String),
}

/// The number of kinds in a rule.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RuleCounts {
    /// All kinds in the rule.
    pub kinds: usize,
    /// The kinds that are watched and whose first list is complete.
    pub streaming: usize,
}

/// The conditions of a rule.
pub(crate) fn rule(rule: &RuleEvaluation, progress: impl Fn(&StreamId) -> Progress) -> (RuleCounts, Conditions) {
    let counts = RuleCounts { kinds: rule.kinds.len(), streaming: 0 };
    if let Some(explanation) = Explanation::of_faults(&rule.faults) {
        let mut conditions = vec![
            (conditions::VALIDATED, explanation.clone().with_status(Some(false))),
            (conditions::STREAMING, stopped()),
        ];
        conditions.extend(Overall::Stalled(explanation).conditions());
        return (counts, conditions);
    }

    if let Some(waits) = &rule.waits {
        let validated = Explanation::of_fault(waits).with_status(None);
        let mut conditions = vec![(conditions::VALIDATED, validated), (conditions::STREAMING, stopped())];
        conditions
            .extend(Overall::Reconciling(Explanation::new(WritebackReason::Pending, waits.to_string())).conditions());
        return (counts, conditions);
    }

    let (counts, overall) = kinds(rule, progress);
    let refused: Vec<Fault> = rule
        .kinds
        .values()
        .filter_map(|state| if let KindState::Refused(fault) = state { Some(fault.clone()) } else { None })
        .collect();
    let validated = match Explanation::of_faults(&refused) {
        Some(explanation) => explanation.with_status(Some(false)),
        None => Explanation::new(WritebackReason::Valid, "the spec is valid, and the target allows the rule")
            .with_status(Some(true)),
    };

    let message = format!("{} of {} kinds are watched", counts.streaming, counts.kinds);
    let streaming = if counts.streaming == counts.kinds {
        Explanation::new(WritebackReason::Streaming, message).with_status(Some(true))
    } else {
        Explanation::new(WritebackReason::Incomplete, message).with_status(Some(false))
    };

    let mut conditions = vec![(conditions::VALIDATED, validated), (conditions::STREAMING, streaming)];
    conditions.extend(overall.conditions());
    (counts, conditions)
}

fn stopped() -> nsclass_shared::api::Assessment {
    Explanation::new(WritebackReason::NotStarted, "nothing is watched").with_status(Some(false))
}

/// The overall state of the kinds. Refused kinds determine it first, then missing kinds, failed watches and starting
/// watches.
fn kinds(rule: &RuleEvaluation, progress: impl Fn(&StreamId) -> Progress) -> (RuleCounts, Overall) {
    let mut counts = RuleCounts { kinds: rule.kinds.len(), streaming: 0 };
    let mut refused = vec![];
    let mut waiting = vec![];
    let mut first_broken = None;
    let mut starting = 0;
    for (kind, state) in &rule.kinds {
        match state {
            KindState::Refused(fault) => refused.push(fault.clone()),
            KindState::Waits(fault) => waiting.push(fault.clone()),
            KindState::Asking => starting += 1,
            KindState::Streams(stream) => match progress(stream) {
                Progress::Live => counts.streaming += 1,
                Progress::Listing => starting += 1,
                Progress::Broken(why) => first_broken = first_broken.or(Some(format!("{kind}: {why}"))),
            },
        }
    }

    let overall = if let Some(explanation) = Explanation::of_faults(&refused) {
        Overall::Stalled(explanation)
    } else if let Some(explanation) = Explanation::of_faults(&waiting) {
        Overall::Reconciling(explanation)
    } else if let Some(why) = first_broken {
        Overall::Reconciling(Explanation::new(WritebackReason::WatchBroken, why))
    } else if starting > 0 {
        Overall::Reconciling(Explanation::new(
            WritebackReason::Starting,
            format!("{starting} of {} watches are starting", counts.kinds),
        ))
    } else {
        Overall::Ready(Explanation::new(
            WritebackReason::Streaming,
            format!("watching {}", nsclass_shared::text::counted(counts.kinds, "kind")),
        ))
    };
    (counts, overall)
}

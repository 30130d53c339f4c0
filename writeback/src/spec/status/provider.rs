use super::{Conditions, Explanation, Overall};
use crate::spec::{WritebackReason, fault::Fault};
use nsclass_shared::api::{Assessment, conditions};

/// The conditions of a `GitProvider`. `reachable` is the result of the last access to its repository. There is none
/// without a target.
pub(crate) fn provider(faults: &[Fault], targets: usize, reachable: Option<&Assessment>) -> Conditions {
    if let Some(explanation) = Explanation::of_faults(faults) {
        let mut conditions = vec![(conditions::VALIDATED, explanation.clone().with_status(Some(false)))];
        conditions.extend(Overall::Stalled(explanation).conditions());
        return conditions;
    }

    let mut conditions = vec![(
        conditions::VALIDATED,
        Explanation::new(WritebackReason::Valid, "the spec is valid").with_status(Some(true)),
    )];

    let overall = match reachable {
        _ if targets == 0 => Overall::Ready(Explanation::new(
            WritebackReason::Unused,
            "no GitTarget uses this provider, so its repository is not accessed",
        )),
        None => {
            Overall::Reconciling(Explanation::new(WritebackReason::Connecting, "the repository has not been read yet"))
        }
        Some(assessment) => match assessment.status {
            Some(true) => Overall::Ready(Explanation::of(assessment)),
            Some(false) => Overall::Stalled(Explanation::of(assessment)),
            None => Overall::Reconciling(Explanation::of(assessment)),
        },
    };
    conditions.extend(overall.conditions());
    conditions
}

/// Adds to the conditions of a valid provider with which key it signs, if any.
pub(crate) fn say_whether_it_signs(all: &mut Conditions, fingerprint: Option<&str>) {
    let words = match fingerprint {
        Some(fingerprint) => format!("; commits are signed with the key {fingerprint}"),
        None => "; commits are not signed, because no Secret gives it a signing.key".to_owned(),
    };
    let is_good = |kind: &str, assessment: &Assessment| {
        [conditions::VALIDATED, conditions::READY].contains(&kind) && assessment.status == Some(true)
    };
    for (kind, assessment) in all {
        if is_good(kind, assessment) {
            assessment.message.push_str(&words);
        }
    }
}

//! Logs the course of a rollout, from the difference between two statuses of a class (class.md C136).
//!
//! One write of the status can pass several milestones, and each gets a log line.

use nsclass_shared::{
    api::{ClassStatus, conditions, get_condition},
    reason::Remark,
    text::first_few,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Milestone {
    /// An edit has taken the place of an unfinished rollout.
    Replaced,
    Began,
    Resumed,
    Step,
    Halted,
    Finished,
}

/// Logs what has happened between the stored status and the one that was just written.
pub(super) fn log(class: &str, before: &ClassStatus, after: &ClassStatus) {
    for milestone in milestones(before, after) {
        let (rollout, status, message) = match milestone {
            Milestone::Replaced => ("replaced", before, "a later edit has ended the unfinished rollout"),
            Milestone::Began => ("began", after, "the rollout has begun"),
            Milestone::Resumed => ("resumed", after, "the rollout is no longer halted"),
            Milestone::Step => ("step", after, "the rollout has taken a step"),
            Milestone::Halted => ("halted", after, "the rollout is halted; nsclass rollout status says why"),
            Milestone::Finished => ("finished", after, "the rollout has finished; all namespaces get the revision"),
        };
        let revision = status.revision.map(tracing::field::display);
        let step = step(status);

        if milestone == Milestone::Halted {
            // The message of the halt is left out, because it can quote the values of an object.
            let halted_by = status.halted_by.as_ref().map(|namespaces| first_few(namespaces, ", "));
            tracing::warn!(rollout, class, revision, step, halted_by, "{message}");
        } else {
            tracing::info!(rollout, class, revision, step, "{message}");
        }
    }
}

fn milestones(before: &ClassStatus, after: &ClassStatus) -> Vec<Milestone> {
    let is_new_revision = before.revision != after.revision;
    let was_halted = !is_new_revision && before.halt().is_some();
    let is_halted = after.halt().is_some();
    let step_before = if is_new_revision { Some(0) } else { step(before) };

    let candidates = [
        (Milestone::Replaced, is_new_revision && before.rollout.is_some()),
        (Milestone::Began, is_new_revision),
        (Milestone::Resumed, was_halted && !is_halted && !is_frozen(after)),
        (Milestone::Step, step(after) > step_before),
        (Milestone::Halted, is_halted && !was_halted),
        (Milestone::Finished, step_before.is_some() && after.rollout.is_none()),
    ];
    candidates.into_iter().filter_map(|(milestone, is_reached)| is_reached.then_some(milestone)).collect()
}

/// A class that is suspended or not accepted reports no halt, although its rollout does not go on.
fn is_frozen(status: &ClassStatus) -> bool {
    let Some(ready) = get_condition(&status.conditions, conditions::READY) else { return false };
    [Remark::Suspended, Remark::NotAccepted].iter().any(|remark| ready.reason == remark.as_str())
}

fn step(status: &ClassStatus) -> Option<u32> {
    status.rollout.as_ref().map(|progress| progress.step)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Milestone::*, *};

    fn status(revision: u8, step: Option<u32>, reason: &str) -> ClassStatus {
        let rollout = step.map(|step| json!({ "previous": "00000000", "step": step }));
        let conditions = ["RolledOut", "Ready"].map(|kind| {
            json!({
                "type": kind, "status": "False", "reason": reason, "message": "",
                "lastTransitionTime": "2027-01-01T00:00:00Z",
            })
        });
        let status = json!({ "revision": format!("{revision:08}"), "rollout": rollout, "conditions": conditions });
        serde_json::from_value(status).unwrap()
    }

    #[test]
    fn c136_each_milestone_of_a_rollout_is_logged_once() {
        let mut before = ClassStatus::default();
        for (after, expected) in [
            (status(1, None, ""), &[Began, Finished][..]),
            (status(2, Some(0), ""), &[Began]),
            (status(2, Some(0), "RolloutHalted"), &[Halted]),
            (status(3, Some(0), "RolloutHalted"), &[Replaced, Began, Halted]),
            (status(3, Some(0), "Suspended"), &[]),
            (status(3, Some(0), "RolloutHalted"), &[Halted]),
            (status(3, Some(1), ""), &[Resumed, Step]),
            (status(3, None, ""), &[Finished]),
            (status(4, Some(1), ""), &[Began, Step]),
        ] {
            assert_eq!(milestones(&before, &after), expected);
            assert_eq!(milestones(&after, &after), []);
            before = after;
        }
    }
}

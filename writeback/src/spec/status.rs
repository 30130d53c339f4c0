//! The conditions of the write-back kinds. They follow kstatus: `Ready`; `Reconciling` while the operator is working;
//! `Stalled` while a user has to act.

mod provider;
mod rule;
mod target;

pub(crate) use provider::provider;
pub(crate) use provider::say_whether_it_signs;
pub(crate) use rule::{Progress, rule};
pub(crate) use target::{TargetFacts, target};

use super::{WritebackReason, fault::Fault};
use nsclass_shared::{
    api::{Assessment, conditions},
    reason::Remark,
    text::{and_more, with_remedy},
};

/// Conditions by type, in display order.
pub(crate) type Conditions = Vec<(&'static str, Assessment)>;

/// The maximum number of faults in one message.
const MAX_FAULTS: usize = 3;

/// The overall state of an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Overall {
    /// The object is ready.
    Ready(Explanation),
    /// The operator is still working on it.
    Reconciling(Explanation),
    /// A user has to act first.
    Stalled(Explanation),
}

/// The reason and the message of a condition. The reason always comes from one of the enums of documented reasons.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Explanation {
    reason: String,
    message: String,
}

impl Explanation {
    /// Creates an explanation.
    pub fn new(reason: WritebackReason, message: impl Into<String>) -> Self {
        Self { reason: reason.to_string(), message: message.into() }
    }

    /// Copies the reason and message of another condition.
    fn of(assessment: &Assessment) -> Self {
        Self { reason: assessment.reason.clone(), message: assessment.message.clone() }
    }

    /// The explanation for one fault.
    fn of_fault(fault: &Fault) -> Self {
        Self { reason: fault.reason.to_string(), message: fault.to_string() }
    }

    /// The explanation for several faults: it has the first ones and the number of the others. Returns `None` if there
    /// are none.
    pub(crate) fn of_faults(faults: &[Fault]) -> Option<Self> {
        let first = faults.first()?;
        let shown: Vec<String> = faults.iter().take(MAX_FAULTS).map(ToString::to_string).collect();
        let message = shown.join(". ") + &and_more(faults.len() - shown.len());
        Some(Self { reason: first.reason.to_string(), message })
    }

    /// Creates a condition with this reason and message.
    pub(crate) fn with_status(self, status: Option<bool>) -> Assessment {
        Assessment { status, reason: self.reason, message: self.message }
    }
}

/// The last conditions of an object whose namespace has left the scope (folders.md F54).
pub(crate) fn out_of_scope() -> Conditions {
    let cause = "its namespace is outside the operator's scope, so nothing is watched or written until it returns";
    stopped(Remark::OutOfScope, &with_remedy(cause, Remark::OutOfScope.remedy()))
}

/// The conditions of an object on which the operator does not work, although nothing has failed.
pub(crate) fn stopped(reason: Remark, message: &str) -> Conditions {
    let said = |status| Assessment { status, reason: reason.to_string(), message: message.to_owned() };
    let stopped =
        [conditions::RECONCILING, conditions::STALLED, conditions::STREAMING].map(|kind| (kind, said(Some(false))));
    [(conditions::READY, said(None))].into_iter().chain(stopped).collect()
}

impl Overall {
    /// The conditions `Ready`, `Reconciling` and `Stalled`.
    pub(crate) fn conditions(self) -> Conditions {
        let no = |reason| Explanation::new(reason, String::new()).with_status(Some(false));
        match self {
            Self::Ready(explanation) => {
                vec![
                    (conditions::READY, explanation.with_status(Some(true))),
                    (conditions::RECONCILING, no(WritebackReason::Ready)),
                    (conditions::STALLED, no(WritebackReason::Ready)),
                ]
            }
            Self::Reconciling(explanation) => vec![
                (conditions::READY, explanation.clone().with_status(Some(false))),
                (conditions::RECONCILING, explanation.with_status(Some(true))),
                (conditions::STALLED, no(WritebackReason::Reconciling)),
            ],
            Self::Stalled(explanation) => {
                let stalled = explanation.clone().with_status(Some(true));
                vec![
                    (conditions::READY, explanation.with_status(Some(false))),
                    (conditions::RECONCILING, no(WritebackReason::Stalled)),
                    (conditions::STALLED, stalled),
                ]
            }
        }
    }
}

#[cfg(test)]
mod tests;

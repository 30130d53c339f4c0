//! Converts the folder engine's verdict and git errors to conditions (folders.md F20 to F24).

use nsclass_manifests::verdict::{Validity, Verdict};

use super::{State, StateReason};
use crate::{
    git::GitError,
    spec::{WritebackReason, failure::Failure},
};

/// The condition `RepositoryValid` for a verdict.
pub(crate) fn of_verdict(verdict: &Verdict) -> State {
    let (status, reason) = match verdict.validity() {
        Validity::True => (Some(true), StateReason::Writeback(WritebackReason::Valid)),
        Validity::False(reason) => (Some(false), StateReason::Folder(reason)),
        Validity::Unknown => (None, StateReason::Writeback(WritebackReason::Scanning)),
    };
    State { status, reason, message: verdict.message() }
}

/// The condition before the folder is read.
pub(crate) fn scanning() -> State {
    of_verdict(&Verdict::unknown())
}

/// The condition if the path of the target is not a directory.
pub(crate) fn no_directory(path: &str) -> State {
    let message = format!("{path} is not a directory in this branch; move the existing file, or choose another path");
    State { status: Some(false), reason: StateReason::Writeback(WritebackReason::NoDirectory), message }
}

/// The condition if the branch does not exist and the operator may not create it.
pub(crate) fn no_branch(branch: &str) -> State {
    let message = format!("the branch {branch} does not exist; create it, or set createBranches on the GitProvider");
    State { status: Some(false), reason: StateReason::Writeback(WritebackReason::BranchNotFound), message }
}

/// The condition after git has failed.
pub(crate) fn failed(error: &GitError) -> State {
    State { status: Some(false), reason: StateReason::Failure(error.failure), message: error.to_string() }
}

/// Whether to retry soon. After other failures, a user has to fix something first.
pub(crate) fn is_temporary(failure: Failure) -> bool {
    matches!(failure, Failure::ServerUnreachable | Failure::TimedOut | Failure::CopyBroken | Failure::GitFailed)
}

#[cfg(test)]
mod tests {
    use nsclass_manifests::{
        path::FolderPath,
        verdict::{Finding, Reason},
    };

    use super::*;

    #[test]
    fn f20_every_finding_that_refuses_a_folder_is_the_reason_of_the_condition() {
        assert_eq!((scanning().status, scanning().reason.as_str()), (None, "Scanning"));
        assert_eq!(of_verdict(&Verdict::new(Vec::new())).status, Some(true));
        for reason in Reason::ALL {
            let finding = Finding::new(&FolderPath::root(), *reason, "x", "do y");
            let state = of_verdict(&Verdict::new(vec![finding.clone()]));
            assert_eq!(state.status, Some(!finding.refuses()));
            assert!(!finding.refuses() || state.reason.as_str() == reason.as_str());
        }
    }
}

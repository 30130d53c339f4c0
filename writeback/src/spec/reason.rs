//! The reasons of conditions that describe the progress of write-back. Invalid specs have the reasons in
//! [`fault`](super::fault), and failed git commands those in [`failure`](super::failure).

use nsclass_shared::reason::vocabulary;

vocabulary! {
    /// The reason of a condition of a `GitProvider`, `GitTarget`, `WatchRule` or `ClusterWatchRule`.
    WritebackReason {
        /// The spec is valid, or the folder is valid.
        Valid,
        /// No `GitTarget` uses the provider, so its repository is not accessed.
        Unused,
        /// The repository has not been read yet.
        Connecting,
        /// The repository was read successfully.
        Reachable,
        /// Nothing is read, watched or written until the spec is valid and everything that it refers to is available.
        NotStarted,
        /// The folder has not been read yet.
        Scanning,
        /// The path of the target is not a directory.
        NoDirectory,
        /// The branch does not exist, and the provider does not allow the operator to create it.
        BranchNotFound,
        /// No rule uses the target.
        NoRules,
        /// All kinds are watched.
        Streaming,
        /// Some kinds are not watched, or their first list is not complete.
        Incomplete,
        /// Some watches are starting. Nothing has failed so far.
        Starting,
        /// A watch failed. The operator restarts it.
        WatchBroken,
        /// For a target: changes are waiting to be pushed. For a rule: its target is not available.
        Pending,
        /// Nothing is written until the folder is valid. Then all missed changes are written.
        FolderNotValid,
        /// Some objects cannot be written.
        ObjectsRefused,
        /// The document of a new object is in Git, but the kustomization of the folder does not list its file.
        NotBuilt,
        /// Some fields or objects have changed both in Git and live. Git stays, and all other changes are written.
        Conflict,
        /// The agreed state cannot be read or saved. Nothing is pushed until it can.
        StateUnavailable,
        /// All changes are pushed to the branch, unless the message says that edits wait for their commit.
        Pushed,
        /// The condition is False because the object is ready.
        Ready,
        /// The condition is False because the operator is still working on the object.
        Reconciling,
        /// The condition is False because a user has to act first.
        Stalled,
    }
}

impl WritebackReason {
    /// The conditions that can have this reason, by kind. `rule` stands for both kinds of rules. A reason of `Ready` is
    /// also the reason of `Reconciling` or `Stalled`, whichever is True.
    pub fn conditions(self) -> &'static str {
        match self {
            Self::Valid => "provider, target, rule: Validated; target: RepositoryValid",
            Self::Unused | Self::Connecting | Self::Reachable => "provider: Ready",
            Self::NotStarted => "target: RepositoryValid, Streaming; rule: Streaming",
            Self::Scanning | Self::NoDirectory | Self::BranchNotFound => "target: RepositoryValid, Ready",
            Self::NoRules => "target: Streaming, Ready",
            Self::Streaming => "target: Streaming; rule: Streaming, Ready",
            Self::Incomplete => "target: Streaming, Ready; rule: Streaming",
            Self::Starting | Self::WatchBroken => "rule: Ready",
            Self::Pending => "target, rule: Ready",
            Self::FolderNotValid
            | Self::ObjectsRefused
            | Self::NotBuilt
            | Self::Conflict
            | Self::StateUnavailable
            | Self::Pushed => "target: Ready",
            Self::Ready => "provider, target, rule: Reconciling, Stalled",
            Self::Reconciling => "provider, target, rule: Stalled",
            Self::Stalled => "provider, target, rule: Reconciling",
        }
    }

    /// What to do.
    pub fn remedy(self) -> &'static str {
        match self {
            Self::Valid
            | Self::Connecting
            | Self::Reachable
            | Self::Scanning
            | Self::Streaming
            | Self::Starting
            | Self::Pushed
            | Self::Ready
            | Self::Reconciling => "nothing to do",
            Self::Unused => "nothing to do; create a GitTarget if you want to use the provider",
            Self::NotStarted => "see the condition Validated",
            Self::NoDirectory => "move the existing file, or choose another path",
            Self::BranchNotFound => "create the branch, or set createBranches on the GitProvider",
            Self::NoRules => "create a WatchRule or ClusterWatchRule that uses the target",
            Self::Incomplete => {
                "wait a moment; if it persists, see the condition Ready of the rules that use the target"
            }
            Self::WatchBroken => "wait a moment; if it persists, fix the cause in the message",
            Self::Pending => "for a target, nothing to do; for a rule, see its condition Validated",
            Self::FolderNotValid => "see the condition RepositoryValid",
            Self::ObjectsRefused => {
                "correct the objects as described in the message; for Secrets, set writeback.encryptTo in the operator's configuration"
            }
            Self::NotBuilt => "list the file in the kustomization, and set newFiles: Contextual for later objects",
            Self::Conflict => "apply the folder to keep what is in Git, or commit the live state",
            Self::StateUnavailable => {
                "fix the cause in the message; in the operator's namespace, the writer must be able to create ControllerRevisions, and the controller a Secret"
            }
            Self::Stalled => "see the condition Ready",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::{failure::Failure, fault};

    fn check(word: &str, conditions: &str, meaning: &str, remedy: &str) {
        assert!(word.chars().all(char::is_alphanumeric), "{word}");
        assert!(meaning.ends_with('.') && !meaning.starts_with(' '), "{word}");
        assert!(remedy.len() > 10 && !remedy.ends_with('.'), "{word}");
        for of_kinds in conditions.split("; ") {
            let (kinds, types) = of_kinds.split_once(": ").unwrap();
            assert!(kinds.split(", ").all(|kind| ["provider", "target", "rule"].contains(&kind)), "{word}: {kinds}");
            let all = ["Validated", "RepositoryValid", "Streaming", "Ready", "Reconciling", "Stalled"];
            assert!(types.split(", ").all(|one| all.contains(&one)), "{word}: {types}");
        }
    }

    #[test]
    fn f20_every_reason_of_writeback_has_a_meaning_and_a_remedy() {
        for reason in WritebackReason::ALL {
            check(reason.as_str(), reason.conditions(), reason.meaning(), reason.remedy());
        }
        for reason in fault::Reason::ALL {
            check(reason.as_str(), reason.conditions(), reason.meaning(), reason.remedy());
        }
        for failure in Failure::ALL {
            check(failure.as_str(), failure.conditions(), failure.meaning(), failure.remedy());
            assert_eq!(failure.sentence().split("; ").count(), 2, "{failure}: what is wrong, and what to do");
        }
    }
}

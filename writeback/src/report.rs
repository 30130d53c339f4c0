//! The reports of a worker about its targets and its repository, for statuses and events.

pub(crate) mod latest;
pub(crate) mod verdict;

use std::sync::Arc;

use jiff::Timestamp;
use nsclass_shared::text::and_more;

use crate::{
    change::{RepositoryKey, TargetKey},
    spec::{WritebackReason, failure::Failure},
};

/// The status of a condition with its reason and message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct State {
    /// `None` for `Unknown`.
    pub status: Option<bool>,
    /// The reason.
    pub reason: StateReason,
    /// One sentence that says what is wrong and how to fix it.
    pub message: String,
}

/// The reason of a condition. Each of these enums documents its reasons and what to do about them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateReason {
    /// A reason of write-back itself.
    Writeback(WritebackReason),
    /// Why the folder is invalid.
    Folder(nsclass_manifests::verdict::Reason),
    /// Why a git command failed.
    Failure(Failure),
}

impl StateReason {
    /// The reason as written in the condition.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Writeback(reason) => reason.as_str(),
            Self::Folder(reason) => reason.as_str(),
            Self::Failure(failure) => failure.as_str(),
        }
    }
}

/// The state of a target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TargetReport {
    /// The generation of the spec that this report is based on.
    pub generation: i64,
    /// The condition `RepositoryValid` (folders.md F20).
    pub repository_valid: State,
    /// Whether all live objects are pushed: `Pushed`, `Pending`, `FolderNotValid`, or why the branch cannot be fetched
    /// or pushed.
    pub synced: State,
    /// The commit at which the folder was validated.
    pub revision: Option<String>,
    /// Our last commit in this folder, and when it was pushed.
    pub last_push: Option<(String, Timestamp)>,
    /// The number of documents that contain an object.
    pub documents: usize,
    /// The number of changes that are not pushed yet.
    pub pending: usize,
    /// The objects that cannot be written.
    pub refused: Refused,
}

/// The objects that cannot be written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Refused {
    /// How many there are.
    pub count: usize,
    /// How many of them are Secrets (F39).
    pub secrets: usize,
    /// The first ten, ordered by name.
    pub first: Vec<RefusedObject>,
}

impl Refused {
    /// A message with their number, and the reason and the remedy for the first ones.
    pub(crate) fn sentence(&self) -> String {
        let named: Vec<_> = self.first.iter().map(|entry| format!("{}: {}", entry.object, entry.message)).collect();
        let more = and_more(self.count - self.first.len());
        let objects = if self.count == 1 { "object is" } else { "objects are" };
        format!("{} {objects} not written. {}{more}", self.count, named.join(". "))
    }
}

/// An object that cannot be written.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RefusedObject {
    /// The object.
    pub object: String,
    /// A short name of the reason, for logs and summaries.
    pub category: &'static str,
    /// The reason, and how to fix it.
    pub message: String,
}

/// The state of a repository.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RepositoryReport {
    /// Whether the last attempt to read it was successful.
    pub reachable: State,
    /// The tip of the branch, or `None` if the branch does not exist yet.
    pub(crate) tip: Option<String>,
}

/// A message that is published once as an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// Whether it is a warning.
    pub is_warning: bool,
    /// The reason, in upper camel case.
    pub reason: &'static str,
    /// The message, one sentence.
    pub message: String,
}

/// Receives the reports of workers. The methods are called from a worker's task, only after a real change, and must not
/// block.
pub trait Reports: Send + Sync + 'static {
    /// The state of a target has changed.
    fn target(&self, target: &TargetKey, report: Arc<TargetReport>);
    /// The state of a repository has changed.
    fn repository(&self, repository: &RepositoryKey, report: Arc<RepositoryReport>);
    /// The worker needs all objects of this target again, because the branch was rewritten, the folder was deleted, or
    /// too many changes were pending.
    fn resync(&self, target: &TargetKey, why: &'static str);
    /// An event should be published.
    fn notice(&self, target: &TargetKey, notice: Notice);
}

/// Permits writes only while this replica is the leader.
pub trait Leadership: Send + Sync + 'static {
    /// Returns a guard that must be held during a write, or `None` if writing is not allowed.
    fn begin(&self) -> Option<Box<dyn Send>>;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_message_names_the_first_refused_objects_and_counts_the_others() {
        let object = |object: &str| RefusedObject {
            object: object.to_owned(),
            category: "secret",
            message: "a Secret is not written in clear; set writeback.encryptTo".to_owned(),
        };
        let mut refused = Refused { count: 1, secrets: 1, first: vec![object("secrets pay/db")] };
        insta::assert_snapshot!(refused.sentence(), @"1 object is not written. secrets pay/db: a Secret is not written in clear; set writeback.encryptTo");
        refused.count = 3;
        insta::assert_snapshot!(refused.sentence(), @"3 objects are not written. secrets pay/db: a Secret is not written in clear; set writeback.encryptTo (and 2 more)");
    }
}

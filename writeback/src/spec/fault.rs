//! Mistakes in the objects of the write-back kinds, with instructions for their authors.

use std::fmt;

use nsclass_shared::reason::vocabulary;

vocabulary! {
    /// Why an object is invalid. Used as the reason of conditions.
    Reason {
        /// The address of the repository is invalid.
        UrlInvalid,
        /// The repository is a local path, or at a loopback, link-local or cloud metadata address. The configuration
        /// does not allow that.
        LocalNotAllowed,
        /// The template for commit messages is invalid.
        MessageInvalid,
        /// The path of the folder is invalid.
        PathInvalid,
        /// The branch name is invalid, or the `GitProvider` does not allow the branch.
        BranchNotAllowed,
        /// The `GitProvider` does not exist.
        ProviderNotFound,
        /// The `GitProvider` is invalid.
        ProviderInvalid,
        /// The Secret of the `GitProvider` is missing or invalid.
        SecretInvalid,
        /// Another `GitTarget` uses the same folder, or a folder inside or around it.
        TargetConflict,
        /// A rule selects objects outside the namespace in the target's `namespaceContext`.
        NamespaceContextConflict,
        /// A namespace name is invalid.
        NamespaceInvalid,
        /// The `GitTarget` does not exist.
        TargetNotFound,
        /// The namespace of the `GitTarget` is not managed by this operator.
        TargetOutOfScope,
        /// The `GitTarget` does not allow rules in this namespace.
        TargetForeign,
        /// The `GitTarget` is invalid.
        TargetInvalid,
        /// The rule names a kind that is never written to Git.
        KindRefused,
        /// The rule names too many kinds.
        TooManyKinds,
        /// A `WatchRule` names a cluster-scoped kind, or a `ClusterWatchRule` a namespaced one.
        ScopeMismatch,
        /// A label selector is invalid.
        SelectorInvalid,
        /// The API server does not serve the kind.
        KindNotFound,
        /// The author of the rule may not read the kind.
        Forbidden,
    }
}

impl Reason {
    /// The conditions that can have this reason, in the format of
    /// [`WritebackReason::conditions`](crate::spec::WritebackReason::conditions).
    pub fn conditions(self) -> &'static str {
        match self {
            Self::UrlInvalid | Self::LocalNotAllowed | Self::MessageInvalid | Self::SecretInvalid => {
                "provider: Validated, Ready"
            }
            Self::BranchNotAllowed => "provider, target: Validated, Ready",
            Self::PathInvalid
            | Self::ProviderNotFound
            | Self::ProviderInvalid
            | Self::TargetConflict
            | Self::NamespaceContextConflict
            | Self::NamespaceInvalid => "target: Validated, Ready",
            Self::TargetNotFound | Self::TargetOutOfScope | Self::TargetInvalid => "rule: Validated",
            Self::KindNotFound => "rule: Ready",
            Self::TargetForeign
            | Self::KindRefused
            | Self::TooManyKinds
            | Self::ScopeMismatch
            | Self::SelectorInvalid
            | Self::Forbidden => "rule: Validated, Ready",
        }
    }

    /// What to do in general. The remedy of a [`Fault`] is more specific.
    pub fn remedy(self) -> &'static str {
        match self {
            Self::UrlInvalid => {
                "create the GitProvider again with https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH"
            }
            Self::LocalNotAllowed => {
                "create the GitProvider again with another server, or set writeback.allowLocal in the operator's configuration"
            }
            Self::MessageInvalid => "correct spec.commit.message as described in the message",
            Self::PathInvalid => "correct spec.path as described in the message",
            Self::BranchNotAllowed => "correct the branch name, or add the branch to spec.branches of the GitProvider",
            Self::ProviderNotFound => "create the GitProvider, or correct spec.providerRef",
            Self::ProviderInvalid => "see the condition Validated of the GitProvider",
            Self::SecretInvalid => {
                "correct the Secret as described in the message; the operator reads it again within seconds"
            }
            Self::TargetConflict => "choose a folder that does not overlap with the folder of the other target",
            Self::NamespaceContextConflict => {
                "remove namespaceContext, or use the target only in rules of that namespace"
            }
            Self::NamespaceInvalid => "list the namespaces by name; patterns are not supported",
            Self::TargetNotFound => "create the GitTarget, or correct spec.targetRef",
            Self::TargetOutOfScope => {
                "add the labels to its namespace that the operator's scope selects, if it should be managed"
            }
            Self::TargetForeign => {
                "ask the owner of the target to add the rule's namespace to its spec.allowedNamespaces"
            }
            Self::TargetInvalid => "see the condition Validated of the GitTarget",
            Self::KindRefused => "remove the kind from the rule",
            Self::TooManyKinds => "split the rule, or remove kinds",
            Self::ScopeMismatch => {
                "use a ClusterWatchRule for cluster-scoped kinds and a WatchRule for namespaced kinds"
            }
            Self::SelectorInvalid => "correct the label selector, or remove it",
            Self::KindNotFound => {
                "install the CRD of the kind, or correct its name; the operator watches it as soon as it is served"
            }
            Self::Forbidden => "grant the missing access to the author, or let a user with this access create the rule",
        }
    }
}

/// A mistake in an object. Displayed as `field: what is wrong; what to do`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// The reason for the condition.
    pub reason: Reason,
    /// The path of the field.
    pub field: String,
    /// What is wrong.
    pub message: String,
    /// How to fix it.
    pub remedy: String,
}

impl Fault {
    /// Creates a fault.
    pub(crate) fn new(
        reason: Reason,
        field: impl Into<String>,
        message: impl Into<String>,
        remedy: impl Into<String>,
    ) -> Self {
        Self { reason, field: field.into(), message: message.into(), remedy: remedy.into() }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}; {}", self.field, self.message, self.remedy)
    }
}

//! Evaluates all write-back objects together: which are valid, which rules belong to which target, and what must be
//! watched.
//!
//! [`evaluate`] has no state and runs again after every change. A rule therefore follows its target, a target its
//! provider, and all of them the scope, in one step and whatever the order of changes was (folders.md F54, scope.md
//! S25).

mod rules;
mod targets;

use std::{
    collections::{BTreeMap, HashSet},
    fmt,
    sync::Arc,
};

use super::{access::Question, fault::Fault};
use nsclass_shared::{
    api::{ClusterWatchRule, GitProvider, GitTarget, WatchRule},
    identity::GroupResource,
    kinds::Kinds,
    scope::{Selector, Snapshot},
};

/// The name of a namespaced object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Name {
    /// The namespace.
    pub namespace: String,
    /// The name.
    pub name: String,
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

/// Identifies a rule of either kind.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum RuleId {
    /// A `WatchRule`.
    Namespaced(Name),
    /// A `ClusterWatchRule`, by name.
    Cluster(String),
}

impl RuleId {
    /// The namespace of the rule, which is also the one that it watches. `None` for a cluster rule.
    pub fn namespace(&self) -> Option<&str> {
        match self {
            Self::Namespaced(name) => Some(&name.namespace),
            Self::Cluster(_) => None,
        }
    }
}

impl fmt::Display for RuleId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Namespaced(name) => name.fmt(f),
            Self::Cluster(name) => f.write_str(name),
        }
    }
}

/// The input: all write-back objects, and everything else that the result depends on.
pub(crate) struct World<'a> {
    /// All `GitProvider` objects.
    pub providers: &'a [Arc<GitProvider>],
    /// The providers whose Secret is missing or invalid.
    pub invalid_secrets: &'a BTreeMap<Name, Fault>,
    /// All `GitTarget` objects.
    pub targets: &'a [Arc<GitTarget>],
    /// All `WatchRule` objects.
    pub rules: &'a [Arc<WatchRule>],
    /// All `ClusterWatchRule` objects.
    pub cluster_rules: &'a [Arc<ClusterWatchRule>],
    /// The managed namespaces.
    pub scope: &'a Snapshot,
    /// The setting `writeback.allowLocal`.
    pub allow_local: bool,
    /// The kinds that the API server serves.
    pub served: &'a dyn Kinds<GroupResource>,
    /// The access of authors.
    pub access: &'a dyn Access,
}

/// Looks up what authors may read.
pub(crate) trait Access {
    /// Returns the result of an access check, if it is known.
    fn may(&self, question: &Question) -> May;
}

/// The result of an access check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum May {
    /// The author has access.
    Yes,
    /// The author lacks these verbs.
    No(Vec<&'static str>),
    /// The access has not been checked yet, or the check failed.
    Unknown,
}

/// The result. It contains only objects in scope; all others are ignored.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Evaluation {
    /// The providers.
    pub providers: BTreeMap<Name, ProviderEvaluation>,
    /// The targets.
    pub targets: BTreeMap<Name, TargetEvaluation>,
    /// The rules.
    pub rules: BTreeMap<RuleId, RuleEvaluation>,
    /// The access checks that are needed.
    pub questions: HashSet<Question>,
}

/// The result for a provider.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ProviderEvaluation {
    /// Its faults.
    pub faults: Vec<Fault>,
    /// The number of targets that use it.
    pub targets: usize,
}

/// The result for a target.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct TargetEvaluation {
    /// Its faults. Nothing is written unless this is empty.
    pub faults: Vec<Fault>,
    /// The rules that use it.
    pub bound: Vec<RuleId>,
    /// The necessary watches, and which of their objects are written.
    pub streams: BTreeMap<StreamId, Selection>,
    /// The number of kinds in its rules that cannot be watched, or not yet.
    pub waiting: usize,
}

/// Identifies a watch of a target: a kind in a namespace, or a cluster-scoped kind.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StreamId {
    /// The kind.
    pub(crate) kind: GroupResource,
    /// The namespace.
    pub(crate) namespace: Option<String>,
}

/// Selects the objects of a watch that are written: those that match at least one selector.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Selection(pub Vec<Selector>);

impl Selection {
    /// Whether an object with these labels is selected.
    pub fn picks(&self, labels: &BTreeMap<String, String>) -> bool {
        self.0.iter().any(|selector| selector.matches(labels))
    }
}

/// The result for a rule.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct RuleEvaluation {
    /// The target that it uses.
    pub target: Name,
    /// Its faults, which its author or the owner of the target has to fix. Nothing is watched unless this is empty.
    pub faults: Vec<Fault>,
    /// What it is waiting for. It continues automatically afterwards.
    pub waits: Option<Fault>,
    /// The state of its kinds. Empty if there is a fault or something to wait for.
    pub kinds: BTreeMap<GroupResource, KindState>,
}

/// The state of a kind in a rule.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum KindState {
    /// The kind is watched.
    Streams(StreamId),
    /// The kind is not served yet. It is watched as soon as it is.
    Waits(Fault),
    /// The kind cannot be watched.
    Refused(Fault),
    /// An access check or discovery is in progress.
    Asking,
}

/// Evaluates all objects.
pub(crate) fn evaluate(world: &World<'_>) -> Evaluation {
    let mut evaluation = Evaluation::default();
    targets::judge(world, &mut evaluation);
    rules::bind(world, &mut evaluation);
    targets::judge_contexts(world, &mut evaluation);
    rules::expand(world, &mut evaluation);
    evaluation
}

#[cfg(test)]
mod tests;

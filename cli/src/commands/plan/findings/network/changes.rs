//! Collects the policies and labels that a change writes, and lays them over those of the cluster.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use kube::ResourceExt;
use nsclass_shared::{identity::ObjectIdentity, scope::WatchedNamespace};

use super::finding::{Cause, Findings, Statement};
use crate::{
    commands::plan::{
        change::state::{State, Write},
        findings::assumption::Assumption,
    },
    guardrails::traffic::{
        manifest,
        policy::{NETWORKING_GROUP, Policy, filters_traffic},
        selector::Labels,
        topology::Namespaces,
    },
    preview::simulation::Change,
};

/// The parts of a change that concern the network.
#[derive(Clone, Debug, Default)]
pub(crate) struct NetworkChanges {
    /// When all rollouts are over.
    pub(crate) at_end: Changes,
    /// Before the rollouts have reached a namespace. The manifests of Namespaces have taken effect by then.
    pub(crate) before_rollout: Changes,
    /// While suspensions hold back the operator, but not the policies of the files.
    pub(super) while_suspended: Option<Changes>,
    /// From files, this has all policies before the change.
    pub(crate) before: State,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Changes {
    /// The new labels of namespaces.
    labels: BTreeMap<String, Labels>,
    /// By the namespace whose class has the policies. They can be in other namespaces. Plain policies come first.
    policies: BTreeMap<Option<String>, Vec<PolicyChange>>,
    /// The namespaces for which the result is not known, each with a cause.
    gaps: BTreeSet<(String, String)>,
}

#[derive(Clone, Debug, PartialEq)]
struct PolicyChange {
    namespace: String,
    name: String,
    /// `None` if the policy is deleted.
    policy: Option<Arc<Policy>>,
    /// Whether the class leaves an existing policy of others alone.
    only_if_absent: bool,
}

fn is_policy(object: &ObjectIdentity) -> bool {
    filters_traffic(&object.kind)
}

/// Whether a policy or a label could change in a namespace that the plan cannot simulate.
fn may_change(assumption: &Assumption) -> bool {
    let [old, new] = [&assumption.old_objects, &assumption.new_objects]
        .map(|objects| objects.iter().filter(|(object, _)| is_policy(object)));
    !old.eq(new) || assumption.unknown_objects.iter().any(is_policy) || assumption.old_labels != assumption.new_labels
}

impl NetworkChanges {
    pub(crate) fn add_writes(&mut self, [meanwhile, at_end]: &[Vec<&Write>; 2]) {
        self.before_rollout.add_writes(meanwhile);
        self.at_end.add_writes(at_end);
    }

    /// Takes the changes after the end of all suspensions.
    pub(crate) fn resume(&mut self, resumed: Self) {
        let earlier = std::mem::replace(self, resumed).at_end;
        self.while_suspended = earlier.policies.contains_key(&None).then_some(earlier);
    }

    pub(crate) fn add_assumption(&mut self, namespace: &str, assumption: &Assumption) {
        if may_change(assumption) {
            self.at_end.add_gap(namespace, assumption.cause.clone());
        }
    }

    pub(crate) fn merge(&mut self, others: Self) {
        self.at_end.merge(others.at_end);
        self.before_rollout.merge(others.before_rollout);
    }

    pub(crate) fn namespaces(&self) -> impl Iterator<Item = &String> {
        [&self.at_end, &self.before_rollout].into_iter().chain(&self.while_suspended).flat_map(Changes::namespaces)
    }

    /// Whether a policy or a label changes in a namespace that is not among the `new` ones.
    pub(crate) fn concerns_others_than(&self, new: &BTreeSet<String>) -> bool {
        self.namespaces().any(|name| !new.contains(name))
    }

    /// If a rollout changes both labels and policies, it reaches one end of a connection before the other. These are
    /// the old policies with the new labels, and the new policies with the old labels.
    pub(super) fn halfway(&self) -> Vec<Changes> {
        let Self { at_end, before_rollout, .. } = self;
        if at_end.labels == before_rollout.labels || at_end.policies == before_rollout.policies {
            return Vec::new();
        }
        vec![
            Changes { labels: at_end.labels.clone(), ..before_rollout.clone() },
            Changes { labels: before_rollout.labels.clone(), ..at_end.clone() },
        ]
    }

    /// The namespaces that cannot be checked, by cause.
    pub(super) fn gaps(&self) -> BTreeMap<&str, BTreeSet<String>> {
        let mut gaps: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
        for (namespace, cause) in self.at_end.gaps.union(&self.before_rollout.gaps) {
            gaps.entry(cause).or_default().insert(namespace.clone());
        }
        gaps
    }
}

impl Changes {
    pub(crate) fn add_labels(&mut self, before: &WatchedNamespace, after: &WatchedNamespace) {
        if before.labels() != after.labels() {
            self.labels.insert(after.name_any(), after.labels().clone());
        }
    }

    fn add_writes(&mut self, writes: &[&Write]) {
        let mut unreadable = BTreeSet::new();
        for Write { object, change, home, is_caused, only_if_absent, .. } in writes.iter().copied() {
            if !is_caused || !is_policy(object) || *change == Change::Released {
                continue;
            }
            let namespace = object.namespace.clone().or_else(|| home.clone()).unwrap_or_default();
            if object.group != NETWORKING_GROUP {
                self.add_gap(&namespace, format!("the plan cannot evaluate the kind {}.{}", object.kind, object.group));
                continue;
            }

            match change.manifest().map(|new| manifest::parse(&new["spec"], &namespace)).transpose() {
                Ok(policy) => self.policies.entry(home.clone()).or_default().push(PolicyChange {
                    namespace,
                    name: object.name.clone(),
                    policy: policy.map(Arc::new),
                    only_if_absent: *only_if_absent,
                }),
                Err(error) => {
                    self.add_gap(&namespace, format!("{} cannot be read: {error:#}", object.readable()));
                    unreadable.insert(namespace);
                }
            }
        }

        // A policy that cannot be read may replace one that is deleted.
        for changes in self.policies.values_mut() {
            changes.retain(|change| change.policy.is_some() || !unreadable.contains(&change.namespace));
        }
    }

    fn add_gap(&mut self, namespace: &str, cause: String) {
        self.gaps.insert((namespace.to_owned(), cause));
    }

    fn merge(&mut self, others: Self) {
        self.labels.extend(others.labels);
        self.policies.extend(others.policies);
        self.gaps.extend(others.gaps);
    }

    pub(super) fn has_policies(&self) -> bool {
        !self.policies.is_empty()
    }

    /// The namespaces that change, some of them more than once.
    pub(super) fn namespaces(&self) -> impl Iterator<Item = &String> {
        self.labels.keys().chain(self.policies.values().flatten().map(|change| &change.namespace))
    }

    /// The namespaces afterwards, with the new ones. A policy that cannot be applied gets a finding.
    pub(super) fn applied_to(&self, live: &Namespaces, new: &Namespaces, findings: &mut Findings) -> Namespaces {
        let mut namespaces = live.clone();
        namespaces.extend(new.clone());

        for (name, labels) in &self.labels {
            if let Some(namespace) = namespaces.get_mut(name) {
                namespace.labels.clone_from(labels);
            }
        }

        for (home, changes) in &self.policies {
            apply_policies(changes, home.is_none(), &mut namespaces, findings);
        }
        namespaces
    }
}

/// Writes and deletes the policies that the files, or the class of one namespace, change.
fn apply_policies(changes: &[PolicyChange], are_plain: bool, namespaces: &mut Namespaces, findings: &mut Findings) {
    let mut has_failed = false;
    for change in changes {
        let Some(policy) = &change.policy else { continue };
        let Some(namespace) = namespaces.get_mut(&change.namespace) else { continue };
        if change.only_if_absent && namespace.unmanaged.contains(&change.name) {
            has_failed = true;
            let text =
                format!("the policy {} would not be applied, because others own a policy of that name", change.name);
            findings.add(&change.namespace, Statement::info(Cause::NotApplied, text).with_policy(&change.name));
            continue;
        }

        namespace.policies.insert(change.name.clone(), policy.clone());
        if are_plain {
            namespace.unmanaged.insert(change.name.clone());
        }
    }

    // The operator keeps old guardrails until the new ones are applied.
    if has_failed {
        return;
    }
    for change in changes.iter().filter(|change| change.policy.is_none()) {
        if let Some(namespace) = namespaces.get_mut(&change.namespace) {
            namespace.policies.remove(&change.name);
            namespace.unmanaged.remove(&change.name);
        }
    }
}

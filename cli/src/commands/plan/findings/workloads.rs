//! Which workloads a change would stop: by a quota, a LimitRange, or a stricter Pod Security level (class.md C127).
//!
//! For quotas and LimitRanges, the plan reads the workloads and judges their next pods itself. For Pod Security, it
//! asks the API server in a dry run.

mod admission;
mod assumed;
mod contents;
mod finding;
mod judge;
mod origin;
mod pod;
mod pod_security;
mod read;

use std::collections::{BTreeMap, BTreeSet};

use kube::{Client, ResourceExt};
use nsclass_reconcile::namespace::pace::AT_ONCE;
use nsclass_shared::{scope::WatchedNamespace, text::first_few};

use super::{
    assumption::Assumption,
    protection::{Places, Protection},
};
use crate::{
    commands::plan::{
        change::state::Write,
        entry::{Entry, FailOn},
    },
    guardrails::limits::is_limit,
    preview::simulation::Change,
};
use contents::Source;
use finding::Checked;
pub(crate) use finding::{Finding, lines, summary};
use judge::LimitChange;
use pod_security::LevelChange;

/// The most stricter values that share a sentence, and so the verdict.
const VALUES_IN_A_SENTENCE: usize = 8;

/// The parts of a change that can stop workloads.
#[derive(Clone, Debug, Default)]
pub(crate) struct Restrictions {
    /// A namespace has two of these if it gets an earlier revision first.
    limits: Vec<LimitChange>,
    /// The namespaces whose Pod Security can get stricter.
    levels: BTreeMap<String, LevelChange>,
    /// The namespaces for which these two are not known, each with the cause.
    pub(crate) assumed: BTreeMap<String, String>,
}

impl Restrictions {
    /// Takes the writes until the rollouts arrive, and those in the end.
    pub(crate) fn add_writes(&mut self, stages: &[Vec<&Write>; 2]) {
        let mut by_namespace: BTreeMap<&str, [Vec<&Write>; 2]> = BTreeMap::new();
        for (stage, writes) in stages.iter().enumerate() {
            for write in writes.iter().filter(|write| is_limit(&write.object) && write.change != Change::Released) {
                by_namespace.entry(write.object.namespace.as_deref().unwrap_or_default()).or_default()[stage]
                    .push(write);
            }
        }

        for (namespace, stages) in by_namespace {
            let mut stages = Vec::from(stages);
            stages.dedup();
            let caused = stages.iter().filter(|writes| writes.iter().any(|write| write.is_caused));
            self.limits
                .extend(caused.map(|writes| LimitChange::of(namespace, writes)).filter(LimitChange::may_tighten));
        }
    }

    /// Takes the restrictions after the end of all suspensions, and keeps those of the `suspended` namespaces.
    pub(crate) fn resume(&mut self, resumed: Self, suspended: &[String]) {
        let suspended = BTreeSet::from_iter(suspended);
        let earlier = std::mem::replace(self, resumed);
        self.limits.extend(earlier.limits.into_iter().filter(|change| suspended.contains(&change.namespace)));
    }

    pub(crate) fn add_labels(&mut self, before: &WatchedNamespace, after: &WatchedNamespace) {
        self.levels
            .extend(pod_security::change(before.labels(), after.labels()).map(|change| (before.name_any(), change)));
    }

    pub(crate) fn add_assumption(&mut self, namespace: &str, assumption: &Assumption) {
        if assumed::may_tighten(assumption) {
            self.assumed.insert(namespace.to_owned(), assumption.cause.clone());
        }
    }

    /// Joins the results of namespaces, which have no writes yet.
    pub(crate) fn merge(&mut self, others: Self) {
        self.levels.extend(others.levels);
        self.assumed.extend(others.assumed);
    }
}

/// The result of the check.
pub(crate) struct Workloads {
    /// The worst first.
    pub(crate) findings: Vec<Finding>,
    pub(crate) not_checked: Vec<Entry>,
}

/// `new_namespaces` do not exist yet, so they have no workloads.
pub(crate) async fn check(
    restrictions: &Restrictions,
    client: &Client,
    may_dry_run: bool,
    new_namespaces: &BTreeSet<String>,
) -> Workloads {
    let Restrictions { mut limits, mut levels, assumed } = restrictions.clone();
    limits.retain(|change| !new_namespaces.contains(&change.namespace));
    levels.retain(|namespace, _| !new_namespaces.contains(namespace));
    let mut removals: BTreeMap<Option<String>, i32> = BTreeMap::new();
    for change in &limits {
        *removals.entry(change.paced.clone()).or_default() += 1;
    }
    for change in limits.iter_mut().filter(|change| removals[&change.paced] <= AT_ONCE) {
        change.paced = None;
    }
    let mut checked = Checked::default();
    for (namespace, cause) in assumed {
        checked.add_gap(cause, &namespace);
    }
    check_limits(client, &limits, &mut checked).await;
    pod_security::check(client, &levels, may_dry_run, &mut checked).await;
    result(checked)
}

/// Without a cluster, no workload is known. So all that can get stricter is not checked.
pub(crate) fn check_files(restrictions: &Restrictions, protection: &Protection, new: &BTreeSet<String>) -> Workloads {
    let mut levels = Places::new();
    for (namespace, change) in &restrictions.levels {
        levels.entry(change.words.clone()).or_default().insert(namespace.clone());
    }

    let limits = protection.tightenings.iter().map(|(tightening, namespaces)| (&tightening.words, namespaces));
    let mut values = Vec::new();
    for (words, namespaces) in levels.iter().chain(limits).chain(&protection.unreadable_limits) {
        if !namespaces.is_subset(new) {
            values.push(format!("in {}: {words}", first_few(namespaces.difference(new), ", ")));
        }
    }

    let gap = |values: &[String]| {
        let words = format!("workloads are not checked {}; only the cluster has the pods", values.join("; "));
        Entry::not_checked(&[FailOn::Workloads], words)
    };
    Workloads { findings: Vec::new(), not_checked: values.chunks(VALUES_IN_A_SENTENCE).map(gap).collect() }
}

fn result(mut checked: Checked) -> Workloads {
    checked.findings.sort();
    checked.findings.dedup();
    let gap = |(cause, names): (&String, &BTreeSet<String>)| {
        let words = format!("workloads are not checked in {}: {cause}", first_few(names, ", "));
        Entry::not_checked(&[FailOn::Workloads], words)
    };
    Workloads { findings: checked.findings, not_checked: checked.gaps.iter().map(gap).collect() }
}

/// Reads the quotas first, because they say which limits get stricter, and so what else must be read.
async fn check_limits(client: &Client, changes: &[LimitChange], checked: &mut Checked) {
    let mut all = BTreeMap::new();
    let namespaces = changes.iter().map(|change| change.namespace.as_str()).collect();
    read::read(client, [(Source::Quotas, namespaces)].into(), &mut all, checked).await;
    let mut needs: BTreeMap<Source, BTreeSet<&str>> = BTreeMap::new();
    for change in changes {
        for source in all.get(&change.namespace).map(|contents| change.needs(contents)).unwrap_or_default() {
            needs.entry(source).or_default().insert(&change.namespace);
        }
    }
    read::read(client, needs, &mut all, checked).await;
    for change in changes {
        if let Some(contents) = all.get(&change.namespace) {
            change.judge(contents, checked);
        }
    }
}

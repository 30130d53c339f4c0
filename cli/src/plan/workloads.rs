//! Which workloads a change would stop: by a quota that is full, or by a stricter Pod Security level (class.md C127).
//!
//! It reads no pod. Quotas say what is in use, and the API server judges the pods in a dry run.

mod pod_security;
mod quotas;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kube::{Client, ResourceExt};
use nsclass_shared::identity::ObjectIdentity;
use nsclass_shared::scope::WatchedNamespace;
use nsclass_shared::text::{counted, first_few};
use serde::Serialize;
use serde_json::Value;

use crate::preview::simulation::Change;

/// The parts of a change that can stop workloads.
#[derive(Debug, Default)]
pub(crate) struct Restrictions {
    /// The manifests of new and changed quotas.
    quotas: Vec<(ObjectIdentity, Arc<Value>)>,
    /// For each namespace whose Pod Security changes, the labels as a merge patch.
    levels: BTreeMap<String, Value>,
    has_limit_range: bool,
}

impl Restrictions {
    pub(super) fn add_objects(&mut self, changes: &[(&ObjectIdentity, &Change)]) {
        for (object, change) in changes.iter().filter(|(object, _)| object.group.is_empty()) {
            if let Change::Created(manifest) | Change::Updated(manifest) | Change::Adopted(manifest) = change {
                self.has_limit_range |= object.kind == "LimitRange";
                self.quotas.extend((object.kind == "ResourceQuota").then(|| ((*object).clone(), manifest.clone())));
            }
        }
    }

    pub(super) fn add_labels(&mut self, before: &WatchedNamespace, after: &WatchedNamespace) {
        self.levels
            .extend(pod_security::change(before.labels(), after.labels()).map(|patch| (before.name_any(), patch)));
    }

    pub(super) fn merge(&mut self, others: Self) {
        self.quotas.extend(others.quotas);
        self.levels.extend(others.levels);
        self.has_limit_range |= others.has_limit_range;
    }
}

/// Workloads of one namespace that the change would stop.
#[derive(Debug, Serialize)]
pub(crate) struct Finding {
    pub(crate) namespace: String,
    #[serde(flatten)]
    cause: Cause,
    pub(crate) message: String,
    #[serde(skip)]
    severity: Severity,
}

#[derive(Debug, Serialize)]
#[serde(tag = "cause")]
enum Cause {
    Quota { quota: String, resource: String, limit: String, used: String, refused: String },
    PodSecurity { level: String, pods: usize },
}

/// The worst comes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    FullQuota,
    Violation { pods: usize },
    ExceededQuota { percent: i128 },
}

/// What a check has found, and why it could not look everywhere.
#[derive(Default)]
struct Checked {
    findings: Vec<Finding>,
    /// The namespaces that were not checked, by cause.
    gaps: BTreeMap<String, BTreeSet<String>>,
}

impl Checked {
    fn add_gap(&mut self, cause: String, namespace: &str) {
        self.gaps.entry(cause).or_default().insert(namespace.to_owned());
    }
}

/// The result for a report.
pub(super) struct Workloads {
    /// The worst first.
    pub(super) findings: Vec<Finding>,
    pub(super) not_checked: Vec<String>,
    /// What no plan can check.
    pub(super) note: Option<String>,
}

/// `new_namespaces` do not exist yet, so they have no workloads.
pub(super) async fn check(
    Restrictions { mut quotas, mut levels, has_limit_range }: Restrictions,
    client: &Client,
    may_dry_run: bool,
    new_namespaces: &BTreeSet<String>,
) -> Workloads {
    quotas.retain(|(quota, _)| quota.namespace.as_ref().is_some_and(|namespace| !new_namespaces.contains(namespace)));
    levels.retain(|namespace, _| !new_namespaces.contains(namespace));
    let mut checked = Checked::default();
    let limits = quotas::check(client, &quotas, &mut checked).await;
    pod_security::check(client, &levels, may_dry_run, &mut checked).await;

    checked.findings.sort_by(|a, b| (Reverse(a.severity), &a.namespace).cmp(&(Reverse(b.severity), &b.namespace)));
    let gap = |(cause, names): (&String, &BTreeSet<String>)| {
        format!("workloads are not checked in {}: {cause}", first_few(names, ", "))
    };
    let uncounted = first_few(&limits.uncounted, ", ");
    let blind_spots = [
        (!uncounted.is_empty()).then(|| format!("a limit that no quota counts yet ({uncounted})")),
        has_limit_range.then(|| "what a LimitRange does to pods".to_owned()),
        (limits.are_stricter || !levels.is_empty())
            .then(|| "workloads that have no pod now, such as CronJobs".to_owned()),
    ];
    let blind_spots: Vec<String> = blind_spots.into_iter().flatten().collect();
    let note = (!blind_spots.is_empty()).then(|| format!("no plan can check {}", blind_spots.join(", or ")));
    Workloads { findings: checked.findings, not_checked: checked.gaps.iter().map(gap).collect(), note }
}

/// How many namespaces have findings, and for what.
pub(super) fn summary(findings: &[Finding]) -> String {
    let mut by_cause: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for Finding { namespace, cause, .. } in findings {
        let cause = if let Cause::Quota { resource, .. } = cause { resource } else { "Pod Security" };
        by_cause.entry(cause).or_default().insert(namespace);
    }
    let all: BTreeSet<_> = by_cause.values().flatten().collect();
    let mut causes = Vec::from_iter(&by_cause);
    causes.sort_by_key(|(_, namespaces)| Reverse(namespaces.len()));
    let causes = causes.iter().map(|(cause, namespaces)| format!("{} for {cause}", namespaces.len()));
    format!("{} in all: {}", counted(all.len(), "namespace"), first_few(causes, ", "))
}

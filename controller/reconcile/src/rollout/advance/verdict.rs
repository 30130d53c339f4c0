//! How each namespace counts for the rollout of the latest revision.

use std::collections::{BTreeMap, BTreeSet};

use nsclass_shared::{
    api::{CanaryRecord, Failures},
    reason::Reason,
};

use super::{Facts, Standing};
use crate::rollout::summary::NamespaceSummary;

/// How a namespace counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NamespaceVerdict {
    /// It was never reconciled. Some classes get new namespaces all day, so these neither restart the pause nor hold up
    /// the step.
    New,
    /// It does not have the revision yet.
    Applying,
    /// A canary that still has time to become healthy.
    Unhealthy,
    Ready,
    /// It has the revision, and all that fails there failed before.
    OnlyOldFailures,
    /// It says nothing about the revision: it was passed, is on hold, or has failed before in an unknown way.
    Ignored,
    Failing,
    /// A canary that has timed out and is healthy again. It counts as failing, but the pause runs.
    Recovering,
}

/// A namespace with its verdict.
pub(super) type NamespaceResult<'a> = (&'a NamespaceSummary, NamespaceVerdict);

impl Standing {
    pub(super) fn judge<'a>(&self, facts: &Facts<'a>) -> Vec<NamespaceResult<'a>> {
        let passed: BTreeSet<&String> = self.record.passed.iter().collect();
        let canaries: BTreeMap<_, _> = self.record.canaries.iter().map(|canary| (&canary.namespace, canary)).collect();

        let verdict = |summary: &NamespaceSummary| {
            let name = &summary.namespace;
            let is_new_failure = self.began_to_fail(summary, facts) && !passed.contains(name);
            let is_former_canary = facts.unhealthy.is_some() && !summary.is_canary && self.halted_by.contains(name);
            let failures = facts.failures.get(name);

            match (summary.ready, canaries.get(name)) {
                // The class is accepted, so this binding is out of date.
                _ if summary.says(&[Reason::ClassInvalid]) => NamespaceVerdict::Applying,
                _ if summary.is_on_hold() || is_former_canary => NamespaceVerdict::Ignored,
                (Some(false), _) if is_new_failure && summary.revision == Some(facts.revision) => {
                    NamespaceVerdict::Failing
                }
                (Some(false), _) if is_new_failure && summary.awaits(Some(facts.revision)) => {
                    NamespaceVerdict::Applying
                }
                (_, Some(CanaryRecord { healthy: false, timed_out: Some(_), .. })) => NamespaceVerdict::Failing,
                (_, Some(CanaryRecord { healthy: true, timed_out: Some(_), .. })) => NamespaceVerdict::Recovering,
                (_, Some(CanaryRecord { healthy: false, .. })) => NamespaceVerdict::Unhealthy,
                // The edit can still break another item there.
                _ if failures.is_some() && summary.fails_before_getting(facts.revision) => NamespaceVerdict::Applying,
                (Some(false), _)
                    if summary.revision == Some(facts.revision) && failures.is_some_and(Failures::are_all_old) =>
                {
                    NamespaceVerdict::OnlyOldFailures
                }
                (Some(false), _) => NamespaceVerdict::Ignored,
                _ if summary.is_ready_with(facts.revision) => NamespaceVerdict::Ready,
                (None, _) if summary.revision.is_none() => NamespaceVerdict::New,
                _ => NamespaceVerdict::Applying,
            }
        };

        facts.namespaces.iter().map(|summary| (summary, verdict(summary))).collect()
    }

    /// The namespaces that count for `maxFailing`.
    pub(super) fn failing(&self, results: &[NamespaceResult<'_>]) -> BTreeSet<String> {
        let mut failing: BTreeSet<String> = self.halted_by.iter().cloned().collect();
        for (summary, verdict) in results {
            match verdict {
                NamespaceVerdict::Failing | NamespaceVerdict::Recovering => {
                    failing.insert(summary.namespace.clone());
                }
                NamespaceVerdict::Ready | NamespaceVerdict::OnlyOldFailures => {
                    failing.remove(&summary.namespace);
                }
                _ => {}
            }
        }
        failing
    }
}

//! Compares what a namespace admits before and after a change of its quotas and LimitRanges.
//!
//! A **source** is a kind of object that must be listed for that. A **gap** says what could not be checked, and why.

use std::{cmp::Reverse, collections::BTreeSet, sync::Arc};

use nsclass_reconcile::claims::quantity;
use nsclass_shared::{class::check::value_rules::is_extended, identity::ObjectIdentity};
use serde_json::Value;

use super::{
    admission::{Admission, Rule},
    contents::{Contents, Source},
    finding::{Cause, Checked, Finding, Severity},
};
use crate::{
    commands::plan::change::state::Write,
    guardrails::limits::{Limit, Limits, Quota, RANGE},
};

/// A change of the quotas and LimitRanges of one namespace.
#[derive(Clone, Debug, Default)]
pub(super) struct LimitChange {
    pub(super) namespace: String,
    /// Each with its new manifest, or with none if it is deleted.
    pub(super) objects: Vec<(ObjectIdentity, Option<Arc<Value>>)>,
    /// The new ones that the class does not take over if somebody else has made them.
    pub(super) only_if_absent: BTreeSet<ObjectIdentity>,
    /// The class whose pace can delay the deletions.
    pub(super) paced: Option<String>,
}

impl LimitChange {
    pub(super) fn of(namespace: &str, writes: &[&Write]) -> Self {
        let mut change = Self { namespace: namespace.to_owned(), ..Self::default() };
        for write in writes {
            if write.only_if_absent {
                if change.objects.iter().any(|(object, manifest)| *object == write.object && manifest.is_some()) {
                    continue;
                }
                change.only_if_absent.insert(write.object.clone());
            }
            change.objects.push((write.object.clone(), write.change.manifest().cloned()));
            change.paced.clone_from(&write.paced);
        }
        change
    }

    /// False if it only deletes quotas.
    pub(super) fn may_tighten(&self) -> bool {
        self.objects.iter().any(|(object, manifest)| object.kind == RANGE || manifest.is_some())
    }

    pub(super) fn applied_to(&self, before: &Limits) -> serde_json::Result<Limits> {
        let mut after = before.clone();
        for (object, manifest) in &self.objects {
            after.set(&object.kind, &object.name, manifest.as_deref())?;
        }
        Ok(after)
    }

    /// What the namespace can have afterwards. A quota is applied also if the LimitRange with its defaults is not, and
    /// the other changes do not wait for a paced deletion.
    fn outcomes(&self, before: &Limits) -> serde_json::Result<Vec<Limits>> {
        let mut whole = before.clone();
        let mut partial = before.clone();
        let mut is_whole = true;
        for (object, manifest) in &self.objects {
            let is_range = object.kind == RANGE;
            whole.set(&object.kind, &object.name, manifest.as_deref())?;
            let is_taken = is_range && self.only_if_absent.contains(object) && before.ranges.contains_key(&object.name);
            if is_taken || (manifest.is_none() && self.paced.is_some()) {
                is_whole = false;
            } else {
                partial.set(&object.kind, &object.name, manifest.as_deref())?;
            }
        }
        Ok(if is_whole { vec![whole] } else { vec![whole, partial] })
    }

    /// What must be read after the quotas.
    pub(super) fn needs(&self, contents: &Contents) -> BTreeSet<Source> {
        let mut needs = BTreeSet::new();
        let after = self.applied_to(&contents.limits).unwrap_or_default();
        for (_, quota, Limit { key, .. }) in after.stricter_than(&contents.limits) {
            let is_needed = |source: &Source| *source == Source::Workloads || contents.counted(quota, key).is_none();
            needs.extend(Source::of(quota, key).filter(is_needed));
        }

        if needs.contains(&Source::Workloads) || self.objects.iter().any(|(object, _)| object.kind == RANGE) {
            needs.extend([Source::Ranges, Source::Workloads]);
        }
        if after.bounds("PersistentVolumeClaim").next().is_some() {
            needs.insert(Source::Claims);
        }
        needs
    }

    /// A source that could not be read has its gap already, and is left out here.
    pub(super) fn judge(&self, contents: &Contents, checked: &mut Checked) {
        match self.outcomes(&contents.limits) {
            Ok(outcomes) => outcomes.iter().for_each(|after| self.compare(contents, after, checked)),
            Err(error) => checked.add_gap(format!("a quota or LimitRange cannot be read: {error}"), &self.namespace),
        }
    }

    fn compare(&self, contents: &Contents, after: &Limits, checked: &mut Checked) {
        let usages = contents.usages();
        let used = |quota: &Quota, key: &str| {
            contents.counted(quota, key).unwrap_or_else(|| usages.iter().map(|usage| quota.takes(usage, key)).sum())
        };

        self.check_stricter_limits(contents, after, &used, checked);
        if contents.read.contains(&Source::Ranges) && contents.read.contains(&Source::Workloads) {
            checked.findings.extend(self.exceeded_by_defaults(contents, after, &used));
            self.check_workloads(contents, after, &used, checked);
        }
    }

    /// Adds a finding for each stricter limit that is reached, and a gap where its use cannot be counted.
    fn check_stricter_limits(
        &self,
        contents: &Contents,
        after: &Limits,
        used: &dyn Fn(&Quota, &str) -> i128,
        checked: &mut Checked,
    ) {
        let namespace = &self.namespace;
        for (name, quota, limit) in after.stricter_than(&contents.limits) {
            let source = Source::of(quota, &limit.key);
            let is_counted = contents.counted(quota, &limit.key).is_some();
            let is_for_devices =
                source == Some(Source::Workloads) && limit.key.strip_prefix("requests.").is_some_and(is_extended);
            if !is_counted && is_for_devices && contents.uses_resource_claims() {
                // Since Kubernetes 1.36, a claimed device can count as an extended resource.
                let cause = format!(
                    "the plan cannot count {}, because pods use ResourceClaims, and no quota counts it yet",
                    limit.resource
                );
                checked.add_gap(cause, namespace);
            }

            if is_counted || source.as_ref().is_some_and(|source| contents.read.contains(source)) {
                checked.findings.extend(self.reached(name, limit, source.as_ref(), used(quota, &limit.key)));
            } else if source.is_none() {
                checked.add_gap(
                    format!("the plan cannot count {}, and no quota counts it yet", limit.resource),
                    namespace,
                );
            }
        }
    }

    /// Adds a finding for each new reason for which the API server would refuse a pod or a volume claim.
    fn check_workloads(
        &self,
        contents: &Contents,
        after: &Limits,
        used: &dyn Fn(&Quota, &str) -> i128,
        checked: &mut Checked,
    ) {
        let namespace = &self.namespace;
        let before = &contents.limits;
        for ((kind, name), next) in contents.candidates() {
            let refusals = |limits: &Limits| Admission { limits, today: before, used }.refusals(&next);
            let mut new_refusals = refusals(after);
            if !new_refusals.is_empty() {
                let old_refusals = refusals(before);
                new_refusals.retain(|cause, _| !old_refusals.contains_key(cause));
            }

            checked.findings.extend(new_refusals.into_iter().map(|((rule, resource), why)| Finding {
                severity: Reverse(if rule == Rule::Room { Severity::NoRoom } else { Severity::Refused }),
                namespace: namespace.clone(),
                message: format!("{kind} {name} {why}"),
                cause: Cause::Workload {
                    rule,
                    resource,
                    is_pod: kind == "Pod",
                    kind: kind.into(),
                    name: name.into(),
                    why,
                },
            }));
        }
    }

    /// The limits that the running pods exceed, or exceed further, once they are replaced and get the new defaults.
    fn exceeded_by_defaults(
        &self,
        contents: &Contents,
        after: &Limits,
        used: &dyn Fn(&Quota, &str) -> i128,
    ) -> Vec<Finding> {
        let [old_pods, new_pods] = [&contents.limits, after].map(|limits| contents.replaced_pods(limits));

        let mut findings = Vec::new();
        for (name, quota) in &after.quotas {
            for Limit { resource, key, amount, written } in &quota.hard {
                let [needed_before, needed] =
                    [&old_pods, &new_pods].map(|pods| pods.iter().map(|pod| quota.takes(pod, key)).sum::<i128>());
                let old_limit = contents.limits.lowest(&quota.scopes, key);
                let is_worse = needed > needed_before || old_limit.is_none_or(|limit| needed_before <= limit);
                // A stricter limit that is reached today has a finding of its own.
                let is_reported = old_limit.is_none_or(|limit| *amount < limit) && used(quota, key) >= *amount;

                if needed > *amount && is_worse && !is_reported {
                    let resource = resource.clone();
                    let limit = written.clone();
                    let needed = quantity(needed);
                    findings.push(Finding {
                        severity: Reverse(Severity::FullQuota),
                        namespace: self.namespace.clone(),
                        message: format!(
                            "{resource} would be {limit}, but with the defaults of the LimitRange the pods need {needed}; some will be refused when they are replaced"
                        ),
                        cause: Cause::Defaults { quota: name.clone(), resource, limit, needed },
                    });
                }
            }
        }
        findings
    }

    /// The finding for a stricter limit that its use reaches. A quota that is only full already stalls a rolling
    /// update.
    fn reached(&self, quota: &str, limit: &Limit, source: Option<&Source>, used: i128) -> Option<Finding> {
        let Limit { resource, amount, written, .. } = limit.clone();
        if used == 0 || used < amount {
            return None;
        }

        let refused = match source {
            Some(Source::Workloads) => "pods",
            Some(Source::Claims) => "volume claims",
            Some(Source::Services) => "Services",
            Some(Source::Others(objects)) => objects,
            _ if resource.contains("deviceclass.resource.k8s.io/") => "resource claims",
            _ => &resource,
        };
        let refused = refused.to_owned();

        let conjunction = if used > amount { "but" } else { "and" };
        let percent = used.saturating_mul(100).checked_div(amount).unwrap_or(i128::MAX);
        let severity = if used > amount { Severity::ExceededQuota { percent } } else { Severity::FullQuota };
        let used = quantity(used);
        Some(Finding {
            severity: Reverse(severity),
            namespace: self.namespace.clone(),
            message: format!(
                "{resource} would be {written}, {conjunction} {used} are in use; new {refused} will be refused"
            ),
            cause: Cause::Quota { quota: quota.to_owned(), resource, limit: written, used, refused },
        })
    }
}

#[cfg(test)]
mod tests;

//! Validates a class without a namespace, for admission and for the condition `Accepted` (admission.md A04, A05).

use crate::{
    api::{Adoption, Drift},
    class::{
        CompiledClass, CompiledItem, ReadClass,
        finding::{Finding, Reason, Severity, most_of},
        guarded::GuardedKeys,
        namespace_metadata,
        path::FieldPath,
        placement,
        policy::Policy,
        rank::Rank,
        selection, shared_name, trust,
    },
    kinds::{Kinds, Scope},
    manifest::Manifest,
};

impl ReadClass<'_> {
    /// What an author is told: findings about the settings, those of [`CompiledClass::validate`], and the guardrails that
    /// read keys of tenants.
    pub fn validate(&self, policy: &Policy, kinds: &dyn Kinds, guarded: &GuardedKeys) -> Vec<Finding> {
        let mut findings: Vec<Finding> = locked_out(self).into_iter().collect();
        findings.extend(self.compiled.validate(policy, kinds, guarded));
        findings.extend(self.compiled.items().iter().flat_map(|item| item.check_keys_of_guardrail(guarded)));
        findings.sort_by_key(|finding| finding.item.as_ref().map(|item| item.index));
        findings
    }
}

/// Warns that previous owners of adopted objects can no longer change them, because of the admission policy
/// nsclass-lock.
fn locked_out(class: &ReadClass<'_>) -> Option<Finding> {
    let is_locked = |item: &CompiledItem<'_>| Rank::of(&item.gvk().group, &item.gvk().kind) != Rank::Plain;
    let locks = class.settings().drift == Drift::Repair && class.compiled.items().iter().any(is_locked);
    (locks && class.settings().adoption != Adoption::Refuse).then(|| Finding {
        severity: Severity::Warning,
        ..Finding::of_class(
            Reason::NotOwned,
            &FieldPath::of(["spec", "adoption"]),
            "previous owners of guardrails and grants, such as a Helm release, can no longer change them",
            "remove these objects from the other tool, or set drift: Report",
        )
    })
}

impl CompiledClass<'_> {
    /// All errors and warnings, in a stable order: first about the class, then about each item.
    ///
    /// A class without errors can still fail in a namespace, because a label is missing there or has an unsuitable
    /// value.
    pub fn validate(&self, policy: &Policy, kinds: &dyn Kinds, guarded: &GuardedKeys) -> Vec<Finding> {
        let mut findings = self.findings().to_vec();
        findings.extend(namespace_metadata::check(self, guarded));
        findings.extend(selection::check(&FieldPath::of(["spec", "namespaceSelector"]), self.selector(), guarded));
        for mut finding in selection::check(&FieldPath::of(["spec", "rollout", "canary"]), self.canary(), guarded) {
            if let Some(included) = self.rollout_from() {
                finding.message = format!("in NamespaceClass {included}, whose rollout applies: {}", finding.message);
            }
            findings.push(finding);
        }

        for item in self.items() {
            let scope = kinds.scope(item.gvk());
            let mut mistakes: Vec<Finding> =
                policy.finding(item.item_ref(), item.gvk(), item.manifest()).into_iter().collect();
            mistakes.extend(placement::check(item, scope));
            mistakes.extend(placement::warn(item, scope, policy));

            let is_elsewhere = item.target().is_some() && placement::refusal(item, policy).is_none();
            mistakes.extend(shared_name::warn(item, scope, is_elsewhere));
            mistakes.extend(unknown_kind(item, scope));
            mistakes.extend(job_removes_itself(item));
            mistakes.extend(super::wait_for::warn(item.item_ref(), item.gvk(), item.wait_for.as_ref()));
            mistakes.extend(trust::check(item, scope, is_elsewhere, guarded));
            mistakes.extend(trust::system_prefixes(item));
            mistakes.extend(self.mistaken_role(item));

            if !mistakes.iter().any(Finding::is_error) {
                mistakes.extend(item.useless_default());
            }
            findings.extend(most_of(mistakes));
        }

        findings.sort_by_key(|finding| finding.item.as_ref().map(|item| item.index));
        findings
    }
}

/// Warns about a Job that Kubernetes deletes when it has finished, if a repair creates it again or a rollout waits for it.
fn job_removes_itself(item: &CompiledItem<'_>) -> Option<Finding> {
    const TTL: [&str; 2] = ["spec", "ttlSecondsAfterFinished"];
    if !item.gvk().group_kind().is("batch", "Job") || !item.manifest().is_set(&TTL) {
        return None;
    }

    let (message, remedy) = if item.wait_for.is_some() {
        ("a rollout waits for the Job, and halts once Kubernetes has deleted it", "remove the field")
    } else if item.settings().drift == Drift::Repair {
        let remedy = "remove the field, annotate the item with nsclass.io/drift: Ignore, or use a CronJob";
        ("the Job will run again each time that Kubernetes has deleted it", remedy)
    } else {
        return None;
    };
    Some(item.item_ref().warning(Reason::Drifted, &FieldPath::of(TTL), message, remedy))
}

/// Warns about a kind that is not served. It is misspelt, or its CRD is not installed yet.
fn unknown_kind(item: &CompiledItem<'_>, scope: Scope) -> Option<Finding> {
    let message = "the API server does not serve this kind";
    let remedy = "correct the kind, or install its CRD";
    (scope == Scope::NotServed)
        .then(|| item.item_ref().warning(Reason::KindNotFound, &FieldPath::of(["kind"]), message, remedy))
}

#[cfg(test)]
mod tests;

//! Validates a class without a namespace, for admission and for the condition `Accepted` (admission.md A04, A05).

use crate::{
    api::{Adoption, Drift},
    class::{
        check::{item_rules, policy::Policy, selection},
        finding::{Finding, Reason, Severity, most_of},
        parse::{CompiledClass, CompiledItem, ReadClass, guarded::GuardedKeys, namespace_metadata},
        path::FieldPath,
    },
    identity::rank::Rank,
    kinds::Kinds,
};

impl ReadClass<'_> {
    /// What an author is told: findings about the settings, those of [`CompiledClass::validate`], and the guardrails that
    /// read keys of tenants.
    pub fn validate(&self, policy: &Policy, kinds: &dyn Kinds, guarded: &GuardedKeys) -> Vec<Finding> {
        locked_out(&self.compiled).into_iter().chain(for_author(&self.compiled, policy, kinds, guarded)).collect()
    }
}

pub(super) fn for_author(
    class: &CompiledClass<'_>,
    policy: &Policy,
    kinds: &dyn Kinds,
    guarded: &GuardedKeys,
) -> Vec<Finding> {
    let mut findings = class.validate(policy, kinds, guarded);
    findings.extend(class.items().iter().flat_map(|item| item.check_keys_of_guardrail(guarded)));
    findings.sort_by_key(|finding| finding.item.as_ref().map(|item| item.index));
    findings
}

/// Warns that previous owners of adopted objects can no longer change them, because of the admission policy
/// nsclass-lock.
pub(super) fn locked_out(class: &CompiledClass<'_>) -> Option<Finding> {
    let is_locked = |item: &CompiledItem<'_>| Rank::of(&item.gvk().group, &item.gvk().kind) != Rank::Plain;
    let locks = class.settings.drift == Drift::Repair && class.items().iter().any(is_locked);
    (locks && class.settings.adoption != Adoption::Refuse).then(|| Finding {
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
            findings.extend(most_of(item_rules::check(self, item, kinds.scope(item.gvk()), policy, guarded)));
        }

        findings.sort_by_key(|finding| finding.item.as_ref().map(|item| item.index));
        findings
    }
}

#[cfg(test)]
mod tests;

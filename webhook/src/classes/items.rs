//! Decides which mistakes in items refuse a change of a class (admission.md A19).

use nsclass_shared::{
    class::{
        CompiledClass, CompiledItem,
        finding::{Finding, Reason, Severity},
        path::FieldPath,
        schema::as_warnings,
    },
    kinds::Kinds,
};

use super::{revisions::StoredRevisions, schemas::ServedSchemas};

/// What items are checked against. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct ItemChecks {
    pub(crate) schemas: ServedSchemas,
    pub(crate) revisions: StoredRevisions,
}

impl ItemChecks {
    /// The mistakes in the items of a class. Only those that an edit of `old` brings in are errors. A class without a
    /// readable old version can come from a backup, and its other items must still reach their namespaces.
    pub(super) fn check(
        &self,
        old: Option<&CompiledClass<'_>>,
        new: &CompiledClass<'_>,
        kinds: &dyn Kinds,
    ) -> Vec<Finding> {
        let Some(last) = self.schemas.last() else { return vec![not_checked()] };
        let is_new = |item: &CompiledItem<'_>| {
            old.is_some_and(|old| !old.items().iter().any(|other| other.is_same_as(item)))
                && self.revisions.lack(new.name(), item)
        };
        let mut findings = Vec::from_iter(last.failure.is_some().then(not_checked));
        for item in new.items() {
            let scope = kinds.scope(item.gvk());
            let mistakes = last.schemas.check(item, scope);
            if !mistakes.is_empty() || scope.is_served() != last.schemas.has(item.gvk()) {
                self.schemas.read_again();
            }
            let refuses = mistakes.iter().any(Finding::is_error) && last.failure.is_none() && is_new(item);
            findings.extend(if refuses { mistakes } else { as_warnings(mistakes) });
        }
        findings
    }

    /// Why wrong items only get warnings.
    pub(crate) fn notes(&self) -> impl Iterator<Item = String> {
        let failures =
            [("OpenAPI schemas", self.schemas.failure()), ("revisions of classes", self.revisions.failure())];
        failures.into_iter().filter_map(|(what, why)| {
            Some(format!("wrong items only get warnings, because the {what} cannot be read: {}", why?))
        })
    }
}

fn not_checked() -> Finding {
    let message = "not fully checked, because the webhook cannot read the API server's schemas";
    let finding = Finding::of_class(Reason::InvalidManifest, &FieldPath::of(["spec", "resources"]), message, "");
    Finding { severity: Severity::Warning, ..finding }
}

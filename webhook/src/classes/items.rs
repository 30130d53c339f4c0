//! Reviews a class with the schemas of its kinds and its stored revisions (admission.md A19).

use nsclass_shared::class::{
    check::{Check, Known, Reviewer, review},
    finding::{Finding, Reason, Severity},
    parse::{CompiledClass, CompiledItem},
    path::FieldPath,
};

use super::{revisions::StoredRevisions, schemas::ServedSchemas};

/// The schemas and revisions that items are checked against. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct ItemChecks {
    pub(crate) schemas: ServedSchemas,
    pub(crate) revisions: StoredRevisions,
}

impl ItemChecks {
    /// The errors and warnings of `new`.
    pub(super) fn review(
        &self,
        old: Option<&CompiledClass<'_>>,
        new: &CompiledClass<'_>,
        known: Known<'_>,
    ) -> Vec<Finding> {
        let last_read = self.schemas.last();
        let served = last_read.as_ref().map(|read| &*read.schemas);
        let known = Known {
            schemas: served.as_slice(),
            are_schemas_outdated: last_read.as_ref().is_none_or(|read| read.failure.is_some()),
            is_stored: &|item: &CompiledItem<'_>| self.revisions.contain(new.name(), item),
            ..known
        };
        let found = review(Reviewer::Webhook, old, new, &known);

        // Outdated schemas can cause a mistake, or disagree with API discovery about whether a kind exists.
        let disagrees = |item: &CompiledItem<'_>| {
            served.is_some_and(|served| known.kinds.scope(item.gvk()).is_served() != served.has(item.gvk()))
        };
        if found.iter().any(|reviewed| reviewed.check == Check::Fields) || new.items().iter().any(disagrees) {
            self.schemas.read_again();
        }

        let mut findings: Vec<Finding> = found.into_iter().map(|reviewed| reviewed.finding).collect();
        if known.are_schemas_outdated {
            findings.push(not_checked());
        }
        findings
    }

    /// Notes for `/readyz` that say why wrong items only get warnings.
    pub(crate) fn notes(&self) -> impl Iterator<Item = String> {
        let failures =
            [("OpenAPI schemas", self.schemas.failure()), ("revisions of classes", self.revisions.failure())];
        let mut notes = Vec::new();
        for (what, failure) in failures {
            if let Some(why) = failure {
                notes.push(format!("wrong items only get warnings, because the {what} cannot be read: {why}"));
            }
        }
        notes.into_iter()
    }
}

fn not_checked() -> Finding {
    let message = "not fully checked, because the webhook cannot read the API server's schemas";
    let finding = Finding::of_class(Reason::InvalidManifest, &FieldPath::of(["spec", "resources"]), message, "");
    Finding { severity: Severity::Warning, ..finding }
}

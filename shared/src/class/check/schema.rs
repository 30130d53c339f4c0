//! Checks the items of a class against the schemas of their kinds (admission.md A19).
//!
//! An error means that the item can never be applied. What can become right later, such as a custom kind whose
//! definition is updated next, is a warning. The caller decides whether an error refuses anything.

mod compiled;
mod document;
mod fields;
mod kind;
mod rendered;

use std::{collections::BTreeMap, sync::Arc};

pub use document::Document;

use crate::{
    class::{
        finding::{Finding, Severity},
        parse::CompiledItem,
    },
    identity::{Gvk, is_built_in},
    kinds::Scope,
    text::distance,
};

/// The schemas of some kinds.
#[derive(Debug, Clone, Default)]
pub struct Schemas(BTreeMap<Gvk, Arc<Document>>);

impl FromIterator<Arc<Document>> for Schemas {
    fn from_iter<I: IntoIterator<Item = Arc<Document>>>(documents: I) -> Self {
        let mut kinds = BTreeMap::new();
        for document in documents {
            kinds.extend(document.kinds().map(|gvk| (gvk.clone(), document.clone())));
        }
        Self(kinds)
    }
}

impl Schemas {
    /// The schemas of the kinds that classes usually have, with the fields of all supported versions of Kubernetes.
    pub fn compiled_in() -> Self {
        Self::from_iter([Arc::new(compiled::document())])
    }

    /// The JSON schemas of the types in these kinds by name, as of the oldest supported version.
    pub fn oldest_types() -> serde_json::Map<String, serde_json::Value> {
        compiled::oldest().1
    }

    /// Whether this kind has a schema here.
    pub fn has(&self, gvk: &Gvk) -> bool {
        self.0.contains_key(gvk)
    }

    /// The mistakes in an item whose kind has this scope. There are none if the schema of a served kind is missing.
    pub fn check(&self, item: &CompiledItem<'_>, scope: Scope) -> Vec<Finding> {
        match (self.0.get(item.gvk()), scope) {
            (None, Scope::NotServed) => kind::check(item, &self.0.keys()).into_iter().collect(),
            (None, _) | (_, Scope::NotServed) => Vec::new(),
            (Some(document), _) if is_built_in(&item.gvk().group) => {
                [fields::check(item, document), super::roles::wrong_kinds(item)].concat()
            }
            (Some(document), _) => as_warnings(fields::check(item, document)),
        }
    }

    /// The mistakes for which an API server with these schemas refuses every object of an item. All are errors, also
    /// those in a custom kind and a missing `| int` or `| bool`, of which [`Self::check`] only warns.
    pub fn refusals(&self, item: &CompiledItem<'_>, scope: Scope) -> Vec<Finding> {
        let findings = match self.0.get(item.gvk()) {
            Some(document) if scope != Scope::NotServed => {
                [fields::refusals(item, document), super::roles::wrong_kinds(item)].concat()
            }
            _ => self.check(item, scope),
        };
        findings.into_iter().filter(Finding::is_error).collect()
    }
}

/// The same findings, all as warnings.
pub fn as_warnings(mut findings: Vec<Finding>) -> Vec<Finding> {
    for finding in &mut findings {
        finding.severity = Severity::Warning;
    }
    findings
}

#[cfg(test)]
mod tests;

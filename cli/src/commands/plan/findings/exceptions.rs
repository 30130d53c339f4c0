//! What exceptions do to a change (class.md C77).

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use crate::alike::places;

/// Each finding has its namespaces.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ExceptionFindings {
    /// The objects that would be created or changed if the class were applied before their new exception.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) too_late: BTreeMap<String, BTreeSet<String>>,
    /// The objects that an edit does not reach.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) not_reached: BTreeMap<String, BTreeSet<String>>,
    /// The access that the edit takes away and that these objects keep, or may keep, in words.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) kept_access: BTreeMap<String, BTreeSet<String>>,
    /// What the manifests in the files change in excepted objects.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) changes: Vec<ExceptedChange>,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct ExceptedChange {
    pub(crate) object: String,
    pub(crate) namespaces: Vec<String>,
    pub(crate) diff: String,
}

impl ExceptionFindings {
    pub(crate) fn is_empty(&self) -> bool {
        self.too_late.is_empty() && self.not_reached.is_empty() && self.changes.is_empty()
    }

    pub(crate) fn blocked(&self) -> impl Iterator<Item = String> {
        with_places(&self.too_late).map(|(object, places)| {
            format!(
                "{places}: {object} is created or changed if the class is applied before its exception, and then stays. \
                 Apply the Namespaces first, in a change of their own"
            )
        })
    }

    pub(crate) fn losses(&self) -> impl Iterator<Item = String> {
        with_places(&self.kept_access).map(|(words, places)| format!("{places}: {words}"))
    }

    /// All findings for people, the worst first.
    pub(crate) fn lines(&self) -> impl Iterator<Item = String> {
        let not_reached = with_places(&self.not_reached).map(|(object, places)| {
            format!("{places}: the change does not reach {object}, because it is an exception")
        });
        self.blocked().map(|line| format!("blocked: {line}")).chain(self.losses()).chain(not_reached)
    }
}

fn with_places(findings: &BTreeMap<String, BTreeSet<String>>) -> impl Iterator<Item = (&String, String)> {
    findings.iter().map(|(finding, namespaces)| (finding, places(&Vec::from_iter(namespaces))))
}

//! `status.failures` of a binding: what fails in the namespace, and what failed there before the edit (class.md C72).

use serde::{Deserialize, Serialize};

use crate::{api::Revision, reason::Reason};

/// Everything that fails in a namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failures {
    /// The revision that the namespace had then. If it is not that of the binding, the list is out of date.
    pub revision: Revision,
    /// What fails.
    pub items: Vec<FailedItem>,
}

/// An item that fails, or another part of the class, such as an input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct FailedItem {
    /// Such as `ConfigMap about`.
    pub name: String,
    /// The API group of its kind.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub group: String,
    /// Why it fails, as the reason of a condition.
    pub reason: String,
    /// A hash of what the class says about it.
    pub hash: String,
    /// Its hash before the first of the unfinished edits, if it has failed ever since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<String>,
    /// The reason with which it failed then, if that was another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason_before: Option<String>,
}

impl Failures {
    /// The items that did not fail like this before the edit.
    pub fn new_items(&self) -> impl Iterator<Item = &FailedItem> {
        self.items.iter().filter(|item| !item.is_old() && !item.is_pending())
    }

    /// The items that the namespace has not tried as they are now: all but the old failures that the edit has not changed.
    pub fn untried_items(&self) -> impl Iterator<Item = &FailedItem> {
        self.items.iter().filter(|item| !item.is_old() || item.before.as_ref() != Some(&item.hash))
    }

    /// Whether every item that fails has failed before this revision.
    pub fn are_all_old(&self) -> bool {
        self.items.iter().all(FailedItem::is_old)
    }
}

impl FailedItem {
    /// Whether it has failed before the edit, and is not known to fail for another reason now.
    pub fn is_old(&self) -> bool {
        self.before.is_some() && (self.reason_before.is_none() || self.is_pending())
    }

    /// Whether its result is not known yet. That starts no halt, but it is no success either.
    pub fn is_pending(&self) -> bool {
        matches!(Reason::named(&self.reason), Some(Reason::Applying | Reason::KindUnreachable))
    }

    /// Whether both are about the same item, whatever the reason.
    pub fn is_same_item(&self, other: &Self) -> bool {
        self.name == other.name && self.group == other.group
    }
}

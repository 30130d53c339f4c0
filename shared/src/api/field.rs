//! The record of a field that a class sets on an object that the operator does not own.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::OnDelete;
use crate::identity::{GroupKind, ObjectIdentity};

/// An object on which a class sets fields. The operator never creates or deletes it, and puts no marks on it.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Host {
    /// The namespace itself.
    Namespace,
    /// Its `ServiceAccount` `default`.
    ServiceAccount,
}

impl Host {
    /// All of them.
    pub const ALL: [Self; 2] = [Self::Namespace, Self::ServiceAccount];

    /// Which of them an object is, if any.
    pub fn of(object: &ObjectIdentity) -> Option<Self> {
        match (object.group.as_str(), object.kind.as_str(), object.name.as_str()) {
            ("", "Namespace", _) => Some(Self::Namespace),
            ("", "ServiceAccount", "default") => Some(Self::ServiceAccount),
            _ => None,
        }
    }

    /// The object for this namespace.
    pub fn identity(self, namespace: &str) -> ObjectIdentity {
        match self {
            Self::Namespace => ObjectIdentity::of_namespace(namespace),
            Self::ServiceAccount => {
                let kind = GroupKind { group: String::new(), kind: "ServiceAccount".to_owned() };
                ObjectIdentity::new(&kind, Some(namespace), "default")
            }
        }
    }
}

/// A label, an annotation, an entry of a list of names, or a switch.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FieldId {
    /// The object.
    pub kind: Host,
    /// Such as `labels` or `imagePullSecrets`.
    pub field: String,
    /// The key in a map, or the name in a list.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub key: String,
}

impl FieldId {
    /// Names a field.
    pub fn new(kind: Host, field: &str, key: &str) -> Self {
        Self { kind, field: field.to_owned(), key: key.to_owned() }
    }

    /// Whether it is the label that enforces a Pod Security level.
    pub fn is_guardrail(&self) -> bool {
        self.kind == Host::Namespace && self.field == "labels" && self.key == crate::names::POD_SECURITY_LABEL
    }
}

/// A field that the operator set, or is about to set.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct FieldEntry {
    /// The field.
    #[serde(flatten)]
    pub id: FieldId,
    /// The value that the class gives it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub value: String,
    /// The value is recorded, but may not be set yet.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pending: bool,
    /// The field had this value before the class came, so it is never removed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub found: bool,
    /// For the level of Pod Security: the labels `enforce` and `enforce-version` that the namespace had before. They return
    /// when the level goes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub earlier: BTreeMap<String, String>,
    /// As for an object of the inventory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_delete: Option<OnDelete>,
    /// As for an object of the inventory.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub from: String,
    /// As for an object of the inventory.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub going: bool,
    /// As for an object of the inventory.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub class: String,
}

impl FieldEntry {
    /// The entry of a field that has this value.
    pub fn new(id: FieldId, value: String) -> Self {
        let (earlier, from, class) = Default::default();
        Self { id, value, pending: false, found: false, earlier, on_delete: None, from, going: false, class }
    }
}

//! The record of one field on an object that is not ours. This file reads and writes its stored form, the
//! [`FieldEntry`].
//!
//! The record says which fields are ours, and not `managedFields`: tenants can become co-owners there, and a restore
//! changes the owner.

use std::collections::BTreeMap;

use nsclass_shared::{
    api::{FieldEntry, FieldId, Host},
    class::check::value_rules::{is_older_version, is_weaker_level},
    identity::{ObjectIdentity, rank::Rank},
    names::POD_SECURITY_LABEL,
};

use super::lifecycle::Lifecycle;
use crate::live::host;

/// A field of the namespace or of its `ServiceAccount` `default`.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts, each with its own name")]
pub(crate) struct FieldRecord {
    pub(crate) id: FieldId,
    /// The object that has the field.
    pub(crate) host: ObjectIdentity,
    pub(crate) value: String,
    /// The value is recorded, and may not be set yet.
    pub(crate) is_pending: bool,
    /// The field had this value before the class came.
    pub(crate) was_found: bool,
    /// See [`FieldEntry::earlier`].
    pub(crate) earlier: BTreeMap<String, String>,
    pub(crate) lifecycle: Lifecycle,
    /// Whether this pass sets the value. Not stored.
    pub(crate) must_be_set: bool,
    /// For the level of Pod Security: whether the label `enforce-version` goes when the level is set. Not stored.
    pub(crate) removes_version: bool,
}

impl FieldRecord {
    pub(crate) fn read(entry: &FieldEntry, namespace: &str) -> Self {
        Self {
            id: entry.id.clone(),
            host: entry.id.kind.identity(namespace),
            value: entry.value.clone(),
            is_pending: entry.pending,
            was_found: entry.found,
            earlier: entry.earlier.clone(),
            lifecycle: Lifecycle::read(entry.on_delete, &entry.from, entry.going, &entry.class),
            must_be_set: false,
            removes_version: false,
        }
    }

    pub(crate) fn write(&self) -> FieldEntry {
        let (on_delete, from, going, class) = self.lifecycle.write();
        let id = self.id.clone();
        let value = self.value.clone();
        let earlier = self.earlier.clone();
        FieldEntry {
            id,
            value,
            pending: self.is_pending,
            found: self.was_found,
            earlier,
            on_delete,
            from,
            going,
            class,
        }
    }

    /// For messages.
    pub(crate) fn readable(&self) -> String {
        format!("{} {}", host::readable(self.id.kind), host::path(&self.id))
    }

    /// The Pod Security level is a guardrail. So is its version, because an old version weakens the level.
    pub(crate) fn rank(&self) -> Rank {
        let FieldId { kind, field, key } = &self.id;
        let enforces = *kind == Host::Namespace && field == "labels" && key.starts_with(POD_SECURITY_LABEL);
        if enforces { Rank::Restriction } else { Rank::Plain }
    }

    /// Whether Pod Security can allow more with the value of this record than with `live_value`. No version means
    /// `latest`.
    pub(crate) fn weakens(&self, live_value: Option<&str>) -> bool {
        if self.id.is_guardrail() {
            return live_value.is_some_and(|live| is_weaker_level(&self.value, live));
        }
        self.rank() == Rank::Restriction && is_older_version(&self.value, live_value.unwrap_or("latest"))
    }
}

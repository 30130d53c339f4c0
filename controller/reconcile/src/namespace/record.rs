//! What a binding records: objects, fields on objects of others, and exceptions.
//!
//! A pass [reads](Records::read) the stored entries into records once, changes only the records, and
//! [writes](Records::write) them back whenever it stores the binding.

pub(crate) mod compare;
pub(crate) mod exceptions;
pub(crate) mod locks;
pub(crate) mod pod_security;
pub(crate) mod rules;
mod update;

use std::collections::BTreeMap;

use nsclass_shared::{
    api::{BindingStatus, Exception, Revision},
    identity::ObjectIdentity,
};

use crate::{
    inventory::{field::FieldRecord, lifecycle::Lifecycle, object::ObjectRecord},
    namespace::input::{intent::Intent, observed::Observed},
};

/// The records of one namespace, as the pass writes them next.
#[derive(Clone, Debug, Default)]
pub(crate) struct Records {
    /// The inventory.
    pub(crate) objects: Vec<ObjectRecord>,
    pub(crate) fields: Vec<FieldRecord>,
    exceptions: Vec<Exception>,
    /// The grants that have returned to the inventory at the end of their exception. They have no marks, so only their UID
    /// shows that they are ours.
    pub(crate) ended_grants: Vec<ObjectIdentity>,
    /// The values of the variables, unless the stored ones stay.
    values: Option<BTreeMap<String, String>>,
    /// The revision that an undo takes back.
    undone: Option<Revision>,
}

impl Records {
    /// The records of the binding, or those of its repaired inventory.
    fn read(observed: &Observed, intent: &Intent) -> Self {
        let none = BindingStatus::default();
        let status = observed.status().unwrap_or(&none);
        let inventory = if let Intent::Rebuild(inventory, _) = intent { inventory } else { &status.inventory };
        Self {
            objects: inventory.iter().map(ObjectRecord::read).collect(),
            fields: status.fields.iter().map(|entry| FieldRecord::read(entry, &observed.name)).collect(),
            exceptions: status.exceptions.clone(),
            ended_grants: Vec::new(),
            values: None,
            undone: None,
        }
    }

    /// Puts the records into the status of a binding.
    pub(crate) fn write(&self, intent: &Intent, status: &mut BindingStatus) {
        status.inventory = self.objects.iter().map(ObjectRecord::write).collect();
        status.fields = self.fields.iter().map(FieldRecord::write).collect();
        status.exceptions = self.open_exceptions(intent);
        if let Some(values) = &self.values {
            status.values.clone_from(values);
        }
        // After this pass the binding names the restored revision, also if a deletion has failed.
        let has_undone = self.lifecycles().any(|lifecycle| lifecycle.is_undone);
        status.undone_revision = if has_undone { self.undone } else { None };
        // invariant: an inventory has at most MAX_INVENTORY entries.
        status.objects = u32::try_from(self.objects.len()).unwrap_or(u32::MAX);
    }

    /// Whether the next pass could go on from `stored`, if this one stopped after any of its requests.
    pub(crate) fn are_stored_in(&self, stored: Option<&BindingStatus>) -> bool {
        let (inventory, fields) = stored.map_or((&[][..], &[][..]), |status| (&status.inventory, &status.fields));
        self.objects.iter().all(|object| inventory.iter().any(|entry| object.is_stored_as(entry)))
            && self.fields.iter().all(|field| !field.is_pending || fields.contains(&field.write()))
            && !self.begins_exception(stored)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.objects.is_empty() && self.fields.is_empty()
    }

    pub(crate) fn lifecycles(&self) -> impl Iterator<Item = &Lifecycle> {
        self.objects.iter().map(|object| &object.lifecycle).chain(self.fields.iter().map(|field| &field.lifecycle))
    }

    pub(crate) fn object(&self, identity: &ObjectIdentity) -> Option<&ObjectRecord> {
        self.objects.iter().find(|object| object.identity == *identity)
    }

    pub(crate) fn object_mut(&mut self, identity: &ObjectIdentity) -> Option<&mut ObjectRecord> {
        self.objects.iter_mut().find(|object| object.identity == *identity)
    }
}

//! Objects that have our marks but are in no inventory, for example after a restore (class.md C52).

use std::{
    collections::{BTreeSet, HashMap},
    sync::Mutex,
};

use nsclass_reconcile::object::ObjectRef;
use nsclass_shared::{api::InventoryEntry, identity::ObjectIdentity, mutex::lock};

/// These objects by namespace. A reconcile reads each before it reports it, so an outdated one costs only a request.
#[derive(Debug, Default)]
pub struct Unrecorded(Mutex<HashMap<String, BTreeSet<ObjectRef>>>);

impl Unrecorded {
    /// Adds an object. Returns whether it is new.
    pub(crate) fn add(&self, namespace: &str, object: ObjectRef) -> bool {
        lock(&self.0).entry(namespace.to_owned()).or_default().insert(object)
    }

    /// Removes an object. Returns whether it was there.
    pub fn remove(&self, namespace: &str, object: &ObjectIdentity) -> bool {
        self.retain(namespace, |unrecorded| unrecorded.identity != *object)
    }

    /// The objects of a namespace that are still not in its inventory.
    pub(crate) fn of(&self, namespace: &str, inventory: &[InventoryEntry]) -> Vec<ObjectRef> {
        self.retain(namespace, |object| !inventory.iter().any(|entry| entry.is(&object.identity)));
        lock(&self.0).get(namespace).into_iter().flatten().cloned().collect()
    }

    fn retain(&self, namespace: &str, keep: impl Fn(&ObjectRef) -> bool) -> bool {
        let mut all = lock(&self.0);
        let Some(objects) = all.get_mut(namespace) else { return false };
        let before = objects.len();
        objects.retain(keep);
        let after = objects.len();
        if after == 0 {
            all.remove(namespace);
        }
        after < before
    }
}

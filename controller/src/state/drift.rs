//! Drift: detects when another client changes or deletes a managed object (class.md C34, C35).
//!
//! ```text
//! bindings ──inventories──▶ in_use ──kinds──▶ drift_watches (one per kind, only metadata, only objects with our label)
//!                                                 │ object states
//!                         inventory of the namespace ◀── compared ──▶ suspects ──▶ a reconcile that checks them
//! ```
//! Each reported state is compared with the inventory and then dropped, except for what `versions` keeps. An object
//! that differs becomes a suspect of its namespace, until a reconcile finds it correct or repairs it. Our own writes
//! are not drift: states that are reported during a reconcile are compared after it, with the inventory that it wrote.

mod conflict;
mod coverage;
mod in_use;
mod object_state;
mod suspects;
mod unrecorded;
mod versions;

use std::{
    collections::{BTreeMap, HashMap},
    sync::Mutex,
};

use nsclass_reconcile::namespace::{Coverage, Report, Suspect};
use nsclass_runtime::{ClusterRoles, Latch};
use nsclass_shared::{
    api::{BindingStatus, InventoryEntry},
    identity::{GroupKind, Gvk, ObjectIdentity},
    mutex::lock,
};
use tokio::{
    sync::watch::{Receiver, Sender},
    time::Instant,
};

use crate::{api::seen::OtherManagers, state::queue::WorkQueue};
use coverage::WatchStates;
use in_use::InUse;
use suspects::Suspects;
use unrecorded::Unrecorded;
use versions::Versions;

pub(crate) use object_state::ObjectState;

/// When to reconcile a namespace because of possible drift.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wake {
    /// Immediately.
    Now,
    /// At this time.
    At(Instant),
}

impl Wake {
    /// Enqueues the namespace for that time.
    pub(crate) fn enqueue(self, queue: &WorkQueue, namespace: &str) {
        match self {
            Self::Now => queue.add(namespace),
            Self::At(at) => queue.add_at(namespace, at),
        }
    }
}

/// The possible drift that a reconcile must handle.
#[derive(Clone, Debug, Default)]
pub struct PossibleDrift {
    /// The objects to check.
    pub suspects: BTreeMap<ObjectIdentity, Suspect>,
    /// Objects that another client changed again after a repair, with a description of the change.
    pub contested: BTreeMap<ObjectIdentity, String>,
}

/// The state of drift detection. It is rebuilt from a list of each kind after a restart.
#[derive(Debug, Default)]
pub struct Drift {
    /// Objects with our marks that are in no inventory.
    pub unrecorded: Unrecorded,
    /// Set when a binding has fields of a `ServiceAccount` `default`.
    pub accounts_in_use: Latch,
    /// The roles that role bindings can name.
    pub(crate) cluster_roles: ClusterRoles,
    pub(crate) versions: Versions,
    in_use: Mutex<InUse>,
    suspects: Mutex<Suspects>,
    watch_states: Mutex<WatchStates>,
    /// Increases when the kinds in use change.
    kinds_changed: Sender<u64>,
    /// By API group: increases when a CRD of the group is created, changed or deleted.
    groups_changed: Sender<HashMap<String, u64>>,
}

impl Drift {
    /// Records the inventory of a namespace. It is empty if the namespace has no managed objects.
    pub(crate) fn set_inventory(&self, namespace: &str, inventory: &[InventoryEntry]) {
        if lock(&self.in_use).set(namespace, inventory) {
            self.kinds_changed.send_modify(|count| *count += 1);
        }
    }

    /// The kinds of all objects in inventories, each with a version that an inventory names.
    pub(crate) fn kinds(&self) -> BTreeMap<GroupKind, Gvk> {
        lock(&self.in_use).kinds()
    }

    /// Notifies when [`Self::kinds`] changes.
    pub(crate) fn kind_changes(&self) -> Receiver<u64> {
        self.kinds_changed.subscribe()
    }

    /// Notifies when [`Self::group_changed`] is called. The number of that group increases.
    pub(crate) fn group_changes(&self) -> Receiver<HashMap<String, u64>> {
        self.groups_changed.subscribe()
    }

    /// Records that a CRD of this group changed, so its kinds may be served differently.
    pub(crate) fn group_changed(&self, group: &str) {
        self.groups_changed.send_modify(|groups| *groups.entry(group.to_owned()).or_default() += 1);
    }

    /// Must be called when a reconcile of this namespace begins.
    pub(crate) fn pass_begins(&self, namespace: &str) -> PossibleDrift {
        lock(&self.suspects).begin(namespace, Instant::now())
    }

    /// Must be called when the reconcile ends. `report` is `None` if it did nothing. Returns when the next one is due.
    pub(crate) fn pass_ended(
        &self,
        namespace: &str,
        report: Option<&Report>,
        status: Option<&BindingStatus>,
    ) -> Option<Wake> {
        let inventory = status.map_or(&[][..], |status| &status.inventory);
        lock(&self.suspects).end(namespace, report, inventory, Instant::now())
    }

    /// Which kinds of an inventory are being watched, and which are unreachable.
    pub(crate) fn coverage(&self, inventory: &[InventoryEntry]) -> Coverage {
        lock(&self.watch_states).coverage(inventory)
    }

    /// What other managers may have to do with this object (class.md C31).
    pub(crate) fn other_managers(&self, namespace: &str, object: &ObjectIdentity) -> OtherManagers {
        let is_watched = lock(&self.watch_states).is_listed(&object.group_kind());
        if is_watched { self.versions.other_managers(namespace, object) } else { OtherManagers::MayShare }
    }

    /// Records that a watch has a complete list of the kind. Returns whether it had none before.
    pub(crate) fn listed(&self, kind: &GroupKind) -> bool {
        lock(&self.watch_states).listed(kind)
    }

    /// Records that the API server of the kind is unavailable. Returns `true` once, when this has lasted so long that
    /// its objects count as unreachable.
    pub(crate) fn became_unreachable(&self, kind: &GroupKind) -> bool {
        lock(&self.watch_states).unavailable(kind, Instant::now())
    }

    /// Records that the kind is no longer watched.
    pub(crate) fn unwatched(&self, kind: &GroupKind) {
        lock(&self.watch_states).forget(kind);
    }

    /// Drops the state of a namespace without managed objects.
    pub(crate) fn forget(&self, namespace: &str) {
        self.versions.forget(namespace);
        lock(&self.suspects).forget(namespace);
    }

    /// Handles a state that a watch reported. Returns when the namespace must be reconciled, if it must.
    pub(crate) fn observed(
        &self,
        namespace: &str,
        object: &ObjectIdentity,
        state: ObjectState,
        inventory: impl FnOnce() -> Option<InventoryEntry>,
    ) -> Option<Wake> {
        let state = lock(&self.suspects).defer_during_pass(namespace, object, state)?;
        // Read the inventory only now, so that it includes the writes of a reconcile that just ended.
        let entry = inventory()?;
        lock(&self.suspects).note(namespace, object, state, &entry, Instant::now())
    }

    /// The namespace that a cluster-scoped object was created for.
    pub(crate) fn owner_of(&self, object: &ObjectIdentity) -> Option<String> {
        lock(&self.in_use).owner_of(object)
    }
}

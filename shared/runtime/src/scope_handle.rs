//! Access to the current snapshot.

use std::sync::Arc;

use arc_swap::{ArcSwap, Guard};
use nsclass_shared::scope::{Snapshot, Verdict};

/// The current snapshot, readable from any thread. Clones share it.
#[derive(Clone, Debug)]
pub struct ScopeHandle {
    snapshot: Arc<ArcSwap<Snapshot>>,
}

impl ScopeHandle {
    /// A handle with this snapshot.
    pub fn new(snapshot: Arc<Snapshot>) -> Self {
        Self { snapshot: Arc::new(ArcSwap::new(snapshot)) }
    }

    /// The current snapshot. For several decisions that must be consistent, load it once (scope.md S06). Do not hold it
    /// across an `await`; use [`Self::load_full`] for that.
    pub fn load(&self) -> Guard<Arc<Snapshot>> {
        self.snapshot.load()
    }

    /// The current snapshot, which can be kept.
    pub fn load_full(&self) -> Arc<Snapshot> {
        self.snapshot.load_full()
    }

    /// The current [`Snapshot::verdict`], for a single decision.
    pub fn verdict(&self, namespace: &str) -> Verdict {
        self.snapshot.load().verdict(namespace)
    }

    /// Replaces the snapshot. Only the task that owns the index calls this.
    pub fn publish(&self, snapshot: Arc<Snapshot>) {
        self.snapshot.store(snapshot);
    }
}

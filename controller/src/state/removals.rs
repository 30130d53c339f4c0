//! Shares [`Paces`] between the workers, and gives it the time (class.md C47).

use std::sync::Mutex;

use jiff::Timestamp;
use nsclass_reconcile::namespace::{Paces, Progress, pace::Waits};
use nsclass_shared::{config::Config, mutex::lock};

use super::bindings::Bindings;

/// The namespaces that are losing objects, or wait for their turn.
#[derive(Debug, Default)]
pub struct Removals(Mutex<Paces>);

impl Removals {
    /// Continues where the previous leader stopped.
    pub(crate) fn resume(&self, bindings: &Bindings, config: &Config) {
        *lock(&self.0) = Paces::resumed(|visit| bindings.visit(visit), &config.instance, config.removals.pace_percent);
    }

    /// See [`Paces::ask`].
    pub(crate) fn ask(
        &self,
        namespace: &str,
        class: &str,
        having: impl FnOnce() -> usize,
        percent: u8,
    ) -> Option<Timestamp> {
        lock(&self.0).ask(namespace, class, having, percent, Timestamp::now())
    }

    /// See [`Paces::reconciled`].
    pub(crate) fn reconciled(&self, namespace: &str, pass: &Progress) -> Option<String> {
        lock(&self.0).reconciled(namespace, pass)
    }

    /// See [`Paces::waits`].
    pub(crate) fn waits(&self, class: &str) -> Option<Waits> {
        lock(&self.0).waits(class)
    }

    /// See [`Paces::waiting`].
    pub(crate) fn waiting(&self) -> usize {
        lock(&self.0).waiting()
    }
}

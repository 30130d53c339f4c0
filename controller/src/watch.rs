//! Watches fill the state, and enqueue the namespaces and classes that a change concerns.

pub(crate) mod account_watch;
pub(crate) mod drift_watches;
pub(crate) mod source_watches;
pub(crate) mod watches;

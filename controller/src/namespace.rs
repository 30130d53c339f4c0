//! The reconcile of a namespace: observe, plan, execute.

mod cluster;
mod confirm;
pub(crate) mod deferred_bindings;
pub(crate) mod execute;
pub(crate) mod observe;
pub(crate) mod reconcile;
pub(crate) mod recover;
pub(crate) mod roles;
pub(crate) mod scope;
pub(crate) mod selection;
mod volume_claims;
mod workers;

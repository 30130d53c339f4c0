//! Reconciles namespaces: gives each namespace the objects of its class, and removes the objects that it should not
//! have.
//!
//! Start reading in [`reconcile`]. It collects the facts with [`observe`] and passes them to `nsclass_reconcile::namespace`,
//! which decides the steps, and what each write contains. [`execute`] sends the requests, and compares live objects.
//!
//! [`nsclass_reconcile`] has the glossary.

mod cluster;
mod confirm;
pub(crate) mod deferred_bindings;
pub(crate) mod execute;
pub(crate) mod home;
mod label;
mod live;
pub(crate) mod observe;
pub(crate) mod reconcile;
pub(crate) mod recover;
pub(crate) mod roles;
pub(crate) mod scope;
pub(crate) mod selection;
pub(crate) mod team;
mod unwritten;
mod volume_claims;
mod workers;

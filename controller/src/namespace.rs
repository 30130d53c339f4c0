//! Reconciles namespaces: gives each namespace the objects of its class, and removes the objects that it should not
//! have.
//!
//! Start reading in [`reconcile`]. It collects the facts with [`observe`] and passes them to `nsclass_shared::reconcile::namespace`,
//! which makes all decisions. [`execute`] sends the resulting requests to the API server.
//!
//! The modules use these terms:
//! - The **binding** is the `NamespaceClassBinding` of a namespace. Its **inventory** lists the managed objects.
//! - The **scope** is the set of namespaces that this instance manages. A **verdict** says whether a namespace is in
//!   scope.
//! - The **basis** is a namespace with its binding and its classes. The **situation** adds all other facts.
//! - A **pass** is one run of the plan. It asks for one **step** at a time, usually a request, and gets its
//!   **outcome**.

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
mod unwritten;
mod volume_claims;
mod workers;

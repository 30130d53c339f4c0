//! Keeps the scope up to date. One task owns the index, updates it from a watch of namespaces, publishes snapshots, and
//! then notifies subscribers.
//!
//! The **scope** is the set of managed namespaces ([`nsclass_shared::scope`]). A **subscriber** is a part of the process that
//! reacts when a namespace changes.
//!
//! ```text
//! watch of namespaces ──▶ ScopeTask (Index) ──publish──▶ ScopeHandle ──▶ readers, /debug/scope, metrics
//!                                            └──then───▶ changes into each subscriber's ChangeQueue
//! ```
//! Every process runs this task, but only the leader notifies subscribers (scope.md S23).

mod contact;
mod debug;
mod metrics;
mod parts;
mod queue;
mod subscribers;
mod task;

pub use parts::Scope;
pub use queue::ChangeQueue;
pub use subscribers::Leads;
pub use task::ScopeTask;

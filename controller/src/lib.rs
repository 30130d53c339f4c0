//! The controller. It watches namespaces, classes and bindings, and applies to each namespace the objects of its class.
//!
//! - The **leader** is the one replica that writes ([`leader`]).
//! - The **state** is what the watches have seen. Every replica keeps it, so that a standby can take over
//!   ([`state::context`]).
//! - A **queue** has the names of the namespaces or classes that need work ([`state::queue`]).
//! - A **reconcile** reads the state, lets [`nsclass_reconcile`] decide, and sends the requests. That crate is in the
//!   folder `reconcile`, and has all decisions about what a namespace gets or loses.
//!
//! ```text
//! watch ──keys──▶ queues ──▶ namespace: observe → decide → cluster ─────────────────────────────▶ api
//!   │                   └──▶ class: finalizer, revisions, status ───────────────────────────────▶ api
//!   └──▶ state (namespaces, classes, bindings, drift), which both reconciles read
//! ```
//! [`process::run`] connects the parts. The leader also keeps [`certs`], the [`licence`] gate and `claims`, and all replicas
//! serve [`metrics`].

mod api;
pub mod certs;
mod change_log;
mod claims;
mod class;
pub mod leader;
pub(crate) mod licence;
pub mod metrics;
mod namespace;
mod process;
mod state;
#[cfg(test)]
mod testing;
mod watch;

pub use certs::webhook_configuration;
pub use process::{args, run};
pub use state::context;

//! The controller. It watches namespaces, classes and bindings, and applies to each namespace the objects of its class.
//!
//! ```text
//! watch ──keys──▶ queues ──▶ namespace: observe → nsclass_shared::plan::reconcile → cluster ────▶ api
//!   │                   └──▶ class: finalizer, revisions, status ───────────────────────────────▶ api
//!   └──▶ state (namespaces, classes, bindings, drift), which both reconciles read
//! ```
//! [`run`] connects the parts.

mod api;
pub mod certs;
mod claims;
mod class;
mod compatibility;
pub mod leader;
pub mod licence;
pub mod metrics;
mod namespace;
mod process;
mod state;
#[cfg(test)]
mod testing;
mod watch;

pub use certs::webhook_configuration;
pub use process::{args, run};
pub use state::{bindings, classes, context, queue, removals, retry_state};

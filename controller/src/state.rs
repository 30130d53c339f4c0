//! What the watches write and the reconciles read.

pub(crate) mod bindings;
pub(crate) mod classes;
pub mod context;
pub(crate) mod drift;
pub(crate) mod events;
pub(crate) mod failed_writes;
pub(crate) mod homes;
pub(crate) mod licence_gate;
pub(crate) mod queue;
pub(crate) mod ranges;
pub(crate) mod removals;
pub(crate) mod retry_state;
pub(crate) mod revisions;
pub(crate) mod right_contents;
pub(crate) mod selecting_classes;
pub(crate) mod sources;
pub(crate) mod teams;
pub(crate) mod worker;

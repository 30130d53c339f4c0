//! The rules of write-back (folders.md F50 to F60), without I/O.
//!
//! The webhook applies them to one object, the controller to all objects together. Both use the same functions
//! (admission.md A04).

pub mod access;
pub(crate) mod address;
pub(crate) mod admit;
mod base;
pub mod branch;
pub mod credentials;
pub mod failure;
pub mod fault;
pub(crate) mod fixed;
pub mod kinds;
pub mod message;
pub(crate) mod overlap;
pub mod path;
pub mod person;
pub mod provider;
mod reason;
pub(crate) mod redact;
pub mod served;
mod ssh_key;
pub(crate) mod status;
pub mod target;
#[cfg(test)]
mod testing;
pub mod url;
pub(crate) mod world;

pub use reason::WritebackReason;

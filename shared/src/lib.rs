//! The rules of Namespace Class: API types, classes, scope, leader election and reconcile plans. Only the module
//! `runtime` does I/O.

pub mod api;
pub mod api_error;
pub mod backoff;
pub mod claims;
pub mod class;
pub mod class_pass;
pub mod config;
pub mod deprecated;
pub mod identity;
pub mod json;
pub mod kinds;
pub mod lease;
pub mod licence;
pub mod manifest;
pub mod mutex;
pub mod names;
pub mod plan;
pub mod reason;
pub mod rollout;
#[cfg(feature = "runtime")]
pub mod runtime;
pub mod scope;
#[cfg(test)]
mod testing;
pub mod text;
pub mod usage;
pub mod validity;
pub mod wanted;

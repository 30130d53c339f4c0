//! Reads and compares the objects of the API server.

pub mod adoption;
pub mod altered;
pub mod content;
pub mod data;
pub(crate) mod drift;
pub mod fields;
pub mod host;
pub mod marks;
pub mod object;
pub mod role_binding;
pub(crate) mod stateful_set;

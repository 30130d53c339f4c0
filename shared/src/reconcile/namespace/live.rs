//! Reads and compares the objects of the API server.

pub mod adoption;
pub(crate) mod altered;
pub mod content;
pub(crate) mod data;
pub(crate) mod drift;
pub mod fields;
pub(crate) mod host;
pub mod marks;
pub(crate) mod object;
pub(crate) mod role_binding;
pub(crate) mod stateful_set;

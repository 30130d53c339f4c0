//! The reconciles of a namespace and of a class.

pub mod class;
pub mod namespace;

//! What a change can do, one module for each subject. Most of them compare two answers of [`crate::guardrails`].

pub(super) mod access;
pub(super) mod assumption;
pub(super) mod effect;
pub(super) mod exceptions;
pub(super) mod network;
pub(super) mod protection;
pub(super) mod workloads;

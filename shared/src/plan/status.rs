//! What a pass says: in the binding, and to its caller.

pub(crate) mod binding;
pub(crate) mod progress;
pub(crate) mod report;
pub(crate) mod waiting;

//! The paths under which programs know the modules of this crate.

pub use crate::{branch::seal, watch::text_object};

/// Receives the audit events that name the authors of changes.
pub mod audit {
    pub use crate::author::{Audit, Receiver, serve};
}

/// The parts of write-back that have no I/O.
pub mod rules {
    pub use crate::{author::evidence as author, change::window, spec::*, watch::noise};
}

/// Manages the workers, one for each branch of each repository.
pub mod workers {
    pub use crate::branch::{Closed, Settings, Worker, Workers};
}

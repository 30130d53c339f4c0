//! The paths of earlier releases, for programs that were written against them. The product does not use them.

pub mod plan;

/// The earlier path of [`crate::reconcile::class`].
pub mod class_pass {
    pub use crate::reconcile::class::{
        Awaited, Caches, ClassOutcome, ClassPass, KeptRevisions, Leader, Unhealthy, other_instance, refused_write,
        status, without_stored_revision,
    };
}

/// The earlier path of [`crate::catalog`], and of the input of [`crate::reconcile::namespace`].
pub mod wanted {
    pub use crate::{
        catalog::{
            Catalog, ClassSnapshot, ParsedClass, Parts, class_after_deletion, class_label, class_of, has_finalizer,
            is_deselected, is_starting, next_class, parse_revision, selecting, spec_of_revision,
        },
        reconcile::namespace::{Basis, History, Lookups, Subject, Target, Version, Wanted, last_applied, suspension},
    };
}

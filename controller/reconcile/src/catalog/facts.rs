//! The settings of a class that hold for all its items.

use nsclass_shared::api::{Adoption, BindingStatus, ClassSpec, Drift, OnDelete, OptOutDelay, Revision};

/// The settings of a class that a pass needs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClassFacts {
    /// `metadata.generation`.
    pub generation: i64,
    /// The revision, together with the included classes.
    pub revision: Option<Revision>,
    /// `spec.onDelete`.
    pub on_delete: OnDelete,
    /// `spec.optOutDelay`.
    pub opt_out_delay: OptOutDelay,
    /// `spec.adoption`, for the labels and annotations of the namespace. Each item has its own settings.
    pub adoption: Adoption,
    /// `spec.drift`, for the labels and annotations of the namespace.
    pub drift: Drift,
}

impl ClassFacts {
    /// The settings of an earlier revision, for a namespace that already has it.
    #[must_use]
    pub(crate) fn seen_in(self, status: Option<&BindingStatus>) -> Self {
        let generation = status.and_then(|status| status.observed_class_generation).unwrap_or_default();
        Self { generation, ..self }
    }

    /// The settings of this generation of a class.
    pub(crate) fn of_spec(generation: i64, spec: &ClassSpec) -> Self {
        Self {
            generation,
            revision: None,
            on_delete: spec.on_delete,
            opt_out_delay: spec.opt_out_delay,
            adoption: spec.adoption,
            drift: spec.drift,
        }
    }
}

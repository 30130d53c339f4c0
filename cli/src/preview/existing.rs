//! Objects that exist already, and that classes can take over.

use std::{collections::BTreeMap, sync::Arc};

use nsclass_reconcile::{
    live::object::LiveObject,
    request::{Inspected, Outcome},
};
use nsclass_shared::identity::ObjectIdentity;
use serde_json::Value;

/// An object that no class has created.
#[derive(Default)]
pub(crate) struct Existing {
    pub(crate) live: LiveObject,
    /// Why the API server refuses the change, if it does.
    pub(crate) refused: Option<Outcome>,
    /// The changed lines.
    pub(crate) diff: Arc<str>,
    /// The number of changed fields, without the operator's labels and annotations.
    pub(crate) fields: usize,
    /// These fields, as in `managedFields`.
    pub(crate) changed: Option<Value>,
    /// What it has now, if it is a guardrail.
    pub(crate) manifest: Option<Arc<Value>>,
}

impl Existing {
    /// The outcome of the step that tries its adoption.
    pub(crate) fn tried_adoption(&self) -> Outcome {
        let tried = Inspected { live: self.live.clone(), difference: Ok(self.changed.clone()) };
        self.refused.clone().unwrap_or_else(|| Outcome::Inspected(Box::new(tried)))
    }
}

/// The objects that exist already, of those that classes would create.
pub(crate) type ExistingObjects = BTreeMap<ObjectIdentity, Existing>;

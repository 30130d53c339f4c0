//! Objects that exist already, and that classes can take over.

use std::{collections::BTreeMap, sync::Arc};

use nsclass_shared::{
    identity::ObjectIdentity,
    reconcile::namespace::{LiveObject, Outcome},
};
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
    /// What it has now, if it is a guardrail.
    pub(crate) manifest: Option<Arc<Value>>,
}

/// The objects that exist already, of those that classes would create.
pub(crate) type ExistingObjects = BTreeMap<ObjectIdentity, Existing>;

//! `status.namespaces` of a class.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Namespaces of a class by state.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NamespaceCounts {
    /// Namespaces that request this class.
    // A stored status can lack it, until the next reconcile of the class.
    #[serde(default)]
    #[schemars(with = "i32", range(min = 0))]
    pub total: u32,
    /// Of these, namespaces that have everything that their revision of the class defines.
    #[schemars(with = "i32", range(min = 0))]
    pub ready: u32,
    /// Of these, namespaces where something is missing.
    #[schemars(with = "i32", range(min = 0))]
    pub failing: u32,
}

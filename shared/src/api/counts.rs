//! `status.namespaces` of a class.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Namespaces of a class by state.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
#[serde(from = "StoredCounts", into = "StoredCounts")]
pub struct NamespaceCounts {
    /// Namespaces that request this class.
    pub total: u32,
    /// Of these, namespaces that have everything that their revision of the class defines.
    pub ready: u32,
    /// Of these, namespaces where something is missing.
    pub failing: u32,
}

// Each earlier release writes only one of `total` and `bound`, so neither is required.
#[derive(Serialize, Deserialize, JsonSchema)]
struct StoredCounts {
    /// Namespaces that request this class.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "i32", range(min = 0))]
    total: Option<u32>,
    /// Deprecated: use `total`, which has the same value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "i32", range(min = 0))]
    bound: Option<u32>,
    /// Of these, namespaces that have everything that their revision of the class defines.
    #[schemars(with = "i32", range(min = 0))]
    ready: u32,
    /// Of these, namespaces where something is missing.
    #[schemars(with = "i32", range(min = 0))]
    failing: u32,
}

impl From<StoredCounts> for NamespaceCounts {
    fn from(StoredCounts { total, bound, ready, failing }: StoredCounts) -> Self {
        Self { total: total.or(bound).unwrap_or_default(), ready, failing }
    }
}

impl From<NamespaceCounts> for StoredCounts {
    fn from(NamespaceCounts { total, ready, failing }: NamespaceCounts) -> Self {
        Self { total: Some(total), bound: Some(total), ready, failing }
    }
}

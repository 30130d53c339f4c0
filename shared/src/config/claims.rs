//! `claims:` teams claim their own namespaces (class.md C110).

use serde::{Deserialize, Serialize};

/// Whether teams can claim namespaces. A change takes effect after a restart.
#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct ClaimsConfig {
    /// Whether the controller creates namespaces for claims, and deletes those that expire.
    pub enabled: bool,
}

//! Labels and annotations that a class sets on the namespace itself.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Labels and annotations of the namespace itself.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
pub struct NamespaceMetadata {
    /// The labels, at most 50. Their values, and those of annotations, can use trusted variables.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 50, "additionalProperties" = json!({ "type": "string", "maxLength": 1024 })))]
    pub labels: BTreeMap<String, String>,
    /// The annotations, at most 50, each with at most 4096 characters.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 50, "additionalProperties" = json!({ "type": "string", "maxLength": 4096 })))]
    pub annotations: BTreeMap<String, String>,
}

impl NamespaceMetadata {
    /// Whether it has neither labels nor annotations.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The manifest of the namespace `name` with only these labels and annotations.
    pub fn manifest(&self, name: &str) -> Value {
        let mut manifest = json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name } });
        for (field, map) in [("labels", &self.labels), ("annotations", &self.annotations)] {
            if !map.is_empty() {
                manifest["metadata"][field] = json!(map);
            }
        }
        manifest
    }
}

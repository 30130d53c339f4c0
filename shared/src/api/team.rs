//! `NamespaceTeam`. `kubectl explain` shows these doc comments.

use std::collections::BTreeMap;

use kube::{CustomResource, KubeSchema};
use schemars::{Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The most inputs of a team. It can use several classes.
const MAX_INPUTS: usize = 500;

/// The values of the team.
#[derive(CustomResource, KubeSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[kube(
    group = "nsclass.io",
    version = "v1alpha1",
    kind = "NamespaceTeam",
    root = "NamespaceTeam",
    plural = "namespaceteams",
    shortname = "nst",
    derive = "PartialEq",
    doc = "A named set of inputs. They count in each namespace with the label nsclass.io/team=<name of this team>, \
           unless that has a key of its own. A team owns and creates nothing.",
    validation = Rule::new("self.metadata.name.size() <= 63").message(
        "metadata.name: must have at most 63 characters, because namespaces name their team in a label; choose a \
         shorter name"
    )
)]
pub struct TeamSpec {
    /// The values by the name of their input, without `var.nsclass.io/`. Each is a string, an integer, a boolean or a
    /// list, and has no variables. A class ignores the inputs that it does not declare.
    #[serde(default)]
    #[schemars(schema_with = "inputs_schema")]
    pub inputs: BTreeMap<String, Value>,
}

/// A structural schema cannot list several types, so the operator checks the values.
fn inputs_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "maxProperties": MAX_INPUTS,
        "additionalProperties": { "x-kubernetes-preserve-unknown-fields": true },
    })
}

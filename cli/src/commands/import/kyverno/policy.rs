//! Generate rules as Kyverno defines them. Only fields that matter for a class are read.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use serde::Deserialize;
use serde_json::{Map, Value};

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RuleSpec {
    #[serde(default)]
    pub(super) context: Vec<Value>,
    #[serde(default, rename = "match")]
    pub(super) matches: Filters,
    #[serde(default)]
    pub(super) exclude: Filters,
    #[serde(default)]
    pub(super) preconditions: Value,
    pub(super) generate: Generate,
}

/// Any or all of several filters, or only one in the older notation.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Filters {
    pub(super) any: Vec<Filter>,
    pub(super) all: Vec<Filter>,
    #[serde(flatten)]
    pub(super) only: Filter,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Filter {
    pub(super) resources: Resources,
    pub(super) roles: Vec<String>,
    pub(super) cluster_roles: Vec<String>,
    pub(super) subjects: Vec<Value>,
}

#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Resources {
    pub(super) kinds: Vec<String>,
    pub(super) name: String,
    pub(super) names: Vec<String>,
    /// For a namespace, this is also its name.
    pub(super) namespaces: Vec<String>,
    pub(super) annotations: Value,
    pub(super) selector: Option<LabelSelector>,
    pub(super) operations: Vec<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Generate {
    pub(super) api_version: String,
    pub(super) kind: String,
    pub(super) name: String,
    pub(super) namespace: String,
    pub(super) synchronize: bool,
    pub(super) data: Option<Map<String, Value>>,
    pub(super) clone: Source,
    pub(super) clone_list: CloneList,
    pub(super) foreach: Vec<Generate>,
    /// This and the next two fields are only in the entries of `foreach`.
    pub(super) list: String,
    pub(super) context: Vec<Value>,
    pub(super) preconditions: Value,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub(super) struct Source {
    pub(super) namespace: String,
    pub(super) name: String,
}

#[derive(Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub(super) struct CloneList {
    pub(super) namespace: String,
    pub(super) kinds: Vec<String>,
    pub(super) selector: LabelSelector,
}

/// Kind and name of an object.
pub(super) fn title(object: &Value) -> String {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    format!("{} {}", text(&object["kind"]), text(&object["metadata"]["name"]))
}

//! The live objects by which guardrails are judged.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use k8s_openapi::api::rbac::v1::{RoleRef, Subject};
use serde::Deserialize;
use serde_json::value::RawValue;

/// What is needed of an object of any kind. The spec is parsed later, so that one bad object hides no other.
#[derive(Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Object {
    pub(super) metadata: Metadata,
    spec: Option<Box<RawValue>>,
    pub(super) role_ref: Option<RoleRef>,
    pub(super) subjects: Option<Vec<Subject>>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Metadata {
    pub(super) name: String,
    pub(super) namespace: String,
    pub(super) labels: BTreeMap<String, String>,
}

impl Object {
    pub(super) fn spec<T: serde::de::DeserializeOwned>(&self) -> serde_json::Result<T> {
        serde_json::from_str(self.spec.as_ref().map_or("{}", |spec| spec.get()))
    }
}

/// The objects of one kind by namespace, if they were listed.
#[derive(Default)]
pub(super) struct Listed(Option<HashMap<String, Vec<Object>>>);

impl Listed {
    pub(super) fn new(objects: Vec<Object>) -> Self {
        let mut by_namespace: HashMap<String, Vec<Object>> = HashMap::new();
        for object in objects {
            by_namespace.entry(object.metadata.namespace.clone()).or_default().push(object);
        }
        Self(Some(by_namespace))
    }

    pub(super) fn in_namespace(&self, name: &str) -> Option<&[Object]> {
        Some(self.0.as_ref()?.get(name).map_or(&[], Vec::as_slice))
    }
}

/// A kind of network policy that the model cannot evaluate.
pub(super) struct OtherKind {
    pub(super) name: String,
    pub(super) is_only_for_egress: bool,
    /// False if its list or the discovery has failed.
    pub(super) is_listed: bool,
    /// The namespaces that have such policies. `None` if they can apply anywhere.
    pub(super) namespaces: Option<BTreeSet<String>>,
}

#[derive(Default)]
pub(super) struct LiveObjects {
    pub(super) policies: Listed,
    pub(super) quotas: Listed,
    pub(super) limit_ranges: Listed,
    pub(super) role_bindings: Listed,
    pub(super) other_kinds: Vec<OtherKind>,
    /// What makes the verdicts of all namespaces uncertain.
    pub(super) notes: Vec<String>,
}

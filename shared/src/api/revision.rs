//! `NamespaceClassRevision`, which the controller writes. `kubectl explain` shows these doc comments.
//!
//! A class can have passwords in its Secrets. So its revisions have a kind of their own, which no built-in role but
//! `cluster-admin` can read (class.md C71).
#![allow(clippy::duplicated_attributes, reason = "several columns have the same type")]

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::CustomResource;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// What the class was at that time.
#[derive(CustomResource, JsonSchema, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
#[kube(
    group = "nsclass.io",
    version = "v1alpha1",
    kind = "NamespaceClassRevision",
    root = "NamespaceClassRevision",
    plural = "namespaceclassrevisions",
    namespaced,
    derive = "PartialEq",
    doc = "One version of a class, together with the classes that it includes. The controller stores it in the \
           operator's namespace. Whoever can read it can read the Secrets that were written in these classes.",
    printcolumn(
        name = "Class",
        type_ = "string",
        json_path = ".metadata.labels.nsclass\\.io/revision-of",
        description = "The class that it is a revision of"
    ),
    printcolumn(
        name = "Number",
        type_ = "integer",
        json_path = ".spec.number",
        description = "Its place in the history of the class"
    ),
    printcolumn(
        name = "Age",
        type_ = "date",
        json_path = ".metadata.creationTimestamp",
        description = "Time since the object was created"
    )
)]
#[serde(rename_all = "camelCase")]
pub struct RevisionSpec {
    /// Its place in the history of the class. A revision that becomes the latest one again gets a new number.
    pub number: i64,
    /// The specs of the class and of those that it includes, by name, without `rollout`, `namespaceSelector` and
    /// `claims`.
    #[schemars(schema_with = "classes_schema")]
    pub classes: Map<String, Value>,
    /// When the revision was first stored, if that was before this object was created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_stored_at: Option<Time>,
}

/// A spec must stay as it was, also if it does not match the current schema of classes.
fn classes_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "object", "x-kubernetes-preserve-unknown-fields": true, "x-kubernetes-map-type": "atomic" })
}

impl NamespaceClassRevision {
    /// When the revision was first stored.
    pub fn first_stored_at(&self) -> Option<Timestamp> {
        let time = self.spec.first_stored_at.as_ref().or(self.metadata.creation_timestamp.as_ref())?;
        Some(time.0)
    }
}

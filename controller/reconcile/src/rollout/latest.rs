//! The annotation `nsclass.io/became-latest` of a revision (class.md C74).
//!
//! An edit of `rollout`, `namespaceSelector` or `claims` makes no revision. With this record, an undo can tell that
//! such an edit came after the latest revision.

use std::collections::BTreeMap;

use jiff::Timestamp;
use kube::ResourceExt;
use nsclass_shared::{
    api::{NamespaceClassRevision, Revision},
    names::BECAME_LATEST_ANNOTATION,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// The moment at which a revision last became the latest one. It is written only then, and never added afterwards.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BecameLatest {
    at: Timestamp,
    /// The hashes of those [`Revision::OTHER_FIELDS`] that the class had.
    fields: BTreeMap<String, Revision>,
}

#[derive(Serialize, Deserialize)]
struct Annotation {
    /// If the stored revision has another number, the annotation is out of date.
    number: i64,
    #[serde(flatten)]
    record: BecameLatest,
}

impl BecameLatest {
    pub(crate) fn new(spec: &Value, at: Timestamp) -> Self {
        Self { at, fields: hashes(spec) }
    }

    /// The record of a revision, if it was made for the number that the revision has now.
    pub fn of(revision: &NamespaceClassRevision) -> Option<Self> {
        let stored: Annotation = serde_json::from_str(revision.annotations().get(BECAME_LATEST_ANNOTATION)?).ok()?;
        (stored.number == revision.spec.number).then_some(stored.record)
    }

    /// The key and the value of the annotation, for a revision that gets this number.
    pub fn annotation(&self, number: i64) -> (String, String) {
        (BECAME_LATEST_ANNOTATION.to_owned(), json!(Annotation { number, record: self.clone() }).to_string())
    }

    /// When the controller saw the edit.
    pub fn at(&self) -> Timestamp {
        self.at
    }

    /// The fields outside of revisions that have changed since, if the class has this spec now.
    pub fn edited_fields(&self, spec: &Value) -> Vec<&'static str> {
        let now = hashes(spec);
        Revision::OTHER_FIELDS.into_iter().filter(|field| self.fields.get(*field) != now.get(*field)).collect()
    }
}

fn hashes(spec: &Value) -> BTreeMap<String, Revision> {
    let mut hashes = BTreeMap::new();
    for field in Revision::OTHER_FIELDS {
        let Some(mut value) = spec[field].as_object().cloned() else { continue };
        // A pause or a resume is no edit.
        value.remove("paused");
        hashes.insert(field.to_owned(), Revision::of_spec(&value.into()));
    }
    hashes
}

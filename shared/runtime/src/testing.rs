//! Helpers for the unit tests of this crate.

use std::collections::BTreeMap;

use kube::core::{ObjectMeta, PartialObjectMetaExt};
use nsclass_shared::scope::WatchedNamespace;

/// A namespace as a watch delivers it.
pub(crate) fn seen(name: &str, uid: &str, revision: u64, labels: &BTreeMap<String, String>) -> WatchedNamespace {
    let metadata = ObjectMeta {
        name: Some(name.into()),
        uid: Some(uid.into()),
        resource_version: Some(revision.to_string()),
        labels: Some(labels.clone()),
        ..ObjectMeta::default()
    };
    metadata.into_response_partial()
}

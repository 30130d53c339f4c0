//! Reads the stored revisions of a class, and turns their specs back into manifests.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use k8s_openapi::api::apps::v1::ControllerRevision;
use kube::api::ListParams;
use kube::{Api, Client};
use nsclass_shared::names::REVISION_LABEL;
use serde_json::{Value, json};

/// The revisions of a class, the last one at the end.
pub(crate) async fn revisions(client: &Client, home: &str, class: &str) -> Result<Vec<ControllerRevision>> {
    let api: Api<ControllerRevision> = Api::namespaced(client.clone(), home);
    let of_class = ListParams::default().labels(&format!("{REVISION_LABEL}={class}"));
    let mut all = api.list(&of_class).await.context("the revisions cannot be listed")?.items;
    all.sort_by_key(|revision| revision.revision);
    Ok(all)
}

/// The specs of a revision, by class.
pub(crate) fn specs(revision: &ControllerRevision) -> BTreeMap<String, Value> {
    revision.data.as_ref().and_then(|data| serde_json::from_value(data.0.clone()).ok()).unwrap_or_default()
}

pub(crate) fn manifest(name: &str, spec: &Value) -> String {
    nsclass_manifests::edit::new_file(&object(name, spec))
}

pub(crate) fn object(name: &str, spec: &Value) -> Value {
    json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": name }, "spec": spec })
}

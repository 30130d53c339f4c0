//! The field managers of a Namespace.

use anyhow::{Context, Result};
use k8s_openapi::api::core::v1::Namespace;
use kube::{
    Client, Resource, ResourceExt,
    api::{ObjectList, PatchParams, Request},
};
use nsclass_runtime::KeepManagedFields;
use nsclass_shared::scope::WatchedNamespace;

use crate::pages;

pub(crate) const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// The field manager for keys that a person sets. Flux removes what managers have set whose names begin with `kubectl`.
pub(crate) const HAND_MANAGER: &str = "nsclass";

/// The parameters for a patch of such a key.
pub(crate) fn by_hand() -> PatchParams {
    PatchParams { field_manager: Some(HAND_MANAGER.to_owned()), ..PatchParams::default() }
}

/// All namespaces, with their managers.
pub(crate) async fn namespaces(client: &Client) -> Result<Vec<WatchedNamespace>> {
    let list = async |page| {
        let request = Request::new(Namespace::url_path(&(), None)).list(&page);
        let mut request = request.map_err(kube::Error::BuildRequest)?;
        request.extensions_mut().insert(KeepManagedFields);
        client.request::<ObjectList<WatchedNamespace>>(request).await
    };
    pages::served(list).await.context("cannot list namespaces")
}

/// The managers of a field below `metadata`.
pub(crate) fn owners<'n>(live: &'n WatchedNamespace, path: &[&str]) -> Vec<&'n str> {
    let owns = |fields: &serde_json::Value| {
        !path.iter().fold(&fields["f:metadata"], |below, key| &below[format!("f:{key}")]).is_null()
    };
    let entries =
        live.managed_fields().iter().filter(|entry| entry.fields_v1.as_ref().is_some_and(|fields| owns(&fields.0)));
    entries.filter_map(|entry| entry.manager.as_deref()).collect()
}

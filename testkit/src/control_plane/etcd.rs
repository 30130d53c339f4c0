//! Writes to etcd directly, for states that no request to the API server can make.

use anyhow::{Result, ensure};
use k8s_openapi::ByteString;
use kube::api::{ApiResource, DynamicObject};
use kube::{Resource, ResourceExt};
use serde_json::json;

use super::ControlPlane;
use crate::http::http_send;

impl ControlPlane {
    /// Stores an object as it is, with its UID, status and field managers.
    ///
    /// # Errors
    /// When etcd does not accept it.
    pub async fn store(&self, resource: &ApiResource, object: &DynamicObject) -> Result<()> {
        let mut object = object.clone();
        object.meta_mut().resource_version = None;
        // Only the keys of custom resources have a group.
        let group = Some(resource.group.clone()).filter(|group| group.contains('.') && !group.ends_with(".k8s.io"));
        let parts = [group, Some(resource.plural.clone()), object.namespace(), Some(object.name_any())];
        let key = format!("/registry/{}", parts.into_iter().flatten().collect::<Vec<_>>().join("/"));
        let put = json!({ "key": ByteString(key.into_bytes()), "value": ByteString(serde_json::to_vec(&object)?) });
        let host = self.components.etcd_url().replace("http://", "");
        let (status, answer) = http_send(host.parse()?, &host, "POST", "/v3/kv/put", &put.to_string()).await?;
        ensure!(status == 200, "etcd answered {status}: {answer}");
        Ok(())
    }
}

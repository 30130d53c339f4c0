//! The fixture: a control plane with the policies for all tests, and a world for each.

use std::ops::Deref;

use anyhow::Result;
use kube::Client;
use nsclass_shared::api::crds;
use nsclass_testkit::{ControlPlane, World};
use serde_json::{Value, json};

use crate::policies::ask::Ask;

/// The label that the policies treat as one that the scope reads.
pub(crate) const SCOPE_LABEL: &str = "example.com/unmanaged";

/// A test's world on the shared control plane.
pub(crate) struct Stage {
    pub(crate) cp: &'static ControlPlane,
    pub(crate) admin: Client,
    world: World,
}

impl Deref for Stage {
    type Target = World;

    fn deref(&self) -> &World {
        &self.world
    }
}

impl Stage {
    pub(crate) async fn open(prefix: &str) -> Result<Self> {
        let cp = ControlPlane::shared("policies").await?;
        cp.once("policies", async || {
            cp.install_crds(&crds()).await?;
            cp.install_policies_for_scope(&[SCOPE_LABEL]).await
        })
        .await?;
        Ok(Self { cp, admin: cp.admin(), world: World::new(cp, prefix) })
    }

    /// Creates a namespace as the admin, with this metadata, and returns its name.
    pub(crate) async fn namespace_with(&self, short: &str, mut metadata: Value) -> Result<String> {
        let name = self.name(short);
        metadata["name"] = json!(name);
        Ask::post("/api/v1/namespaces", namespace(metadata)).done(&self.admin).await?;
        Ok(name)
    }

    /// The live object at a path.
    pub(crate) async fn live(&self, path: &str) -> Result<Value> {
        Ask::get(path).done(&self.admin).await
    }
}

/// A namespace with this metadata.
pub(crate) fn namespace(metadata: Value) -> Value {
    let mut object = json!({ "apiVersion": "v1", "kind": "Namespace" });
    object["metadata"] = metadata;
    object
}

/// The path of a namespace, with the rest of the path of an object in it.
pub(crate) fn at(namespace: &str, rest: &str) -> String {
    format!("/api/v1/namespaces/{namespace}{rest}")
}

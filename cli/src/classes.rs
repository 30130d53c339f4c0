//! Reads classes from the cluster.

pub(crate) mod including;

use anyhow::{Context, Result};
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject},
};
use nsclass_shared::api::NamespaceClass;

pub(crate) fn classes(client: &Client) -> Api<DynamicObject> {
    Api::all_with(client.clone(), &ApiResource::erase::<NamespaceClass>(&()))
}

pub(crate) async fn class(client: &Client, name: &str) -> Result<DynamicObject> {
    classes(client).get(name).await.with_context(|| format!("NamespaceClass {name}"))
}

/// Whether the class has `spec.rollout.paused`.
pub(crate) fn is_paused(class: &DynamicObject) -> bool {
    class.data["spec"]["rollout"]["paused"] == true
}

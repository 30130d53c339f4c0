//! Reads and writes a `ConfigMap` of the operator in its own namespace.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::{
    Api, Client,
    api::{ObjectMeta, PostParams},
};
use nsclass_runtime::Unscoped;
use nsclass_shared::names;

use crate::api::requests::is_definitely_absent;

/// The `ConfigMap` as it was read. It may not exist yet.
pub struct OwnConfigMap {
    api: Api<ConfigMap>,
    name: String,
    map: Option<ConfigMap>,
}

impl OwnConfigMap {
    /// Reads the `ConfigMap`.
    ///
    /// # Errors
    /// The request failed, so it is unknown whether the `ConfigMap` exists.
    pub(crate) async fn read(client: Client, namespace: &str, name: String) -> Result<Self, kube::Error> {
        let api = Unscoped::OwnNamespace.api::<ConfigMap>(client, namespace);
        let map = match api.get(&name).await {
            Ok(map) => Some(map),
            Err(kube::Error::Api(status)) if is_definitely_absent(&status, &name) => None,
            Err(error) => return Err(error),
        };
        Ok(Self { api, name, map })
    }

    /// Sets `key` to `text`, and creates the `ConfigMap` if needed. Other keys are kept. Fails if the `ConfigMap`
    /// changed since it was read.
    ///
    /// # Errors
    /// The request failed.
    pub(crate) async fn write(self, key: &str, text: String) -> Result<(), kube::Error> {
        let Self { api, name, map } = self;
        let is_new = map.is_none();
        let mut map = map.unwrap_or_else(|| ConfigMap {
            metadata: ObjectMeta {
                name: Some(name.clone()),
                labels: Some([(names::MANAGED_BY_LABEL.to_owned(), "nsclass".to_owned())].into()),
                ..ObjectMeta::default()
            },
            ..ConfigMap::default()
        });
        map.data.get_or_insert_default().insert(key.to_owned(), text);
        let params = PostParams { field_manager: Some(names::FIELD_MANAGER.into()), ..PostParams::default() };
        let written = if is_new { api.create(&params, &map).await } else { api.replace(&name, &params, &map).await };
        written.map(drop)
    }
}

//! Applies objects as the admin, and waits until they take effect.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    sync::Mutex,
};

use anyhow::Result;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{
    Api, ResourceExt,
    api::{DynamicObject, ListParams},
};
use nsclass_shared::mutex::lock;

use super::{Cache, ControlPlane};
use crate::install::{apply_file, apply_yaml, install_crds};

/// The CRDs that [`ControlPlane::install_crds`] has applied, each with its resource version after that.
pub(crate) type InstalledCrds = Mutex<BTreeMap<String, (CustomResourceDefinition, String)>>;

impl ControlPlane {
    /// [`install_crds`] as the admin. It skips those that it has installed before and that have not changed since, because the API server
    /// compiles all their rules again for each request.
    ///
    /// # Errors
    /// As [`install_crds`].
    pub async fn install_crds(&self, crds: &[CustomResourceDefinition]) -> Result<()> {
        let definitions: Api<CustomResourceDefinition> = Api::all(self.admin());
        let versions = async || -> Result<BTreeMap<String, String>> {
            let listed = definitions.list_metadata(&ListParams::default()).await?;
            Ok(listed.iter().map(|crd| (crd.name_any(), crd.resource_version().unwrap_or_default())).collect())
        };
        let before = versions().await?;
        let is_installed = |crd: &CustomResourceDefinition| {
            let (name, installed) = (crd.name_any(), lock(&self.installed_crds));
            installed.get(&name).is_some_and(|(applied, version)| applied == crd && before.get(&name) == Some(version))
        };
        let missing: Vec<_> = crds.iter().filter(|crd| !is_installed(crd)).cloned().collect();
        install_crds(&self.admin(), &missing).await?;
        let mut after = versions().await?;
        let with_version = |crd: CustomResourceDefinition| {
            after.remove_entry(&crd.name_any()).map(|(name, version)| (name, (crd, version)))
        };
        lock(&self.installed_crds).extend(missing.into_iter().filter_map(with_version));
        Ok(())
    }

    /// [`apply_yaml`] as the admin. Returns when the rights, policies and webhook configurations among the objects are in effect.
    ///
    /// # Errors
    /// As [`apply_yaml`].
    pub async fn apply_yaml(&self, manifests: &str) -> Result<Vec<DynamicObject>> {
        let applied = apply_yaml(&self.admin(), manifests).await?;
        self.until_in_effect(&applied).await?;
        Ok(applied)
    }

    /// [`ControlPlane::apply_yaml`] for a file.
    ///
    /// # Errors
    /// As [`apply_file`].
    pub async fn apply_file(&self, path: impl AsRef<Path>) -> Result<Vec<DynamicObject>> {
        let applied = apply_file(&self.admin(), path).await?;
        self.until_in_effect(&applied).await?;
        Ok(applied)
    }

    async fn until_in_effect(&self, objects: &[DynamicObject]) -> Result<()> {
        let caches: BTreeSet<Cache> = objects.iter().filter_map(Cache::of).collect();
        for cache in caches {
            self.until_current(cache).await?;
        }
        Ok(())
    }
}

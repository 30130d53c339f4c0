//! The `ClusterRole`s that role bindings can name.

use std::{collections::BTreeSet, sync::Arc};

use k8s_openapi::api::rbac::v1::ClusterRole;
use kube::{Api, Client, ResourceExt};
use nsclass_runtime::sentence;
use nsclass_shared::class::{finding::Finding, parse::CompiledClass};
use serde_json::Value;

use crate::pages;

/// Their names. By default they are not known, and every role is assumed to exist.
#[derive(Clone, Default)]
pub(crate) struct KnownRoles(pub(crate) Option<Arc<BTreeSet<String>>>);

impl KnownRoles {
    /// Those of the cluster, and those in the user's files. If they cannot be listed, `note` gets the reason.
    pub(crate) async fn read(client: &Client, in_files: &[Value], note: impl FnOnce(String)) -> Self {
        let api = Api::<ClusterRole>::all(client.clone());
        let listed = pages::all(async |page| api.list_metadata(&page).await).await.map_err(|error| {
            note(format!(
                "all ClusterRoles are assumed to exist, because they cannot be listed: {}",
                sentence(&*error)
            ));
        });
        let written = in_files
            .iter()
            .filter(|object| object["kind"] == "ClusterRole")
            .filter_map(|role| role["metadata"]["name"].as_str().map(str::to_owned));
        Self(listed.ok().map(|all| Arc::new(all.iter().map(ResourceExt::name_any).chain(written).collect())))
    }

    pub(crate) fn lack(&self, name: &str) -> bool {
        self.0.as_ref().is_some_and(|names| !names.contains(name))
    }

    /// A finding for each role binding of a class whose role does not exist.
    pub(crate) fn missing_in(&self, class: &CompiledClass<'_>) -> Vec<Finding> {
        class.cluster_roles().into_iter().filter(|(role, _)| self.lack(role)).map(|(_, finding)| finding).collect()
    }
}

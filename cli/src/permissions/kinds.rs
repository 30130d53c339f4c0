//! Finds the resource names that RBAC uses for kinds.

use std::path::Path;

use anyhow::Result;
use kube::Client;
use nsclass_manifests::kinds::{KindTable, Kinds};
use nsclass_runtime::ServedKinds;
use nsclass_shared::{class::rights::unlisted_resource, identity::Gvk, names::GROUP};

use crate::input;

/// The known resources.
pub(crate) enum ResourceNames {
    Cluster(ServedKinds),
    File(KindTable),
}

impl ResourceNames {
    /// The resources that an API server serves.
    pub(crate) fn of_cluster(client: &Client) -> Self {
        Self::Cluster(ServedKinds::new(client.clone()))
    }

    /// The resources that are built into Kubernetes, and those from a file.
    pub(crate) fn of_file(path: Option<&Path>) -> Result<Self> {
        Ok(Self::File(input::kinds(path)?))
    }

    pub(crate) async fn find(&self, gvk: &Gvk) -> Result<Option<String>> {
        if let Some(resource) = unlisted_resource(gvk) {
            return Ok(Some(resource));
        }
        Ok(match self {
            _ if gvk.group == GROUP && gvk.kind == "NamespaceClass" => Some("namespaceclasses".to_owned()),
            Self::Cluster(kinds) => kinds.resource_in_any_version(gvk).await?.map(|resource| resource.plural),
            Self::File(table) => table.find(&gvk.group, &gvk.kind).map(|kind| kind.resource.to_string()),
        })
    }
}

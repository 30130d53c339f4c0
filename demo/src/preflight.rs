//! Checks that the demo can run on an existing cluster without conflicts, and records what exists there.

use anyhow::{Result, bail};
use k8s_openapi::{
    api::{core::v1::Namespace, rbac::v1::ClusterRole},
    apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
};
use kube::{
    Api, Client, ResourceExt,
    api::{DynamicObject, ListParams},
    core::ApiResource,
};
use nsclass_shared::{
    api::{NamespaceClass, NamespaceClassBinding, crds},
    names::CLASS_LABEL,
};
use nsclass_testkit::OPERATOR_NAMESPACE;

use crate::{
    cluster::find,
    examples::{Examples, NAMESPACES, PROBES},
};

/// What existed before the demo.
#[derive(Debug, Clone)]
pub struct Preflight {
    /// CRDs of the operator that did not exist.
    pub missing: Vec<CustomResourceDefinition>,
    /// Whether the operator's namespace existed.
    pub has_operator_namespace: bool,
}

impl Preflight {
    /// Reads the cluster, and changes nothing.
    ///
    /// # Errors
    /// If something would conflict with the demo, or the cluster does not respond.
    pub async fn look(client: &Client) -> Result<Self> {
        let examples = Examples::prefixed();
        let definitions: Api<CustomResourceDefinition> = Api::all(client.clone());
        let mut missing = Vec::new();
        for crd in crds() {
            if find(&definitions, &crd.name_any()).await?.is_none() {
                missing.push(crd);
            }
        }
        if !missing.iter().any(|crd| crd.spec.names.kind == "NamespaceClass") {
            refuse_any(client, &ApiResource::erase::<NamespaceClass>(&())).await?;
        }
        if !missing.iter().any(|crd| crd.spec.names.kind == "NamespaceClassBinding") {
            refuse_any(client, &ApiResource::erase::<NamespaceClassBinding>(&())).await?;
        }
        let namespaces: Api<Namespace> = Api::all(client.clone());
        for name in examples.names_in(NAMESPACES)? {
            if find(&namespaces, &name).await?.is_some() {
                bail!(in_the_way("Namespace", &name));
            }
            let roles: Api<ClusterRole> = Api::all(client.clone());
            let role = cluster_role(&name);
            if find(&roles, &role).await?.is_some() {
                bail!(in_the_way("ClusterRole", &role));
            }
        }
        let labelled = namespaces.list_metadata(&ListParams::default().labels(CLASS_LABEL).limit(1)).await?;
        if let Some(namespace) = labelled.items.first() {
            bail!(
                "Namespace {} has the label {CLASS_LABEL}, and the demo's controller would write a binding for it: remove the \
                 label, or choose another cluster",
                namespace.name_any()
            );
        }
        for name in examples.names_in(PROBES)? {
            if find(&definitions, &name).await?.is_some() {
                bail!(in_the_way("CustomResourceDefinition", &name));
            }
        }
        let has_operator_namespace = find(&namespaces, OPERATOR_NAMESPACE).await?.is_some();
        Ok(Self { missing, has_operator_namespace })
    }
}

/// The name that class `observability` gives the `ClusterRole` of a namespace.
pub fn cluster_role(namespace: &str) -> String {
    format!("observe-{namespace}")
}

fn in_the_way(kind: &str, name: &str) -> String {
    format!("{kind} {name} exists already, and the demo would create it: delete it, or choose another cluster")
}

async fn refuse_any(client: &Client, resource: &ApiResource) -> Result<()> {
    let all: Api<DynamicObject> = Api::all_with(client.clone(), resource);
    if let Some(found) = all.list_metadata(&ListParams::default().limit(1)).await?.items.first() {
        bail!(
            "{} {} exists, so a controller seems to run in this cluster, and the demo's would be a second one: choose a \
             cluster without",
            resource.kind,
            found.name_any()
        );
    }
    Ok(())
}

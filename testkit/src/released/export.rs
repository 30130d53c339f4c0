//! What a release stored in a cluster and in Git.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use jiff::Timestamp;
use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject, GroupVersionKind, ListParams, TypeMeta},
};
use serde::{Deserialize, Serialize};

/// Stands for the path of the Git repository.
pub const REPOSITORY: &str = "/REPOSITORY";
/// Stands for the directory in which the controller clones repositories.
pub const CLONES: &str = "/CLONES";

/// The kinds of an export.
const KINDS: [(&str, &str, &str); 17] = [
    ("", "v1", "Namespace"),
    ("nsclass.io", "v1alpha1", "NamespaceClass"),
    ("", "v1", "ConfigMap"),
    ("", "v1", "Secret"),
    ("", "v1", "ServiceAccount"),
    ("", "v1", "ResourceQuota"),
    ("rbac.authorization.k8s.io", "v1", "RoleBinding"),
    ("networking.k8s.io", "v1", "NetworkPolicy"),
    ("rbac.authorization.k8s.io", "v1", "ClusterRole"),
    ("apps", "v1", "Deployment"),
    ("apps", "v1", "ControllerRevision"),
    ("nsclass.io", "v1alpha1", "NamespaceClassBinding"),
    ("nsclass.io", "v1alpha1", "NamespaceClassRevision"),
    ("nsclass.io", "v1alpha1", "GitProvider"),
    ("nsclass.io", "v1alpha1", "GitTarget"),
    ("nsclass.io", "v1alpha1", "WatchRule"),
    ("nsclass.io", "v1alpha1", "NamespaceClaim"),
];

/// The content of `export.json`.
#[derive(Serialize, Deserialize, Debug)]
pub struct Export {
    /// When it was taken.
    pub time: Timestamp,
    /// The files of the Git repository.
    pub files: BTreeMap<String, String>,
    /// The objects, as the API server returned them.
    pub objects: Vec<DynamicObject>,
}

/// The objects of a cluster, without those of Kubernetes itself.
///
/// # Errors
/// When a kind cannot be listed.
pub async fn objects(client: &Client) -> Result<Vec<DynamicObject>> {
    let is_built_in = |name: &str| name == "default" || name.starts_with("kube-");
    let mut objects = Vec::new();
    for (group, version, kind) in KINDS {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
        let api: Api<DynamicObject> = Api::all_with(client.clone(), &resource);
        let listed = api.list(&ListParams::default().labels("!kubernetes.io/bootstrapping")).await?;
        for mut object in listed {
            let has_our_fields = object.data["imagePullSecrets"].is_array();
            if (has_our_fields || !is_built_in(&object.name_any()))
                && !object.namespace().is_some_and(|it| is_built_in(&it))
            {
                object.types = Some(TypeMeta { api_version: resource.api_version.clone(), kind: kind.to_owned() });
                objects.push(object);
            }
        }
    }
    Ok(objects)
}

/// The API resource of an object.
///
/// # Errors
/// When the object has no kind.
pub fn resource(object: &DynamicObject) -> Result<ApiResource> {
    Ok(ApiResource::from_gvk(&object.types.as_ref().context("an object has no kind")?.try_into()?))
}

//! Releases what needs a controller: finalizers, the bindings of the instance, and the webhook configuration.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use k8s_openapi::api::{
    admissionregistration::v1::ValidatingWebhookConfiguration,
    core::v1::{Namespace, Secret},
};
use kube::{
    Api, Client, ResourceExt,
    api::{ApiResource, DynamicObject, ListParams, Patch, PatchParams},
    core::PartialObjectMeta,
};
use nsclass_runtime::{GetIfExists, deletion};
use nsclass_shared::{
    api::{NamespaceClass, NamespaceClassBinding},
    config::CertificatesConfig,
    names::{FINALIZER, INSTANCE_LABEL, MANAGED_BY_LABEL},
};
use serde_json::{Value, json};

use super::{MANAGER, Task};
use crate::{
    cluster::at_once,
    conflict::remove_finalizer,
    pages::{self, ignore_not_found},
};

/// The bindings by instance. They are read untyped, so that invalid ones are freed too.
pub(super) struct Bindings {
    /// Namespaces of this instance.
    own: Vec<String>,
    /// How many of their objects are cluster-scoped, or in another namespace.
    pub(super) outside_objects: usize,
    /// Namespaces of other instances.
    pub(super) of_other_instances: BTreeMap<String, Other>,
}

/// A binding of another instance.
pub(super) struct Other {
    pub(super) instance: String,
    class: String,
}

impl Bindings {
    pub(super) async fn read(client: &Client, instance: &str) -> Result<Self> {
        let api = bindings(client);
        let mut own = Vec::new();
        let mut outside_objects = 0;
        let mut of_other_instances = BTreeMap::new();
        for binding in pages::all(async |page| api.list(&page).await).await? {
            let text = |path: &str| binding.data.pointer(path).and_then(Value::as_str).unwrap_or_default().to_owned();
            let holder = text("/spec/instance");
            let class = text("/spec/className");
            if holder == instance {
                own.push(binding.name_any());
                let inventory = binding.data["status"]["inventory"].as_array().into_iter().flatten();
                outside_objects += inventory
                    .filter(|entry| entry["uid"].is_string() && entry["namespace"] != binding.name_any())
                    .count();
            } else if !holder.is_empty() {
                of_other_instances.insert(binding.name_any(), Other { instance: holder, class });
            }
        }
        Ok(Self { own, outside_objects, of_other_instances })
    }
}

impl Task<'_> {
    /// Removes the finalizer from namespaces that no other instance uses. Returns how many had it.
    pub(super) async fn free_namespaces(&self, bindings: &Bindings) -> Result<usize> {
        let api = Api::<DynamicObject>::all_with(self.client.clone(), &ApiResource::erase::<Namespace>(&()));
        let all = pages::all(async |page| api.list_metadata(&page).await).await?;
        let to_free =
            all.into_iter().filter(|namespace| !bindings.of_other_instances.contains_key(&namespace.name_any()));
        self.remove_finalizer(&api, to_free.collect()).await
    }

    /// Removes the finalizer from classes that no other instance uses. Returns how many had it.
    pub(super) async fn free_classes(&self, bindings: &Bindings) -> Result<usize> {
        let api = Api::<DynamicObject>::all_with(self.client.clone(), &ApiResource::erase::<NamespaceClass>(&()));
        let all = pages::all(async |page| api.list_metadata(&page).await).await?;
        let used: BTreeSet<&str> = bindings.of_other_instances.values().map(|other| other.class.as_str()).collect();
        self.remove_finalizer(&api, all.into_iter().filter(|class| !used.contains(class.name_any().as_str())).collect())
            .await
    }

    /// Removes the instance from its bindings. Returns how many there are.
    pub(super) async fn free_bindings(&self, all: &Bindings) -> Result<usize> {
        let api = bindings(&self.client);
        let patch = Patch::Merge(json!({ "spec": { "instance": "" } }));
        let free =
            async |name: &String| ignore_not_found(api.patch_metadata(name, &self.params(), &patch).await).map(drop);
        at_once("freeing bindings", all.own.iter().collect(), free).await?;
        Ok(all.own.len())
    }

    /// Deletes the webhook configurations that the instance's controller created. Returns how many there were.
    pub(super) async fn delete_hooks(&self) -> Result<usize> {
        let api: Api<ValidatingWebhookConfiguration> = Api::all(self.client.clone());
        let selector = format!("{MANAGED_BY_LABEL}=nsclass,{INSTANCE_LABEL}={}", self.command.installation.instance);
        let ours = ListParams::default().labels(&selector);
        let found = api.list_metadata(&ours).await?.items;
        for hook in &found {
            let mut params = deletion::of_own_object();
            params.dry_run = self.command.dry_run;
            ignore_not_found(api.delete(&hook.name_any(), &params).await)?;
        }
        Ok(found.len())
    }

    /// Deletes the `Secret`s with the CA and the serving certificate. The `Secret` of the CA stays if it may also hold
    /// the key of another CA, such as that of cert-manager. Returns how many were deleted, and the name of the `Secret`
    /// that stays.
    pub(super) async fn delete_certificates(&self, service: &str) -> Result<(usize, Option<String>)> {
        let api: Api<Secret> = Api::namespaced(self.client.clone(), &self.command.installation.operator_namespace);
        let config = CertificatesConfig { service: service.to_owned(), ..CertificatesConfig::default() };
        let mut params = deletion::of_own_object();
        params.dry_run = self.command.dry_run;
        let is_ours = |file: &String| file.starts_with("current.") || file.starts_with("next.");
        let is_shared = match api.get_if_exists(&config.authority_secret()).await {
            Err(kube::Error::Api(status)) if status.code == 403 => true,
            found => found?.and_then(|secret| secret.data).is_some_and(|files| !files.keys().all(is_ours)),
        };
        let mut deleted = 0;
        for name in (!is_shared).then(|| config.authority_secret()).into_iter().chain([config.serving_secret()]) {
            deleted += usize::from(ignore_not_found(api.delete(&name, &params).await)?.is_some());
        }
        Ok((deleted, is_shared.then(|| config.authority_secret())))
    }

    async fn remove_finalizer(
        &self,
        api: &Api<DynamicObject>,
        objects: Vec<PartialObjectMeta<DynamicObject>>,
    ) -> Result<usize> {
        let held: Vec<_> = objects.into_iter().filter(|o| o.finalizers().iter().any(|f| f == FINALIZER)).collect();
        let remove = async |object| remove_finalizer(api, object, &self.params()).await;
        Ok(at_once("removing finalizers", held, remove).await?.len())
    }

    pub(super) fn params(&self) -> PatchParams {
        PatchParams { dry_run: self.command.dry_run, field_manager: Some(MANAGER.into()), ..PatchParams::default() }
    }
}

fn bindings(client: &Client) -> Api<DynamicObject> {
    Api::all_with(client.clone(), &ApiResource::erase::<NamespaceClassBinding>(&()))
}

//! Lists what the namespaces contain.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::try_join_all;
use k8s_openapi::api::{
    apps::v1::{DaemonSet, Deployment, StatefulSet},
    batch::v1::CronJob,
    core::v1::{LimitRange, PersistentVolumeClaim, Pod, ResourceQuota, Service},
};
use kube::{
    Client, Resource,
    api::{ApiResource, DynamicObject, ObjectList, Request},
    error::DiscoveryError,
};
use nsclass_runtime::{KeepManagedFields, sentence};
use serde::de::{DeserializeOwned, IgnoredAny};

use super::{
    contents::{Contents, Listed, Source},
    finding::Checked,
};
use crate::{output::progress, pages};

/// Up to so many namespaces are listed one by one. For more, one list of the whole cluster is faster.
const LISTED_SINGLY: usize = 8;

/// Reads each source in its namespaces. Where that fails, workloads are not checked.
pub(super) async fn read(
    client: &Client,
    needs: BTreeMap<Source, BTreeSet<&str>>,
    contents: &mut BTreeMap<String, Contents>,
    checked: &mut Checked,
) {
    for (source, namespaces) in &needs {
        let result = Lister { client, namespaces, contents }.read(source).await;
        let Err(error) = result else {
            for namespace in namespaces {
                contents.entry((*namespace).to_owned()).or_default().read.insert(source.clone());
            }
            continue;
        };

        let objects = match source {
            Source::Quotas => "quotas",
            Source::Ranges => "LimitRanges",
            Source::Workloads => "workloads",
            Source::Claims => "volume claims",
            Source::Services => "Services",
            Source::Others(resource) => resource,
        };
        let cause = format!("the {objects} cannot be listed: {}", sentence(&error));
        for namespace in namespaces {
            checked.add_gap(cause.clone(), namespace);
        }
    }
    progress("");
}

struct Lister<'a> {
    client: &'a Client,
    namespaces: &'a BTreeSet<&'a str>,
    contents: &'a mut BTreeMap<String, Contents>,
}

impl Lister<'_> {
    async fn read(&mut self, source: &Source) -> kube::Result<()> {
        match source {
            Source::Quotas => self.list(&of::<ResourceQuota>(), Contents::add_quota).await,
            Source::Ranges => {
                let add = |contents: &mut Contents, range: Listed<_>| {
                    contents.limits.ranges.insert(range.metadata.name, range.spec);
                };
                self.list(&of::<LimitRange>(), add).await
            }
            Source::Workloads => {
                for (kind, resource) in [
                    ("Deployment", of::<Deployment>()),
                    ("StatefulSet", of::<StatefulSet>()),
                    ("DaemonSet", of::<DaemonSet>()),
                    ("CronJob", of::<CronJob>()),
                ] {
                    self.list(&resource, |contents, workload| contents.add_workload(kind, workload)).await?;
                }
                self.list(&of::<Pod>(), |contents, pod| contents.pods.push(pod)).await
            }
            Source::Claims => {
                self.list(&of::<PersistentVolumeClaim>(), |contents, claim| contents.claims.push(claim)).await
            }
            Source::Services => {
                self.list(&of::<Service>(), |contents, service: Listed<_>| contents.add_service(&service.spec)).await
            }
            Source::Others(name) => {
                let Some(resource) = self.discover(name).await? else { return Ok(()) };
                self.list(&resource, |contents, _: Listed<IgnoredAny>| contents.count(&format!("count/{name}"), 1))
                    .await
            }
        }
    }

    /// The resource with this name, if it is served in namespaces. Otherwise a namespace has none of it.
    async fn discover(&self, name: &str) -> kube::Result<Option<ApiResource>> {
        let (plural, group) = name.split_once('.').unwrap_or((name, ""));
        let served = match kube::discovery::group(self.client, group).await {
            Err(kube::Error::Discovery(DiscoveryError::MissingApiGroup(_))) => return Ok(None),
            served => served?.resources_by_stability(),
        };
        let mut namespaced =
            served.into_iter().filter(|(_, capabilities)| capabilities.scope == kube::discovery::Scope::Namespaced);
        Ok(namespaced.find(|(resource, _)| resource.plural == plural).map(|(resource, _)| resource))
    }

    /// Lists a resource, and gives each object to the contents of its namespace. If no spec is wanted, it asks only for
    /// metadata, so that the data of Secrets stays in the cluster.
    async fn list<Spec, Status>(
        &mut self,
        resource: &ApiResource,
        add: impl Fn(&mut Contents, Listed<Spec, Status>),
    ) -> kube::Result<()>
    where
        Spec: Clone + Default + DeserializeOwned,
        Status: Clone + Default + DeserializeOwned,
    {
        let Self { client, namespaces, .. } = *self;
        let list = async |namespace: Option<&str>| {
            let request = Request::new(DynamicObject::url_path(resource, namespace));
            pages::served(async |page| {
                let request = if size_of::<Spec>() == 0 { request.list_metadata(&page) } else { request.list(&page) };
                let mut request = request.map_err(kube::Error::BuildRequest)?;
                if resource.plural == "pods" {
                    request.extensions_mut().insert(KeepManagedFields);
                }

                let mut list: ObjectList<Listed<Spec, Status>> = client.request(request).await?;
                let remaining = list.metadata.remaining_item_count.unwrap_or_default();
                progress(&format!("reading {}: {remaining} left", resource.plural));
                list.items.retain(|object| namespaces.contains(&*object.metadata.namespace));
                Ok(list)
            })
            .await
        };

        let places =
            if namespaces.len() > LISTED_SINGLY { vec![None] } else { namespaces.iter().copied().map(Some).collect() };
        let objects_by_place = try_join_all(places.into_iter().map(&list)).await?;
        for object in objects_by_place.into_iter().flatten() {
            add(self.contents.entry(object.metadata.namespace.clone()).or_default(), object);
        }
        Ok(())
    }
}

fn of<K: Resource<DynamicType = ()>>() -> ApiResource {
    ApiResource::erase::<K>(&())
}

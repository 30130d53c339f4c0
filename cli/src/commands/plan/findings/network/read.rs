//! Reads the namespaces, all network policies, and the DNS Service with its pods.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, anyhow};
use k8s_openapi::{
    api::{
        core::v1::{Pod, Service},
        networking::v1::NetworkPolicy,
    },
    apimachinery::pkg::util::intstr::IntOrString,
};
use kube::{
    Api, Client, Resource, ResourceExt,
    api::{ListParams, ObjectList, Request},
    discovery::{ApiGroup, Discovery},
};
use nsclass_runtime::sentence;
use nsclass_shared::{
    names::{MANAGED_LABEL, NAMESPACE_NAME_LABEL},
    scope::WatchedNamespace,
};
use serde::Deserialize;
use serde_json::Value;

use super::{
    dns::{Dns, DnsPod, DnsService, SYSTEM_NAMESPACE},
    transition::Extent,
};
use crate::{
    commands::plan::change::state::State,
    guardrails::traffic::{
        manifest,
        policy::{DNS_PORT, NETWORKING_GROUP, is_other_policy},
        selector::Labels,
        topology::{Namespace, Namespaces},
    },
    pages,
    preview::reader::Reader,
};

/// The namespace and the name of each known DNS Service.
const DNS_SERVICES: [(&str, &str); 2] = [(SYSTEM_NAMESPACE, "kube-dns"), ("openshift-dns", "dns-default")];
const NODE_LOCAL_PODS: &str = "k8s-app in (node-local-dns,nodelocaldns)";

/// The network as it is now.
#[derive(Default)]
pub(super) struct Live {
    /// Without those that are being deleted.
    pub(super) namespaces: Namespaces,
    /// The namespaces that the files create, each with only the label for its name.
    pub(super) new_namespaces: Namespaces,
    pub(super) extent: Extent,
    pub(super) dns: Dns,
    /// The served API groups whose policies the plan does not read.
    pub(super) other_groups: Vec<String>,
}

/// The parts of a listed policy that are needed. The others are skipped while the list is read.
#[derive(Clone, Deserialize)]
pub(super) struct ListedPolicy {
    metadata: Metadata,
    #[serde(default)]
    spec: Value,
}

#[derive(Clone, Deserialize)]
struct Metadata {
    name: String,
    namespace: String,
    #[serde(default)]
    labels: Labels,
}

impl Live {
    /// The part of the network that files have. They can lack `kube-system`, which rules for DNS select, and a
    /// `changing` namespace in which a class puts a policy. These are added without labels.
    pub(super) fn of_files<'c>(
        namespaces: &[WatchedNamespace],
        new: &BTreeSet<String>,
        changing: impl Iterator<Item = &'c String>,
        state: &State,
    ) -> Result<Self> {
        let mut live = Self::new(namespaces, new, Vec::new())?;
        for name in changing.map(String::as_str).chain([SYSTEM_NAMESPACE]).filter(|name| !new.contains(*name)) {
            let namespace = live.namespaces.entry(name.to_owned()).or_default();
            namespace.labels.insert(NAMESPACE_NAME_LABEL.to_owned(), name.to_owned());
        }
        for (object, manifest) in state.objects.iter().filter(|(object, _)| object.group == NETWORKING_GROUP) {
            let home = object.namespace.as_deref().unwrap_or_default();
            live.add(home, object.name.clone(), &manifest["spec"], state.is_plain(object))?;
        }
        Ok(Self { extent: Extent::OnlySome, ..live })
    }

    /// `new` names the `namespaces` that do not exist yet.
    pub(super) fn new(
        namespaces: &[WatchedNamespace],
        new: &BTreeSet<String>,
        policies: Vec<ListedPolicy>,
    ) -> Result<Self> {
        let mut live = Self::default();
        for namespace in namespaces.iter().filter(|namespace| namespace.metadata.deletion_timestamp.is_none()) {
            let name = namespace.name_any();
            let all = if new.contains(&name) { &mut live.new_namespaces } else { &mut live.namespaces };
            all.insert(name, Namespace { labels: namespace.labels().clone(), ..Namespace::default() });
        }
        for ListedPolicy { metadata, spec } in policies {
            live.add(&metadata.namespace, metadata.name, &spec, !metadata.labels.contains_key(MANAGED_LABEL))?;
        }
        Ok(live)
    }

    fn add(&mut self, home: &str, name: String, spec: &Value, is_plain: bool) -> Result<()> {
        let Some(namespace) = self.namespaces.get_mut(home) else { return Ok(()) };
        let policy =
            manifest::parse(spec, home).with_context(|| format!("NetworkPolicy {home}/{name} cannot be read"))?;
        if is_plain {
            namespace.unmanaged.insert(name.clone());
        }
        namespace.policies.insert(name, policy.into());
        Ok(())
    }
}

pub(super) async fn read(client: &Client, listed: Option<&[WatchedNamespace]>, new: &BTreeSet<String>) -> Result<Live> {
    let policies = policies(client).await.map_err(cannot_list("the NetworkPolicies"))?;
    let mut live = match listed {
        Some(namespaces) => Live::new(namespaces, new, policies)?,
        None => Live::new(&Reader::new(client.clone()).namespaces(None).await?, new, policies)?,
    };
    live.dns = dns(client, &live.namespaces).await.map_err(cannot_list("the DNS Service or its pods"))?;
    live.other_groups = other_groups(client).await.map_err(cannot_list("the API groups"))?;
    Ok(live)
}

async fn other_groups(client: &Client) -> kube::Result<Vec<String>> {
    let discovery = Discovery::new(client.clone()).run_aggregated().await?;
    let resources = discovery.groups().flat_map(ApiGroup::resources_by_stability).map(|(resource, _)| resource);
    let others = resources.filter(|resource| is_other_policy(&resource.group, &resource.kind));
    let groups: BTreeSet<String> = others.map(|resource| resource.group).collect();
    Ok(Vec::from_iter(groups))
}

fn cannot_list(what: &'static str) -> impl Fn(kube::Error) -> anyhow::Error {
    move |error| anyhow!("{what} cannot be listed: {}", sentence(&error))
}

async fn policies(client: &Client) -> kube::Result<Vec<ListedPolicy>> {
    let request = Request::new(NetworkPolicy::url_path(&(), None));
    pages::served(async |page| {
        client.request::<ObjectList<ListedPolicy>>(request.list(&page).map_err(kube::Error::BuildRequest)?).await
    })
    .await
}

async fn dns(client: &Client, namespaces: &Namespaces) -> kube::Result<Dns> {
    let caches = ListParams::default().labels(NODE_LOCAL_PODS).limit(1);
    let caches = Api::<Pod>::namespaced(client.clone(), SYSTEM_NAMESPACE).list_metadata(&caches).await?;
    Ok(Dns { service: dns_service(client, namespaces).await?, is_node_local: !caches.items.is_empty() })
}

/// Finds the cluster's DNS Service. `None` if there is none, or if equally likely Services have different pods.
async fn dns_service(client: &Client, namespaces: &Namespaces) -> kube::Result<Option<DnsService>> {
    for equally_likely in candidates(client, namespaces).await?.into_values() {
        let mut found = Vec::new();
        for (namespace, service) in equally_likely {
            let name = service.name_any();
            let pods = pods_of_service(client, namespace, service).await?;
            if !pods.is_empty() {
                found.push(DnsService { namespace, name, pods });
            }
        }
        if let Some(first) = found.first() {
            let have_same_pods = found.iter().all(|service| service.pods == first.pods);
            return Ok(if have_same_pods { found.into_iter().next() } else { None });
        }
    }
    Ok(None)
}

/// Why a Service can be that for DNS. The best reason comes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Sign {
    /// It has this place in [`DNS_SERVICES`].
    KnownName(usize),
    /// It has the label `k8s-app=kube-dns`.
    UsualLabel,
    InSystemNamespace,
}

/// Services, each with its namespace.
type Candidates = BTreeMap<Sign, Vec<(&'static str, Service)>>;

async fn candidates(client: &Client, namespaces: &Namespaces) -> kube::Result<Candidates> {
    let mut candidates = Candidates::new();
    for (place, (namespace, name)) in DNS_SERVICES.into_iter().enumerate() {
        if !namespaces.contains_key(namespace) {
            continue;
        }
        let api = Api::<Service>::namespaced(client.clone(), namespace);
        for service in pages::served(async |page| api.list(&page).await).await? {
            let sign = if service.name_any() == name {
                Sign::KnownName(place)
            } else if namespace != SYSTEM_NAMESPACE {
                continue;
            } else if service.labels().get("k8s-app").is_some_and(|app| app == "kube-dns") {
                Sign::UsualLabel
            } else {
                Sign::InSystemNamespace
            };
            candidates.entry(sign).or_default().push((namespace, service));
        }
    }
    Ok(candidates)
}

/// Empty unless the Service has UDP 53.
async fn pods_of_service(client: &Client, namespace: &str, service: Service) -> kube::Result<BTreeSet<DnsPod>> {
    let spec = service.spec.unwrap_or_default();
    let mut ports = spec.ports.into_iter().flatten();
    let port = ports.find(|port| port.port == i32::from(DNS_PORT) && port.protocol.as_deref() == Some("UDP"));
    let (Some(target), Some(selector)) = (port.and_then(|port| port.target_port), spec.selector) else {
        return Ok(BTreeSet::new());
    };
    let selector = selector.iter().map(|(key, value)| format!("{key}={value}")).collect::<Vec<_>>().join(",");
    let api = Api::<Pod>::namespaced(client.clone(), namespace);
    let running = "status.phase!=Succeeded,status.phase!=Failed";
    let pods = pages::served(async |page| api.list(&page.labels(&selector).fields(running)).await).await?;
    Ok(pods.iter().filter_map(|pod| dns_pod(pod, &target)).collect())
}

/// `None` if the target port has a name that the pod lacks.
fn dns_pod(pod: &Pod, target: &IntOrString) -> Option<DnsPod> {
    let ports = pod.spec.as_ref()?.containers.iter().flat_map(|container| container.ports.iter().flatten());
    let mut ports = ports.filter(|port| port.protocol.as_deref() == Some("UDP"));
    let number = match target {
        IntOrString::Int(number) => *number,
        IntOrString::String(name) => ports.clone().find(|port| port.name.as_ref() == Some(name))?.container_port,
    };
    let port_name = ports.find(|port| port.container_port == number).and_then(|port| port.name.clone());
    Some(DnsPod { labels: pod.labels().clone(), port: number.try_into().ok()?, port_name })
}

//! What a namespace contains: its workloads, and what quotas count.

use std::collections::{BTreeMap, BTreeSet};

use nsclass_reconcile::claims::Amounts;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::{Map, Value};

use super::{admission::Next, origin::Written, pod::Pod};
use crate::guardrails::{
    amounts::{ONE, Resources, Usage, add},
    limits::{Limit, Limits, Quota, Range, Scope},
};

/// What is in the names of the limits for one storage class.
const STORAGE_CLASS: &str = ".storageclass.storage.k8s.io/";

/// The scopes that [`Usage`] knows.
const SCOPES: [&str; 7] = [
    "Terminating",
    "NotTerminating",
    "BestEffort",
    "NotBestEffort",
    "PriorityClass",
    "CrossNamespacePodAffinity",
    "VolumeAttributesClass",
];

/// Something to list.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    Quotas,
    Ranges,
    /// The pods, and the objects that make pods.
    Workloads,
    Claims,
    Services,
    /// Objects of which only the number counts, as `RESOURCE` or `RESOURCE.GROUP`.
    Others(String),
}

impl Source {
    /// The objects that count for a limit, if the plan can count them.
    pub(super) fn of(quota: &Quota, key: &str) -> Option<Self> {
        match key {
            _ if quota.scopes.iter().any(|scope| !SCOPES.contains(&&*scope.name)) => None,
            _ if key.contains("deviceclass.resource.k8s.io/") => None,
            _ if key.contains(STORAGE_CLASS) => Some(Self::Claims),
            "requests.storage" | "count/persistentvolumeclaims" => Some(Self::Claims),
            "count/services" | "services.nodeports" | "services.loadbalancers" => Some(Self::Services),
            "pods" | "count/pods" => Some(Self::Workloads),
            _ if key.starts_with("requests.") || key.starts_with("limits.") => Some(Self::Workloads),
            _ => key.strip_prefix("count/").map(|resource| Self::Others(resource.to_owned())),
        }
    }
}

/// The parts of a listed object that are needed. The others are skipped while the list is read.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Listed<Spec: Default, Status: Default = IgnoredAny> {
    pub(super) metadata: Metadata,
    pub(super) spec: Spec,
    status: Status,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Metadata {
    pub(super) name: String,
    pub(super) namespace: String,
    labels: Keys,
    annotations: Keys,
    owner_references: Vec<Owner>,
    managed_fields: Written,
    deletion_timestamp: Option<IgnoredAny>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
struct Keys {
    #[serde(rename = "pod-template-hash")]
    template_hash: String,
    #[serde(rename = "kubernetes.io/limit-ranger")]
    defaults: String,
    #[serde(rename = "volume.beta.kubernetes.io/storage-class")]
    storage_class: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Owner {
    api_version: String,
    kind: String,
    name: String,
    controller: bool,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Status {
    /// Of a quota.
    used: Map<String, Value>,
    /// Of a pod.
    phase: String,
    /// Of a workload.
    replicas: u32,
    updated_replicas: u32,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
struct Template<Spec: Default> {
    spec: Spec,
}

/// The spec of a Deployment, StatefulSet, DaemonSet or CronJob, or of the Job in that.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Workload {
    template: Template<Pod>,
    job_template: Option<Box<Template<Workload>>>,
    #[serde(alias = "updateStrategy")]
    strategy: Strategy,
    volume_claim_templates: Vec<Template<Claim>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Strategy {
    r#type: String,
    rolling_update: RollingUpdate,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct RollingUpdate {
    max_surge: Option<Value>,
}

impl Strategy {
    /// Whether a workload of this kind stops a pod before it starts the next one.
    fn stops_first(&self, kind: &str) -> bool {
        match &self.rolling_update.max_surge {
            Some(surge) if self.r#type != "OnDelete" => *surge == 0 || *surge == "0%",
            _ => self.r#type == "Recreate" || ["StatefulSet", "DaemonSet"].contains(&kind),
        }
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Claim {
    resources: Resources,
    storage_class_name: Option<String>,
    volume_attributes_class_name: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Service {
    r#type: String,
    ports: Vec<Port>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Port {
    node_port: Option<u16>,
}

/// What was read of one namespace.
#[derive(Debug, Default)]
pub(super) struct Contents {
    /// The lists that have succeeded.
    pub(super) read: BTreeSet<Source>,
    pub(super) limits: Limits,
    /// What the quotas count, by their scopes and the key of the resource.
    counted: BTreeMap<BTreeSet<Scope>, Amounts>,
    /// By kind and name.
    pub(super) workloads: BTreeMap<(&'static str, String), Workload>,
    /// The Deployments that have pods of an earlier template. Such a pod is replaced from that template.
    unfinished: BTreeSet<String>,
    pub(super) pods: Vec<Listed<Pod, Status>>,
    pub(super) claims: Vec<Listed<Claim>>,
    /// What the objects use that no scope selects.
    others: Usage,
}

impl Contents {
    pub(super) fn add_quota(&mut self, Listed { metadata, spec, status }: Listed<Quota, Status>) {
        let counted = self.counted.entry(spec.scopes.clone()).or_default();
        for Limit { key, amount, .. } in status.used.iter().map(|(resource, used)| Limit::new(resource, used)) {
            let used = counted.entry(key).or_default();
            *used = amount.max(*used);
        }
        self.limits.quotas.insert(metadata.name, spec);
    }

    pub(super) fn add_workload(
        &mut self,
        kind: &'static str,
        Listed { metadata, spec, status }: Listed<Workload, Status>,
    ) {
        if kind == "Deployment" && status.updated_replicas < status.replicas {
            self.unfinished.insert(metadata.name.clone());
        }
        self.workloads.insert((kind, metadata.name), spec);
    }

    pub(super) fn add_service(&mut self, Service { r#type, ports }: &Service) {
        self.count("count/services", 1);
        self.count("services.loadbalancers", usize::from(r#type == "LoadBalancer"));
        self.count("services.nodeports", ports.iter().filter(|port| port.node_port.is_some()).count());
    }

    pub(super) fn count(&mut self, key: &str, objects: usize) {
        add(&mut self.others.amounts, &[(key.to_owned(), objects as i128 * ONE)].into());
    }

    /// The use of a resource, if a quota with the same scopes counts it already.
    pub(super) fn counted(&self, quota: &Quota, key: &str) -> Option<i128> {
        self.counted.get(&quota.scopes)?.get(key).copied()
    }

    /// Whether a running pod, or the next pod of a workload, gets devices through a resource claim.
    pub(super) fn uses_resource_claims(&self) -> bool {
        let candidates = self.candidates();
        let next = candidates.values().filter_map(|next| next.pod.as_ref());
        let running = self.pods.iter().filter(|pod| pod.is_running()).map(|pod| &pod.spec);
        running.chain(next).any(|pod| !pod.resource_claims.is_empty())
    }

    /// What each object takes from quotas.
    pub(super) fn usages(&self) -> Vec<Usage> {
        let others = Usage { amounts: self.others.amounts.clone(), ..Usage::default() };
        let pods = self.pods.iter().map(|pod| pod.spec.usage(!pod.is_running()));
        pods.chain(self.claims.iter().map(Listed::usage)).chain([others]).collect()
    }

    /// What the running pods would take from quotas if they were created again, with the defaults of these LimitRanges.
    pub(super) fn replaced_pods(&self, limits: &Limits) -> Vec<Usage> {
        let defaults: Vec<Resources> = limits.ranges.values().map(Range::defaults).collect();
        let running = self.pods.iter().filter(|pod| pod.is_running());
        running.map(|pod| pod.as_written().with_defaults(defaults.iter()).usage(false)).collect()
    }

    /// What to try, by kind and name: each workload, each running pod that can differ from their templates, and each
    /// volume claim.
    pub(super) fn candidates(&self) -> BTreeMap<(&str, &str), Next> {
        let mut candidates = BTreeMap::new();
        for ((kind, name), workload) in &self.workloads {
            let template = &workload.job_template.as_ref().map_or(workload, |job| &job.spec).template;
            let claims = workload.volume_claim_templates.iter().map(|claim| claim.spec.resources.requests.clone());
            let next = Next { pod: Some(template.spec.clone()), replaces: Vec::new(), claims: claims.collect() };
            candidates.insert((*kind, name.as_str()), next);
        }

        for pod in self.pods.iter().filter(|pod| pod.is_running()) {
            let Some((owner, next)) = pod.owner().and_then(|owner| Some((owner, candidates.get_mut(&owner)?))) else {
                candidates.insert(("Pod", &pod.metadata.name), Next { pod: Some(pod.as_written()), ..Next::default() });
                continue;
            };

            let (owner_kind, owner_name) = owner;
            let workload = &self.workloads[&(owner_kind, owner_name.to_owned())];
            if workload.strategy.stops_first(owner_kind) {
                next.replaces.push(pod.spec.usage(false));
            }
            if owner_kind == "Deployment" && self.unfinished.contains(owner_name) {
                let next =
                    Next { pod: Some(pod.as_written()), replaces: vec![pod.spec.usage(false)], claims: Vec::new() };
                candidates.insert(("Pod", &pod.metadata.name), next);
            }
        }

        for claim in self.claims.iter().filter(|claim| claim.metadata.deletion_timestamp.is_none()) {
            let next = Next { claims: vec![claim.spec.resources.requests.clone()], ..Next::default() };
            candidates.insert(("PersistentVolumeClaim", &claim.metadata.name), next);
        }

        candidates
    }
}

impl Listed<Pod, Status> {
    /// A pod that is being deleted is gone before the change is applied.
    fn is_running(&self) -> bool {
        self.metadata.deletion_timestamp.is_none() && !["Succeeded", "Failed"].contains(&&*self.status.phase)
    }

    /// The spec that it was made from, without the defaults of LimitRanges.
    fn as_written(&self) -> Pod {
        let Metadata { managed_fields, annotations, .. } = &self.metadata;
        self.spec.without(|field| managed_fields.is_default(&annotations.defaults, field))
    }

    /// The kind and name that its workload would have. The name of a ReplicaSet or Job says whose it is, so these are
    /// not listed.
    fn owner(&self) -> Option<(&'static str, &str)> {
        let Owner { api_version, kind, name, .. } =
            self.metadata.owner_references.iter().find(|owner| owner.controller)?;
        match (api_version.as_str(), kind.as_str(), name.rsplit_once('-')) {
            ("apps/v1", "StatefulSet", _) => Some(("StatefulSet", name)),
            ("apps/v1", "DaemonSet", _) => Some(("DaemonSet", name)),
            ("apps/v1", "ReplicaSet", Some((name, hash))) if hash == self.metadata.labels.template_hash => {
                Some(("Deployment", name))
            }
            ("batch/v1", "Job", Some((name, minute))) if minute.parse::<u64>().is_ok() => Some(("CronJob", name)),
            _ => None,
        }
    }
}

impl Listed<Claim> {
    fn usage(&self) -> Usage {
        let Claim { resources, storage_class_name, volume_attributes_class_name } = &self.spec;
        let storage = resources.requests.get("storage").copied().unwrap_or_default();
        let mut amounts =
            Amounts::from([("count/persistentvolumeclaims".into(), ONE), ("requests.storage".into(), storage)]);
        if let Some(class) = self.metadata.annotations.storage_class.as_ref().or(storage_class_name.as_ref()) {
            amounts.insert(format!("{class}{STORAGE_CLASS}persistentvolumeclaims"), ONE);
            amounts.insert(format!("{class}{STORAGE_CLASS}requests.storage"), storage);
        }
        let class = volume_attributes_class_name.iter().filter(|class| !class.is_empty());
        Usage { amounts, scopes: class.map(|class| ("VolumeAttributesClass", class.clone())).collect() }
    }
}

//! The parts of a pod that LimitRanges and quotas look at. It has no field for the environment or the arguments.

use std::collections::BTreeSet;

use nsclass_reconcile::claims::Amounts;
use serde::{Deserialize, Deserializer, de::IgnoredAny};
use serde_json::Value;

use super::origin::Field;
use crate::guardrails::amounts::{ONE, Resources, Usage, add, amounts, fill};

fn raise(peaks: &mut Amounts, amounts: &Amounts) {
    for (resource, amount) in amounts {
        let peak = peaks.entry(resource.clone()).or_default();
        *peak = (*peak).max(*amount);
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Container {
    name: String,
    pub(super) resources: Resources,
    restart_policy: Option<String>,
}

/// The spec of a pod or a template.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Pod {
    pub(super) containers: Vec<Container>,
    init_containers: Vec<Container>,
    /// Those of the pod as a whole.
    pub(super) resources: Option<Resources>,
    #[serde(deserialize_with = "amounts")]
    overhead: Amounts,
    pub(super) resource_claims: Vec<IgnoredAny>,
    priority_class_name: String,
    active_deadline_seconds: Option<i64>,
    #[serde(rename = "affinity", deserialize_with = "names_other_namespaces")]
    has_affinity_elsewhere: bool,
}

impl Pod {
    pub(super) fn all_containers(&self) -> impl Iterator<Item = &Resources> {
        self.containers.iter().chain(&self.init_containers).map(|container| &container.resources)
    }

    /// The pod that the API server makes of this spec. `defaults` are those of the LimitRanges, and the first one
    /// counts.
    pub(super) fn with_defaults<'d>(&self, defaults: impl Iterator<Item = &'d Resources>) -> Self {
        let mut pod = self.clone();
        for Container { resources, .. } in pod.containers.iter_mut().chain(&mut pod.init_containers) {
            fill(&mut resources.requests, &resources.limits);
        }

        let mut requested = pod.of_containers().requests;
        if let Some(whole) = pod.resources.as_mut().filter(|whole| !whole.limits.is_empty()) {
            requested.retain(|resource, _| is_cpu_or_memory(resource));
            fill(&mut whole.requests, &requested);
            fill(&mut whole.requests, &whole.limits);
        }

        for defaults in defaults {
            for Container { resources, .. } in pod.containers.iter_mut().chain(&mut pod.init_containers) {
                fill(&mut resources.requests, &defaults.requests);
                fill(&mut resources.limits, &defaults.limits);
            }
        }
        pod
    }

    /// This pod without some requests and limits of its containers.
    pub(super) fn without(&self, is_dropped: impl Fn(Field<'_>) -> bool) -> Self {
        let mut pod = self.clone();
        for Container { name, resources, .. } in pod.containers.iter_mut().chain(&mut pod.init_containers) {
            for (part, amounts) in [("request", &mut resources.requests), ("limit", &mut resources.limits)] {
                amounts.retain(|resource, _| !is_dropped(Field { container: name, part, resource }));
            }
        }
        pod
    }

    /// The most that the containers need at one time. Sidecars go on running, and each other init container runs alone
    /// beside them.
    pub(super) fn of_containers(&self) -> Resources {
        let peak_of = |part: fn(&Resources) -> &Amounts| {
            let mut running = Amounts::new();
            let mut peak = Amounts::new();
            for container in &self.init_containers {
                let mut meanwhile = running.clone();
                add(&mut meanwhile, part(&container.resources));
                raise(&mut peak, &meanwhile);
                if container.restart_policy.as_deref() == Some("Always") {
                    running = meanwhile;
                }
            }

            for container in &self.containers {
                add(&mut running, part(&container.resources));
            }
            raise(&mut running, &peak);
            running
        };
        Resources { requests: peak_of(|resources| &resources.requests), limits: peak_of(|resources| &resources.limits) }
    }

    /// What the pod needs: its own values, or else those of its containers.
    pub(super) fn total(&self) -> Resources {
        let mut total = self.of_containers();
        let own = self.resources.clone().unwrap_or_default();
        total.requests.extend(own.requests);
        total.limits.extend(own.limits);
        total
    }

    /// A finished pod counts only for `count/pods`.
    pub(super) fn usage(&self, is_finished: bool) -> Usage {
        let mut amounts = Amounts::from([("count/pods".to_owned(), ONE)]);
        if !is_finished {
            let Resources { mut requests, limits } = self.total();
            add(&mut requests, &self.overhead);
            amounts.insert("pods".to_owned(), ONE);
            amounts.extend(requests.into_iter().map(|(resource, amount)| (format!("requests.{resource}"), amount)));
            for (resource, limit) in limits {
                if limit > 0 && (is_cpu_or_memory(&resource) || resource == "ephemeral-storage") {
                    amounts.insert(format!("limits.{resource}"), limit + self.overhead.get(&resource).unwrap_or(&0));
                }
            }
        }

        Usage { amounts, scopes: self.scopes() }
    }

    /// The scopes of quotas that the pod is in, each with its value or an empty one.
    fn scopes(&self) -> BTreeSet<(&'static str, String)> {
        let states_any = |resources: &Resources| {
            let mut amounts = resources.requests.iter().chain(&resources.limits);
            amounts.any(|(resource, amount)| is_cpu_or_memory(resource) && *amount > 0)
        };
        let has_resources = match &self.resources {
            Some(pod_resources) => states_any(pod_resources),
            None => self.all_containers().any(states_any),
        };

        let by_deadline = if self.active_deadline_seconds.is_some() { "Terminating" } else { "NotTerminating" };
        let by_resources = if has_resources { "NotBestEffort" } else { "BestEffort" };
        let mut scopes = BTreeSet::from([(by_deadline, String::new()), (by_resources, String::new())]);
        if self.has_affinity_elsewhere {
            scopes.insert(("CrossNamespacePodAffinity", String::new()));
        }
        if !self.priority_class_name.is_empty() {
            scopes.insert(("PriorityClass", self.priority_class_name.clone()));
        }
        scopes
    }
}

pub(super) fn is_cpu_or_memory(resource: &str) -> bool {
    ["cpu", "memory"].contains(&resource)
}

/// Whether a term of an affinity looks at the pods of other namespaces.
fn names_other_namespaces<'de, D: Deserializer<'de>>(affinity: D) -> Result<bool, D::Error> {
    let affinity = Value::deserialize(affinity)?;
    let lists = ["podAffinity", "podAntiAffinity"].into_iter().filter_map(|kind| affinity[kind].as_object());
    let terms = lists.flat_map(serde_json::Map::values).filter_map(Value::as_array).flatten();
    let mut terms = terms.map(|term| term.get("podAffinityTerm").unwrap_or(term));
    Ok(terms.any(|term| term["namespaces"][0].is_string() || term["namespaceSelector"].is_object()))
}

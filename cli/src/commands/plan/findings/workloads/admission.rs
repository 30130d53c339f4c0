//! Why the API server would refuse a pod or a volume claim, given the quotas and LimitRanges of its namespace.
//!
//! The rules are those of Kubernetes' admission plugins LimitRanger and ResourceQuota, and of its validation of
//! resources. The test `c127_the_plan_agrees_with_the_api_server` compares them with the real ones.

use std::collections::BTreeMap;

use nsclass_reconcile::claims::{Amounts, quantity};
use nsclass_shared::class::check::value_rules::needs_equal_request_and_limit;
use serde::Serialize;

use super::pod::Pod;
use crate::guardrails::{
    amounts::{MILLI, ONE, Resources, Usage},
    limits::{Bounds, Limits, Quota, Range},
};

/// A kind of refusal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) enum Rule {
    /// A default of a LimitRange makes the pod invalid.
    Default,
    Minimum,
    Maximum,
    Ratio,
    /// A quota demands a request or a limit.
    Unstated,
    /// A quota leaves no room.
    Room,
}

/// For each rule and resource, the end of a sentence that begins with the workload.
pub(super) type Refusals = BTreeMap<(Rule, String), String>;

/// The next pod of a workload, and the volume claims that it needs.
#[derive(Debug, Default)]
pub(super) struct Next {
    pub(super) pod: Option<Pod>,
    /// The running pods, if one of them is deleted first.
    pub(super) replaces: Vec<Usage>,
    /// The requests of each claim.
    pub(super) claims: Vec<Amounts>,
}

/// A namespace, as admission sees it.
pub(super) struct Admission<'a> {
    pub(super) limits: &'a Limits,
    /// The quotas that exist today.
    pub(super) today: &'a Limits,
    /// How much of a resource is in use in the scopes of a quota.
    pub(super) used: &'a dyn Fn(&Quota, &str) -> i128,
}

impl Admission<'_> {
    pub(super) fn refusals(&self, next: &Next) -> Refusals {
        let mut refusals = Refusals::new();
        for bounds in self.limits.bounds("PersistentVolumeClaim") {
            for requests in &next.claims {
                // A claim has no limits. Its request is compared with both the minimum and the maximum.
                let resources = Resources { requests: requests.clone(), limits: requests.clone() };
                check_min_and_max(bounds, &resources, "", &mut refusals);
            }
        }

        let Some(spec) = &next.pod else { return refusals };
        // If two LimitRanges have a default for one value, the API server takes either. So each comes first once.
        let defaults: Vec<Resources> = self.limits.ranges.values().map(Range::defaults).collect();
        for first in 0..defaults.len().max(1) {
            let pod = spec.with_defaults(defaults[first..].iter().chain(&defaults[..first]));
            validate(&pod, &mut refusals);
            for bounds in self.limits.bounds("Container") {
                for resources in pod.all_containers() {
                    check_bounds(bounds, resources, "", &mut refusals);
                }
            }
            for bounds in self.limits.bounds("Pod") {
                check_bounds(bounds, &pod.total(), " for a pod", &mut refusals);
            }
            self.check_quotas(&pod, &next.replaces, &mut refusals);
        }
        refusals
    }

    fn check_quotas(&self, pod: &Pod, replaces: &[Usage], refusals: &mut Refusals) {
        let usage = pod.usage(false);
        let has_own_resources = pod.resources.as_ref().is_some_and(|own| *own != Resources::default());

        for quota in self.limits.quotas.values().filter(|quota| quota.selects(&usage)) {
            for limit in &quota.hard {
                let key = limit.key.as_str();
                if !has_own_resources && pod.all_containers().any(|resources| is_unstated(resources, key)) {
                    let why = match self.today.lowest(&quota.scopes, key) {
                        None => format!("states no {key}, which the new quota demands"),
                        Some(_) => format!("states no {key}, which the quota demands, and would get no default"),
                    };
                    refuse(refusals, Rule::Unstated, key, why);
                }

                let needed = quota.takes(&usage, key);
                if needed == 0 {
                    continue;
                }
                let freed = replaces.iter().map(|old| quota.takes(old, key)).min().unwrap_or_default();
                let room = (limit.amount - (self.used)(quota, key) + freed).max(0);
                if needed > room {
                    let purpose = if replaces.is_empty() { "for one more pod" } else { "to replace a pod" };
                    refuse(refusals, Rule::Room, key, lack_of_room(key, needed, room, purpose));
                }
            }
        }
    }
}

/// Whether a container lacks a request or a limit that a quota on `key` demands.
fn is_unstated(resources: &Resources, key: &str) -> bool {
    match key.split_once('.') {
        Some(("requests", resource @ ("cpu" | "memory"))) => !resources.requests.contains_key(resource),
        Some(("limits", resource @ ("cpu" | "memory"))) => !resources.limits.contains_key(resource),
        _ => false,
    }
}

/// Says that a pod needs more of `key` than a quota has room for.
fn lack_of_room(key: &str, needed: i128, room: i128, purpose: &str) -> String {
    let needed = match key.split_once('.') {
        Some(("limits", resource)) => format!("a limit of {}", phrase(resource, needed)),
        Some((_, resource)) => phrase(resource, needed),
        None => format!("a place in {key}"),
    };
    let room = if room == 0 { "none".to_owned() } else { quantity(room) };
    format!("needs {needed} {purpose}, but the quota would leave {room}")
}

/// The API server validates a pod after it has got its defaults.
fn validate(pod: &Pod, refusals: &mut Refusals) {
    for Resources { requests, limits } in pod.all_containers() {
        for (resource, request) in requests {
            let is_exact = needs_equal_request_and_limit(resource);
            let limit = limits.get(resource);
            if limit.is_some_and(|limit| request > limit) || (is_exact && limit != Some(request)) {
                let limit =
                    limit.map_or_else(|| "no limit".to_owned(), |limit| format!("a limit of {}", quantity(*limit)));
                let why = format!("asks for {}, but the LimitRange would give it {limit}", phrase(resource, *request));
                refuse(refusals, Rule::Default, resource, why);
            }
        }
    }

    let Some(pod_resources) = &pod.resources else { return };
    let container_requests = pod.of_containers().requests;
    let limits = pod.containers.iter().map(|container| (&container.resources.limits, &pod_resources.limits));
    for (of_containers, of_pod) in limits.chain([(&container_requests, &pod_resources.requests)]) {
        for (resource, maximum) in of_pod {
            if let Some(amount) = of_containers.get(resource).filter(|amount| *amount > maximum) {
                let maximum = phrase(resource, *maximum);
                let amount = quantity(*amount);
                let why =
                    format!("has {maximum} for the whole pod, but the LimitRange would give its containers {amount}");
                refuse(refusals, Rule::Default, resource, why);
            }
        }
    }
}

/// `place` says what the bounds are for, unless that is a container.
fn check_bounds(bounds: &Bounds, resources: &Resources, place: &str, refusals: &mut Refusals) {
    check_min_and_max(bounds, resources, place, refusals);

    for (resource, maximum) in &bounds.max_limit_request_ratio {
        let stated =
            [&resources.requests, &resources.limits].map(|amounts| amounts.get(resource).filter(|amount| **amount > 0));
        let why = match stated {
            [Some(request), Some(limit)] if !exceeds_ratio(*request, *limit, *maximum) => continue,
            [Some(request), Some(limit)] => {
                let limit = phrase(resource, *limit);
                let request = quantity(*request);
                let maximum = thousandths(*maximum) / 1000.0;
                format!(
                    "has a limit of {limit} and a request of {request}{place}, but the LimitRange would allow a ratio of {maximum}"
                )
            }
            _ => format!(
                "lacks a request or a limit of {resource}{place}, and the ratio in the LimitRange would demand both"
            ),
        };
        refuse(refusals, Rule::Ratio, resource, why);
    }
}

fn check_min_and_max(
    bounds: &Bounds,
    Resources { requests, limits }: &Resources,
    place: &str,
    refusals: &mut Refusals,
) {
    let stated = |resource: &String| requests.get(resource).into_iter().chain(limits.get(resource)).copied();

    for (resource, minimum) in &bounds.min {
        let lowest = if requests.contains_key(resource) { stated(resource).min() } else { None };
        let why = match lowest {
            Some(amount) if amount >= *minimum => continue,
            Some(amount) => format!("asks for {}", phrase(resource, amount)),
            None => format!("states no requests.{resource}"),
        };
        let why = format!("{why}{place}, but the LimitRange would demand at least {}", quantity(*minimum));
        refuse(refusals, Rule::Minimum, resource, why);
    }

    for (resource, maximum) in &bounds.max {
        let highest = if limits.contains_key(resource) { stated(resource).max() } else { None };
        let why = match highest {
            Some(amount) if amount <= *maximum => continue,
            Some(amount) => format!("asks for {}", phrase(resource, amount)),
            None => format!("states no limits.{resource}"),
        };
        let why = format!("{why}{place}, but the LimitRange would allow {}", quantity(*maximum));
        refuse(refusals, Rule::Maximum, resource, why);
    }
}

/// The API server divides floats, and so can refuse a ratio that equals the maximum.
fn exceeds_ratio(request: i128, limit: i128, maximum: i128) -> bool {
    thousandths(limit) / thousandths(request) * 1000.0 > thousandths(maximum)
}

#[allow(clippy::cast_precision_loss, reason = "the API server has the same loss")]
fn thousandths(amount: i128) -> f64 {
    (amount / MILLI) as f64
}

fn refuse(refusals: &mut Refusals, rule: Rule, resource: &str, why: String) {
    refusals.entry((rule, resource.to_owned())).or_insert(why);
}

/// Such as `2 CPUs` or `6Gi of memory`.
fn phrase(resource: &str, amount: i128) -> String {
    match resource {
        "cpu" if amount == ONE => "1 CPU".to_owned(),
        "cpu" if amount % ONE == 0 => format!("{} CPUs", amount / ONE),
        "cpu" => format!("{} of CPU", quantity(amount)),
        _ => format!("{} of {resource}", quantity(amount)),
    }
}

//! The names and amounts of the resources that quotas and LimitRanges limit.

use nsclass_quantity::nanos;
use serde_json::Value;

const OF_CONTAINERS: [&str; 3] = ["cpu", "memory", "ephemeral-storage"];

/// What a quota can count without the prefix `count/`.
pub(super) const COUNTED: [&str; 9] = [
    "configmaps",
    "persistentvolumeclaims",
    "pods",
    "replicationcontrollers",
    "resourcequotas",
    "secrets",
    "services",
    "services.loadbalancers",
    "services.nodeports",
];

/// Devices and huge pages cannot be shared, so their request must be their limit.
pub fn needs_equal_request_and_limit(resource: &str) -> bool {
    resource.starts_with("hugepages-") || is_extended(resource)
}

/// Whether a resource has a domain other than that of Kubernetes, as `example.com/gpu` has.
pub fn is_extended(resource: &str) -> bool {
    resource.contains('/') && !resource.contains("kubernetes.io/")
}

pub(super) fn is_of_containers(resource: &str) -> bool {
    OF_CONTAINERS.contains(&resource) || resource.starts_with("hugepages-")
}

/// Whether a quota knows this name without a domain.
pub(super) fn is_of_quotas(resource: &str) -> bool {
    match resource.split_once('.') {
        Some(("requests", name)) => name == "storage" || is_of_containers(name),
        Some(("limits", name)) => OF_CONTAINERS.contains(&name),
        _ => COUNTED.contains(&resource) || is_of_containers(resource),
    }
}

/// The API server rounds an amount away from zero, to thousandths, before it compares.
pub(super) fn thousandths(quantity: &Value) -> Option<i128> {
    let nanos = nanos(quantity)?;
    Some(nanos / 1_000_000 + (nanos % 1_000_000).signum())
}

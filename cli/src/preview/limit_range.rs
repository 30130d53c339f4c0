//! Why the API server would refuse a LimitRange, although all its fields exist (class.md C80).
//!
//! The test `c80_the_plan_blocks_the_limit_ranges_that_the_api_server_refuses` compares these rules with the real ones.

use std::collections::BTreeSet;

use nsclass_manifests::live::nanos;
use nsclass_shared::class::CompiledItem;
use nsclass_shared::class::finding::{Finding, Reason};
use nsclass_shared::class::path::{FieldPath, Step};
use nsclass_shared::validity::{is_qualified_name, is_quantity};
use serde_json::Value;

/// The fields of an entry whose amounts must not fall, in this order.
const RISING: [&str; 4] = ["min", "defaultRequest", "default", "max"];
const RATIO: &str = "maxLimitRequestRatio";

const CONTAINER_RESOURCES: [&str; 3] = ["cpu", "memory", "ephemeral-storage"];
/// The further names without a domain that Kubernetes knows.
const OTHER_RESOURCES: [&str; 11] = [
    "configmaps",
    "persistentvolumeclaims",
    "pods",
    "replicationcontrollers",
    "requests.storage",
    "resourcequotas",
    "secrets",
    "services",
    "services.loadbalancers",
    "services.nodeports",
    "storage",
];

struct Mistake {
    message: String,
    remedy: &'static str,
}

/// The first mistake in an object of this item, if it is a LimitRange.
pub(super) fn check(item: &CompiledItem<'_>, object: &Value) -> Option<Finding> {
    if !item.gvk().group_kind().is("", "LimitRange") {
        return None;
    }
    let entries = object["spec"]["limits"].as_array()?;
    entries.iter().enumerate().find_map(|(index, entry)| {
        let Mistake { message, remedy } = check_entry(entry, &entries[..index]).err()?;
        let path = FieldPath::of(["spec", "limits"]).then(Step::Index(index));
        Some(item.item_ref().error(Reason::InvalidManifest, &path, message, remedy))
    })
}

/// Devices and huge pages cannot be shared, so their request must be their limit.
pub(crate) fn needs_equal_request_and_limit(resource: &str) -> bool {
    resource.starts_with("hugepages-") || is_extended(resource)
}

/// Whether a resource has a domain other than that of Kubernetes, as `example.com/gpu` has.
pub(crate) fn is_extended(resource: &str) -> bool {
    resource.contains('/') && !resource.contains("kubernetes.io/")
}

fn refuse(message: impl Into<String>, remedy: &'static str) -> Result<(), Mistake> {
    Err(Mistake { message: message.into(), remedy })
}

fn check_entry(entry: &Value, earlier: &[Value]) -> Result<(), Mistake> {
    let limit_type = entry["type"].as_str().unwrap_or_default();
    let resources_in = |field: &str| entry[field].as_object().into_iter().flat_map(serde_json::Map::keys);
    let has_defaults = resources_in("default").chain(resources_in("defaultRequest")).next().is_some();
    let limits_storage = resources_in("min").chain(resources_in("max")).any(|resource| resource == "storage");
    match limit_type {
        _ if earlier.iter().any(|other| other["type"] == limit_type) => {
            return refuse(format!("the type {limit_type} has two entries"), "merge them");
        }
        "Pod" if has_defaults => return refuse("the type Pod cannot have defaults", "move them to the type Container"),
        "PersistentVolumeClaim" if !limits_storage => {
            return refuse("the type PersistentVolumeClaim must limit storage", "add min.storage or max.storage");
        }
        "Container" | "Pod" | "PersistentVolumeClaim" => {}
        other if other.contains('/') && is_qualified_name(other) => {}
        other => return refuse(format!("{other:?} is not a type"), "write Container, Pod or PersistentVolumeClaim"),
    }
    let resources: BTreeSet<&String> = RISING.into_iter().chain([RATIO]).flat_map(resources_in).collect();
    for resource in resources {
        check_name(limit_type, resource)?;
        check_amounts(entry, resource)?;
        check_ratio(entry, resource)?;
    }
    Ok(())
}

fn check_name(limit_type: &str, resource: &str) -> Result<(), Mistake> {
    let is_for_pods = ["Container", "Pod"].contains(&limit_type);
    let is_of_containers = |name: &str| CONTAINER_RESOURCES.contains(&name) || name.starts_with("hugepages-");
    let is_known = if is_for_pods && is_extended(resource) {
        !resource.starts_with("requests.")
    } else if resource.contains('/') || is_of_containers(resource) {
        true
    } else if is_for_pods {
        false
    } else {
        OTHER_RESOURCES.contains(&resource)
            || resource.strip_prefix("requests.").is_some_and(is_of_containers)
            || resource.strip_prefix("limits.").is_some_and(|name| CONTAINER_RESOURCES.contains(&name))
    };
    if is_known && is_qualified_name(resource) {
        return Ok(());
    }
    let remedy = if is_for_pods { "write a name such as cpu, memory or example.com/gpu" } else { "write storage" };
    refuse(format!("{resource:?} is not a resource of the type {limit_type}"), remedy)
}

fn check_amounts(entry: &Value, resource: &str) -> Result<(), Mistake> {
    for field in RISING.into_iter().chain([RATIO]) {
        if entry[field][resource].as_str().is_some_and(|text| !is_quantity(text)) {
            return refuse(
                format!("{} is not a quantity", shown(entry, field, resource)),
                "write one such as 64Gi or 500m",
            );
        }
    }
    let amount = |field: &'static str| Some((field, thousandths(&entry[field][resource])?));
    let amounts: Vec<_> = RISING.into_iter().filter_map(amount).collect();
    for ((lower_field, lower), (upper_field, upper)) in amounts.iter().zip(amounts.iter().skip(1)) {
        // A container gets the maximum as its limit if there is no default.
        let gives_limit = *upper_field == "default" || entry["type"] == "Container";
        let must_be_equal = *lower_field == "defaultRequest" && gives_limit && needs_equal_request_and_limit(resource);
        let (relation, remedy) = if lower > upper {
            ("is greater than", "keep the order min, defaultRequest, default, max")
        } else if must_be_equal && lower != upper {
            ("differs from", "give defaultRequest and default the same amount, because this resource cannot be shared")
        } else {
            continue;
        };
        let [lower, upper] = [lower_field, upper_field].map(|field| shown(entry, field, resource));
        return refuse(format!("{lower} {relation} {upper}"), remedy);
    }
    Ok(())
}

#[allow(clippy::cast_precision_loss, reason = "the API server divides floats too")]
fn check_ratio(entry: &Value, resource: &str) -> Result<(), Mistake> {
    match [RATIO, "min", "max"].map(|field| thousandths(&entry[field][resource])) {
        [Some(ratio), ..] if ratio < 1000 => {
            refuse(format!("{} is less than 1", shown(entry, RATIO, resource)), "raise the ratio")
        }
        [Some(ratio), Some(min), Some(max)] if ratio as f64 / 1000.0 > max as f64 / min as f64 => {
            let message = format!("{} is greater than max divided by min", shown(entry, RATIO, resource));
            refuse(message, "lower the ratio, or remove it")
        }
        _ => Ok(()),
    }
}

/// The API server rounds an amount away from zero, to thousandths, before it compares.
fn thousandths(quantity: &Value) -> Option<i128> {
    let nanos = nanos(quantity)?;
    Some(nanos / 1_000_000 + (nanos % 1_000_000).signum())
}

/// Such as `max.cpu (500m)`.
fn shown(entry: &Value, field: &str, resource: &str) -> String {
    let amount = &entry[field][resource];
    format!("{field}.{resource} ({})", amount.as_str().map_or_else(|| amount.to_string(), str::to_owned))
}

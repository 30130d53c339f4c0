//! The rules for a LimitRange.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{
    field::{Field, Mistakes},
    resources::{is_extended, is_of_containers, is_of_quotas, needs_equal_request_and_limit, thousandths},
};
use crate::validity::{is_qualified_name, is_quantity};

/// The fields of an entry whose amounts must not fall, in this order.
const RISING: [&str; 4] = ["min", "defaultRequest", "default", "max"];
const RATIO: &str = "maxLimitRequestRatio";

struct Refusal {
    message: String,
    remedy: &'static str,
}

pub(super) fn check_blank_amounts(range: &Field<'_>, mistakes: &mut Mistakes) {
    for entry in range.get("spec").get("limits").elements() {
        for field in RISING.into_iter().chain([RATIO]) {
            mistakes.require_values(&entry.get(field));
        }
    }
}

/// Adds the blank amounts, and the first other mistake.
pub(super) fn check(range: &Field<'_>, mistakes: &mut Mistakes) {
    check_blank_amounts(range, mistakes);

    let mut earlier_types = BTreeSet::new();
    for entry in range.get("spec").get("limits").elements() {
        if let Err(Refusal { message, remedy }) = check_entry(entry.value, &earlier_types) {
            return mistakes.refuse(&entry, message, remedy);
        }
        earlier_types.extend(entry.get("type").text());
    }
}

fn refuse(message: impl Into<String>, remedy: &'static str) -> Result<(), Refusal> {
    Err(Refusal { message: message.into(), remedy })
}

fn check_entry(entry: &Value, earlier_types: &BTreeSet<&str>) -> Result<(), Refusal> {
    let limit_type = entry["type"].as_str().unwrap_or_default();
    let resources_in = |field: &str| entry[field].as_object().into_iter().flat_map(serde_json::Map::keys);
    let has_defaults = resources_in("default").chain(resources_in("defaultRequest")).next().is_some();
    let limits_storage = resources_in("min").chain(resources_in("max")).any(|resource| resource == "storage");
    match limit_type {
        _ if earlier_types.contains(limit_type) => {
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

fn check_name(limit_type: &str, resource: &str) -> Result<(), Refusal> {
    let is_for_pods = ["Container", "Pod"].contains(&limit_type);
    let is_known = if is_for_pods && is_extended(resource) {
        !resource.starts_with("requests.")
    } else if resource.contains('/') || is_of_containers(resource) {
        true
    } else if is_for_pods {
        false
    } else {
        resource == "storage" || is_of_quotas(resource)
    };
    if is_known && is_qualified_name(resource) {
        return Ok(());
    }

    let remedy = if is_for_pods { "write a name such as cpu, memory or example.com/gpu" } else { "write storage" };
    refuse(format!("{resource:?} is not a resource of the type {limit_type}"), remedy)
}

fn check_amounts(entry: &Value, resource: &str) -> Result<(), Refusal> {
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
fn check_ratio(entry: &Value, resource: &str) -> Result<(), Refusal> {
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

/// Such as `max.cpu (500m)`.
fn shown(entry: &Value, field: &str, resource: &str) -> String {
    let amount = &entry[field][resource];
    format!("{field}.{resource} ({})", amount.as_str().map_or_else(|| amount.to_string(), str::to_owned))
}

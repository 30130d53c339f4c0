//! Reads and writes single amounts in the manifest of a quota or a LimitRange.
//!
//! The name of an amount is `RESOURCE` in a quota, and `TYPE.FIELD.RESOURCE` in a LimitRange.

use serde_json::{Map, Value, json};

const TYPES: [&str; 3] = ["Container", "Pod", "PersistentVolumeClaim"];
const FIELDS: [&str; 5] = ["min", "max", "default", "defaultRequest", "maxLimitRequestRatio"];

/// The kind of quotas.
pub const QUOTA: &str = "ResourceQuota";
/// The other kind that has amounts.
pub const RANGE: &str = "LimitRange";

/// A quota has two names for some resources. This is the longer one.
pub fn long_name(resource: &str) -> String {
    let is_request = ["cpu", "memory", "ephemeral-storage"].contains(&resource) || resource.starts_with("hugepages-");
    if is_request { format!("requests.{resource}") } else { resource.to_owned() }
}

/// The type, the field and the resource in the name of an amount of a LimitRange.
pub(super) fn parts(name: &str) -> Option<[&str; 3]> {
    let (limit_type, rest) = name.split_once('.')?;
    let (field, resource) = rest.split_once('.')?;
    (TYPES.contains(&limit_type) && FIELDS.contains(&field)).then_some([limit_type, field, resource])
}

/// All amounts of a manifest with their names, in its order.
pub fn amounts(manifest: &Value) -> Vec<(String, String)> {
    let entries = |prefix: &str, map: &Value| -> Vec<(String, String)> {
        let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        map.as_object().into_iter().flatten().map(|(key, value)| (format!("{prefix}{key}"), text(value))).collect()
    };
    let mut all = entries("", &manifest["spec"]["hard"]);
    for entry in manifest["spec"]["limits"].as_array().into_iter().flatten() {
        let limit_type = entry["type"].as_str().unwrap_or_default();
        all.extend(FIELDS.iter().flat_map(|field| entries(&format!("{limit_type}.{field}."), &entry[field])));
    }
    all
}

/// One amount of a manifest, under either of its names.
pub fn amount(manifest: &Value, name: &str) -> Option<String> {
    let wanted = long_name(name);
    amounts(manifest).into_iter().find(|(name, _)| long_name(name) == wanted).map(|(_, value)| value)
}

/// Sets, adds or removes one amount. A manifest with a field of the wrong type stays as it is.
pub fn set_amount(manifest: &mut Value, name: &str, value: Option<&str>) {
    if manifest["kind"] == QUOTA {
        set_in_quota(manifest, name, value);
    } else {
        set_in_range(manifest, name, value);
    }
}

fn set_in_quota(manifest: &mut Value, name: &str, value: Option<&str>) -> Option<()> {
    let hard = map_at(map_at(manifest.as_object_mut()?, "spec")?, "hard")?;
    hard.retain(|resource, _| long_name(resource) != long_name(name));
    hard.extend(value.map(|value| (name.to_owned(), value.into())));
    Some(())
}

fn set_in_range(manifest: &mut Value, name: &str, value: Option<&str>) -> Option<()> {
    let [limit_type, field, resource] = parts(name)?;
    let entries =
        map_at(manifest.as_object_mut()?, "spec")?.entry("limits").or_insert_with(|| json!([])).as_array_mut()?;
    let index = entries.iter().position(|entry| entry["type"] == limit_type).unwrap_or_else(|| {
        entries.push(json!({ "type": limit_type }));
        entries.len() - 1
    });

    let entry = entries[index].as_object_mut()?;
    let amounts = map_at(entry, field)?;
    amounts.remove(resource);
    amounts.extend(value.map(|value| (resource.to_owned(), value.into())));
    if amounts.is_empty() {
        entry.remove(field);
    }
    if entry.len() == 1 {
        entries.remove(index);
    }
    Some(())
}

fn map_at<'m>(parent: &'m mut Map<String, Value>, key: &str) -> Option<&'m mut Map<String, Value>> {
    let value = parent.entry(key).or_insert(Value::Null);
    if value.is_null() {
        *value = json!({});
    }
    value.as_object_mut()
}

//! Objects as the API server stores them, so that a file and a live object can be compared.

use nsclass_manifests::live::{clean, for_document, nanos};
use nsclass_reconcile::live::content::content;
use nsclass_shared::identity::RBAC_GROUP;
use serde_json::{Value, json};

use super::read::USUAL;
use crate::applier::{Applier, has_options};

/// The object without the fields that its author has not written. The kinds in [`USUAL`] then get the defaults of the
/// API server.
pub(super) fn stored(object: &Value, namespace: &str) -> Value {
    let group = object["apiVersion"]
        .as_str()
        .and_then(|api_version| api_version.split_once('/'))
        .map_or("", |(group, _)| group);
    let Some([_, kind, _]) = USUAL.into_iter().find(|usual| usual[0] == group && object["kind"] == usual[1]) else {
        return for_document(object, None);
    };

    let mut object = clean(object, None);
    drop_empty(&mut object);

    match kind {
        "NetworkPolicy" => add_policy_defaults(&mut object),
        "LimitRange" => elements_at(&mut object, "/spec/limits").for_each(normalize_limit),
        "ResourceQuota" => {
            if let Some(amounts) = object.pointer_mut("/spec/hard") {
                amounts_to_text(amounts);
            }
        }
        "RoleBinding" => {
            if let Some(role) = object.get_mut("roleRef") {
                set_default(role, "apiGroup", json!(RBAC_GROUP));
            }
            for subject in elements_at(&mut object, "/subjects") {
                // Without a namespace, an account is one of the namespace of the binding. Both spellings stay as they
                // are.
                if subject["kind"] != "ServiceAccount" {
                    set_default(subject, "apiGroup", json!(RBAC_GROUP));
                }
            }
        }
        // OpenShift gives each account a pull secret of its own, which stays.
        "ServiceAccount" => {
            if let Some(secrets) = object.get_mut("imagePullSecrets").and_then(Value::as_array_mut) {
                secrets.retain(|secret| secret["name"].as_str().is_none_or(|name| !name.contains("-dockercfg-")));
            }
            drop_empty(&mut object);
        }
        _ => {}
    }

    if let Some(metadata) = object.get_mut("metadata") {
        set_default(metadata, "namespace", json!(namespace));
    }
    object
}

/// Removes the fields for which these kinds store nothing. An empty selector or rule says something.
fn drop_empty(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.values_mut().for_each(drop_empty);
            fields.retain(|key, value| match value {
                Value::Null => false,
                Value::Array(items) => !items.is_empty(),
                Value::Object(inner) => !(inner.is_empty() && ["matchLabels", "hard"].contains(&key.as_str())),
                Value::String(text) => !(text.is_empty() && key == "apiGroup"),
                _ => true,
            });
        }
        Value::Array(items) => items.iter_mut().for_each(drop_empty),
        _ => {}
    }
}

fn elements_at<'v>(value: &'v mut Value, pointer: &str) -> impl Iterator<Item = &'v mut Value> + use<'v> {
    value.pointer_mut(pointer).and_then(Value::as_array_mut).into_iter().flatten()
}

fn set_default(map: &mut Value, key: &str, default: Value) {
    if let Some(map) = map.as_object_mut() {
        map.entry(key).or_insert(default);
    }
}

fn add_policy_defaults(object: &mut Value) {
    set_default(object, "spec", json!({}));
    let spec = &mut object["spec"];
    let types = if spec["egress"].is_null() { json!(["Ingress"]) } else { json!(["Ingress", "Egress"]) };
    set_default(spec, "policyTypes", types);
    set_default(spec, "podSelector", json!({}));

    for direction in ["/ingress", "/egress"] {
        for port in elements_at(spec, direction).flat_map(|rule| elements_at(rule, "/ports")) {
            set_default(port, "protocol", json!("TCP"));
        }
    }
}

fn normalize_limit(limit: &mut Value) {
    if let Some(fields) = limit.as_object_mut() {
        fields.values_mut().for_each(amounts_to_text);
    }

    if limit["type"] == "Container" {
        for (to, from) in [("default", "max"), ("defaultRequest", "default"), ("defaultRequest", "min")] {
            for (resource, amount) in limit[from].as_object().cloned().unwrap_or_default() {
                set_default(limit, to, json!({}));
                set_default(&mut limit[to], &resource, amount);
            }
        }
    }
}

fn amounts_to_text(amounts: &mut Value) {
    let Some(amounts) = amounts.as_object_mut() else { return };
    for amount in amounts.values_mut().filter(|amount| amount.is_number()) {
        *amount = json!(amount.to_string());
    }
}

/// Whether the values in the `spec` of this object that look like quantities are quantities.
pub(super) fn has_quantities(object: &Value) -> bool {
    object["apiVersion"] == "v1" && (object["kind"] == "ResourceQuota" || object["kind"] == "LimitRange")
}

/// What the API server keeps of a quantity: its amount, and whether its unit is binary or an exponent.
pub(super) fn quantity(value: &Value) -> Option<(i128, bool, bool)> {
    let text = value.as_str()?;
    let has_exponent = text.trim_end_matches(['E', 'i']).contains(['e', 'E']);
    Some((nanos(value)?, text.ends_with('i'), has_exponent))
}

/// Whether taking over the object that was `read` leaves it as it is, apart from our marks and the protection from
/// pruning.
pub(super) fn is_unchanged(read: &Value, rendered: &Value) -> bool {
    let rendered = stored(rendered, read["metadata"]["namespace"].as_str().unwrap_or_default());

    let is_kept = |map: &str, key: &str, value: &Value| {
        let protection = Applier::ALL.into_iter().flat_map(Applier::protections).find(|protection| protection.0 == key);
        let old_value = &read["metadata"][map][key];
        let text = value.as_str().unwrap_or_default();
        old_value == value
            || key.starts_with("nsclass.io/")
            || (protection.is_some() && old_value.as_str().is_none_or(|old_value| has_options(text, old_value)))
    };
    let keeps_metadata = ["labels", "annotations"].into_iter().all(|map| {
        rendered["metadata"][map].as_object().into_iter().flatten().all(|(key, value)| is_kept(map, key, value))
    });

    keeps_metadata
        && read["apiVersion"] == rendered["apiVersion"]
        && is_same(&content(read), &content(&rendered), has_quantities(read))
}

fn is_same(a: &Value, b: &Value, has_quantities: bool) -> bool {
    match (a, b) {
        (Value::Object(a), Value::Object(b)) => {
            a.keys().eq(b.keys()) && a.values().zip(b.values()).all(|(a, b)| is_same(a, b, has_quantities))
        }
        (Value::Array(a), Value::Array(b)) => {
            a.len() == b.len() && a.iter().zip(b).all(|(a, b)| is_same(a, b, has_quantities))
        }
        _ => a == b || (has_quantities && quantity(a).is_some_and(|a| Some(a) == quantity(b))),
    }
}

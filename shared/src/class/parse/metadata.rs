//! Checks the metadata of an item (class.md C15).

use crate::{
    class::{
        finding::{Finding, ItemRef, Reason},
        parse::annotations,
        path::FieldPath,
    },
    json::Json,
    manifest::Manifest,
    names::{DOMAIN, TEMPLATE_ANNOTATION},
};

/// Metadata fields that a class can set.
const SETTABLE: [&str; 4] = ["name", "namespace", "labels", "annotations"];

/// Metadata fields that a class cannot set, and why.
const REFUSED: [(&str, &str); 11] = [
    ("uid", "the API server assigns it"),
    ("resourceVersion", "the API server sets it"),
    ("generation", "the API server sets it"),
    ("creationTimestamp", "the API server sets it"),
    ("deletionTimestamp", "the API server sets it"),
    ("deletionGracePeriodSeconds", "the API server sets it"),
    ("managedFields", "the API server maintains it"),
    ("selfLink", "Kubernetes no longer uses it"),
    ("ownerReferences", "the binding owns the objects of a class"),
    ("finalizers", "the object could not be deleted if no controller removes the finalizer"),
    ("generateName", "each reconcile would create another object"),
];

/// The errors in the metadata of an item.
pub(in crate::class) fn check(item: &ItemRef, resource: &Json<'_>) -> Vec<Finding> {
    let invalid = |path: &[&str], message: String, remedy: &str| {
        let path = path.iter().fold(FieldPath::of(["metadata"]), |path, key| path.key(key));
        item.error(Reason::InvalidManifest, &path, message, remedy)
    };
    let Some(metadata) = resource.get("metadata").and_then(Json::as_map) else {
        return vec![invalid(&[], "missing, or not a map".to_owned(), "add metadata with a name")];
    };

    let mut findings = Vec::new();
    if metadata.get("name").and_then(Json::as_text).is_none_or(|name| name.is_empty()) {
        findings.push(invalid(&["name"], "missing, empty or not a string".to_owned(), "add a name"));
    }

    for (field, value) in metadata.iter().filter(|(_, value)| !value.is_null()) {
        match field {
            "name" => {}
            "namespace" if value.as_text().is_none() => {
                findings.push(invalid(&[field], "not a string".to_owned(), "remove the field"));
            }
            "labels" | "annotations" => match value.as_map() {
                Some(map) => findings.extend(map.iter().filter_map(|(key, value)| entry(item, field, key, value))),
                None => {
                    findings.push(invalid(&[field], "not a map".to_owned(), "write one key: value pair on each line"));
                }
            },
            _ if SETTABLE.contains(&field) => {}
            _ => {
                let refusal = REFUSED.iter().find(|(refused, _)| *refused == field);
                let why = refusal.map_or("it is not a metadata field", |(_, why)| why);
                findings.push(invalid(&[field], format!("a class cannot set it: {why}"), "remove the field"));
            }
        }
    }
    findings
}

/// The error in one label or annotation.
fn entry(item: &ItemRef, field: &str, key: &str, value: &Json<'_>) -> Option<Finding> {
    let invalid = |message: String, remedy: String| {
        Some(item.error(Reason::InvalidManifest, &FieldPath::of(["metadata", field, key]), message, remedy))
    };
    let Some(text) = value.as_text() else {
        return invalid("not a string".to_owned(), "put the value in double quotes".to_owned());
    };
    if !is_ours(key) {
        return None;
    }

    let Some(annotation) = annotations::ALL.iter().find(|annotation| field == "annotations" && annotation.key == key)
    else {
        let allowed_keys: Vec<_> = annotations::ALL.iter().map(|annotation| annotation.key).collect();
        return invalid(
            format!("keys under {DOMAIN} are reserved for the operator"),
            format!("remove it; items can have the annotations {}", allowed_keys.join(", ")),
        );
    };

    let (last, others) = annotation.choices.split_last()?;
    if annotation.choices.contains(&text.as_ref()) {
        return None;
    }
    let others: Vec<String> = others.iter().map(|choice| format!("{choice:?}")).collect();
    invalid(format!("must be {} or {last:?}", others.join(", ")), "correct the value".to_owned())
}

/// Whether a key belongs to `nsclass.io` or one of its subdomains.
pub(super) fn is_ours(key: &str) -> bool {
    let prefix = key.split_once('/').map_or("", |(prefix, _)| prefix).as_bytes();
    let Some((rest, domain)) = prefix.len().checked_sub(DOMAIN.len()).and_then(|at| prefix.split_at_checked(at)) else {
        return false;
    };
    domain.eq_ignore_ascii_case(DOMAIN.as_bytes()) && (rest.is_empty() || rest.ends_with(b"."))
}

/// Whether variables in the item are replaced. The annotation `nsclass.io/template: "false"` turns that off (class.md
/// C12).
pub(in crate::class) fn is_template(resource: &Json<'_>) -> bool {
    resource.text(&["metadata", "annotations", TEMPLATE_ANNOTATION]) != Some("false")
}

/// Removes the status, metadata fields that are null, and annotations that do not reach the object.
pub(super) fn strip(manifest: &mut Json<'_>) {
    if let Some(fields) = manifest.as_map_mut() {
        fields.remove("status");
        if let Some(metadata) = fields.get_mut("metadata").and_then(Json::as_map_mut) {
            metadata.retain(|value| !value.is_null());
            annotations::strip(metadata);
        }
    }
}

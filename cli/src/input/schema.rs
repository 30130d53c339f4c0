//! Checks a class, a team or a Namespace against its definition, as the API server does. A plan cannot ask the server, because
//! its user may only read.
//!
//! The rules that are written in CEL or as patterns are checked by decoding the class.

use std::{fmt, sync::LazyLock};

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use nsclass_shared::{
    api::{namespace_class_crd, namespace_team_crd},
    class::parse::Spec,
    names::{GROUP, VERSION},
    scope::Selector,
    text::nearest,
};
use serde::Deserialize;
use serde_json::{Value, json};

/// Further fields of all objects, which `kubectl get` can print.
const METADATA: &str = "creationTimestamp deletionGracePeriodSeconds deletionTimestamp finalizers generateName generation \
    managedFields namespace ownerReferences resourceVersion selfLink uid";

static CLASS_SCHEMA: LazyLock<Value> = LazyLock::new(|| schema_of(&namespace_class_crd()));
static TEAM_SCHEMA: LazyLock<Value> = LazyLock::new(|| schema_of(&namespace_team_crd()));

/// The schema of a CRD, with the rules for `apiVersion`, `kind` and `metadata` that the API server adds.
fn schema_of(crd: &CustomResourceDefinition) -> Value {
    let mut schema = json!(crd)["spec"]["versions"][0]["schema"]["openAPIV3Schema"].take();
    let string_map = json!({ "type": "object", "additionalProperties": { "type": "string" } });
    let mut metadata =
        json!({ "name": { "type": "string", "maxLength": 63 }, "labels": string_map, "annotations": string_map });
    for field in METADATA.split(' ') {
        metadata[field] = json!({});
    }
    schema["required"] = json!(["apiVersion", "kind", "metadata", "spec"]);
    let fields = &mut schema["properties"];
    fields["apiVersion"] = json!({ "enum": [format!("{GROUP}/{VERSION}")] });
    fields["kind"] = json!({ "enum": [crd.spec.names.kind] });
    fields["metadata"] = json!({ "type": "object", "required": ["name"], "properties": metadata });
    fields["status"] = json!({});
    schema
}

/// Only the names of the fields. Their values are checked when they are read.
static NAMESPACE_SCHEMA: LazyLock<Value> = LazyLock::new(|| {
    let mut metadata = json!({ "name": {}, "labels": {}, "annotations": {} });
    for field in METADATA.split(' ') {
        metadata[field] = json!({});
    }
    json!({
        "required": ["apiVersion"],
        "properties": {
            "apiVersion": { "enum": ["v1"] },
            "kind": {},
            "metadata": { "properties": metadata },
            "spec": { "properties": { "finalizers": {} } },
            "status": {},
        },
    })
});

/// What is wrong with one field. It is shown as `PATH: PROBLEM`.
pub(crate) struct FieldError {
    /// Such as `spec.resources[0].kind`.
    pub(crate) path: String,
    problem: String,
}

impl FieldError {
    fn new(path: &str, problem: impl Into<String>) -> Self {
        Self { path: path.to_owned(), problem: problem.into() }
    }
}

impl fmt::Display for FieldError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.path, self.problem)
    }
}

/// The unknown fields of a Namespace, and a wrong `apiVersion`.
pub(super) fn namespace_errors(namespace: &Value) -> Vec<FieldError> {
    let mut errors = Vec::new();
    // A custom kind can be named Namespace too. Its group has a dot.
    if !namespace["apiVersion"].as_str().is_some_and(|version| version.contains('.')) {
        check(namespace, &NAMESPACE_SCHEMA, "", &mut errors);
    }
    errors
}

/// The errors of a class.
pub(crate) fn errors(class: &Value) -> Vec<FieldError> {
    let mut errors = Vec::new();
    check(class, &CLASS_SCHEMA, "", &mut errors);
    if !errors.iter().any(|error| error.path.starts_with("spec")) {
        errors.extend(decoding_error(&class["spec"], "spec", &|spec| spec));
    }
    check_metadata(class, &mut errors);
    errors
}

/// The errors of a team.
pub(super) fn team_errors(team: &Value) -> Vec<FieldError> {
    let mut errors = Vec::new();
    check(team, &TEAM_SCHEMA, "", &mut errors);
    check_metadata(team, &mut errors);
    errors
}

fn check_metadata(object: &Value, errors: &mut Vec<FieldError>) {
    if let Some(name) = object["metadata"]["name"].as_str()
        && !name.split('.').all(is_valid_name_part)
    {
        errors
            .push(FieldError::new("metadata.name", "use only lower-case letters and digits, with - or . between them"));
    }
    // Labels are valid if a selector for them is valid.
    if let Ok(selector) = serde_json::from_value(json!({ "matchLabels": object["metadata"]["labels"] }))
        && let Err(error) = Selector::compile(&selector)
    {
        errors.push(FieldError::new("metadata.labels", error.to_string()));
    }
}

/// Checks the characters between two dots of a name. The schema checks the length.
fn is_valid_name_part(part: &str) -> bool {
    !part.is_empty()
        && !part.starts_with('-')
        && !part.ends_with('-')
        && part.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
}

/// The spec of a class, with the defaults that the API server gives to its top-level fields.
pub(crate) fn with_defaults(spec: &Value) -> Value {
    let mut spec = spec.as_object().cloned().unwrap_or_default();
    spec.retain(|_, value| !value.is_null());
    for (field, schema) in CLASS_SCHEMA["properties"]["spec"]["properties"].as_object().into_iter().flatten() {
        if let Some(default) = schema.get("default") {
            spec.entry(field).or_insert_with(|| default.clone());
        }
    }
    Value::Object(spec)
}

/// Finds the field that keeps a spec from being decoded.
///
/// Serde does not name the field. So each field is decoded alone, and the search goes on inside the field that gives
/// the same error. `wrap_in_spec` builds a spec that has nothing but the given value at `path`.
fn decoding_error(value: &Value, path: &str, wrap_in_spec: &dyn Fn(Value) -> Value) -> Option<FieldError> {
    let error_of = |value: Value| Spec::deserialize(wrap_in_spec(value)).err().map(|error| error.to_string());
    let error = error_of(value.clone())?;
    for (key, field) in value.as_object().into_iter().flatten() {
        if error_of(json!({ key: field })).as_ref() == Some(&error) {
            let wrap_field = |field: Value| wrap_in_spec(json!({ key: field }));
            return decoding_error(field, &field_path(path, key), &wrap_field);
        }
    }
    Some(FieldError::new(path, error))
}

/// Adds the errors of the value at `path`, and of everything in that value.
fn check(value: &Value, schema: &Value, path: &str, errors: &mut Vec<FieldError>) {
    let problem = wrong_type(value, schema)
        .or_else(|| not_in_enum(value, schema))
        .or_else(|| wrong_length(value, schema))
        .or_else(|| duplicate_in_set(value, schema));
    if let Some(problem) = problem {
        errors.push(FieldError::new(path, problem));
        return;
    }

    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        check(item, &schema["items"], &format!("{path}[{index}]"), errors);
    }
    for key in schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        if value[key].is_null() {
            errors.push(FieldError::new(&field_path(path, key), "this field is required"));
        }
    }
    for (key, field) in value.as_object().into_iter().flatten() {
        if let Some(field_schema) = schema["properties"].get(key).or(schema.get("additionalProperties")) {
            if !field.is_null() {
                check(field, field_schema, &field_path(path, key), errors);
            }
        } else if let Some(known) = schema["properties"].as_object()
            && schema["x-kubernetes-preserve-unknown-fields"] != true
        {
            let parent = known.iter().find(|(_, child)| child["properties"].get(key).is_some());
            let nested = parent.map(|(parent, _)| format!("{parent}.{key}"));
            let problem = match nearest(key, known.keys().map(String::as_str)).or(nested.as_deref()) {
                Some(name) => format!("unknown field; did you mean {name}?"),
                None => "unknown field; remove it".to_owned(),
            };
            errors.push(FieldError::new(&field_path(path, key), problem));
        }
    }
}

fn field_path(parent: &str, key: &str) -> String {
    if parent.is_empty() { key.to_owned() } else { format!("{parent}.{key}") }
}

fn wrong_type(value: &Value, schema: &Value) -> Option<String> {
    let quoting_hint = if value.is_number() || value.is_boolean() { "; put the value in double quotes" } else { "" };
    if schema["x-kubernetes-int-or-string"] == true && !value.is_string() && !value.is_i64() {
        return Some(format!("must be a string or an integer{quoting_hint}"));
    }
    let wanted = schema["type"].as_str()?;
    let has_type = match wanted {
        "string" => value.is_string(),
        "array" => value.is_array(),
        "object" => value.is_object(),
        "integer" => value.is_i64() || value.is_u64(),
        "boolean" => value.is_boolean(),
        _ => false,
    };
    if has_type {
        return None;
    }
    let hint = if wanted == "string" { quoting_hint } else { "" };
    Some(format!("must be of type {wanted}{hint}"))
}

fn not_in_enum(value: &Value, schema: &Value) -> Option<String> {
    let allowed = schema["enum"].as_array()?;
    if allowed.contains(value) {
        return None;
    }
    let names: Vec<_> = allowed.iter().filter_map(Value::as_str).collect();
    Some(format!("must be {}", names.join(" or ")))
}

fn wrong_length(value: &Value, schema: &Value) -> Option<String> {
    match value {
        Value::String(text) => outside_limits(text.chars().count(), &schema["minLength"], &schema["maxLength"]),
        Value::Array(items) => outside_limits(items.len(), &schema["minItems"], &schema["maxItems"]),
        Value::Object(fields) => outside_limits(fields.len(), &schema["minProperties"], &schema["maxProperties"]),
        _ => None,
    }
}

fn outside_limits(length: usize, minimum: &Value, maximum: &Value) -> Option<String> {
    let length = length as u64;
    if let Some(minimum) = minimum.as_u64()
        && length < minimum
    {
        return Some(format!("has the length {length}, but needs at least {minimum}"));
    }
    if let Some(maximum) = maximum.as_u64()
        && length > maximum
    {
        return Some(format!("has the length {length}, but at most {maximum} is allowed"));
    }
    None
}

fn duplicate_in_set(value: &Value, schema: &Value) -> Option<String> {
    if schema["x-kubernetes-list-type"] != "set" {
        return None;
    }
    let items = value.as_array()?;
    for (index, item) in items.iter().enumerate() {
        if items[..index].contains(item) {
            return Some(format!("has {item} twice"));
        }
    }
    None
}

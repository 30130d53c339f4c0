//! Fields that the API server derives from others in the same structure, or allocates, if they are missing.

use serde_json::{Map, Value};

use crate::field_path::FieldPath;

type Object = Map<String, Value>;

/// Mappings whose missing entries are copied from another one: requests from limits, and those of a `LimitRange`. A
/// copy of a copy comes first.
const COPIES: [(&str, &str); 4] =
    [("requests", "limits"), ("defaultRequest", "default"), ("defaultRequest", "min"), ("default", "max")];

/// Removes the entries that were copied and that the document lacks.
pub(super) fn remove_copied_entries(live: &mut Object, own: Option<&Object>) {
    for (copy, source) in COPIES {
        let Some(Value::Object(source)) = live.get(source).cloned() else { continue };
        let Some(Value::Object(entries)) = live.get_mut(copy) else { continue };
        let written = own.and_then(|own| own.get(copy));
        let is_written = |key: &String| written.is_some_and(|written| written.get(key).is_some());
        entries.retain(|key, value| is_written(key) || source.get(key) != Some(value));
        if entries.is_empty() && written.is_none() {
            live.remove(copy);
        }
    }
}

/// Removes the labels and the selector that a `Job` or a `ReplicationController` got from its template.
pub(super) fn remove_copied_labels(live: &mut Value, own: Option<&Value>) {
    let Some(labels) = live.pointer("/spec/template/metadata/labels").cloned() else { return };
    for path in [["metadata", "labels"], ["spec", "selector"]].map(|path| FieldPath::keys(&path)) {
        if path.find(live) == Some(&labels) && own.is_none_or(|own| path.find(own).is_none()) {
            path.remove(live);
        }
    }
}

/// Whether the API server gives the field this value if it is missing. `None` if that does not depend on other fields.
pub(super) fn is_derived(key: &str, value: &Value, siblings: &Object, own: Option<&Object>) -> Option<bool> {
    let is = |other: &str| siblings.get(other) == Some(value);
    let text = |key: &str| siblings.get(key).and_then(Value::as_str).unwrap_or_default();
    Some(match key {
        "targetPort" => is("port"),
        "serviceAccount" => is("serviceAccountName"),
        // Some documents use only the old name, `serviceAccount`.
        "serviceAccountName" => value == "default" || own.is_some_and(|own| own.get("serviceAccount") == Some(value)),
        "imagePullPolicy" => value == pull_policy(text("image")),
        "policyTypes" => {
            let egress = siblings.contains_key("egress").then_some("Egress");
            *value == ["Ingress"].into_iter().chain(egress).collect::<Value>()
        }
        "apiGroup" => value == "rbac.authorization.k8s.io",
        "singular" => *value == text("kind").to_lowercase(),
        "listKind" => *value == format!("{}List", text("kind")),
        // The API server allocates these for a Service, or sets them for some of its types.
        "nodePort" | "healthCheckNodePort" => true,
        "clusterIPs" => value.get(0) == siblings.get("clusterIP"),
        "ipFamilies" => value.as_array().is_some_and(|families| families.len() == 1),
        "ipFamilyPolicy" => value == "SingleStack",
        "externalTrafficPolicy" => value == "Cluster",
        "allocateLoadBalancerNodePorts" => value == true,
        _ => return None,
    })
}

/// Images without a tag are `latest`, and those are always pulled.
fn pull_policy(image: &str) -> &'static str {
    let name = image.rsplit('/').next().unwrap_or_default();
    let is_latest = name.ends_with(":latest") || !name.contains([':', '@']);
    if is_latest { "Always" } else { "IfNotPresent" }
}

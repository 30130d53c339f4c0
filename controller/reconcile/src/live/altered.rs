//! Finds the values of a manifest that admission has changed (class.md C54).

use nsclass_quantity::nanos;
use nsclass_shared::{reason::Reason, text::first_few};
use serde_json::{Map, Value};

use super::content::content;
use crate::{live::object::LiveObject, object::Refusal};

/// The paths of the values that a manifest sets and that the stored object lacks. Fields that it has besides, defaults
/// for empty values, and other spellings of a quantity do not count.
pub fn altered(manifest: &Value, stored: &Value) -> Vec<String> {
    let mut paths = Vec::new();
    compare(&content(manifest), stored, "", &mut paths);
    paths
}

/// The part of the content `wanted` that `stored` lacks, compared as in [`altered`]. A list counts as one field.
pub fn lacking(wanted: &Value, stored: &Value) -> Option<Value> {
    let Some(fields) = wanted.as_object() else {
        let mut paths = Vec::new();
        compare(wanted, stored, ".spec", &mut paths);
        return (!paths.is_empty()).then(|| wanted.clone());
    };
    let lacked = fields.iter().filter_map(|(key, value)| Some((key.clone(), lacking(value, &stored[key])?)));
    let lacked: Map<_, _> = lacked.collect();
    (!lacked.is_empty()).then_some(Value::Object(lacked))
}

/// The fields of guardrails and grants that say something by their absence: no traffic, all pods, no one, and nothing.
const SET_BY_ABSENCE: [&str; 7] =
    ["/spec/ingress", "/spec/egress", "/specs", "/spec/scopes", "/spec/scopeSelector", "/subjects", "/rules"];

/// The paths of the fields in `SET_BY_ABSENCE` that admission has added: the manifest leaves them out, the stored
/// object has them, and no other client wrote them.
pub fn opened(manifest: &Value, stored: &Value, live: &LiveObject) -> Vec<String> {
    let lacks = |object: &Value, field: &str| object.pointer(field).is_none_or(is_empty);
    let added = SET_BY_ABSENCE.iter().filter(|field| lacks(manifest, field) && !lacks(stored, field));
    added.map(|field| field.replace('/', ".")).filter(|path| !live.others_own(path)).collect()
}

/// The failure, if admission has changed these paths.
pub fn admission_changed(paths: Vec<String>) -> Option<Refusal> {
    if paths.is_empty() {
        return None;
    }
    let message = format!("admission changes {}", first_few(paths, ", "));
    Some(Refusal { reason: Reason::AdmissionChanged, message })
}

fn compare(wanted: &Value, stored: &Value, path: &str, paths: &mut Vec<String>) {
    let is_kept = match wanted {
        // An empty selector selects everything, and has no default.
        Value::Object(fields) if fields.values().all(is_empty) && path.ends_with("Selector") => is_empty(stored),
        Value::Object(fields) => {
            return fields
                .iter()
                .for_each(|(key, value)| compare(value, &stored[key], &format!("{path}.{key}"), paths));
        }
        _ if is_empty(wanted) => true,
        Value::Array(items) if stored.as_array().is_some_and(|stored| stored.len() == items.len()) => {
            return (0..items.len()).for_each(|at| compare(&items[at], &stored[at], &format!("{path}[{at}]"), paths));
        }
        // The API server rounds the quantities of quotas and limits up to thousandths.
        _ => {
            let thousandths = |value| nanos(value).map(|nanos| nanos.saturating_add(999_999).div_euclid(1_000_000));
            wanted == stored
                || (path.starts_with(".spec")
                    && thousandths(wanted).is_some_and(|amount| Some(amount) == thousandths(stored)))
        }
    };
    if !is_kept {
        paths.push(path.to_owned());
    }
}

/// Whether the API server stores nothing for it.
fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => true,
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.values().all(is_empty),
        Value::Bool(true) | Value::Number(_) => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c54_changed_values_count_and_defaults_and_quantities_do_not() {
        let quota = json!({ "spec": { "hard": { "pods": 10, "cpu": "0.5", "memory": "1024Mi" }, "scopes": [] } });
        let stored = |pods: &str| json!({ "spec": { "hard": { "pods": pods, "cpu": "500m", "memory": "1Gi" } } });
        assert_eq!(altered(&quota, &stored("10")), [""; 0]);
        assert_eq!(altered(&quota, &stored("500")), [".spec.hard.pods"]);

        let policy = json!({ "spec": { "podSelector": {}, "ingress": [{ "from": [], "ports": [{ "port": 53 }] }] } });
        let ingress = json!({ "ports": [{ "port": 53, "protocol": "TCP" }] });
        let stored = json!({ "spec": { "podSelector": {}, "ingress": [ingress], "policyTypes": ["Ingress"] } });
        assert_eq!(altered(&policy, &stored), [""; 0]);
        let opened = json!({ "spec": { "podSelector": { "matchLabels": { "a": "b" } }, "ingress": [ingress, {}] } });
        assert_eq!(altered(&policy, &opened), [".spec.ingress", ".spec.podSelector"]);

        let deny = json!({ "spec": { "podSelector": {}, "ingress": [] } });
        let allow = json!({ "spec": { "podSelector": {}, "ingress": [ingress] } });
        assert_eq!(super::opened(&deny, &allow, &LiveObject::default()), [".spec.ingress"]);
        assert_eq!(super::opened(&policy, &stored, &LiveObject::default()), [""; 0]);

        let grant = |name: &str, group: &str| json!({ "subjects": [{ "apiGroup": group, "name": name }] });
        assert_eq!(altered(&grant("1k", ""), &grant("1k", "rbac.authorization.k8s.io")), [""; 0]);
        assert_eq!(altered(&grant("1k", ""), &grant("1000", "")), [".subjects[0].name"]);
    }
}

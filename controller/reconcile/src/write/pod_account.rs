//! Lets an edit of a class remove the service account of a workload (class.md C31).
//!
//! The API server keeps `serviceAccountName` and its old alias `serviceAccount` equal. If an apply removes one field,
//! the API server fills it again from the other. So the apply that removes the account sets both fields.

use nsclass_shared::identity::ObjectIdentity;
use serde_json::Value;

/// The fields of a pod spec that name the service account. If their values differ, the first field takes precedence.
const FIELDS: [&str; 2] = ["serviceAccountName", "serviceAccount"];

/// Whether the old service account can survive an update, because the manifest sets no `serviceAccountName`. Such a
/// manifest must go through [`replace_old`].
pub(super) fn can_stay(object: &ObjectIdentity, manifest: &Value) -> bool {
    let pod = path_of_pod(object).and_then(|path| manifest.pointer(path));
    pod.is_some_and(|pod| pod["serviceAccountName"].as_str().is_none_or(str::is_empty))
}

/// Sets both fields in the manifest if the live object has another account, and the class has given it that account.
/// `our_fields` is our entry in `managedFields`.
pub(super) fn replace_old(object: &ObjectIdentity, manifest: &mut Value, live: &Value, our_fields: &Value) {
    if !can_stay(object, manifest) {
        return;
    }
    let Some(path) = path_of_pod(object) else { return };
    let Some(live_pod) = live.pointer(path) else { return };
    let Some(pod) = manifest.pointer_mut(path).filter(|pod| pod.is_object()) else { return };

    let is_ours = FIELDS.iter().any(|field| {
        // In `managedFields`, each key has the prefix `f:`.
        let managed_path = format!("{path}/{field}").replace('/', "/f:");
        our_fields.pointer(&managed_path).is_some()
    });
    let wanted = account(pod);
    let differs = wanted.unwrap_or("default") != account(live_pod).unwrap_or("default");
    if is_ours && differs {
        // An empty string removes the account.
        let wanted = Value::from(wanted.unwrap_or_default());
        for field in FIELDS {
            pod[field] = wanted.clone();
        }
    }
}

/// The service account that a pod spec names.
fn account(pod: &Value) -> Option<&str> {
    FIELDS.iter().filter_map(|field| pod[field].as_str()).find(|name| !name.is_empty())
}

/// The JSON pointer to the pod spec in an object of a built-in kind.
fn path_of_pod(object: &ObjectIdentity) -> Option<&'static str> {
    match (object.group.as_str(), object.kind.as_str()) {
        ("", "Pod") => Some("/spec"),
        ("", "PodTemplate") => Some("/template/spec"),
        ("batch", "CronJob") => Some("/spec/jobTemplate/spec/template/spec"),
        ("", "ReplicationController") | ("apps", _) | ("batch", "Job") => Some("/spec/template/spec"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// What is sent for the pod of a Deployment whose live account is `old`.
    fn sent(pod: &Value, our_field: &str) -> Value {
        let object =
            ObjectIdentity { group: "apps".into(), kind: "Deployment".into(), namespace: None, name: "web".into() };
        let deployment = |pod: &Value| json!({ "spec": { "template": { "spec": pod } } });
        let live = deployment(&json!({ "serviceAccountName": "old", "serviceAccount": "old" }));
        let our_fields = json!({ "f:spec": { "f:template": { "f:spec": { format!("f:{our_field}"): {} } } } });
        let mut manifest = deployment(pod);
        assert!(can_stay(&object, &manifest));
        replace_old(&object, &mut manifest, &live, &our_fields);
        manifest["spec"]["template"]["spec"].take()
    }

    #[test]
    fn c31_an_account_of_the_class_is_replaced_in_both_fields_and_that_of_others_stays() {
        let both = |name: &str| json!({ "serviceAccountName": name, "serviceAccount": name });
        for field in FIELDS {
            assert_eq!(sent(&json!({}), field), both(""));
            assert_eq!(sent(&json!({ field: "" }), field), both(""));
        }
        assert_eq!(sent(&json!({ "serviceAccount": "new" }), "serviceAccount"), both("new"));
        assert_eq!(sent(&json!({}), "containers"), json!({}));
    }
}

//! Whether a `StatefulSet` can be deleted and created again without its volume claims being deleted (class.md C48).

use serde_json::Value;

/// Why the claims could be lost, if they could.
pub(crate) fn danger_to_claims(live: &Value, manifest: &Value) -> Option<&'static str> {
    if deletes_claims(live) || deletes_claims(manifest) {
        return Some("the retention policy Delete could delete its volume claims");
    }
    // After a change to `Retain`, the set owns its claims until its controller has seen that change.
    let generation = &live["metadata"]["generation"];
    if generation.is_null() || live["status"]["observedGeneration"] != *generation {
        return Some("Kubernetes has not processed its last change yet");
    }
    None
}

/// `whenScaled` counts too, because the new set can have fewer replicas than the old one.
fn deletes_claims(set: &Value) -> bool {
    let policy = &set["spec"]["persistentVolumeClaimRetentionPolicy"];
    policy["whenDeleted"] == "Delete" || policy["whenScaled"] == "Delete"
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn set(field: &str, policy: &str) -> Value {
        json!({
            "metadata": { "generation": 2 },
            "spec": { "persistentVolumeClaimRetentionPolicy": { field: policy } },
            "status": { "observedGeneration": 2 },
        })
    }

    #[test]
    fn c48_delete_in_either_field_of_the_object_or_the_item_endangers_the_claims() {
        for field in ["whenDeleted", "whenScaled"] {
            let retains = set(field, "Retain");
            let deletes = set(field, "Delete");
            assert!(danger_to_claims(&deletes, &retains).is_some(), "{field} of the object");
            assert!(danger_to_claims(&retains, &deletes).is_some(), "{field} of the item");
            assert_eq!(danger_to_claims(&retains, &retains), None);
            assert_eq!(danger_to_claims(&retains, &json!({})), None);
        }
    }

    #[test]
    fn c48_retain_counts_only_once_kubernetes_has_seen_it() {
        let mut live = set("whenDeleted", "Retain");
        live["status"]["observedGeneration"] = json!(1);
        assert!(danger_to_claims(&live, &json!({})).is_some());
        assert!(danger_to_claims(&Value::Null, &json!({})).is_some(), "the object was not read");
    }
}

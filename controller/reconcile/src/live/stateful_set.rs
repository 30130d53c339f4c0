//! What a `StatefulSet` says about the deletion of its volume claims (class.md C48).

use serde_json::Value;

/// `whenScaled` counts too, because a recreated set can have fewer replicas than the old one.
pub(crate) fn deletes_claims(set: &Value) -> bool {
    let policy = &set["spec"]["persistentVolumeClaimRetentionPolicy"];
    policy["whenDeleted"] == "Delete" || policy["whenScaled"] == "Delete"
}

/// Whether a live set can own claims from an earlier policy. After a change to `Retain`, Kubernetes leaves the owner
/// on a claim whose pod is absent or not ready.
pub(crate) fn may_still_own_claims(live: &Value) -> bool {
    let was_edited = live["metadata"]["generation"] != 1;
    was_edited && live["spec"]["volumeClaimTemplates"].is_array()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn c48_delete_counts_in_either_field() {
        for field in ["whenDeleted", "whenScaled"] {
            let set = |policy: &str| json!({ "spec": { "persistentVolumeClaimRetentionPolicy": { field: policy } } });
            assert!(deletes_claims(&set("Delete")) && !deletes_claims(&set("Retain")), "{field}");
        }
        assert!(!deletes_claims(&json!({ "spec": {} })));
    }

    #[test]
    fn c48_only_an_edited_set_with_templates_can_own_claims_from_an_earlier_policy() {
        let set = |generation: u8, spec: Value| json!({ "metadata": { "generation": generation }, "spec": spec });
        assert!(may_still_own_claims(&set(2, json!({ "volumeClaimTemplates": [{}] }))));
        assert!(!may_still_own_claims(&set(1, json!({ "volumeClaimTemplates": [{}] }))));
        assert!(!may_still_own_claims(&set(2, json!({}))));
    }
}

//! Measures what an adoption changes in an object, for `adoption: IfEqual` and `nsclass plan --adopt` (class.md C33, C91).
//!
//! Our marks do not count, and neither does a new *protection*: an annotation that tells the tool which has applied the
//! object so far to leave it alone (C94).

use nsclass_shared::names::DOMAIN;
use serde_json::{Value, json};

use super::content::content;

/// The protections for Flux.
pub const FLUX_PROTECTIONS: [(&str, &str); 1] = [("kustomize.toolkit.fluxcd.io/prune", "disabled")];
/// The protections for Argo CD. The first prevents pruning.
pub const ARGO_CD_PROTECTIONS: [(&str, &str); 2] = [
    ("argocd.argoproj.io/sync-options", "Prune=false,Delete=false"),
    ("argocd.argoproj.io/compare-options", "IgnoreExtraneous"),
];

/// The fields of the `stored` object that count.
pub fn before(stored: &Value) -> Value {
    counted_fields(stored, |_, _| true)
}

/// The fields that count in `result`, which is a manifest for the `stored` object or the result of its dry run.
pub fn after(stored: &Value, result: &Value) -> Value {
    let is_new_protection = |key: &str, value: &Value| {
        let mut protections = FLUX_PROTECTIONS.iter().chain(&ARGO_CD_PROTECTIONS);
        stored["metadata"]["annotations"][key].is_null()
            && protections.any(|protection| protection.0 == key && value == protection.1)
    };
    counted_fields(result, |key, value| !is_new_protection(key, value))
}

/// Whether the manifest evidently changes nothing. Otherwise they may still differ only by defaults, which a dry run shows.
pub fn is_evidently_equal(stored: &Value, manifest: &Value) -> bool {
    let manifest = after(stored, manifest);
    let has_keys = |map: &&str| {
        let mut wanted = manifest["metadata"][map].as_object().into_iter().flatten();
        wanted.all(|(key, value)| stored["metadata"][map].get(key) == Some(value))
    };
    content(stored) == content(&manifest) && ["labels", "annotations"].iter().all(has_keys)
}

/// The object without its status, without metadata that the API server or the operator sets, and with only the labels and
/// annotations that `count`.
fn counted_fields(object: &Value, counts: impl Fn(&str, &Value) -> bool) -> Value {
    let mut fields = content(object);
    for field in ["apiVersion", "kind"] {
        fields[field] = object[field].clone();
    }

    fields["metadata"] = json!({ "name": object["metadata"]["name"] });
    for map in ["labels", "annotations"] {
        for (key, value) in object["metadata"][map].as_object().into_iter().flatten() {
            let is_mark = key.split_once('/').is_some_and(|(prefix, _)| prefix == DOMAIN);
            if !is_mark && counts(key, value) {
                fields["metadata"][map][key] = value.clone();
            }
        }
    }
    fields
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c33_marks_and_new_protections_change_nothing_and_all_else_does() {
        let prune = FLUX_PROTECTIONS[0].0;
        let object = |annotations: Value| json!({ "metadata": { "annotations": annotations }, "data": { "k": "v" } });
        let manifest = object(json!({ prune: "disabled", "nsclass.io/object": "a" }));

        assert!(is_evidently_equal(&object(json!({ "theirs": "1" })), &manifest));
        assert!(!is_evidently_equal(&object(json!({ prune: "enabled" })), &manifest));
        assert!(!is_evidently_equal(&object(json!({})), &object(json!({ "new": "1" }))));
        assert!(!is_evidently_equal(&json!({ "data": { "k": "other" } }), &manifest));
    }
}

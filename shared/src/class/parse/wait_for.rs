//! The annotations `nsclass.io/wait-for` and `nsclass.io/wait-timeout` of an item (class.md C78).
//!
//! A rollout waits until the object has this status condition in the *canaries*, the namespaces that get an edit first.
//!
//! ```yaml
//! nsclass.io/wait-for: Available
//! nsclass.io/wait-timeout: 10m
//! ```

use std::time::Duration;

use crate::{
    api::OptOutDelay,
    class::{
        finding::{Finding, ItemRef, Reason},
        path::FieldPath,
    },
    identity::Gvk,
    json::Json,
    names::{WAIT_FOR_ANNOTATION, WAIT_TIMEOUT_ANNOTATION},
    text::excerpt,
};

const DEFAULT_TIMEOUT: Duration = Duration::from_mins(5);
/// The limit of the API conventions.
const MAX_CONDITION_TYPE_LENGTH: usize = 316;

/// The condition that the object of an item must have in the canaries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitFor {
    /// The type of the condition.
    pub condition: String,
    /// How long the object may lack it.
    pub timeout: Duration,
}

/// Reads both annotations of an item.
pub(in crate::class) fn read(item: &ItemRef, manifest: &Json<'_>, findings: &mut Vec<Finding>) -> Option<WaitFor> {
    let annotations = manifest.at(&["metadata", "annotations"])?;
    let [condition, timeout] =
        [WAIT_FOR_ANNOTATION, WAIT_TIMEOUT_ANNOTATION].map(|key| Some(annotations.get(key)?.as_text()?.to_string()));
    let timeout = timeout.map(|text| text.parse::<OptOutDelay>()).transpose();

    let (key, message, remedy) = match (condition, timeout) {
        (None, Ok(None)) => return None,
        (_, Err(error)) => (WAIT_TIMEOUT_ANNOTATION, error.to_string(), "correct the value"),
        (None, _) => (
            WAIT_FOR_ANNOTATION,
            "missing, although the item has a timeout".to_owned(),
            "name a condition, such as Ready",
        ),
        (Some(condition), Ok(timeout)) if is_condition_type(&condition) => {
            return Some(WaitFor { condition, timeout: timeout.map_or(DEFAULT_TIMEOUT, |timeout| timeout.0) });
        }
        (Some(text), _) => (
            WAIT_FOR_ANNOTATION,
            format!("{} is not the type of a condition", excerpt(&text)),
            "write one word, such as Ready",
        ),
    };

    let path = FieldPath::of(["metadata", "annotations", key]);
    findings.push(item.error(Reason::InvalidManifest, &path, message, remedy));
    None
}

/// Warns if the item has a built-in kind that never has its awaited condition. Every rollout would halt.
pub(in crate::class) fn warn(item: &ItemRef, gvk: &Gvk, wait_for: Option<&WaitFor>) -> Option<Finding> {
    let awaited = &wait_for?.condition;
    let Gvk { group, kind, .. } = gvk;
    let possible_conditions: &[&str] = match (group.as_str(), kind.as_str()) {
        ("apps", "Deployment") => &["Ready", "Available", "Progressing", "ReplicaFailure"],
        ("apps", "StatefulSet" | "DaemonSet") => &["Ready"],
        ("apps", "ReplicaSet") | ("", "ReplicationController") => &["ReplicaFailure"],
        ("batch", "Job") => &["Ready", "Complete", "Failed", "Suspended", "FailureTarget", "SuccessCriteriaMet"],
        ("autoscaling", "HorizontalPodAutoscaler") => {
            &["AbleToScale", "ScalingActive", "ScalingLimited", "ScaledToZero"]
        }
        ("policy", "PodDisruptionBudget") => &["DisruptionAllowed"],
        (
            "",
            "ConfigMap" | "Secret" | "ServiceAccount" | "ResourceQuota" | "LimitRange" | "Endpoints"
            | "PersistentVolume" | "PodTemplate",
        )
        | ("networking.k8s.io", "NetworkPolicy" | "Ingress" | "IngressClass")
        | ("batch", "CronJob")
        | ("rbac.authorization.k8s.io" | "coordination.k8s.io" | "discovery.k8s.io" | "storage.k8s.io", _) => &[],
        // Other controllers can add conditions to a Service, but Kubernetes has no `Ready` for it.
        ("", "Service") if awaited.eq_ignore_ascii_case("Ready") => &[],
        _ => return None,
    };
    if possible_conditions.iter().any(|condition| condition.eq_ignore_ascii_case(awaited)) {
        return None;
    }

    // Nobody wants to wait for a failure.
    let suggestion = possible_conditions.first().filter(|condition| **condition != "ReplicaFailure");
    let remedy = suggestion.map_or("remove the annotation".to_owned(), |condition| format!("write {condition}"));
    let path = FieldPath::of(["metadata", "annotations", WAIT_FOR_ANNOTATION]);
    let message = format!("a {kind} never has the condition {awaited}, so rollouts will halt");
    Some(item.warning(Reason::InvalidManifest, &path, message, remedy))
}

fn is_condition_type(text: &str) -> bool {
    (1..=MAX_CONDITION_TYPE_LENGTH).contains(&text.len())
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_./".contains(letter))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::class::parse::CompiledClass;

    fn class(annotations: &Value) -> CompiledClass<'static> {
        let metadata = json!({ "name": "a", "annotations": annotations });
        CompiledClass::compile(
            "std",
            &[json!({ "apiVersion": "example.com/v1", "kind": "Gadget", "metadata": metadata })],
        )
    }

    #[test]
    fn c78_the_annotations_are_read_and_do_not_reach_the_object() {
        for (annotations, seconds) in [
            (json!({ WAIT_FOR_ANNOTATION: "Ready" }), 300),
            (json!({ WAIT_FOR_ANNOTATION: "Ready", WAIT_TIMEOUT_ANNOTATION: "1m30s" }), 90),
        ] {
            let class = class(&annotations);
            assert_eq!(class.findings(), []);
            assert_eq!(
                class.items()[0].wait_for,
                Some(WaitFor { condition: "Ready".into(), timeout: Duration::from_secs(seconds) })
            );
            assert_eq!(class.items()[0].manifest().to_value()["metadata"]["annotations"], json!({}));
        }
    }

    #[test]
    fn c78_a_condition_that_a_built_in_kind_never_has_gets_a_warning() {
        let warning = |version: &str, kind: &str, condition: &str| {
            let metadata = json!({ "name": "a", "annotations": { WAIT_FOR_ANNOTATION: condition } });
            let class =
                CompiledClass::compile("std", &[json!({ "apiVersion": version, "kind": kind, "metadata": metadata })]);
            let item = &class.items()[0];
            warn(item.item_ref(), item.gvk(), item.wait_for.as_ref())
                .map(|warning| format!("{}; {}", warning.message, warning.remedy))
        };
        assert_eq!(
            [warning("apps/v1", "StatefulSet", "ready"), warning("example.com/v1", "ConfigMap", "Ready")],
            [None, None]
        );
        insta::assert_snapshot!(warning("apps/v1", "StatefulSet", "Available").unwrap(), @"a StatefulSet never has the condition Available, so rollouts will halt; write Ready");
        insta::assert_snapshot!(warning("apps/v1", "ReplicaSet", "Ready").unwrap(), @"a ReplicaSet never has the condition Ready, so rollouts will halt; remove the annotation");
        insta::assert_snapshot!(warning("v1", "ConfigMap", "Ready").unwrap(), @"a ConfigMap never has the condition Ready, so rollouts will halt; remove the annotation");
    }

    #[test]
    fn c78_a_wrong_value_is_a_mistake_in_the_item() {
        for (annotations, words) in [
            (json!({ WAIT_FOR_ANNOTATION: "condition=Ready" }), "is not the type of a condition"),
            (json!({ WAIT_FOR_ANNOTATION: "" }), "is not the type of a condition"),
            (json!({ WAIT_FOR_ANNOTATION: true }), "not a string"),
            (json!({ WAIT_FOR_ANNOTATION: "Ready", WAIT_TIMEOUT_ANNOTATION: "5" }), "is not a valid duration"),
            (json!({ WAIT_TIMEOUT_ANNOTATION: "5m" }), "missing"),
        ] {
            let class = class(&annotations);
            assert!(
                matches!(class.findings(), [one] if one.is_error() && one.message.contains(words)),
                "{:?}",
                class.findings()
            );
        }
    }
}

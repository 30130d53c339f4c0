use std::time::Duration;

use serde_json::json;

use super::*;
use crate::identity::ObjectIdentity;

fn judge(namespace: &str, status: &Value) -> Option<Unhealthy> {
    let identity = ObjectIdentity {
        group: "example.com".into(),
        kind: "Gadget".into(),
        namespace: Some(namespace.into()),
        name: "g".into(),
    };
    let wait_for = WaitFor { condition: "Ready".into(), timeout: Duration::from_secs(300) };
    let awaited = Awaited {
        namespace: namespace.into(),
        object: ObjectRef { identity, version: "v1".into() },
        item: ItemRef { index: 0, label: String::new() },
        wait_for,
    };
    awaited.judge(Ok(json!({ "metadata": { "generation": 2 }, "status": status })))
}

fn failing(message: &str) -> Value {
    json!({ "conditions": [{ "type": "Ready", "status": "False", "reason": "NoPath", "message": message }] })
}

#[test]
fn c78_only_a_true_condition_of_the_current_generation_is_healthy() {
    let ready = |own: Option<i64>, of_status: Option<i64>| json!({ "observedGeneration": of_status, "conditions": [{ "type": "ready", "status": "True", "observedGeneration": own }] });
    for healthy in [ready(None, None), ready(Some(2), Some(-1)), ready(None, Some(2))] {
        assert!(judge("a", &healthy).is_none(), "{healthy}");
    }
    for (status, words) in [
        (ready(Some(1), Some(2)), "has Ready=True only for an earlier generation"),
        (ready(None, Some(1)), "has Ready=True only for an earlier generation"),
        (Value::Null, "has no condition Ready"),
        (json!({ "conditions": [{ "type": "Synced" }] }), r#"has no condition Ready, only: "Synced""#),
        (failing("no\n\u{1b}[2Jway"), r#"has Ready=False with the reason "NoPath": "no\n\u{1b}[2Jway""#),
    ] {
        let fault = judge("a", &status).unwrap();
        assert_eq!(fault.cause + &fault.quote, format!("Gadget g of canary a {words}"));
    }
}

#[test]
fn c78_a_deployment_is_healthy_only_when_its_own_rollout_is_complete() {
    let state = |[observed, all, updated, available]: [u8; 4], reason: &str| {
        let conditions = json!([{ "type": "Progressing", "status": "False", "reason": reason }]);
        let status = json!({
            "observedGeneration": observed, "replicas": all, "updatedReplicas": updated, "availableReplicas": available, "conditions": conditions,
        });
        unfinished_rollout(&json!({ "metadata": { "generation": 2 }, "spec": { "replicas": 2 }, "status": status }))
            .map(|fault| fault.state)
    };
    assert_eq!(state([2, 2, 2, 2], ""), None);
    for (counts, reason, words) in [
        ([1, 2, 2, 2], "", "has not seen the edit"),
        ([2, 1, 1, 1], "", "have not replaced"),
        ([2, 3, 2, 2], "", "have not replaced"),
        ([2, 2, 2, 1], "", "are available"),
        ([2, 3, 1, 2], "ProgressDeadlineExceeded", "ProgressDeadlineExceeded"),
    ] {
        assert!(state(counts, reason).is_some_and(|state| state.contains(words)), "{counts:?}");
    }
}

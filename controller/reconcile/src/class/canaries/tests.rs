use std::time::Duration;

use serde_json::json;

use super::*;

fn judge(namespace: &str, status: &Value) -> Option<Unhealthy> {
    let identity = ObjectIdentity {
        group: "example.com".into(),
        kind: "Gadget".into(),
        namespace: Some(namespace.into()),
        name: "g".into(),
    };
    let wait_for = WaitFor { condition: "Ready".into(), timeout: Duration::from_mins(5) };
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

#[test]
fn c78_a_workload_is_ready_when_it_works() {
    let is_ready = |group: &str, kind: &str, spec: &Value, mut status: Value| {
        let identity = ObjectIdentity { group: group.into(), kind: kind.into(), namespace: None, name: "w".into() };
        status["observedGeneration"] = json!(2);
        let object =
            |generation: u8| json!({ "metadata": { "generation": generation }, "spec": spec, "status": status });
        assert!(
            group != "apps" || fault(&identity, &object(3), "Ready").is_some(),
            "{kind} is ready for an earlier generation"
        );
        assert!(fault(&identity, &object(2), "Other").is_some(), "{kind} has every condition");
        fault(&identity, &object(2), "Ready").is_none()
    };
    let [rolling, on_delete, partitioned] =
        [json!({}), json!({ "type": "OnDelete" }), json!({ "rollingUpdate": { "partition": 1 } })]
            .map(|strategy| json!({ "replicas": 2, "updateStrategy": strategy }));
    for (spec, updated, ready, expected) in [
        (&rolling, 2, 2, true),
        (&rolling, 1, 2, false),
        (&rolling, 2, 1, false),
        (&on_delete, 0, 2, true),
        (&on_delete, 2, 1, false),
    ] {
        let of_pods =
            json!({ "replicas": 2, "updatedReplicas": updated, "readyReplicas": ready, "availableReplicas": ready });
        let of_nodes = json!({ "desiredNumberScheduled": 2, "updatedNumberScheduled": updated, "numberReady": ready, "numberAvailable": ready });
        let sets =
            [is_ready("apps", "StatefulSet", spec, of_pods.clone()), is_ready("apps", "DaemonSet", spec, of_nodes)];
        assert_eq!(sets, [expected; 2], "{spec}: {updated} updated, {ready} ready");
        assert_eq!(is_ready("apps", "Deployment", &rolling, of_pods), updated == 2 && ready == 2);
    }
    assert!(is_ready("apps", "StatefulSet", &partitioned, json!({ "updatedReplicas": 1, "readyReplicas": 2 })));
    let job = |condition: &str| {
        is_ready("batch", "Job", &Value::Null, json!({ "conditions": [{ "type": condition, "status": "True" }] }))
    };
    let claim = |phase: &str| is_ready("", "PersistentVolumeClaim", &Value::Null, json!({ "phase": phase }));
    assert_eq!([job("Complete"), job("Failed"), claim("Bound"), claim("Pending")], [true, false, true, false]);
}

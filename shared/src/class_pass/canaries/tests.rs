use jiff::SignedDuration;
use proptest::prelude::*;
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
    let awaited =
        Awaited { namespace: namespace.into(), object: ObjectRef { identity, version: "v1".into() }, wait_for };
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
        let health = Health::of(Vec::from_iter(judge("a", &status)), None, Timestamp::UNIX_EPOCH);
        assert_eq!(health.words(), Some(format!("waiting: Gadget g of canary a {words}")));
    }
}

proptest! {
    /// Only the stored condition passes from one read to the next, as after a restart.
    #[test]
    fn c78_a_canary_fails_after_its_timeout_and_its_messages_cause_no_writes(reads in prop::collection::vec((1_i64..100, "[ -~]{0,900}"), 1..20)) {
        let (last, mut seconds) = (Revision::of_spec(&json!(1)), 0);
        let ready = |name: &str| NamespaceSummary { namespace: name.into(), ready: Some(true), ..NamespaceSummary::default() };
        let mut written: Vec<Condition> = Vec::new();
        for (pause, message) in reads {
            let now = Timestamp::UNIX_EPOCH + SignedDuration::from_secs(seconds);
            let health = Health::of(Vec::from_iter(judge("a", &failing(&message))), written.last(), now);
            let counted = health.counted(&[ready("a"), ready("b")], last);
            prop_assert_eq!((counted[0].ready, &counted[1]), ((seconds >= 300).then_some(false), &ready("b")));
            prop_assert!(health.words().unwrap().len() < 700);
            written.extend(health.condition);
            written.dedup();
            prop_assert_eq!(written.len(), 1 + usize::from(seconds >= 300));
            seconds += pause;
        }
    }
}

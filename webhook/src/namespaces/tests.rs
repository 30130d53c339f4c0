//! Reviews of namespaces, through the routes of the port.

use axum::body::Body;
use futures::future::BoxFuture;
use http_body_util::BodyExt;
use nsclass_shared::config::Config;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;
use tower::Service;

use super::*;
use crate::{
    failure::Failure,
    http::App,
    metrics::Metrics,
    validators::{ScopeView, Validators},
};

struct NoSnapshot;

impl ScopeView for NoSnapshot {
    fn verdict(&self, _: &str) -> Verdict {
        panic!("the snapshot was asked")
    }

    fn settle<'a>(&'a self, _: &'a str) -> BoxFuture<'a, Result<Verdict, Failure>> {
        panic!("the namespace was read")
    }
}

/// The status and the body of the response.
async fn post(max_in_flight: usize, old: &Value, new: &Value) -> (u16, Value) {
    let item = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a" },
        "data": { "tier": "{{ .Inputs.tier }}" } });
    let policy = json!({ "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
        "metadata": { "name": "a", "annotations": { "nsclass.io/when": ".Inputs.tier=prod" } },
        "spec": { "ingress": [{ "from": [{ "nsclass.io/for-each": ".Inputs.peers", "ipBlock": { "cidr": "{{ .Item }}" } }] }] } });
    let inputs = json!({ "tier": { "enum": ["dev", "prod"], "default": "prod" }, "peers": { "type": "list", "default": ["x"] } });
    let class = json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": "team" },
        "spec": { "inputs": inputs, "resources": [item, policy] } });
    let classes = StoredClasses::only(serde_json::from_str(&class.to_string()).unwrap());
    let config = Config::parse("scope: { namespaceSelector: { matchLabels: { zone: ours } } }").unwrap();
    let settings = Arc::new(ArcSwap::from_pointee(config.settings().unwrap()));
    let metrics = Metrics::new().unwrap();
    let validators =
        Validators::new(Arc::new(NoSnapshot), metrics.clone()).with_warnings(NamespaceWarnings { settings, classes });
    let app = Arc::new(App::new(validators, metrics, max_in_flight, CancellationToken::new()));
    let review = json!({ "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": {
        "uid": "u", "kind": { "kind": "Namespace" }, "name": "shop", "namespace": "shop",
        "operation": if old.is_null() { "CREATE" } else { "UPDATE" }, "object": new, "oldObject": old,
    } });
    let request = http::Request::post(PATH).header("content-type", "application/json");
    let response = app.router().call(request.body(Body::from(review.to_string())).unwrap()).await.unwrap();
    let (head, body) = response.into_parts();
    (head.status.as_u16(), serde_json::from_slice(&body.collect().await.unwrap().to_bytes()).unwrap())
}

async fn allowed_with(old: &Value, new: &Value) -> Vec<String> {
    let (status, review) = post(1, old, new).await;
    assert!(status == 200 && review["response"]["allowed"] == true, "{review}");
    Vec::deserialize(&review["response"]["warnings"]).unwrap_or_default()
}

fn namespace(zone: &str, class: &str, tier: &str) -> Value {
    json!({ "metadata": { "labels": { "zone": zone, CLASS_LABEL: class }, "annotations": { "var.nsclass.io/tier": tier } } })
}

#[tokio::test]
async fn a29_a_bad_value_is_new_after_a_change_of_the_value_the_class_or_the_scope() {
    let bad = namespace("ours", "team", "qa");
    let warning = r#"the annotation var.nsclass.io/tier cannot be "qa"; see nsclass explain shop"#;
    for old in [
        Value::Null,
        namespace("ours", "team", "x"),
        namespace("ours", "other", "qa"),
        namespace("theirs", "team", "qa"),
    ] {
        assert_eq!(allowed_with(&old, &bad).await, [warning], "{old}");
    }
    for new in [bad.clone(), namespace("theirs", "team", "x")] {
        assert!(allowed_with(&bad, &new).await.is_empty(), "{new}");
    }
}

#[tokio::test]
async fn a29_only_the_write_that_sets_an_unknown_class_gets_a_warning_and_it_names_no_other_class() {
    let mistyped = namespace("ours", "taem", "qa");
    let warning = r#"the label nsclass.io/name names the class "taem", which does not exist; see nsclass explain shop"#;
    for old in [Value::Null, namespace("ours", "team", "dev")] {
        assert_eq!(allowed_with(&old, &mistyped).await, [warning], "{old}");
    }
    for new in [namespace("ours", "taem", "dev"), namespace("ours", "", "dev"), namespace("theirs", "other", "dev")] {
        assert!(allowed_with(&mistyped, &new).await.is_empty(), "{new}");
    }
    assert!(!StoredClasses::default().lacks("team"), "before the first list, no class is known to be missing");
}

#[tokio::test]
async fn a29_an_element_that_is_left_out_is_named_unless_it_is_a_default() {
    let with_peers = |tier| {
        let mut namespace = namespace("ours", "team", tier);
        namespace["metadata"]["annotations"]["var.nsclass.io/peers"] = json!("192.0.2.1/32,192.0.2.2");
        namespace
    };
    let warning = r#"var.nsclass.io/peers has the element "192.0.2.2", which is left out; see nsclass explain shop"#;
    assert_eq!(allowed_with(&Value::Null, &with_peers("prod")).await, [warning]);
    for new in [with_peers("dev"), namespace("ours", "team", "prod")] {
        assert!(allowed_with(&Value::Null, &new).await.is_empty(), "{new}");
    }
}

#[tokio::test]
async fn a29_only_a_new_exception_that_matches_nothing_gets_a_warning() {
    let excepting = |entries: &str| {
        let mut namespace = namespace("ours", "team", "dev");
        namespace["metadata"]["annotations"]["nsclass.io/except"] = json!(entries);
        namespace
    };

    let warnings = allowed_with(&excepting("Role/old"), &excepting("Role/old,configmap/a,netpol/a")).await;
    assert_eq!(
        warnings,
        [
            r#"the exception "netpol/a" matches no item of class team, which is right if a later edit adds that item; did you mean NetworkPolicy/a?"#
        ]
    );
}

#[tokio::test]
async fn a29_only_a_new_end_that_is_unreadable_or_over_gets_a_warning() {
    let until = |time: &str| {
        let mut namespace = namespace("ours", "team", "dev");
        namespace["metadata"]["annotations"]["nsclass.io/except-until"] = json!(format!("ConfigMap/a={time}"));
        namespace
    };
    let (past, future) = (until("2020-01-01T00:00:00Z"), until("2999-01-01T00:00:00Z"));

    assert!(allowed_with(&past, &past).await.is_empty() && allowed_with(&past, &future).await.is_empty());
    for (new, words) in [(&past, "ended at 2020-01-01T00:00:00Z"), (&until("tomorrow"), "its time cannot be read")] {
        let warnings = allowed_with(&future, new).await;
        assert!(matches!(&warnings[..], [warning] if warning.contains(words)), "{warnings:?}");
    }
}

#[tokio::test]
async fn a29_a_namespace_that_cannot_be_read_is_allowed() {
    let bad = namespace("ours", "team", "qa");
    let huge = namespace("ours", "team", &"x".repeat(MAX_KEY_BYTES));
    for unreadable in [json!(7), json!({}), json!({ "metadata": { "labels": { "a": 1 } } }), huge] {
        assert!(allowed_with(&bad, &unreadable).await.is_empty());
        assert!(allowed_with(&unreadable, &bad).await.is_empty());
    }
}

#[tokio::test]
async fn a29_overload_is_an_http_error_and_no_denial() {
    let (status, body) = post(0, &Value::Null, &namespace("ours", "team", "qa")).await;
    assert!(status == 503 && body["response"].is_null(), "{body}");
}

#[test]
fn a29_many_long_warnings_fit_into_the_limit_of_the_api_server() {
    let mistakes: Vec<_> = (0..100).map(|_| Mistake::BadValue("ü".repeat(1000))).collect();
    let warnings = warnings("shop", &mistakes);
    assert!(warnings.concat().chars().count() <= 4096);
    assert_eq!(warnings.last().unwrap(), "and 85 more; see nsclass explain shop");
}

use std::sync::{Arc, Mutex};

use http::{Request, Response, StatusCode};
use http_body_util::BodyExt;
use kube::client::Body;
use nsclass_shared::class::{
    finding::sentences,
    parse::ReadClass,
    rights::{State, needed},
};
use serde_json::{Value, json, value::to_raw_value};

use super::*;

const CLUSTER_ROLE: &str = "ClusterRole";

/// Serves `ConfigMap` and what RBAC has, and no `Widget`.
fn resource_of(gvk: &Gvk) -> Option<String> {
    (gvk.kind != "Widget").then(|| format!("{}s", gvk.kind.to_lowercase()))
}

/// The recorded reviews.
type Asked = Arc<Mutex<Vec<SubjectAccessReviewSpec>>>;

/// An API server with these responses to reviews.
fn server(
    answer: impl Fn(&SubjectAccessReviewSpec) -> (StatusCode, Value) + Send + Sync + 'static,
) -> (Authors, Asked) {
    let asked = Asked::default();
    let answer = Arc::new(answer);
    let seen = asked.clone();
    let service = tower::service_fn(move |request: Request<Body>| {
        let seen = seen.clone();
        let answer = answer.clone();
        async move {
            let body = request.into_body().collect().await?.to_bytes();
            let review: SubjectAccessReview = serde_json::from_slice(&body)?;
            let (status, body) = answer(&review.spec);
            seen.lock().unwrap().push(review.spec);
            if status == StatusCode::REQUEST_TIMEOUT {
                std::future::pending::<()>().await;
            }
            let response = Response::builder().status(status).body(Body::from(body.to_string().into_bytes()))?;
            Ok::<_, tower::BoxError>(response)
        }
    });
    (Authors::new(Client::new(service, "default"), resource_of), asked)
}

fn verdict(allowed: bool) -> (StatusCode, Value) {
    (StatusCode::CREATED, json!({ "spec": {}, "status": { "allowed": allowed } }))
}

/// The permissions that are required to create a class with these items.
fn creating(items: &[Value]) -> Vec<Needed> {
    let class = ReadClass::of_value("std", json!({ "resources": items }));
    needed(None, Some(&State { class, suspended: false, has_finalizer: false, owners: None, removals_until: Ok(None) }))
}

fn item(api_version: &str, kind: &str, rest: &Value) -> Value {
    let mut item = rest.clone();
    item["apiVersion"] = json!(api_version);
    item["kind"] = json!(kind);
    item["metadata"] = json!({ "name": "x" });
    item
}

fn user() -> Box<RawValue> {
    to_raw_value(&json!({ "username": "jane", "uid": "u-1", "groups": ["team"], "extra": { "scopes": ["a"] } }))
        .unwrap()
}

fn grant() -> [Value; 2] {
    let role_ref = json!({ "roleRef": { "kind": CLUSTER_ROLE, "name": "admin" } });
    [item("v1", "ConfigMap", &json!({})), item("rbac.authorization.k8s.io/v1", "RoleBinding", &role_ref)]
}

#[tokio::test]
async fn a01_reviews_use_the_user_of_the_request_and_every_missing_permission_is_named() {
    let (authors, asked) = server(|spec| {
        let attributes = spec.resource_attributes.clone().unwrap_or_default();
        let is_denied = matches!(attributes.verb.as_deref(), Some("*" | "bind"));
        verdict(!is_denied && attributes.resource.as_deref() != Some("configmaps"))
    });
    let findings = authors.check(Some(&user()), creating(&grant())).await.unwrap();
    insta::assert_snapshot!(sentences(&findings).replace(". spec", ".\nspec"), @r#"
    spec.resources[0] (v1/ConfigMap x): user "jane" cannot create, patch, delete configmaps in all namespaces, which this change requires; ask a cluster admin to make the change, or to grant you a ClusterRole with this rule by a ClusterRoleBinding (apiGroups "", resources configmaps, verbs create, patch, delete).
    spec.resources[1] (rbac.authorization.k8s.io/v1/RoleBinding x): user "jane" cannot bind clusterroles.rbac.authorization.k8s.io/admin in all namespaces, which this change requires; ask a cluster admin to make the change, or to grant you a ClusterRole with this rule by a ClusterRoleBinding (apiGroups "rbac.authorization.k8s.io", resources clusterroles, resourceNames admin, verbs bind)
    "#);
    let asked = asked.lock().unwrap();
    assert_eq!(asked.len(), 8, "whether she may do everything, and each of seven permissions");
    for spec in asked.iter() {
        assert_eq!((spec.user.as_deref(), spec.uid.as_deref()), (Some("jane"), Some("u-1")));
        assert_eq!(spec.groups.as_deref(), Some(&["team".to_owned()][..]));
        assert!(spec.extra.as_ref().is_some_and(|extra| extra["scopes"] == ["a"]));
        assert_eq!(spec.resource_attributes.as_ref().and_then(|attributes| attributes.namespace.clone()), None);
    }
}

#[tokio::test]
async fn a01_each_write_of_a_cluster_admin_costs_one_review() {
    let (authors, asked) = server(|_| verdict(true));

    for _ in 0..2 {
        assert!(authors.check(Some(&user()), creating(&grant())).await.unwrap().is_empty());
    }

    let asked: Vec<_> = asked.lock().unwrap().iter().map(|spec| spec.resource_attributes.clone()).collect();
    assert_eq!(asked, [Some(everything()), Some(everything())]);
}

#[tokio::test]
async fn a01_if_the_review_of_everything_is_slow_or_fails_the_single_permissions_decide() {
    for status in [StatusCode::REQUEST_TIMEOUT, StatusCode::INTERNAL_SERVER_ERROR] {
        for is_allowed in [true, false] {
            let (authors, _) = server(move |spec| {
                if spec.resource_attributes == Some(everything()) { (status, json!({})) } else { verdict(is_allowed) }
            });

            let missing = authors.check(Some(&user()), creating(&grant())).await.unwrap();

            assert_eq!(missing.is_empty(), is_allowed, "{status}");
        }
    }
}

#[tokio::test]
async fn a27_writes_at_the_same_time_share_their_reviews_of_the_controller() {
    let reviews_for = async |writes: usize| {
        let (authors, asked) = server(|_| verdict(true));
        let warnings = (0..writes).map(|_| authors.warn_of_controller("ops", "controller", creating(&grant())));
        assert!(futures::future::join_all(warnings).await.iter().all(Option::is_none));
        asked.lock().unwrap().len()
    };

    assert_eq!(reviews_for(50).await, reviews_for(1).await);
}

#[tokio::test]
async fn a01_a_kind_that_is_not_served_requires_permission_for_its_whole_group() {
    let (authors, _) =
        server(|spec| verdict(spec.resource_attributes.as_ref().unwrap().resource.as_deref() != Some("*")));
    let findings =
        authors.check(Some(&user()), creating(&[item("example.com/v1", "Widget", &json!({}))])).await.unwrap();
    insta::assert_snapshot!(sentences(&findings), @r#"spec.resources[0] (example.com/v1/Widget x): user "jane" cannot create, patch, delete *.example.com in all namespaces, which this change requires; ask a cluster admin to make the change, or to grant you a ClusterRole with this rule by a ClusterRoleBinding (apiGroups "example.com", resources *, verbs create, patch, delete)"#);
}

#[tokio::test]
async fn a13_a_failed_review_is_a_failure_and_not_a_denial() {
    let forbidden =
        json!({ "kind": "Status", "apiVersion": "v1", "code": 403, "reason": "Forbidden", "message": "no" });
    let answers = [
        (StatusCode::FORBIDDEN, forbidden.clone()),
        (StatusCode::INTERNAL_SERVER_ERROR, json!({})),
        (StatusCode::CREATED, json!({ "spec": {} })),
        (StatusCode::CREATED, json!("nonsense")),
        (StatusCode::REQUEST_TIMEOUT, forbidden),
    ];
    for answer in answers {
        // One failed review is enough, whether the others are allowed or denied.
        for others in [true, false] {
            let answer = answer.clone();
            let (mut authors, _) = server(move |spec| {
                let verb = spec.resource_attributes.as_ref().and_then(|attributes| attributes.verb.as_deref());
                if verb == Some("patch") { answer.clone() } else { verdict(others && verb != Some("*")) }
            });
            authors.deadline = Duration::from_millis(200);
            let failure = authors.check(Some(&user()), creating(&grant())).await.unwrap_err();
            assert!(matches!(failure, Failure::ApiServer(_)), "{failure:?}");
            assert_eq!(failure.status(), StatusCode::SERVICE_UNAVAILABLE);
        }
    }
    let (authors, _) = server(|_| verdict(true));
    assert!(matches!(authors.check(None, creating(&grant())).await, Err(Failure::Malformed(_))));
}

//! Tests of the template in `deploy/`, and of invalid templates.

use super::*;

const SHIPPED: &str = include_str!("../../../../../deploy/webhook-configuration.yaml");

/// A webhook for a namespaced kind.
fn namespaced() -> Value {
    json!({
        "name": "things.nsclass.io", "failurePolicy": "Fail", "sideEffects": "None", "matchPolicy": "Equivalent",
        "timeoutSeconds": 3, "admissionReviewVersions": ["v1"], "clientConfig": { "url": "https://127.0.0.1:8443/x" },
        "rules": [{ "apiGroups": ["nsclass.io"], "apiVersions": ["*"], "resources": ["things"],
            "operations": ["CREATE", "UPDATE"], "scope": "Namespaced" }],
    })
}

fn with(webhook: &Value) -> String {
    json!({ "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": { "name": "test" }, "webhooks": [webhook] })
    .to_string()
}

/// The error for the webhook with another value at a path such as `/rules/0/scope`.
fn but(path: &str, value: Value) -> String {
    let mut webhook = namespaced();
    let (parent, key) = path.rsplit_once('/').unwrap();
    webhook.pointer_mut(parent).unwrap()[key] = value;
    Template::parse(&with(&webhook)).unwrap_err().to_string()
}

fn filling(reach: &Reach) -> Filling<'_> {
    Filling { instance: "default", operator_namespace: "ops", own_user: None, reach, bundle: "Q0E=" }
}

#[test]
fn a14_the_template_in_deploy_is_valid_and_validates_classes() {
    let template = Template::parse(SHIPPED).unwrap();
    let user = "system:serviceaccount:ops:nsclass-controller";
    let filling = Filling { own_user: Some(user), ..filling(&Reach::Every) };
    let rendered = template.render(&filling);
    let webhook = &rendered["webhooks"][0];
    assert_eq!(webhook["failurePolicy"], "Fail");
    assert_eq!(webhook["rules"][0]["operations"], json!(["CREATE", "UPDATE", "DELETE"]));
    assert_eq!(webhook["clientConfig"]["service"]["path"], "/admit/namespaceclasses");
    assert_eq!(webhook["clientConfig"]["service"]["namespace"], "ops");
    assert_eq!(webhook["clientConfig"]["caBundle"], "Q0E=");
    assert!(webhook["namespaceSelector"].is_null(), "classes are in no namespace");
    let conditions = webhook["matchConditions"].as_array().unwrap();
    assert!(
        conditions.iter().any(|condition| condition["expression"].as_str().unwrap().contains(user)),
        "{conditions:?}"
    );
}

#[test]
fn a15_templates_that_could_block_the_cluster_are_refused_with_the_path_of_the_field() {
    insta::assert_snapshot!(but("/failurePolicy", json!("Perhaps")), @"webhooks[0].failurePolicy: must be Fail or Ignore");
    insta::assert_snapshot!(but("/sideEffects", json!("Some")), @"webhooks[0].sideEffects: must be None, because the webhook has no side effects");
    insta::assert_snapshot!(but("/matchPolicy", json!("Exact")), @"webhooks[0].matchPolicy: must be Equivalent, so that requests for other versions of a kind are validated too");
    insta::assert_snapshot!(but("/timeoutSeconds", json!(10)), @"webhooks[0].timeoutSeconds: must be 1 to 3, because clients wait that long while the webhook is down");
    insta::assert_snapshot!(but("/admissionReviewVersions", json!(["v1beta1"])), @"webhooks[0].admissionReviewVersions: must list v1");
    insta::assert_snapshot!(but("/clientConfig/service", json!({})), @"webhooks[0].clientConfig: must have either a service or a url");
    insta::assert_snapshot!(but("/clientConfig/caBundle", json!("Q0E=")), @"webhooks[0].clientConfig.caBundle: must be omitted; the operator sets it");
    insta::assert_snapshot!(but("/namespaceSelector", json!({})), @"webhooks[0].namespaceSelector: must be omitted; the operator derives it from its scope");
    insta::assert_snapshot!(but("/rules/0/apiGroups", json!(["*"])), @"webhooks[0].rules[0].apiGroups: must list groups by name, without * and coordination.k8s.io: leases must be writable while the webhook is down");
    insta::assert_snapshot!(but("/rules/0/apiGroups", json!(["apps"])), @"webhooks[0].failurePolicy: must be Ignore for kinds of other API groups, so that they can be written while the webhook is down");
    insta::assert_snapshot!(but("/rules/0/resources", json!(["things/status"])), @"webhooks[0].rules[0].resources: must list resources by name, without * and subresources: controllers write subresources for users");
    insta::assert_snapshot!(but("/rules/0/operations", json!(["DELETE"])), @"webhooks[0].rules[0].operations: must not have DELETE for namespaced kinds: deletion of a namespace would hang while the webhook is down");
    insta::assert_snapshot!(but("/rules/0/scope", json!("*")), @"webhooks[0].rules[0].scope: must be Cluster or Namespaced");
    insta::assert_snapshot!(Template::parse("kind: Pod").unwrap_err().to_string(), @"kind: must be ValidatingWebhookConfiguration of admissionregistration.k8s.io/v1");
    insta::assert_snapshot!(Template::parse("{").unwrap_err().to_string(), @"line 1 column 1: unclosed bracket '{'");
}

#[test]
fn a16_webhooks_of_namespaced_kinds_get_the_scope_as_selector() {
    let template = Template::parse(&with(&namespaced())).unwrap();
    for reach in [Reach::Every, Reach::Named(["a".to_owned(), "kube-system".to_owned()].into())] {
        let rendered = template.render(&filling(&reach));
        assert_eq!(rendered["webhooks"][0]["namespaceSelector"], reach.selector(["kube-system", "ops"]));
    }
}

#[test]
fn a29_the_webhook_for_namespaces_gets_the_scope_and_skips_the_controller() {
    let reach = Reach::Named(["a".to_owned()].into());
    let rendered = Template::parse(SHIPPED).unwrap().render(&Filling { own_user: Some("me"), ..filling(&reach) });
    let webhooks = rendered["webhooks"].as_array().unwrap();
    let webhook = webhooks.iter().find(|webhook| webhook["name"] == "namespaces.nsclass.io").unwrap();
    assert_eq!(webhook["namespaceSelector"], reach.selector(["kube-system", "ops"]));
    assert_eq!(webhook["matchConditions"][1]["expression"], "request.userInfo.username != 'me'");
}

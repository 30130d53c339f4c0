//! What is said about a Secret has none of its data (class.md C64, C72, C81).

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{nsclass, says};
use serde_json::json;

use super::{Kind, item};
use crate::helpers::classes::{Stage, class_says};

const SECRET: Kind = ["v1", "Secret", "secrets"];
/// `private-words`, which is the refused value, in base64.
const ENCODED: &str = "cHJpdmF0ZS13b3Jkcw==";

fn quoting_policy(namespace: &str) -> String {
    format!(
        r#"
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{ name: {namespace} }}
spec:
  matchConstraints:
    namespaceSelector: {{ matchLabels: {{ kubernetes.io/metadata.name: {namespace} }} }}
    resourceRules: [{{ apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [secrets] }}]
  validations: [{{ expression: "false", messageExpression: "'too weak: ' + string(object.data.password)" }}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{ name: {namespace} }}
spec: {{ policyName: {namespace}, validationActions: [Deny] }}
"#
    )
}

#[tokio::test]
async fn c64_c72_a_refusal_that_quotes_a_secret_reaches_no_binding_no_class_and_no_explanation() -> Result<()> {
    let world = Stage::open("c64-quoted").await?;
    let spec = |password: &str| {
        let rollout = json!({ "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } } });
        json!({ "rollout": rollout, "resources": [item(SECRET, "login", json!({ "data": { "password": password } }))] })
    };
    world.class("std", spec("YQ==")).await?;
    world.namespace("pay").of_class("std").label("var.nsclass.io/stage", "canary").create().await?;
    world.namespace("other").of_class("std").create().await?;
    for short in ["pay", "other"] {
        world.ready(short, "std").await?;
    }

    let pay = world.name("pay");
    world.cp.apply_yaml(&quoting_policy(&pay)).await?;
    world.class("std", spec(ENCODED)).await?;
    let status = class_says(&world, "std", |status| status.halt().map(drop).context("no halt")).await?;
    ensure!(!json!(status).to_string().contains("too weak"), "{status:?}");

    let binding = json!(world.binding("pay").await?).to_string();
    says(&binding, &["too weak: … (the rest can quote the Secret)"])?;
    let explanation = nsclass(world.cp, &["explain", &pay, "secret/login"]).await?;
    says(&explanation, &["data.password"])?;
    for text in [binding, explanation] {
        ensure!(!text.contains(ENCODED) && !text.contains("private-words"), "{text}");
    }
    Ok(())
}

//! `optional/protect-first.yaml` and `protect-new.yaml`: no pod before the guardrails of its namespace (class.md C67). Here it applies only to namespaces with a
//! label of this test. `cargo smoke` installs it with the chart on a real node.

use anyhow::{Result, ensure};
use nsclass_shared::names::PROTECTED_LABEL;
use nsclass_testkit::{eventually, holds_for, policies};
use serde_json::json;
use std::time::Duration;

use crate::policies::{
    ask::Ask,
    controller,
    stage::{Stage, at},
};

const POLICY: &str = "protect-first";

/// A dry run that creates a pod.
fn pod(namespace: &str) -> Ask {
    let containers = json!([{ "name": "a", "image": "example.com/a" }]);
    let pod = json!({ "metadata": { "name": "web" }, "spec": { "containers": containers } });
    Ask::post(at(namespace, "/pods"), pod).dry()
}

#[tokio::test]
async fn c67_no_pod_is_created_before_the_guardrails() -> Result<()> {
    let stage = controller::open("c67").await?;
    let policy = policies::policy(POLICY)?;
    stage.cp.apply_yaml(policy.split("\n---\n").next().unwrap_or_default()).await?;
    let narrowed = json!({ "namespaceSelector": { "matchLabels": { "c67": "yes" } } });
    stage.cp.apply_yaml(&policies::binding_of(POLICY, POLICY, &narrowed).to_string()).await?;
    for short in ["pay", "free"] {
        stage.namespace(short).label("c67", "yes").create().await?;
    }
    stage.join("pay", "std").await?;
    let (pay, free) = (stage.name("pay"), stage.name("free"));
    // Without the policy, a pod is refused as long as its namespace has no ServiceAccount.
    eventually("a namespace without a class allows pods", async || pod(&free).done(&stage.admin).await).await?;

    // The class does not exist yet.
    let says = [&*pay, &*stage.name("std"), "guardrails"];
    let denied = async || pod(&pay).denied(&stage.admin, POLICY, &says).await;
    eventually("pods are denied", denied).await?;
    // One of its guardrails needs a label that the namespace does not have.
    let guardrail = |name: &str, value: &str| {
        json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": name },
            "spec": { "podSelector": { "matchLabels": { "team": value } } },
        })
    };
    let team = "{{ .Namespace.Labels.var.nsclass.io/team }}";
    stage.class("std", json!({ "resources": [guardrail("one", "a"), guardrail("two", team)] })).await?;
    eventually("the other guardrail exists", async || {
        stage.live(&format!("/apis/networking.k8s.io/v1/namespaces/{pay}/networkpolicies/one")).await
    })
    .await?;
    holds_for(Duration::from_secs(1), "pods are denied", async || denied().await.map(drop)).await?;

    stage.label("pay", "var.nsclass.io/team", Some("blue")).await?;
    eventually("pods are allowed", async || pod(&pay).done(&stage.admin).await).await?;
    // A later failure does not stop workloads.
    stage.label("pay", "var.nsclass.io/team", None).await?;
    holds_for(Duration::from_secs(1), "pods are allowed", async || pod(&pay).done(&stage.admin).await.map(drop))
        .await?;

    stage.leave("pay").await?;
    eventually("the label is removed", async || ensure_unmarked(&stage, &pay).await).await?;
    pod(&pay).done(&stage.admin).await.map(drop)
}

#[tokio::test]
async fn c67_the_label_is_neither_restored_nor_carried_to_another_class() -> Result<()> {
    let stage = controller::open("c67-carried").await?;
    stage.namespace("restored").of_class("missing").label(PROTECTED_LABEL, "true").create().await?;
    stage.not_ready("restored", "ClassNotFound").await?;
    ensure_unmarked(&stage, &stage.name("restored")).await?;

    let spec = |pods: &str| json!({ "resources": [{ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "q" }, "spec": { "hard": { "pods": pods } } }] });
    stage.class("std", spec("1")).await?;
    stage.namespace("pay").of_class("std").create().await?;
    stage.ready("pay", "std").await?;
    let pay = stage.name("pay");
    let (namespace, quota) = (stage.live(&at(&pay, "")).await?, stage.live(&at(&pay, "/resourcequotas/q")).await?);
    let [marked, enforced] =
        [&namespace, &quota].map(|it| it["metadata"]["resourceVersion"].as_str()?.parse::<u64>().ok());
    ensure!(quota["status"]["hard"]["pods"] == "1" && enforced < marked, "the label came first: {namespace} {quota}");

    // It stays during a switch between classes whose guardrails work.
    let mark = stage.cp.audit().mark().await?;
    stage.class("larger", spec("2")).await?;
    for class in ["larger", "std"] {
        stage.join("pay", class).await?;
        stage.ready("pay", class).await?;
    }
    let writes = stage.cp.audit().since(mark).await?.writes().on("namespaces").named(&pay);
    ensure!(writes.len() == 2, "the controller has written the namespace: {writes}");

    // It stays after an edit that fails, also without the binding, and with a class that does not exist.
    let failing = spec("{{ .Namespace.Labels.var.nsclass.io/pods }}");
    stage.class("std", failing.clone()).await?;
    stage.not_ready("pay", "RenderFailed").await?;
    Ask::delete(format!("/apis/nsclass.io/v1alpha1/namespaceclassbindings/{pay}")).done(&stage.admin).await?;
    stage.not_ready("pay", "RenderFailed").await?;
    stage.join("pay", "next").await?;
    stage.not_ready("pay", "ClassNotFound").await?;
    ensure!(stage.live(&at(&pay, "")).await?["metadata"]["labels"][PROTECTED_LABEL] == "true");
    stage.class("next", failing).await?;
    stage.not_ready("pay", "RenderFailed").await?;
    ensure_unmarked(&stage, &pay).await
}

/// The class never comes, which is what a stopped controller looks like. An upgrade meets only namespaces without the label.
#[tokio::test]
async fn c67_by_default_pods_wait_for_the_guardrails_only_in_the_first_minute() -> Result<()> {
    const NEW: &str = "protect-new";
    let stage = controller::open("c67-new").await?;
    stage.cp.apply_yaml(policies::policy(NEW)?.split("\n---\n").next().unwrap_or_default()).await?;
    let narrowed = json!({ "namespaceSelector": { "matchLabels": { "c67-new": "yes" } } });
    stage.cp.apply_yaml(&policies::binding_of(NEW, NEW, &narrowed).to_string()).await?;
    stage.class("std", json!({ "namespaceMetadata": { "labels": { "a": "b" } } })).await?;

    stage.namespace("stuck").of_class("missing").label("c67-new", "yes").create().await?;
    let stuck = stage.name("stuck");
    eventually("pods are denied", async || pod(&stuck).denied(&stage.admin, NEW, &[&stuck, "Try again"]).await).await?;

    // A restore brings the label back, and the guardrails later.
    stage
        .namespace("restored")
        .of_class("missing")
        .label("c67-new", "yes")
        .label(PROTECTED_LABEL, "true")
        .create()
        .await?;
    let restored = stage.name("restored");
    eventually("pods are denied", async || pod(&restored).denied(&stage.admin, NEW, &["is new"]).await).await?;
    stage.join("restored", "std").await?;
    eventually("the label admits pods", async || pod(&restored).done(&stage.admin).await).await?;

    eventually("the minute is over", async || pod(&stuck).done(&stage.admin).await).await?;
    ensure_unmarked(&stage, &stuck).await
}

async fn ensure_unmarked(stage: &Stage, namespace: &str) -> Result<()> {
    let labels = stage.live(&at(namespace, "")).await?["metadata"]["labels"].clone();
    ensure!(labels.get(PROTECTED_LABEL).is_none(), "{labels}");
    Ok(())
}

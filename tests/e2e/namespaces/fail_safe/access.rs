//! No access before guardrails (class.md C50, C79).

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::Event;
use kube::{
    Api,
    api::{DeleteParams, ListParams, PostParams},
};
use nsclass_shared::names::HOME_LABEL;
use nsclass_testkit::eventually;
use serde_json::json;

use super::{ensure_grants, grant};
use crate::helpers::classes::{Stage, items, objects, says};

#[tokio::test]
async fn c50_c79_the_first_grants_wait_for_the_quota_and_existing_ones_stay() -> Result<()> {
    let world = Stage::open("c79").await?;
    let spec = json!({ "hard": { "pods": "{{ .Namespace.Labels.pods }}" } });
    let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "few" }, "spec": spec });
    world.class("std", items(&[quota, grant("team")])).await?;
    world.namespace("plain").of_class("std").label("pods", "many").create().await?;
    world.namespace("claimed").of_class("std").label(HOME_LABEL, world.name("home")).create().await?;
    for (namespace, reason) in [("plain", "InvalidManifest"), ("claimed", "RenderFailed")] {
        says(&world.not_ready(namespace, reason).await?, &["wait until the namespace has ResourceQuota few"])?;
        ensure_grants(&world, namespace, &[]).await?;
        let about =
            ListParams::default().fields(&format!("involvedObject.name={},reason={reason}", world.name(namespace)));
        eventually("the events of admins and of tenants say what the roles wait for", async || {
            let events = Api::<Event>::all(world.client()).list(&about).await?.items;
            ensure!(events.len() == 2, "{events:?}");
            for message in events.into_iter().filter_map(|event| event.message) {
                says(&message, &["role bindings wait until the namespace has ResourceQuota few"])?;
                ensure!(message.contains("nsclass.io/except") == (namespace == "plain"), "{message}");
            }
            Ok(())
        })
        .await?;
    }
    world.label("plain", "pods", Some("3")).await?;
    world.ready("plain", "std").await?;
    ensure_grants(&world, "plain", &["team"]).await?;

    world.label("claimed", "pods", Some("3")).await?;
    world.ready("claimed", "std").await?;
    ensure_grants(&world, "claimed", &["team"]).await?;
    let quotas = objects(&world, "claimed", "v1", "ResourceQuota", "resourcequotas");
    ensure!(quotas.get("few").await?.data["status"]["hard"]["pods"] == "3", "the quota is not enforced");

    world.label("claimed", "pods", None).await?;
    quotas.delete("few", &DeleteParams::default()).await?;
    world.not_ready("claimed", "RenderFailed").await?;
    ensure_grants(&world, "claimed", &["team"]).await
}

#[tokio::test]
async fn c50_the_first_grants_wait_for_the_pod_security_label_but_not_for_what_others_have_made() -> Result<()> {
    let world = Stage::open("c50-first").await?;
    let (label, key) = ("pod-security.kubernetes.io/enforce", "var.nsclass.io/level");
    let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "few" } });
    let mut spec = items(&[quota.clone(), grant("team")]);
    spec["namespaceMetadata"] = json!({ "labels": { label: format!("{{{{ .Namespace.Labels.{key} }}}}") } });
    world.class("std", spec).await?;
    world.namespace("unset").of_class("std").create().await?;
    world.namespace("refused").of_class("std").label(key, "strict").create().await?;
    world.namespace("theirs").label(key, "restricted").label(label, "baseline").create().await?;
    let quotas = objects(&world, "theirs", "v1", "ResourceQuota", "resourcequotas");
    quotas.create(&PostParams::default(), &serde_json::from_value(quota)?).await?;
    world.join("theirs", "std").await?;
    for (namespace, reason) in [("unset", "RenderFailed"), ("refused", "InvalidManifest")] {
        says(
            &world.not_ready(namespace, reason).await?,
            &[&format!("wait until the namespace has the label {label}")],
        )?;
        ensure_grants(&world, namespace, &[]).await?;
    }
    world.not_ready("theirs", "NotOwned").await?;
    ensure_grants(&world, "theirs", &["team"]).await?;
    world.label("refused", key, Some("restricted")).await?;
    world.ready("refused", "std").await?;
    ensure_grants(&world, "refused", &["team"]).await
}

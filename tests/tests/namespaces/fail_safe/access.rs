//! No access before guardrails (class.md C79).

use anyhow::{Result, ensure};
use kube::api::DeleteParams;
use nsclass_shared::names::HOME_LABEL;
use serde_json::json;

use super::{ensure_grants, grant};
use crate::namespaces::classes::stage::{Stage, items, objects, says};

#[tokio::test]
async fn c79_the_first_grants_of_a_claimed_namespace_wait_for_its_quota_and_existing_ones_stay() -> Result<()> {
    let world = Stage::open("c79").await?;
    let spec = json!({ "hard": { "pods": "{{ .Namespace.Labels.pods }}" } });
    let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "few" }, "spec": spec });
    world.class("std", items(&[quota, grant("team")])).await?;
    world.namespace("plain").of_class("std").create().await?;
    world.namespace("claimed").of_class("std").label(HOME_LABEL, world.name("home")).create().await?;
    world.not_ready("plain", "RenderFailed").await?;
    ensure_grants(&world, "plain", &["team"]).await?;
    says(&world.not_ready("claimed", "RenderFailed").await?, &["wait until the guardrails work"])?;
    ensure_grants(&world, "claimed", &[]).await?;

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

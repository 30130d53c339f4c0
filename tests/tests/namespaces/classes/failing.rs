//! One item fails (class.md C36), and when it is retried.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{DeleteParams, Patch, PatchParams};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::{
    helpers::classes::{Stage, config_map, ensure_maps, follows, for_objects, items, maps, objects, says},
    namespaces::classes::configuration::Configured,
};

const RBAC: &str = "rbac.authorization.k8s.io/v1";
const NETWORKING: &str = "networking.k8s.io/v1";

/// The server cannot decode it: a number instead of text.
fn unreadable(name: &str) -> Value {
    config_map(name, &json!({ "number": 1 }))
}

fn grant() -> Value {
    json!({
        "apiVersion": RBAC, "kind": "RoleBinding", "metadata": { "name": "grant" },
        "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view" },
        "subjects": [{ "apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "team" }],
    })
}

async fn theirs(world: &Stage, namespace: &str, name: &str) -> Result<ConfigMap> {
    let apply = Patch::Apply(config_map(name, &json!({ "k": "theirs" })));
    Ok(maps(world, namespace).patch(name, &PatchParams::apply("kubectl"), &apply).await?)
}

fn policy(name: &str, spec: &Value) -> Value {
    json!({ "apiVersion": NETWORKING, "kind": "NetworkPolicy", "metadata": { "name": name }, "spec": spec })
}

#[tokio::test]
async fn c36_a_failing_item_does_not_hold_back_other_applies_and_deletions() -> Result<()> {
    let world = Stage::open("c36").await?;
    let kept = config_map("kept", &json!({}));
    world.class("std", items(&[config_map("old", &json!({})), grant(), kept.clone()])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    world.class("std", items(&[config_map("a", &json!({})), unreadable("bad"), kept])).await?;
    says(&world.not_ready("pay", "InvalidManifest").await?, &["ConfigMap bad"])?;
    ensure_maps(&world, "pay", &["a", "kept"]).await?;
    let grant = objects(&world, "pay", RBAC, "RoleBinding", "rolebindings").get_opt("grant").await?;
    ensure!(grant.is_none(), "a RoleBinding that is no longer in the class still exists");
    Ok(())
}

#[tokio::test]
async fn c36_an_old_guardrail_is_kept_until_the_new_one_is_applied() -> Result<()> {
    let world = Stage::open("c36-restriction").await?;
    let deny = json!({ "podSelector": {}, "policyTypes": ["Ingress"] });
    world.class("std", items(&[policy("old", &deny), config_map("a", &json!({}))])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let nonsense = json!({ "podSelector": {}, "policyTypes": ["Sideways"] });
    world.class("std", items(&[policy("new", &nonsense), config_map("b", &json!({}))])).await?;
    let message = world.not_ready("pay", "InvalidManifest").await?;
    says(
        &message,
        &["NetworkPolicy new", "old guardrails are kept until the new ones are applied: NetworkPolicy old"],
    )?;
    ensure_maps(&world, "pay", &["b"]).await?;
    let policies = objects(&world, "pay", NETWORKING, "NetworkPolicy", "networkpolicies");
    policies.get("old").await?;
    let edited = world.class("std", items(&[policy("new", &deny), config_map("b", &json!({}))])).await?;
    follows(&world, "pay", &edited).await?;
    ensure!(policies.get_opt("old").await?.is_none(), "the old one still exists");
    Ok(())
}

#[tokio::test]
async fn c36_an_object_of_another_manager_does_not_hold_back_pruning() -> Result<()> {
    let world = Stage::open("c36-owned").await?;
    world.namespace("pay").create().await?;
    theirs(&world, "pay", "taken").await?;
    world.class("std", items(&[config_map("taken", &json!({})), config_map("old", &json!({}))])).await?;
    world.join("pay", "std").await?;
    world.not_ready("pay", "NotOwned").await?;
    ensure_maps(&world, "pay", &["old", "taken"]).await?;
    world.class("std", items(&[config_map("taken", &json!({})), config_map("new", &json!({}))])).await?;
    eventually("the stale object is deleted", async || ensure_maps(&world, "pay", &["new", "taken"]).await).await?;
    let message = world.not_ready("pay", "NotOwned").await?;
    ensure!(!message.contains("stale"), "{message}");
    Ok(())
}

#[tokio::test]
async fn c36_a_failed_apply_is_retried_with_exponential_backoff() -> Result<()> {
    let world = Stage::open("c36-pauses").await?;
    // A reload reconciles every namespace, which would be an extra attempt.
    let configured = Configured::begin(&world).await?;
    world.namespace("pay").create().await?;
    theirs(&world, "pay", "taken").await?;
    world.class("std", items(&[config_map("taken", &json!({}))])).await?;
    let mark = world.mark().await?;
    world.join("pay", "std").await?;
    let attempts = eventually("five attempts", async || {
        // Each attempt reads the object.
        let attempts = for_objects(&world.asked(mark, "pay").await?).verb("get");
        ensure!(attempts.len() >= 5, "{} attempts", attempts.len());
        Ok(attempts)
    })
    .await?;
    let times: Vec<_> = attempts.iter().map(|r| r.received).collect();
    let gaps: Vec<f64> = times.windows(2).map(|w| w[1].duration_since(w[0]).as_secs_f64()).collect();
    // Half a second, doubled each time, with 25 % jitter: 0.5, 1, 2, 4.
    ensure!(gaps[0] >= 0.3 && gaps.windows(2).all(|w| w[1] > w[0]), "{gaps:?}");
    maps(&world, "pay").delete("taken", &DeleteParams::default()).await?;
    world.ready("pay", "std").await?;
    configured.end().await
}

#[tokio::test]
async fn c36_c37_an_invalid_manifest_is_reported_and_retried() -> Result<()> {
    let world = Stage::open("c37-unreadable").await?;
    world.class("std", items(&[unreadable("bad"), config_map("good", &json!({}))])).await?;
    let mark = world.mark().await?;
    world.namespace("pay").of_class("std").create().await?;
    let message = world.not_ready("pay", "InvalidManifest").await?;
    says(&message, &["ConfigMap bad", "data.number", "correct the item"])?;
    eventually("it is tried again", async || {
        let attempts = world.asked(mark, "pay").await?.named("bad").writes();
        ensure!(attempts.len() > 1, "{attempts}");
        Ok(())
    })
    .await?;
    ensure_maps(&world, "pay", &["good"]).await?;
    let edited = world
        .class("std", items(&[config_map("bad", &json!({ "number": "1" })), config_map("good", &json!({}))]))
        .await?;
    let binding = follows(&world, "pay", &edited).await?;
    ensure!(binding.status.context("status")?.inventory.iter().all(|e| !e.uid.is_empty()), "an entry without UID");
    Ok(())
}

//! Objects that cannot be updated are still protected (class.md C02, C50; the tenant's part of bad input 12).

use anyhow::{Context, Result, ensure};
use kube::{
    ResourceExt,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, follows, items, maps, objects};

fn policy(team: &str) -> Value {
    json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
        "spec": { "podSelector": { "matchLabels": { "team": team } }, "policyTypes": ["Ingress"] },
    })
}

/// Deletes the policy and changes the `ConfigMap` `a`; checks that both are restored.
async fn is_protected(world: &Stage, short: &str, team: &str) -> Result<()> {
    let policies = objects(world, short, "networking.k8s.io/v1", "NetworkPolicy", "networkpolicies");
    let before = policies.get("deny").await?.uid();
    policies.delete("deny", &DeleteParams::default()).await?;
    let change = Patch::Merge(json!({ "data": { "k": "theirs" } }));
    maps(world, short).patch("a", &PatchParams::default(), &change).await?;
    eventually("the policy and the ConfigMap are restored", async || {
        let now = policies.get("deny").await?;
        ensure!(now.uid() != before, "it was never deleted");
        ensure!(now.data["spec"]["podSelector"]["matchLabels"]["team"] == team, "{}", now.data["spec"]);
        let data = maps(world, short).get("a").await?.data.context("no data")?;
        ensure!(data["k"] == team, "{data:?}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c50_objects_that_can_no_longer_be_rendered_are_still_repaired() -> Result<()> {
    let world = Stage::open("c50").await?;
    let label = "{{ .Namespace.Labels.team }}";
    let class = items(&[policy(label), config_map("a", &json!({ "k": label }))]);
    world.class("std", class).await?;
    world.namespace("pay").of_class("std").label("team", "blue").create().await?;
    world.ready("pay", "std").await?;
    // A tenant removes the label, and then deletes the NetworkPolicy.
    world.label("pay", "team", None).await?;
    world.not_ready("pay", "RenderFailed").await?;
    is_protected(&world, "pay", "blue").await?;
    world.not_ready("pay", "RenderFailed").await?;
    // When the label is restored, nothing needs repair.
    let mark = world.mark().await?;
    world.label("pay", "team", Some("blue")).await?;
    world.ready("pay", "std").await?;
    let asked = crate::helpers::classes::for_objects(&world.asked(mark, "pay").await?);
    ensure!(asked.is_empty(), "unexpected requests:\n{asked}");
    Ok(())
}

#[tokio::test]
async fn c02_while_the_new_class_is_missing_the_old_objects_are_repaired() -> Result<()> {
    let world = Stage::open("c02-drift").await?;
    world.class("old", items(&[policy("blue"), config_map("a", &json!({ "k": "blue" }))])).await?;
    world.namespace("pay").of_class("old").create().await?;
    world.ready("pay", "old").await?;
    world.join("pay", "absent").await?;
    world.not_ready("pay", "ClassNotFound").await?;
    is_protected(&world, "pay", "blue").await?;
    world.not_ready("pay", "ClassNotFound").await?;
    // The new class is applied as soon as it exists.
    let absent = world.class("absent", items(&[config_map("b", &json!({}))])).await?;
    follows(&world, "pay", &absent).await?;
    Ok(())
}

#[tokio::test]
async fn c50_a_denied_item_does_not_hold_back_edits_and_repairs_of_others() -> Result<()> {
    let world = Stage::open("c50-edit").await?;
    world.class("std", items(&[policy("blue"), config_map("a", &json!({ "k": "blue" }))])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    // The kind is denied for all classes.
    let node = json!({ "apiVersion": "v1", "kind": "Node", "metadata": { "name": "{{ .Namespace.Name }}" } });
    world.class("std", items(&[policy("blue"), config_map("a", &json!({ "k": "red" })), node])).await?;
    world.not_ready("pay", "GVKDenied").await?;
    let policies = objects(&world, "pay", "networking.k8s.io/v1", "NetworkPolicy", "networkpolicies");
    policies.delete("deny", &DeleteParams::default()).await?;
    maps(&world, "pay").delete("a", &DeleteParams::default()).await?;
    eventually("the policy, which the edit does not change, is created again", async || {
        Ok(policies.get("deny").await?)
    })
    .await?;
    // The ConfigMap follows the edit: only the denied item is affected.
    eventually("the ConfigMap follows the edit", async || {
        let data = maps(&world, "pay").get("a").await?.data.context("no data")?;
        ensure!(data["k"] == "red", "{data:?}");
        Ok(())
    })
    .await?;
    world.not_ready("pay", "GVKDenied").await?;
    Ok(())
}

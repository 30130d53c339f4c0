//! The class label of many namespaces is changed at once (class.md C47).

use anyhow::{Context, Result, ensure};
use futures::future::try_join_all;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::{
    Api,
    api::{ListParams, Patch, PatchParams},
};
use nsclass_shared::names::ALLOW_REMOVALS_ANNOTATION;
use nsclass_testkit::{Identity, Operator, World, eventually, holds_for};
use serde_json::json;

use crate::{
    helpers::plans::nsclass,
    namespaces::removals::{allow_removals, class, fill, having, settles_at, waiting},
};

#[tokio::test]
async fn c47_removals_are_limited_when_many_namespaces_lose_their_label() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c47-labels");
    world.class("std", class(&["a"])).await?;
    let names = fill(&world, 9).await?;
    try_join_all(names.iter().map(|name| world.leave(name))).await?;
    let left = settles_at(&world, &names, "a", 6).await?;
    waiting(&world, 6).await?;
    let message = world.not_ready(&left[0], "OptingOut").await?;
    let status = world.binding(&left[0]).await?.and_then(|binding| binding.status);
    let turn = status.and_then(|status| status.waits_until).context("no status.waitsUntil")?;
    ensure!(message.contains(&format!("will be deleted at {turn}")), "{message}");
    let (_, said) = nsclass(cp, &Identity::Admin, &["explain", &world.name(&left[0])]).await?;
    ensure!(said.contains(&format!("The objects are removed at {turn:.0}")), "{said}");
    ensure!(said.contains("Ready: False (OptingOut): ") && said.contains(".\n  Remedy: "), "{said}");

    // Two are labelled again and keep all objects. For one, an annotation lifts the limit.
    for name in &left[..2] {
        world.join(name, "std").await?;
        world.ready(name, "std").await?;
    }
    waiting(&world, 4).await?;
    let hurry = json!({ "metadata": { "annotations": { ALLOW_REMOVALS_ANNOTATION: "2100-01-01T00:00:00Z" } } });
    world.namespaces().patch(&world.name(&left[2]), &PatchParams::default(), &Patch::Merge(hurry)).await?;
    world.unbound(&left[2]).await?;
    waiting(&world, 3).await?;
    ensure!(having(&world, &names, "a").await?.len() == 5);
    Ok(())
}

#[tokio::test]
async fn c47_switching_to_a_class_without_network_policies_is_limited() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c47-switch");
    let with_policy = |name: &str| {
        let mut class = class(&["a", "b", "c"]);
        class["resources"].as_array_mut().into_iter().for_each(|items| {
            items.push(json!({
                "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": name },
                "spec": { "podSelector": {}, "policyTypes": ["Ingress"] },
            }));
        });
        class
    };
    world.class("std", with_policy("deny")).await?;
    world.class("strict", with_policy("strict")).await?;
    world.class("open", class(&["a", "b", "c"])).await?;
    let names = fill(&world, 6).await?;
    let policies = async |name: &str| {
        let mut count = 0;
        for namespace in &names {
            let policies: Api<NetworkPolicy> = Api::namespaced(world.client(), &world.name(namespace));
            count += policies
                .list(&ListParams::default())
                .await?
                .iter()
                .filter(|p| p.metadata.name.as_deref() == Some(name))
                .count();
        }
        anyhow::Ok(count)
    };
    try_join_all(names.iter().map(|name| world.join(name, "strict"))).await?;
    eventually("all have only the stricter policy", async || {
        ensure!(policies("deny").await? == 0 && policies("strict").await? == 6);
        Ok(())
    })
    .await?;
    try_join_all(names.iter().map(|name| world.join(name, "open"))).await?;
    let three = async || {
        let left = policies("strict").await?;
        ensure!(left == 3, "{left} policies remain");
        Ok(())
    };
    eventually("three namespaces have lost their last policy", three).await?;
    // Reconciling them again changes nothing, and neither does lifting the limit of their new class.
    allow_removals(cp, &world, "open").await?;
    for name in &names {
        world.label(name, "seen", Some("again")).await?;
    }
    holds_for(std::time::Duration::from_secs(3), "the others wait", three).await?;
    allow_removals(cp, &world, "strict").await?;
    eventually("the others follow at once when the limit of their old class is lifted", async || {
        ensure!(policies("strict").await? == 0);
        Ok(())
    })
    .await
}

//! Tests that need a control plane to themselves: restarts, and changes of the operator's CRDs.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::{Api, ResourceExt, api::DeleteParams};
use nsclass_shared::api::{crds, get_condition};
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, World, eventually, holds_for};
use serde_json::{Value, json};

use crate::helpers::classes::{
    about, class_says, config_map, ensure_maps, follows, items, maps, of_controller, refused, says,
};

/// The operator's CRDs without validation: every field is kept.
fn lax() -> Result<Vec<CustomResourceDefinition>> {
    let mut all = serde_json::to_value(crds())?;
    for crd in all.as_array_mut().context("list")? {
        if crd["spec"]["names"]["kind"] == "NamespaceClass" {
            crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"] = json!({
                "type": "object", "x-kubernetes-preserve-unknown-fields": true,
            });
        }
    }
    Ok(serde_json::from_value(all)?)
}

#[tokio::test]
async fn bad14_a_stored_class_that_is_now_invalid_gets_a_condition() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    cp.install_crds(&lax()?).await?;
    let world = World::new(&cp, "bad14");
    // Four classes that today's validation refuses.
    let map = || config_map("a", &json!({}));
    let bad = [
        ("word", json!({ "resources": [map()], "drift": "Perhaps" })),
        ("delay", json!({ "resources": [map()], "optOutDelay": "soon" })),
        ("shape", json!({ "resources": { "a": "map" } })),
        ("empty", json!({ "resources": [] })),
    ];
    for (short, spec) in bad.clone() {
        world.class(short, spec).await?;
        world.namespace(short).of_class(short).create().await?;
    }
    world.class("good", items(&[map()])).await?;
    world.namespace("good").of_class("good").create().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    world.ready("good", "good").await?;
    for (short, _) in bad {
        let message = refused(&world, short).await.with_context(|| short.to_owned())?;
        says(&message, &["spec"])?;
        says(&world.not_ready(short, "ClassInvalid").await?, &[&world.name(short), "is invalid"])?;
        ensure_maps(&world, short, &[]).await?;
    }
    // After a correction, it works like any other.
    let edited = world.class("word", items(&[map()])).await?;
    follows(&world, "word", &edited).await?;
    // A class that cannot be read can be deleted.
    world.delete_class("shape").await?;
    eventually("the unreadable class is gone", async || {
        ensure!(world.classes().get_opt(&world.name("shape")).await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;
    operator.program().ensure_running()
}

#[tokio::test]
async fn c31_without_changes_nothing_is_written_even_after_a_restart() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "c31-restart");
    let policy = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
        "spec": { "podSelector": {}, "policyTypes": ["Ingress"], "ingress": [] },
    });
    let role = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": { "name": "reader-of-{{ .Namespace.Name }}" }, "rules": [],
    });
    let class: Value = items(&[policy, role, config_map("a", &json!({ "ns": "{{ .Namespace.Name }}" }))]);
    world.class("std", class).await?;
    for short in ["x", "y"] {
        world.namespace(short).of_class("std").create().await?;
        world.ready(short, "std").await?;
    }
    // Some are not Ready, and some only wait.
    world.class("bad", items(&[config_map("b", &json!({ "number": 1 }))])).await?;
    world.namespace("bad").of_class("bad").create().await?;
    world.not_ready("bad", "InvalidManifest").await?;
    world.namespace("absent").of_class("absent").create().await?;
    world.not_ready("absent", "ClassNotFound").await?;
    class_says(&world, "std", |status| {
        ensure!(status.namespaces.ready == 2, "{status:?}");
        Ok(())
    })
    .await?;
    class_says(&world, "bad", |status| {
        let ready = get_condition(&status.conditions, "Ready").context("Ready")?;
        ensure!(status.namespaces.failing == 1, "{status:?}");
        says(&ready.message, &["InvalidManifest"])
    })
    .await?;
    let mark = cp.audit().mark().await?;
    let status = operator.program().terminate().await?;
    let end = operator.log()?.lines().rev().take(8).collect::<Vec<_>>().join("\n");
    ensure!(status.success(), "it did not stop in order ({status}); the end of its log, backwards:\n{end}");
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    eventually("it has looked at every namespace", async || {
        let rest = operator.metric("nsclass_passes_total{end=\"rest\"}").await?;
        let retried = operator.metric("nsclass_passes_total{end=\"retry\"}").await?;
        ensure!(rest >= 3.0 && retried >= 1.0, "{rest} {retried}");
        Ok(())
    })
    .await?;
    holds_for(Duration::from_secs(4), "the objects stay", async || ensure_maps(&world, "x", &["a"]).await).await?;
    let asked = of_controller(&cp.audit().since(mark).await?);
    let writes = asked.writes();
    // Only the object that the server could not read is tried again.
    let attempts = writes.named("b");
    ensure!(writes.len() == attempts.len(), "unexpected requests:\n{writes}");
    let objects = about(&cp, mark, &world.name("x")).await?;
    ensure!(objects.is_empty(), "unexpected requests:\n{objects}");
    Ok(())
}

#[tokio::test]
async fn fault12_deleting_and_restoring_the_crd_of_bindings_loses_nothing() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "fault12-own");
    let class = |v: &str| items(&[config_map("a", &json!({ "v": v })), config_map("b", &json!({}))]);
    world.class("std", class("1")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let before = maps(&world, "pay").get("a").await?;
    let definitions: Api<CustomResourceDefinition> = Api::all(world.client());
    let name = "namespaceclassbindings.nsclass.io";
    definitions.delete(name, &DeleteParams::default()).await?;
    eventually("the CRD is deleted", async || {
        ensure!(definitions.get_opt(name).await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;
    let same = async || {
        let map = maps(&world, "pay").get("a").await?;
        ensure!(map.uid() == before.uid() && map.metadata.deletion_timestamp.is_none(), "{:?}", map.metadata);
        Ok(())
    };
    holds_for(Duration::from_secs(3), "no object changes", same).await?;
    cp.install_crds(&crds()).await?;
    let edited = world.class("std", class("2")).await?;
    follows(&world, "pay", &edited).await?;
    let after = maps(&world, "pay").get("a").await?;
    ensure!(after.uid() == before.uid() && after.data.as_ref().is_some_and(|d| d["v"] == "2"), "{after:?}");
    ensure_maps(&world, "pay", &["a", "b"]).await?;
    operator.program().ensure_running()
}

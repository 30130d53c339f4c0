//! Changes by a client that makes the metadata look unchanged (class.md C34).

use anyhow::{Context, Result, ensure};
use kube::{
    Api,
    api::{DynamicObject, Patch, PatchParams, PostParams},
};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, items, maps, objects};

/// The number of repairs without a pause.
const REPAIRS_AT_ONCE: usize = 5;

/// Changes `pointer` until the repairs pause; then hides the last change, and waits until it is undone.
async fn is_undone(api: Api<DynamicObject>, name: &str, change: Value, pointer: &str) -> Result<()> {
    let value = |object: &DynamicObject| anyhow::Ok(serde_json::to_value(object)?.pointer(pointer).cloned());
    let before = api.get(name).await?;
    let wanted = value(&before)?;
    let set_back = async || {
        eventually(format!("{pointer} is restored"), async || {
            let now = value(&api.get(name).await?)?;
            ensure!(now == wanted, "{now:?} instead of {wanted:?}");
            Ok(())
        })
        .await
    };
    for _ in 0..REPAIRS_AT_ONCE {
        api.patch(name, &PatchParams::default(), &Patch::Merge(&change)).await?;
        set_back().await?;
    }
    eventually("the change is hidden before it is undone", async || {
        let mut changed = api.patch(name, &PatchParams::default(), &Patch::Merge(&change)).await?;
        changed.metadata.managed_fields.clone_from(&before.metadata.managed_fields);
        let hidden = api.replace(name, &PostParams::default(), &changed).await?;
        ensure!(hidden.metadata.managed_fields == before.metadata.managed_fields, "{:?}", hidden.metadata);
        Ok(())
    })
    .await?;
    set_back().await
}

#[tokio::test]
async fn c34_a_change_is_undone_even_if_the_metadata_hide_it() -> Result<()> {
    let world = Stage::open("c34-hidden").await?;
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "hidden" }, "stringData": { "k": "1" },
    });
    let deployment = json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": "hidden" },
        "spec": {
            "replicas": 0, "selector": { "matchLabels": { "app": "x" } },
            "template": {
                "metadata": { "labels": { "app": "x" } },
                "spec": { "containers": [{ "name": "app", "image": "x", "resources": { "limits": { "cpu": "1000m" } } }] },
            },
        },
    });
    let policy = |name: &str| {
        json!({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
            "metadata": { "name": name, "labels": { "team": "blue" } },
            "spec": { "podSelector": {}, "policyTypes": ["Ingress"] },
        })
    };
    let map = config_map("hidden", &json!({ "k": "1" }));
    world.class("std", items(&[map, secret, deployment, policy("hidden"), policy("labelled")])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let api = |version: &str, kind: &str, plural: &str| objects(&world, "pay", version, kind, plural);
    let image = json!({ "spec": { "template": { "spec": { "containers": [{ "name": "app", "image": "theirs" }] } } } });
    let label = json!({ "metadata": { "labels": { "team": "red" } } });
    let policies = || api("networking.k8s.io/v1", "NetworkPolicy", "networkpolicies");
    let deployments = api("apps/v1", "Deployment", "deployments");
    tokio::try_join!(
        is_undone(api("v1", "ConfigMap", "configmaps"), "hidden", json!({ "data": { "k": "2" } }), "/data/k"),
        is_undone(api("v1", "Secret", "secrets"), "hidden", json!({ "data": { "k": "Mg==" } }), "/data/k"),
        is_undone(deployments, "hidden", image, "/spec/template/spec/containers/0/image"),
        is_undone(policies(), "hidden", json!({ "spec": { "ingress": [{}] } }), "/spec/ingress"),
        is_undone(policies(), "labelled", label, "/metadata/labels/team"),
    )?;
    Ok(())
}

#[tokio::test]
async fn c34_an_addition_that_conflicts_with_our_field_is_removed_from_an_exact_object() -> Result<()> {
    let world = Stage::open("c34-room").await?;
    let mut item = config_map("a", &json!({ "k": "1" }));
    item["metadata"]["annotations"] = json!({ "nsclass.io/exact": "true" });
    world.class("std", items(&[item])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    // A key cannot be both in data and in binaryData, so an apply is refused.
    let instead = Patch::Merge(json!({ "data": { "k": null }, "binaryData": { "k": "Mg==" } }));
    maps(&world, "pay").patch("a", &PatchParams::default(), &instead).await?;
    eventually("the key is restored", async || {
        let map = maps(&world, "pay").get("a").await?;
        ensure!(map.data.context("no data")?["k"] == "1" && map.binary_data.is_none(), "{:?}", map.binary_data);
        Ok(())
    })
    .await?;
    world.ready("pay", "std").await?;
    Ok(())
}

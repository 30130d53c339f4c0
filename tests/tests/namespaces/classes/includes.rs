//! Classes that include others (class.md C61 to C63).

use anyhow::{Context, Result, ensure};
use kube::{
    ResourceExt,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_testkit::eventually;
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, ensure_maps, items, maps, refused, says};

/// The spec of a class that includes `base` and has this item of its own.
fn including(world: &Stage, base: &str, item: &Value) -> Value {
    json!({ "includes": [world.name(base)], "resources": [item] })
}

/// Waits until the `ConfigMap` `name` in `pay` has this value.
async fn has(world: &Stage, name: &str, value: &str) -> Result<()> {
    eventually(format!("ConfigMap {name} is {value}"), async || {
        let map = maps(world, "pay").get(name).await?;
        ensure!(map.data.as_ref().is_some_and(|data| data["v"] == value), "{:?}", map.data);
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c61_c63_a_namespace_gets_the_items_of_included_classes_and_their_edits() -> Result<()> {
    let world = Stage::open("c61").await?;
    let map = |name: &str, value: &str| config_map(name, &json!({ "v": value, "class": "{{ .Class.Name }}" }));
    // The included classes come later.
    world.class("team", including(&world, "middle", &map("own", "1"))).await?;
    world.namespace("pay").of_class("team").create().await?;
    let missing = format!("NamespaceClass {} does not exist", world.name("middle"));
    says(&refused(&world, "team").await?, &["spec.includes", &missing])?;
    says(&world.not_ready("pay", "ClassInvalid").await?, &[&missing])?;
    world.class("base", items(&[map("a", "1"), map("b", "1")])).await?;
    world.class("middle", including(&world, "base", &map("b", "2"))).await?;
    world.ready("pay", "team").await?;
    ensure_maps(&world, "pay", &["a", "b", "own"]).await?;
    has(&world, "b", "2").await?;
    let a = maps(&world, "pay").get("a").await?;
    ensure!(a.data.context("no data")?["class"] == world.name("base"), "the variable has another class");

    world.class("base", items(&[map("a", "3"), map("c", "3")])).await?;
    has(&world, "a", "3").await?;
    has(&world, "c", "3").await?;

    // Without the included class, nothing new is applied and nothing is deleted.
    world.classes().delete(&world.name("base"), &DeleteParams::default()).await?;
    says(&world.not_ready("pay", "ClassInvalid").await?, &["does not exist"])?;
    ensure_maps(&world, "pay", &["a", "b", "c", "own"]).await?;
    let changed = Patch::Merge(json!({ "data": { "v": "mine" } }));
    maps(&world, "pay").patch("own", &PatchParams::default(), &changed).await?;
    has(&world, "own", "1").await?;
    world.class("base", items(&[map("a", "4")])).await?;
    world.ready("pay", "team").await?;
    ensure_maps(&world, "pay", &["a", "b", "own"]).await
}

#[tokio::test]
async fn c62_included_items_keep_drift_and_on_delete_of_their_class() -> Result<()> {
    let world = Stage::open("c62").await?;
    let mut base = items(&[config_map("a", &json!({ "v": "1" }))]);
    base["drift"] = json!("Ignore");
    base["onDelete"] = json!("Orphan");
    world.class("base", base).await?;
    let mut team = including(&world, "base", &config_map("own", &json!({ "v": "1" })));
    team["optOutDelay"] = json!("0s");
    world.class("team", team).await?;
    world.namespace("pay").of_class("team").create().await?;
    world.ready("pay", "team").await?;
    let changed = Patch::Merge(json!({ "data": { "v": "mine" } }));
    for name in ["a", "own"] {
        maps(&world, "pay").patch(name, &PatchParams::default(), &changed).await?;
    }
    has(&world, "own", "1").await?;
    has(&world, "a", "mine").await?;
    world.label("pay", "nsclass.io/name", None).await?;
    eventually("only the included object is kept", async || ensure_maps(&world, "pay", &["a"]).await).await
}

#[tokio::test]
async fn c63_a_suspended_class_suspends_the_classes_that_include_it() -> Result<()> {
    let world = Stage::open("c63").await?;
    world.class("base", items(&[config_map("a", &json!({ "v": "1" }))])).await?;
    world.class("team", including(&world, "base", &config_map("own", &json!({ "v": "1" })))).await?;
    world.namespace("pay").of_class("team").create().await?;
    world.ready("pay", "team").await?;
    let suspend =
        |value: Value| Patch::Merge(json!({ "metadata": { "annotations": { "nsclass.io/suspend": value } } }));
    let base = world.classes().patch(&world.name("base"), &PatchParams::default(), &suspend(json!("true"))).await?;
    says(&world.not_ready("pay", "Suspended").await?, &[&base.name_any(), "nsclass.io/suspend"])?;
    world.classes().patch(&world.name("base"), &PatchParams::default(), &suspend(json!(null))).await?;
    world.ready("pay", "team").await.map(drop)
}

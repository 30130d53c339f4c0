//! A class is deleted (class.md C03).

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{
    ResourceExt,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_shared::names::FINALIZER;
use nsclass_testkit::{World, eventually};
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, ensure_maps, follows, maps, says};

fn class(on_delete: &str, delay: &str) -> Value {
    json!({ "resources": [config_map("a", &json!({ "k": "v" }))], "onDelete": on_delete, "optOutDelay": delay })
}

async fn until_class_is_gone(world: &World, short: &str) -> Result<()> {
    eventually(format!("class {short} is gone"), async || {
        let class = world.classes().get_opt(&world.name(short)).await?;
        ensure!(class.is_none(), "{:?}", class.map(|c| c.metadata));
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c03_the_objects_of_a_deleted_class_are_deleted_after_the_delay() -> Result<()> {
    let world = Stage::open("c03").await?;
    world.class("std", class("Delete", "4s")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.namespace("tax").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    world.ready("tax", "std").await?;
    let stored = world.classes().get(&world.name("std")).await?;
    ensure!(stored.finalizers() == [FINALIZER], "a bound class is not protected: {:?}", stored.finalizers());
    let mark = world.mark().await?;
    world.delete_class("std").await?;
    until_class_is_gone(&world, "std").await?;
    let mut ends = Vec::new();
    for namespace in ["pay", "tax"] {
        let status = world.binding(namespace).await?.and_then(|b| b.status).context("no status")?;
        let gone =
            status.objects_go.context("the class was deleted before the deletion of its objects was recorded")?;
        ensure!(gone.class_deleted && gone.at.0.duration_since(gone.since.0).as_secs() == 4, "{gone:?}");
        ends.push((namespace, gone.at.0));
    }
    for (namespace, end) in ends {
        eventually("its objects are deleted", async || ensure_maps(&world, namespace, &[]).await).await?;
        let deletes = world.asked(mark, namespace).await?.verb("delete").on("configmaps");
        let delete = deletes.iter().next().context("no delete")?;
        ensure!(deletes.len() == 1 && delete.received >= end, "{delete:?} before {end}");
        says(&world.not_ready(namespace, "ClassNotFound").await?, &["does not exist"])?;
    }
    Ok(())
}

#[tokio::test]
async fn c03_recreating_a_class_in_time_keeps_every_object() -> Result<()> {
    let world = Stage::open("c03-again").await?;
    world.class("std", class("Delete", "30s")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let before = maps(&world, "pay").get("a").await?;
    let mark = world.mark().await?;
    // Like `kubectl replace --force`, and Argo CD with Replace=true,Force=true.
    world.delete_class("std").await?;
    until_class_is_gone(&world, "std").await?;
    let again = world.class("std", class("Delete", "30s")).await?;
    let binding = follows(&world, "pay", &again).await?;
    ensure!(
        binding.status.context("no status")?.objects_go.is_none(),
        "it still says when its objects will be deleted"
    );
    let after = maps(&world, "pay").get("a").await?;
    ensure!(after.uid() == before.uid(), "the object was recreated");
    let deletes = world.asked(mark, "pay").await?.verb("delete");
    ensure!(deletes.is_empty(), "{deletes}");
    Ok(())
}

#[tokio::test]
async fn c03_orphaned_objects_of_a_deleted_class_lose_their_marks() -> Result<()> {
    let world = Stage::open("c03-orphan").await?;
    world.class("std", class("Delete", "1s")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let before = maps(&world, "pay").get("a").await?;
    // The last spec of the class counts.
    world.class("std", class("Orphan", "1s")).await?;
    world.delete_class("std").await?;
    until_class_is_gone(&world, "std").await?;
    eventually("the marks are removed", async || {
        let map: ConfigMap = maps(&world, "pay").get("a").await?;
        ensure!(map.uid() == before.uid() && map.data == before.data, "{map:?}");
        let ours = map.labels().keys().chain(map.annotations().keys()).filter(|key| key.contains("nsclass.io")).count();
        ensure!(ours == 0, "marks are left: {:?} {:?}", map.labels(), map.annotations());
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c03_a_class_deleted_without_its_finalizer_counts_as_missing() -> Result<()> {
    let world = Stage::open("c03-forced").await?;
    world.class("std", class("Delete", "60s")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let before = maps(&world, "pay").get("a").await?;
    // While the controller is paused, or it would add the finalizer again first.
    world.operator.program().pause()?;
    let name = world.name("std");
    let none = Patch::Merge(json!({ "metadata": { "finalizers": null } }));
    let forced = world.classes().patch(&name, &PatchParams::default(), &none).await;
    let deleted = world.classes().delete(&name, &DeleteParams::default()).await;
    world.operator.program().resume()?;
    forced?;
    deleted?;
    says(&world.not_ready("pay", "ClassNotFound").await?, &["does not exist"])?;
    ensure!(maps(&world, "pay").get("a").await? == before, "the object changed");
    // When the class is created again, no object has to be recreated.
    world.class("std", class("Delete", "60s")).await?;
    world.ready("pay", "std").await?;
    ensure!(maps(&world, "pay").get("a").await?.uid() == before.uid(), "the object was recreated");
    Ok(())
}

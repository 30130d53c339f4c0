//! A backup is restored into a new cluster in the order of `docs/backup.md` (class.md C44, C71, C72).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kube::{
    Api, ResourceExt,
    api::{ApiResource, DynamicObject, GroupVersionKind, ListParams, ObjectMeta, Patch, PatchParams, PostParams},
};
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, World, eventually, holds_for, nsclass};
use serde_json::{Value, json};

use super::halted;
use crate::helpers::classes::{config_map, follows, maps};

/// Copies objects as Velero does: without status, UID and field managers, and skipping those that exist.
async fn copy(from: &ControlPlane, to: &ControlPlane, group: &str, version: &str, kind: &str) -> Result<()> {
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
    for mut object in Api::<DynamicObject>::all_with(from.admin(), &resource).list(&ListParams::default()).await? {
        let api: Api<DynamicObject> = match object.namespace() {
            Some(namespace) => Api::namespaced_with(to.admin(), &namespace, &resource),
            None => Api::all_with(to.admin(), &resource),
        };
        let ObjectMeta { name, labels, annotations, finalizers, .. } = object.metadata;
        object.metadata = ObjectMeta { name, labels, annotations, finalizers, ..ObjectMeta::default() };
        object.data.as_object_mut().context("not an object")?.remove("status");
        match api.create(&PostParams { field_manager: Some("velero".into()), dry_run: false }, &object).await {
            Err(kube::Error::Api(status)) if status.code == 409 => {}
            created => drop(created?),
        }
    }
    Ok(())
}

fn spec(more: &[&str]) -> Value {
    let items: Value = ["settings"].iter().chain(more).map(|name| config_map(name, &json!({ "v": "class" }))).collect();
    let canary = json!({ "matchLabels": { "var.nsclass.io/stage": "canary" } });
    json!({ "resources": items, "drift": "Ignore", "rollout": { "canary": canary, "pause": "0s" } })
}

async fn lacks_the_edit(world: &World) -> Result<()> {
    holds_for(Duration::from_secs(3), "the edit goes no further", async || {
        ensure!(maps(world, "pay").get_opt("new").await?.is_none(), "it has the edit");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn c44_c71_c72_a_restore_keeps_what_tenants_wrote_and_a_halt_outlives_its_cause() -> Result<()> {
    let [old, new] = ControlPlane::exclusive_pair().await?;
    let operator = Operator::start(&old, OperatorOptions::default()).await?;
    let world = World::new(&old, "backup");
    let class = world.class("std", spec(&[])).await?;
    world.namespace("canary").of_class("std").label("var.nsclass.io/stage", "canary").create().await?;
    world.namespace("pay").of_class("std").create().await?;
    for short in ["canary", "pay"] {
        follows(&world, short, &class).await?;
    }
    let edit = Patch::Merge(json!({ "data": { "v": "tenant" } }));
    maps(&world, "pay").patch("settings", &PatchParams::default(), &edit).await?;
    maps(&world, "canary")
        .create(&PostParams::default(), &serde_json::from_value(config_map("new", &json!({})))?)
        .await?;
    world.class("std", spec(&["new"])).await?;
    halted(&world).await?;
    world.delete_namespace("canary").await?;
    world.gone("canary").await?;
    lacks_the_edit(&world).await?;
    drop(operator);

    Operator::start(&new, OperatorOptions::default()).await?.program().terminate().await?;
    for (group, version, kind) in [
        ("", "v1", "Namespace"),
        ("", "v1", "ConfigMap"),
        ("nsclass.io", "v1alpha1", "NamespaceClassRevision"),
        ("nsclass.io", "v1alpha1", "NamespaceClassBinding"),
        ("nsclass.io", "v1alpha1", "NamespaceClass"),
    ] {
        copy(&old, &new, group, version, kind).await?;
    }
    drop(old);
    let _operator = Operator::start(&new, OperatorOptions::default()).await?;
    let world = world.moved_to(&new);
    world.ready("pay", "std").await?;
    halted(&world).await?;
    lacks_the_edit(&world).await?;
    let value = async || anyhow::Ok(maps(&world, "pay").get("settings").await?.data.context("no data")?["v"].clone());
    ensure!(value().await? == "tenant", "the restored content is lost");

    nsclass(&new, &["rollout", "resume", &world.name("std")]).await?;
    lacks_the_edit(&world).await?;
    nsclass(&new, &["rollout", "promote", &world.name("std")]).await?;
    eventually("the rollout goes on", async || Ok(maps(&world, "pay").get("new").await?)).await?;
    ensure!(value().await? == "tenant", "the restored content is lost");
    Ok(())
}

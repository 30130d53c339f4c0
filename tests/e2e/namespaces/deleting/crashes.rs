//! The controller is killed, or a namespace is deleted, during a reconcile.

use std::{collections::BTreeSet, time::Duration};

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{
    Api, ResourceExt,
    api::{ListParams, Patch, PatchParams},
};
use nsclass_shared::names::ALLOW_REMOVALS_ANNOTATION;
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, Options, World, eventually};
use serde_json::{Value, json};

use crate::helpers::deleting::{cluster_role, config_map, config_maps, role_of};

const NAMESPACES: usize = 12;
const KILLS: u32 = 10;

/// The items of a round: some are added, some removed, some changed.
fn items(round: u32) -> Vec<Value> {
    let mut items = vec![cluster_role()];
    for i in 0..4 {
        if !(round + i).is_multiple_of(3) {
            items.push(config_map(&format!("map-{i}"), &(round + i).div_euclid(2).to_string()));
        }
    }
    items
}

/// Checks that every managed object is in an inventory now.
async fn ensure_nothing_untracked(world: &World) -> Result<()> {
    // Read objects first: an object that is created in between is in the inventory that is read after it.
    let maps: Api<ConfigMap> = Api::all(world.client());
    let managed = maps.list(&ListParams::default().labels("nsclass.io/managed=true")).await?;
    let recorded: BTreeSet<String> = world
        .bindings()
        .list(&ListParams::default())
        .await?
        .into_iter()
        .filter_map(|binding| binding.status)
        .flat_map(|status| status.inventory)
        .map(|entry| entry.identity().to_string())
        .collect();
    for map in managed {
        let object = &map.annotations()["nsclass.io/object"];
        // It may have been deleted, and its entry removed, between the two lists.
        let there = || async { maps_in(world, &map).get_opt(&map.name_any()).await };
        ensure!(recorded.contains(object) || there().await?.is_none(), "{object} is managed and in no inventory");
    }
    Ok(())
}

fn maps_in(world: &World, map: &ConfigMap) -> Api<ConfigMap> {
    Api::namespaced(world.client(), &map.namespace().unwrap_or_default())
}

#[tokio::test]
async fn fault01_after_kills_every_object_is_in_an_inventory_and_correct() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let world = World::new(&cp, "kill");
    let mut operator = Operator::start(&cp, OperatorOptions::default()).await?;
    world.class("std", json!({ "resources": items(0) })).await?;
    let names: Vec<String> = (0..NAMESPACES).map(|i| format!("n{i}")).collect();
    for name in &names {
        world.namespace(name).of_class("std").create().await?;
    }
    for round in 1..=KILLS {
        world.class("std", json!({ "resources": items(round) })).await?;
        // Some rounds remove most of the class, which is intended.
        let always = json!({ "metadata": { "annotations": { ALLOW_REMOVALS_ANNOTATION: "2100-01-01T00:00:00Z" } } });
        world.classes().patch(&world.name("std"), &PatchParams::default(), &Patch::Merge(always)).await?;
        // Spread over the duration of a round; the exact moment is random.
        tokio::time::sleep(Duration::from_millis(u64::from(round * 37 % 250))).await;
        operator.kill_for_good(&cp).await?;
        ensure_nothing_untracked(&world).await.with_context(|| format!("after kill {round}"))?;
        operator = Operator::start(&cp, OperatorOptions::default()).await?;
    }
    let wanted: BTreeSet<String> =
        items(KILLS).iter().filter_map(|i| i["metadata"]["name"].as_str()).map(str::to_owned).collect();
    for name in &names {
        let expected: BTreeSet<String> =
            wanted.iter().map(|w| w.replace("{{ .Namespace.Name }}", &world.name(name))).collect();
        eventually(format!("{name} has exactly the objects of the last round"), async || {
            let binding = world.ready(name, "std").await?;
            let status = binding.status.context("no status")?;
            let recorded: BTreeSet<String> = status.inventory.into_iter().map(|entry| entry.name).collect();
            ensure!(recorded == expected, "{recorded:?}");
            let maps: Api<ConfigMap> = Api::namespaced(world.client(), &world.name(name));
            let live = maps.list(&ListParams::default().labels("nsclass.io/managed=true")).await?;
            let live: BTreeSet<String> = live.iter().map(ResourceExt::name_any).collect();
            ensure!(live.len() + 1 == expected.len() && live.is_subset(&expected), "{live:?}");
            Ok(())
        })
        .await?;
    }
    ensure_nothing_untracked(&world).await
}

#[tokio::test]
async fn fault13_a_namespace_deleted_during_its_first_reconcile_leaves_nothing() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "mid");
    let mut many: Vec<Value> = (0..30).map(|i| config_map(&format!("map-{i}"), "1")).collect();
    many.push(cluster_role());
    world.class("std", json!({ "resources": many })).await?;
    for round in 0..4_u64 {
        world.namespace("pay").of_class("std").create().await?;
        tokio::time::sleep(Duration::from_millis(20 + 40 * round)).await;
        world.delete_namespace("pay").await?;
        world.gone("pay").await?;
    }
    world.unbound("pay").await?;
    eventually("no cluster-scoped object is left", async || {
        ensure!(role_of(&world, "pay").await?.is_none(), "the ClusterRole still exists");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn fault13_a_namespace_recreated_at_once_gets_its_objects() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "again");
    world.class("std", json!({ "resources": [config_map("about", "1"), cluster_role()] })).await?;
    for _ in 0..3 {
        let namespace = eventually("the namespace can be created again", async || {
            world.namespace("pay").of_class("std").create().await
        })
        .await?;
        eventually("the new namespace gets its objects", async || {
            let binding = world.ready("pay", "std").await?;
            let seen = binding.status.context("no status")?.observed_namespace_uid;
            ensure!(Some(&seen) == namespace.uid().as_ref(), "{seen}");
            Ok(())
        })
        .await?;
        world.delete_namespace("pay").await?;
    }
    world.unbound("pay").await
}

#[tokio::test]
async fn after_an_outage_of_the_api_server_reconciling_continues() -> Result<()> {
    let mut cp = ControlPlane::start(Options::default()).await?;
    // The lease outlasts the outage; otherwise the leader would stop, as it should (scope.md S42), and there is no standby.
    let config = "leaderElection: { leaseDurationSeconds: 240, renewDeadlineSeconds: 200 }".to_owned();
    let operator = Operator::start(&cp, OperatorOptions { config, ..OperatorOptions::default() }).await?;
    let world = World::new(&cp, "away");
    world.class("std", json!({ "resources": [config_map("about", "1"), cluster_role()] })).await?;
    for name in ["a", "b", "c"] {
        world.namespace(name).of_class("std").create().await?;
    }
    for name in ["a", "b", "c"] {
        world.ready(name, "std").await?;
    }
    let uid = config_maps(&world, "a").get("about").await?.uid();
    cp.stop_api_server()?;
    // Long enough for watches to fail and be retried.
    tokio::time::sleep(Duration::from_secs(5)).await;
    operator.program().ensure_running()?;
    cp.start_api_server().await?;
    world
        .class("std", json!({ "resources": [config_map("about", "2"), config_map("more", "1"), cluster_role()] }))
        .await?;
    for name in ["a", "b", "c"] {
        eventually(format!("{name} follows the edit"), async || {
            operator.program().ensure_running()?;
            let about = config_maps(&world, name).get("about").await?;
            ensure!(about.data.as_ref().is_some_and(|data| data["value"] == "2"), "{about:?}");
            ensure!(config_maps(&world, name).get_opt("more").await?.is_some(), "more does not exist");
            Ok(())
        })
        .await?;
        world.ready(name, "std").await?;
    }
    ensure!(config_maps(&world, "a").get("about").await?.uid() == uid, "recreated");
    let deleted = cp.audit().all().await?.by_agent("nsclass-controller").verb("delete");
    ensure!(deleted.is_empty(), "{deleted}");
    operator.program().ensure_running()?;
    ensure_nothing_untracked(&world).await
}

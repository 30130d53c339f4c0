//! A standby has warm caches, reports its state, and writes nothing.

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Api;
use nsclass_testkit::{ControlPlane, Replica, World, eventually};

use crate::helpers::leadership::{LEASE_TIMES, class};

async fn ensure_value(world: &World, namespace: &str, value: &str) -> Result<()> {
    let maps: Api<ConfigMap> = Api::namespaced(world.client(), &world.name(namespace));
    let map = maps.get("about").await?;
    ensure!(map.data.as_ref().is_some_and(|data| data["value"] == value), "{:?}", map.data);
    Ok(())
}

#[tokio::test]
async fn s40_a_standby_is_ready_and_writes_nothing() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let mark = cp.audit().mark().await?;
    let (leader, standby) = Replica::pair(&cp, ["quiet-a", "quiet-b"], LEASE_TIMES).await?;
    let world = World::new(&cp, "quiet");
    world.class("std", class("1")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let (status, verbose) = standby.get("/readyz?verbose").await?;
    ensure!(
        status == 200 && verbose.contains("[+] lease") && verbose.contains("[i] standby; the leader is "),
        "{verbose}"
    );
    let (_, verbose) = leader.get("/readyz?verbose").await?;
    ensure!(verbose.contains("[i] leader"), "{verbose}");
    // It has seen the changes, and does not write them later.
    eventually("the standby's caches follow", async || {
        let bound = standby.metric("nsclass_bindings{reason=\"BindingRecorded\"}").await?;
        ensure!(bound >= 1.0, "{bound} bindings");
        Ok(())
    })
    .await?;
    ensure!(standby.metric("nsclass_queue_depth{queue=\"namespaces\"}").await? == 0.0, "it queues");
    let requests = cp.audit().since(mark).await?;
    let (of_standby, of_leader) = (standby.writes(&requests), leader.writes(&requests));
    ensure!(of_standby.is_empty() && !of_leader.is_empty(), "the standby:\n{of_standby}the leader:\n{of_leader}");
    ensure!(leader.program().terminate().await?.success(), "the leader did not stop in order");
    Ok(())
}

#[tokio::test]
async fn s23_a_new_leader_handles_the_changes_that_it_saw_as_standby() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (leader, standby) = Replica::pair(&cp, ["flips-a", "flips-b"], LEASE_TIMES).await?;
    let world = World::new(&cp, "flips");
    world.class("std", class("1")).await?;
    world.class("other", class("other")).await?;
    world.class("ending", class("ending")).await?;
    for (namespace, of) in
        [("edited", "std"), ("moved", "std"), ("left", "std"), ("deleted", "std"), ("ended", "ending")]
    {
        world.namespace(namespace).of_class(of).create().await?;
        world.ready(namespace, of).await?;
    }
    leader.program().pause()?;
    // The standby sees all following changes, but does not act on them.
    world.class("std", class("2")).await?;
    world.namespace("new").of_class("std").create().await?;
    world.join("moved", "other").await?;
    world.leave("left").await?;
    world.delete_namespace("deleted").await?;
    world.delete_class("ending").await?;
    standby.until_it_leads().await?;
    for (namespace, of, value) in [("edited", "std", "2"), ("new", "std", "2"), ("moved", "other", "other")] {
        eventually(format!("{namespace} follows its labels"), async || ensure_value(&world, namespace, value).await)
            .await?;
        world.ready(namespace, of).await?;
    }
    // Their objects are deleted after a delay; it is enough that this has begun.
    world.not_ready("left", "OptingOut").await?;
    world.not_ready("ended", "OptingOut").await?;
    world.unbound("deleted").await?;
    eventually("the class is gone", async || {
        ensure!(world.classes().get_opt(&world.name("ending")).await?.is_none(), "it still exists");
        Ok(())
    })
    .await?;
    leader.program().resume()?;
    leader.until_it_gives_up().await?;
    Ok(())
}

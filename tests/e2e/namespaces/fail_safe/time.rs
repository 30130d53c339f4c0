//! The data of etcd is put back under a leader and a standby (scope.md S12, class.md C53).

use anyhow::{Context, Result, ensure};
use kube::ResourceExt;
use nsclass_testkit::{ControlPlane, GENEROUS, Options, Replica, Revisions, World, eventually};
use serde_json::json;

use super::{deny, policies};
use crate::helpers::{
    classes::{config_map, follows, maps, of_controller},
    leadership::LEASE_TIMES,
};

async fn restore(revisions: Revisions) -> Result<()> {
    let mut cp = ControlPlane::start(Options::default()).await?;
    let (leader, standby) = Replica::pair(&cp, ["first", "second"], LEASE_TIMES).await?;
    let world = World::new(&cp, "s12");
    let spec = |v: &str| json!({ "resources": [deny(), config_map("a", &json!({ "v": v }))], "optOutDelay": "0s" });
    let class = world.class("std", spec("restored")).await?;
    for short in ["left", "stays"] {
        world.namespace(short).of_class("std").create().await?;
        follows(&world, short, &class).await?;
    }
    let uid = policies(&world, "left").get("deny").await?.uid();
    let snapshot = cp.snapshot()?;

    // What the restore undoes. A restart of the control plane makes fewer writes than this.
    for n in 0..300 {
        world.label("stays", "count", Some(&n.to_string())).await?;
    }
    world.leave("left").await?;
    world.unbound("left").await?;
    follows(&world, "stays", &world.class("std", spec("undone")).await?).await?;
    leader.program().kill()?;
    standby.program().pause()?;
    cp.restore(&snapshot, revisions).await?;
    let mark = cp.audit().mark().await?;
    standby.program().resume()?;

    if revisions == Revisions::GoBack {
        standby.program().wait(GENEROUS).await?;
        ensure!(standby.log()?.contains("has gone back in time"), "{}", standby.log()?);
    }
    let _restarted = Replica::start(&cp, "third", LEASE_TIMES).await?;
    world.namespace("new").of_class("std").create().await?;
    world.ready("new", "std").await?;
    eventually("all have the restored class", async || {
        for short in ["left", "stays", "new"] {
            let data = maps(&world, short).get("a").await?.data.context("no data")?;
            ensure!(data["v"] == "restored", "{short}: {data:?}");
        }
        Ok(())
    })
    .await?;
    ensure!(policies(&world, "left").get("deny").await?.uid() == uid, "the guardrail was deleted");
    let writes = of_controller(&cp.audit().since(mark).await?).writes();
    let wrong = writes.filter(|r| ["left", "stays"].iter().any(|it| r.namespace == world.name(it)) && !r.is_dry_run());
    ensure!(wrong.is_empty(), "{wrong}");
    Ok(())
}

#[tokio::test]
async fn s12_c53_a_standby_does_not_act_on_what_a_restore_of_etcd_has_undone() -> Result<()> {
    restore(Revisions::GoBack).await
}

#[tokio::test]
async fn s12_c53_nor_does_it_after_a_restore_with_a_revision_bump() -> Result<()> {
    restore(Revisions::Bump).await
}

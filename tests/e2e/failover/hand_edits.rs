//! The Lease is edited or deleted by a user.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kube::api::{DeleteParams, Patch, PatchParams};
use nsclass_shared::names::controller_lease;
use nsclass_testkit::{
    ControlPlane, Replica, World, eventually, holds_for,
    replica::{holder, leases},
};
use serde_json::{Value, json};

use crate::helpers::leadership::{LEASE_TIMES, class};

async fn edit(cp: &ControlPlane, spec: Value) -> Result<()> {
    let patch = Patch::Merge(json!({ "spec": spec }));
    leases(cp).patch(&controller_lease("default"), &PatchParams::default(), &patch).await?;
    Ok(())
}

#[tokio::test]
async fn fault06_a_deleted_or_edited_lease_gets_one_leader() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (leader, standby) = Replica::pair(&cp, ["hand-a", "hand-b"], LEASE_TIMES).await?;
    let name = controller_lease("default");
    let first = holder(&cp, |_| true).await?;

    // Deleted: the leader creates it again before the standby can take it.
    leases(&cp).delete(&name, &DeleteParams::default()).await?;
    holder(&cp, |holder| holder == first).await?;
    holds_for(Duration::from_secs(2), "the leader leads and the standby does not", async || {
        ensure!(leader.leads().await? && !standby.leads().await?, "not so");
        Ok(())
    })
    .await?;

    // The next renewal repairs changed fields, and keeps annotations of others.
    edit(&cp, json!({ "leaseDurationSeconds": 100_000, "renewTime": "2001-01-01T00:00:00.000000Z" })).await?;
    let note = Patch::Merge(json!({ "metadata": { "annotations": { "note": "kept" } } }));
    leases(&cp).patch(&name, &PatchParams::default(), &note).await?;
    eventually("the lease is repaired", async || {
        let lease = leases(&cp).get(&name).await?;
        let spec = lease.spec.context("no spec")?;
        ensure!(spec.lease_duration_seconds == Some(30) && spec.holder_identity.as_ref() == Some(&first), "{spec:?}");
        ensure!(lease.metadata.annotations.is_some_and(|it| it["note"] == "kept"), "the annotation is missing");
        Ok(())
    })
    .await?;

    // The holder is replaced by one that does not exist: the leader stops at once, and the standby waits until the lease expires.
    edit(&cp, json!({ "holderIdentity": "missing-controller" })).await?;
    leader.until_it_gives_up().await?;
    ensure!(leader.log()?.contains("held by missing-controller"), "the log does not name the new holder");
    standby.until_it_leads().await?;
    let second = holder(&cp, |holder| holder != "missing-controller" && holder != first).await?;

    // Without a holder, the first candidate takes it.
    let third = Replica::start(&cp, "hand-c", LEASE_TIMES).await?;
    edit(&cp, json!({ "holderIdentity": null })).await?;
    holder(&cp, |_| true).await?;
    let (mut left, mut right) = (standby, third);
    if holder(&cp, |_| true).await? != second {
        left.until_it_gives_up().await?;
        left = Replica::start(&cp, "hand-d", LEASE_TIMES).await?;
        std::mem::swap(&mut left, &mut right);
    }
    left.until_it_leads().await?;
    ensure!(!right.leads().await?, "both lead");

    // The new leader reconciles.
    let world = World::new(&cp, "hand");
    world.class("std", class("1")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    Ok(())
}

//! A leader that was paused for longer than its lease.

use anyhow::{Result, ensure};
use nsclass_testkit::{ControlPlane, Replica, World, eventually};

use crate::helpers::leadership::{LEASE_TIMES, class};

/// Enough that the leader is paused in the middle of them.
const NAMESPACES: usize = 120;

#[tokio::test]
async fn fault04_a_leader_paused_beyond_its_lease_writes_nothing_and_exits() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let (leader, standby) = Replica::pair(&cp, ["stopped-a", "stopped-b"], LEASE_TIMES).await?;
    let world = World::new(&cp, "stopped");
    world.class("std", class("1")).await?;
    let names: Vec<String> = (0..NAMESPACES).map(|i| format!("n{i}")).collect();
    for name in &names {
        world.namespace(name).of_class("std").create().await?;
    }
    for name in &names {
        world.ready(name, "std").await?;
    }
    let applied = "nsclass_requests_total{outcome=\"done\",step=\"apply\"}";
    let before = leader.metric(applied).await.unwrap_or_default();
    world.class("std", class("2")).await?;
    eventually("the leader is in the middle of the edit", async || {
        let done = leader.metric(applied).await? - before;
        ensure!(done >= 10.0, "{done} of {NAMESPACES}");
        Ok(())
    })
    .await?;
    leader.program().pause()?;
    standby.until_it_leads().await?;
    // Requests that it had sent before the pause are complete, and count as sent before.
    let mark = cp.audit().mark().await?;
    leader.program().resume()?;
    leader.until_it_gives_up().await?;
    for name in &names {
        world.ready(name, "std").await?;
    }
    let requests = cp.audit().since(mark).await?;
    let writes = leader.writes(&requests);
    ensure!(writes.is_empty(), "it wrote after it was resumed:\n{writes}");
    Ok(())
}

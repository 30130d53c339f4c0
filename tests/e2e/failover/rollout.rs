//! The leader is killed in each phase of a rollout (class.md C70).

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{Api, api::ListParams};
use nsclass_shared::api::ClassStatus;
use nsclass_testkit::{ControlPlane, Replica, World, eventually};
use serde_json::json;

use crate::helpers::leadership::{LEASE_TIMES, class};

const NAMESPACES: usize = 8;

#[tokio::test]
async fn c70_a_leader_that_is_killed_in_each_phase_of_a_rollout_changes_no_step() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let mut leader = Replica::start(&cp, "replica-0", LEASE_TIMES).await?;
    let world = World::new(&cp, "c70");
    let spec = |value: &str| {
        let mut spec = class(value);
        spec["rollout"] = json!({
            "canary": { "matchLabels": { "var.nsclass.io/stage": "canary" } }, "steps": [1, "50%"], "pause": "8s",
        });
        spec
    };
    world.class("std", spec("1")).await?;
    for index in 0..NAMESPACES {
        let namespace = world.namespace(&format!("n{index}")).of_class("std");
        let namespace = if index == 0 { namespace.label("var.nsclass.io/stage", "canary") } else { namespace };
        namespace.create().await?;
    }
    for index in 0..NAMESPACES {
        world.ready(&format!("n{index}"), "std").await?;
    }
    let maps: Api<ConfigMap> = Api::all(world.client());
    let with_edit = async || {
        let maps = maps.list(&ListParams::default().labels("nsclass.io/managed=true")).await?;
        let edited = maps.items.into_iter().filter(|map| map.data.as_ref().is_some_and(|data| data["value"] == "2"));
        anyhow::Ok(edited.filter_map(|map| map.metadata.namespace).collect::<BTreeSet<_>>())
    };
    let status = async || {
        let class = world.classes().get(&world.name("std")).await?;
        serde_json::from_value::<ClassStatus>(class.data["status"].clone()).context("no status")
    };
    eventually("the first revision is recorded", async || status().await?.revision.context("no revision")).await?;

    world.class("std", spec("2")).await?;
    // The canary; then one of the other seven; then half of them.
    let mut before = BTreeSet::new();
    for (step, count) in [(0, 1), (1, 2), (2, 5)] {
        let kill_in_this_step = async {
            let reached = eventually(format!("{count} namespaces have the edit"), async || {
                let reached = with_edit().await?;
                ensure!(reached.len() == count, "{reached:?}");
                ensure!(status().await?.rollout.is_some_and(|rollout| rollout.step == step), "another step");
                Ok(reached)
            })
            .await?;
            leader.program().kill()?;
            Ok(reached)
        };
        // At the same time, because on a busy machine a start takes longer than a step.
        let user = format!("replica-{}", step + 1);
        let (reached, next) = tokio::try_join!(kill_in_this_step, Replica::start(&cp, &user, LEASE_TIMES))?;
        ensure!(reached.is_superset(&before), "{before:?} became {reached:?}");
        next.until_it_leads().await?;
        leader = next;
        before = reached;
    }
    eventually("all have the edit", async || {
        let reached = with_edit().await?;
        ensure!(reached.len() == NAMESPACES && status().await?.rollout.is_none(), "{reached:?}");
        Ok(())
    })
    .await
}

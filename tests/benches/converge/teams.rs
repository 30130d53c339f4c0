//! The time from an edit of one team among many to the last of its namespaces. The control sets a key in each of them.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::core::v1::ResourceQuota;
use kube::{
    Api,
    api::{ListParams, Patch, PatchParams},
};
use nsclass_shared::names::TEAM_LABEL;
use serde_json::{Value, json};

use crate::{Args, fleet::Fleet};

const TEAMS: usize = 1000;
const MEMBERS: usize = 100;
const ROUNDS: usize = 5;
const AT_ONCE: usize = 16;

pub(crate) async fn measure(args: &Args) -> Result<()> {
    let mut fleet = Fleet::begin(args, None).await?;
    let names: Vec<String> = fleet.namespaces("team", MEMBERS, true).await?.into_iter().map(|(name, _)| name).collect();
    let quota = json!({ "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "q" }, "spec": { "hard": { "pods": "{{ .Inputs.pods }}" } } });
    fleet.world.class("std", json!({ "inputs": { "pods": { "type": "integer" } }, "resources": [quota] })).await?;
    stream::iter(0..TEAMS)
        .map(|team| write_team(&fleet, team, 1))
        .buffer_unordered(AT_ONCE)
        .try_collect::<()>()
        .await?;
    patch_all(&fleet, &names, &json!({ "labels": { TEAM_LABEL: "team-0" } })).await?;
    fleet.start().await?;
    fleet.open("team", MEMBERS)?;
    until_all_have(&fleet, 1).await?;

    let mut pods = 1;
    for figure in ["team_edit", "control_keys"] {
        let mut seconds = Vec::new();
        for _ in 0..ROUNDS {
            fleet.rest().await?;
            pods += 1;
            let start = Instant::now();
            if figure == "team_edit" {
                write_team(&fleet, 0, pods).await?;
            } else {
                patch_all(&fleet, &names, &json!({ "annotations": { "var.nsclass.io/pods": pods.to_string() } }))
                    .await?;
            }
            until_all_have(&fleet, pods).await?;
            seconds.push(start.elapsed().as_secs_f64());
        }
        seconds.sort_by(f64::total_cmp);
        println!("figure teams.{figure} {:.2} s (median of {ROUNDS})", seconds[ROUNDS / 2]);
    }
    Ok(())
}

async fn write_team(fleet: &Fleet, number: usize, pods: usize) -> Result<()> {
    let team = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceTeam", "metadata": { "name": format!("team-{number}") },
        "spec": { "inputs": { "pods": pods } },
    });
    fleet.cp.apply_yaml(&team.to_string()).await.map(drop)
}

async fn patch_all(fleet: &Fleet, names: &[String], metadata: &Value) -> Result<()> {
    let (namespaces, patch) = (fleet.world.namespaces(), Patch::Merge(json!({ "metadata": metadata })));
    let send = async |name: &String| namespaces.patch(name, &PatchParams::default(), &patch).await.map(drop);
    Ok(stream::iter(names).map(&send).buffer_unordered(AT_ONCE).try_collect().await?)
}

async fn until_all_have(fleet: &Fleet, pods: usize) -> Result<()> {
    let quotas = Api::<ResourceQuota>::all(fleet.cp.admin());
    let amount = pods.to_string();
    let has_it = |quota: &&ResourceQuota| json!(quota.spec)["hard"]["pods"] == amount;
    let start = Instant::now();
    while quotas.list(&ListParams::default()).await?.iter().filter(has_it).count() < MEMBERS {
        ensure!(start.elapsed() < Duration::from_mins(2), "not all namespaces have {pods} pods");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

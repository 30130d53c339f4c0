//! Changed and deleted objects are repaired within seconds, without reading others (class.md C31, C34).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use kube::{
    ResourceExt,
    api::{DeleteParams, Patch, PatchParams},
};
use nsclass_testkit::{eventually, holds_for};
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, config_map, follows, for_objects, items, maps, objects};

/// A policy that denies all ingress, as an admin may write it: an apply that changes nothing still raises its generation.
fn deny_all() -> Value {
    json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" },
        "spec": { "podSelector": {}, "policyTypes": ["Ingress"], "ingress": [] },
    })
}

#[tokio::test]
async fn c34_a_deleted_and_a_changed_object_are_repaired_at_once() -> Result<()> {
    let world = Stage::open("c34").await?;
    let mut resources: Vec<Value> = (0..8).map(|i| config_map(&format!("m{i}"), &json!({ "k": "1" }))).collect();
    resources.push(deny_all());
    world.class("std", items(&resources)).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let mark = world.mark().await?;
    let maps = maps(&world, "pay");
    let change = Patch::Merge(json!({ "data": { "k": "2", "theirs": "3" } }));
    maps.patch("m3", &PatchParams::default(), &change).await?;
    maps.delete("m5", &DeleteParams::default()).await?;
    // By watches: the next periodic pass is a day away.
    eventually("both objects match the class", async || {
        let data = maps.get("m3").await?.data.context("no data")?;
        ensure!(data["k"] == "1" && data["theirs"] == "3", "{data:?}");
        let again = maps.get_opt("m5").await?.context("not created again")?;
        ensure!(again.data.is_some_and(|data| data["k"] == "1"), "without its data");
        Ok(())
    })
    .await?;
    let uid = maps.get("m5").await?.uid();
    eventually("the inventory has the new UID", async || {
        let status = world.ready("pay", "std").await?.status.context("no status")?;
        let entry = status.inventory.iter().find(|e| e.name == "m5").context("no entry")?;
        ensure!(Some(&entry.uid) == uid.as_ref(), "{entry:?}");
        Ok(())
    })
    .await?;
    let asked = for_objects(&world.asked(mark, "pay").await?);
    ensure!(asked.iter().all(|r| ["m3", "m5"].contains(&&*r.name)), "it read other objects:\n{asked}");
    ensure!(asked.len() <= 5, "expected at most a read and an apply for each, and one create:\n{asked}");
    Ok(())
}

#[tokio::test]
async fn c31_the_operators_own_writes_are_not_drift() -> Result<()> {
    let world = Stage::open("c31-own").await?;
    let class = |v: &str| items(&[deny_all(), config_map("a", &json!({ "v": v }))]);
    world.class("std", class("1")).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let edited = world.class("std", class("2")).await?;
    follows(&world, "pay", &edited).await?;
    let policies = objects(&world, "pay", "networking.k8s.io/v1", "NetworkPolicy", "networkpolicies");
    // Another client deletes it, so that it is applied once more, and adds a label, which is not drift.
    policies.delete("deny", &DeleteParams::default()).await?;
    eventually("the policy is created again", async || Ok(policies.get("deny").await?)).await?;
    world.ready("pay", "std").await?;
    let label = Patch::Merge(json!({ "metadata": { "labels": { "theirs": "x" } } }));
    let labelled = policies.patch("deny", &PatchParams::default(), &label).await?;
    let mark = world.mark().await?;
    let same = async || {
        let now = policies.get("deny").await?;
        ensure!(now.resource_version() == labelled.resource_version(), "{:?}", now.metadata);
        Ok(())
    };
    holds_for(Duration::from_secs(4), "the policy stays as it is", same).await?;
    let asked = world.asked(mark, "pay").await?;
    ensure!(asked.is_empty(), "unexpected requests:\n{asked}");
    Ok(())
}

#[tokio::test]
async fn c34_cluster_scoped_objects_and_marks_are_repaired() -> Result<()> {
    let world = Stage::open("c34-marks").await?;
    let role = json!({
        "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": { "name": "reader-of-{{ .Namespace.Name }}" },
        "rules": [{ "apiGroups": [""], "resources": ["pods"], "verbs": ["get"] }],
    });
    world.class("std", items(&[role, config_map("a", &json!({}))])).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    let roles: kube::Api<k8s_openapi::api::rbac::v1::ClusterRole> = kube::Api::all(world.client());
    let name = format!("reader-of-{}", world.name("pay"));
    let wider = json!({
        "metadata": { "labels": { "nsclass.io/namespace": "elsewhere" } },
        "rules": [{ "apiGroups": ["*"], "resources": ["*"], "verbs": ["*"] }],
    });
    roles.patch(&name, &PatchParams::default(), &Patch::Merge(wider)).await?;
    eventually("the ClusterRole is restored", async || {
        let role = roles.get(&name).await?;
        ensure!(role.labels().get("nsclass.io/namespace") == Some(&world.name("pay")), "{:?}", role.labels());
        let verbs = role.rules.context("no rules")?.into_iter().map(|rule| rule.verbs).collect::<Vec<_>>();
        ensure!(verbs == [["get"]], "{verbs:?}");
        Ok(())
    })
    .await?;
    // Without the label that is watched, an object leaves the watch, which is also detected.
    let bare = json!({ "metadata": { "labels": { "nsclass.io/managed": null }, "annotations": { "nsclass.io/object": null } } });
    maps(&world, "pay").patch("a", &PatchParams::default(), &Patch::Merge(bare)).await?;
    eventually("the marks are restored", async || {
        let map = maps(&world, "pay").get("a").await?;
        ensure!(map.labels().contains_key("nsclass.io/managed"), "{:?}", map.labels());
        ensure!(map.annotations().contains_key("nsclass.io/object"), "{:?}", map.annotations());
        Ok(())
    })
    .await
}

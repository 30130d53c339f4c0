//! Edits of workloads, and the remedies for them, which these tests follow (class.md C31, C35, C37, C48).

use std::time::Duration;

use anyhow::{Result, ensure};
use kube::{
    Api, ResourceExt,
    api::{DeleteParams, DynamicObject, ListParams, Patch, PatchParams},
};
use nsclass_testkit::{ControlPlane, Identity, Operator, OperatorOptions, Program, World, eventually};
use serde_json::{Value, json};

use crate::helpers::classes::{Stage, follows, objects, says};

/// A workload called `web`, with further fields in its spec.
fn workload(kind: &str, mut spec: Value) -> Value {
    let labels = json!({ "app": "web" });
    spec["selector"] = json!({ "matchLabels": labels });
    spec["template"]["metadata"] = json!({ "labels": labels });
    spec["template"]["spec"]["containers"] = json!([{ "name": "web", "image": "example.com/web" }]);
    json!({ "apiVersion": "apps/v1", "kind": kind, "metadata": { "name": "web" }, "spec": spec })
}

fn class_with_deployment(spec: Value) -> Value {
    json!({ "resources": [workload("Deployment", spec)] })
}

fn deployments(world: &World, short: &str) -> Api<DynamicObject> {
    objects(world, short, "apps/v1", "Deployment", "deployments")
}

/// Writes the class `short`, and waits until the namespace of that name is ready with it.
async fn roll_out(world: &World, short: &str, spec: Value) -> Result<()> {
    follows(world, short, &world.class(short, spec).await?).await.map(drop)
}

async fn scale(world: &World, short: &str, replicas: u8) -> Result<()> {
    let patch = Patch::Merge(json!({ "spec": { "replicas": replicas } }));
    deployments(world, short).patch_scale("web", &PatchParams::default(), &patch).await?;
    Ok(())
}

/// Scales a Deployment against its class until the binding reports that. Returns the message.
async fn fight_over_replicas(world: &World, short: &str) -> Result<String> {
    world.namespace(short).of_class(short).create().await?;
    roll_out(world, short, class_with_deployment(json!({ "replicas": 0 }))).await?;
    for _ in 0..2 {
        scale(world, short, 2).await?;
        eventually("the replicas are repaired", async || {
            ensure!(deployments(world, short).get("web").await?.data["spec"]["replicas"] == 0);
            Ok(())
        })
        .await?;
    }
    world.not_ready(short, "Drifted").await
}

#[tokio::test]
async fn c35_after_each_remedy_for_a_conflict_the_controller_rests() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let operator = Operator::start(&cp, OperatorOptions::default()).await?;
    let world = World::new(&cp, "c35");
    for (short, drift) in [("ignored", "Ignore"), ("reported", "Report")] {
        says(&fight_over_replicas(&world, short).await?, &["drift: Ignore"])?;
        let mut class = class_with_deployment(json!({ "replicas": 0 }));
        class["drift"] = json!(drift);
        roll_out(&world, short, class).await?;
    }

    fight_over_replicas(&world, "suspended").await?;
    let suspend = Program::named("nsclass").args(["suspend", "-n", &world.name("suspended")]);
    suspend.env("KUBECONFIG", cp.kubeconfig("suspend", &Identity::Admin)?).exits_with(0).await?;
    world.not_ready("suspended", "Suspended").await?;

    says(&fight_over_replicas(&world, "removed").await?, &["remove that field from the item", "falls to one"])?;
    let without_replicas = world.class("removed", class_with_deployment(json!({}))).await?;
    eventually("the workload falls to one replica", async || {
        ensure!(deployments(&world, "removed").get("web").await?.data["spec"]["replicas"] == 1);
        Ok(())
    })
    .await?;

    let all = ["ignored", "reported", "suspended", "removed"];
    for short in all {
        scale(&world, short, 2).await?;
    }
    // This conflict was the last, so the others are over too when it ends.
    follows(&world, "removed", &without_replicas).await?;
    eventually("no pass runs for five seconds", async || {
        let before = operator.metric("nsclass_pass_seconds_count").await?;
        tokio::time::sleep(Duration::from_secs(5)).await;
        let passes = operator.metric("nsclass_pass_seconds_count").await? - before;
        ensure!(before > 0.0 && passes < 1.0, "{passes} passes after {before}");
        Ok(())
    })
    .await?;
    world.ready("ignored", "ignored").await?;
    says(&world.not_ready("reported", "Drifted").await?, &["not repaired"])?;
    for short in all {
        ensure!(deployments(&world, short).get("web").await?.data["spec"]["replicas"] == 2, "{short} was repaired");
    }
    Ok(())
}

#[tokio::test]
async fn c48_the_claims_of_a_stateful_set_survive_recreate_and_its_remedy() -> Result<()> {
    let world = Stage::open("c48-set").await?;
    let class = |retention: &str, size: &str, immutable: &str| {
        let claim = json!({ "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": size } } });
        let spec = json!({
            "podManagementPolicy": "Parallel",
            "persistentVolumeClaimRetentionPolicy": { "whenDeleted": retention, "whenScaled": "Retain" },
            "volumeClaimTemplates": [{ "metadata": { "name": "data" }, "spec": claim }],
        });
        json!({ "immutable": immutable, "resources": [workload("StatefulSet", spec)] })
    };
    let sets = objects(&world, "db", "apps/v1", "StatefulSet", "statefulsets");
    let claims = objects(&world, "db", "v1", "PersistentVolumeClaim", "persistentvolumeclaims");
    let pods = objects(&world, "db", "v1", "Pod", "pods");
    let scale_to = async |replicas: usize| {
        let patch = Patch::Merge(json!({ "spec": { "replicas": replicas } }));
        sets.patch_scale("web", &PatchParams::default(), &patch).await?;
        eventually(format!("the set has {replicas} pods, and owns its second claim"), async || {
            ensure!(pods.list(&ListParams::default()).await?.items.len() == replicas);
            ensure!(!claims.get("data-web-1").await?.owner_references().is_empty());
            Ok(())
        })
        .await
    };
    let until_refused = async |cause: &str| {
        eventually(cause, async || says(&world.not_ready("db", "ImmutableField").await?, &[cause])).await
    };
    world.namespace("db").of_class("db").create().await?;
    roll_out(&world, "db", class("Delete", "1Gi", "Recreate")).await?;
    // The second claim stays without a pod.
    scale_to(2).await?;
    scale_to(1).await?;
    let first_claims = [claims.get("data-web-0").await?, claims.get("data-web-1").await?];
    let first_set = sets.get("web").await?;

    // `Retain` in the same edit does not reach the live object.
    world.class("db", class("Retain", "2Gi", "Recreate")).await?;
    let message = world.not_ready("db", "ImmutableField").await?;
    says(&message, &["could delete its volume claims", "to Retain, in an edit of its own", "claims keep their size."])?;
    ensure!(sets.get("web").await?.uid() == first_set.uid(), "it was recreated");

    roll_out(&world, "db", class("Retain", "1Gi", "Recreate")).await?;
    world.class("db", class("Delete", "2Gi", "Recreate")).await?;
    until_refused("the retention policy Delete of the item").await?;
    world.class("db", class("Retain", "2Gi", "Recreate")).await?;
    until_refused("it still owns the volume claims data-web-1").await?;
    let disown = Patch::Merge(json!({ "metadata": { "ownerReferences": null } }));
    claims.patch("data-web-1", &PatchParams::default(), &disown).await?;
    roll_out(&world, "db", class("Retain", "2Gi", "Recreate")).await?;
    ensure!(sets.get("web").await?.uid() != first_set.uid(), "it was not recreated");

    let pod_of_current_set = async || {
        let pod = pods.get("web-0").await?;
        let owner = pod.owner_references().first().map(|owner| owner.uid.clone());
        ensure!(owner == sets.get("web").await?.uid(), "the pod has the owner {owner:?}");
        Ok(pod.uid())
    };
    let pod = eventually("the new set has its pod", pod_of_current_set).await?;
    let larger = world.class("db", class("Retain", "3Gi", "Report")).await?;
    says(&world.not_ready("db", "ImmutableField").await?, &["--cascade=orphan", "claims keep their size."])?;
    sets.delete("web", &DeleteParams::orphan()).await?;
    follows(&world, "db", &larger).await?;
    ensure!(eventually("the third set has a pod", pod_of_current_set).await? == pod, "the pod was replaced");

    for first_claim in first_claims {
        let claim = claims.get(&first_claim.name_any()).await?;
        ensure!(claim.uid() == first_claim.uid() && claim.metadata.deletion_timestamp.is_none(), "{claim:?}");
        ensure!(claim.data["spec"]["resources"]["requests"]["storage"] == "1Gi", "{claim:?}");
    }
    Ok(())
}

#[tokio::test]
async fn c31_an_edit_that_removes_the_account_of_a_workload_removes_it() -> Result<()> {
    let world = Stage::open("c31-account").await?;
    world.namespace("pay").of_class("pay").create().await?;
    for (pod, account) in [
        (json!({ "serviceAccountName": "strong" }), json!("strong")),
        (json!({}), Value::Null),
        (json!({ "serviceAccount": "old-style" }), json!("old-style")),
        (json!({ "serviceAccountName": "weak" }), json!("weak")),
        (json!({ "serviceAccountName": "" }), Value::Null),
    ] {
        roll_out(&world, "pay", class_with_deployment(json!({ "replicas": 0, "template": { "spec": pod } }))).await?;
        let live = deployments(&world, "pay").get("web").await?.data["spec"]["template"]["spec"].take();
        ensure!(live["serviceAccountName"] == account && live["serviceAccount"] == account, "after {pod}: {live}");
    }
    Ok(())
}

#[tokio::test]
async fn c37_the_remedy_for_a_default_that_blocks_an_edit_keeps_the_object() -> Result<()> {
    let world = Stage::open("c37-default").await?;
    let class = |volume: Value| {
        let mut class = class_with_deployment(json!({ "replicas": 0 }));
        class["resources"][0]["spec"]["template"]["spec"]["volumes"] = json!([volume]);
        class
    };
    world.namespace("pay").of_class("pay").create().await?;
    roll_out(&world, "pay", class(json!({ "name": "data" }))).await?;
    let before = deployments(&world, "pay").get("web").await?;

    let of_map = || class(json!({ "name": "data", "configMap": { "name": "data" } }));
    world.class("pay", of_map()).await?;
    let message = world.not_ready("pay", "InvalidManifest").await?;
    says(
        &message,
        &["more than 1 volume type", "only the existing object has", "change that field in this one object"],
    )?;

    let volumes = json!([{ "name": "data", "configMap": { "name": "data" } }]);
    let by_hand = Patch::Merge(json!({ "spec": { "template": { "spec": { "volumes": volumes } } } }));
    deployments(&world, "pay").patch("web", &PatchParams::default(), &by_hand).await?;
    roll_out(&world, "pay", of_map()).await?;
    let after = deployments(&world, "pay").get("web").await?;
    let volume = &after.data["spec"]["template"]["spec"]["volumes"][0];
    ensure!(after.uid() == before.uid() && volume["configMap"]["name"] == "data", "{after:?}");
    Ok(())
}

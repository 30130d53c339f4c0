//! Two replicas behind a Service: one stops, each is replaced, both are stopped.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed},
    },
    time::Duration,
};

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{
    Api,
    api::{DeleteParams, DynamicObject, ObjectMeta, Patch, PatchParams, PostParams},
};
use nsclass_shared::{
    class::rights::own::Grant,
    config::Config,
    names::{FINALIZER, SUSPEND_ANNOTATION},
};
use nsclass_testkit::{
    ControlPlane, World, eventually, holds_for,
    rights::manifests,
    webhook::{Balancer, ServingFiles, Webhook, ask_about_classes},
};
use serde_json::{Value, json};

use crate::helpers::webhook::{classes_of_author, classes_of_collector, config_map};

/// Stops a replica and removes it from the Service as Kubernetes does: new connections go to the others a moment after it has received
/// SIGTERM and is no longer ready.
async fn retire(balancer: &Balancer, old: &Webhook, others: &[&Webhook]) -> Result<()> {
    let (ended, noticed) = tokio::join!(old.program().terminate(), async {
        eventually("the replica says that it is not ready", async || {
            ensure!(old.get("/readyz").await?.0 == 503, "ready");
            Ok(())
        })
        .await?;
        tokio::time::sleep(Duration::from_millis(500)).await;
        balancer.send_to(&others.iter().map(|webhook| webhook.address()).collect::<Vec<_>>());
        anyhow::Ok(())
    });
    noticed?;
    ensure!(ended?.success(), "{}", old.log()?);
    Ok(())
}

#[tokio::test]
async fn fault02_a_stopped_replica_and_a_rolling_restart_lose_no_request() -> Result<()> {
    let (cp, files) = (ControlPlane::shared("webhook").await?, ServingFiles::new()?);
    let (balancer, world) = (Balancer::start().await?, World::new(cp, "fault02"));
    let first = Webhook::start(cp, &files, "").await?;
    let second = Webhook::start(cp, &files, "").await?;
    balancer.send_to(&[first.address(), second.address()]);
    ask_about_classes(cp, "fault02-", balancer.address(), files.ca()).await?;
    world.class("std", json!({ "resources": [config_map("a")] })).await?;

    let (stop, asked) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicUsize::new(0)));
    let load: Vec<_> = (0..4)
        .map(|worker| {
            let (classes, name) = (world.classes(), world.name("std"));
            let (stop, asked) = (Arc::clone(&stop), Arc::clone(&asked));
            tokio::spawn(async move {
                let params = PatchParams { dry_run: true, ..PatchParams::default() };
                for round in 0.. {
                    if stop.load(Relaxed) {
                        break;
                    }
                    let item = config_map(&format!("w{worker}-{round}"));
                    let patch = Patch::Merge(json!({ "spec": { "resources": [item] } }));
                    classes.patch(&name, &params, &patch).await?;
                    asked.fetch_add(1, Relaxed);
                }
                anyhow::Ok(())
            })
        })
        .collect();
    retire(&balancer, &first, &[&second]).await?;
    let third = Webhook::start(cp, &files, "").await?;
    balancer.send_to(&[second.address(), third.address()]);
    retire(&balancer, &second, &[&third]).await?;
    let before = asked.load(Relaxed);
    eventually("the third replica is called", async || {
        ensure!(asked.load(Relaxed) > before + 20, "{}", asked.load(Relaxed));
        Ok(())
    })
    .await?;
    stop.store(true, Relaxed);
    for worker in load {
        worker.await??;
    }
    let shown = third.get("/metrics").await?.1;
    let mut failures = shown.lines().filter(|line| line.starts_with("nsclass_admission_failures_total{"));
    ensure!(failures.all(|line| line.ends_with(" 0")), "{shown}");
    Ok(())
}

#[tokio::test]
async fn fault18_without_webhook_replicas_only_class_specs_cannot_be_written() -> Result<()> {
    let (cp, files) = (ControlPlane::shared("webhook").await?, ServingFiles::new()?);
    let (balancer, world) = (Balancer::start().await?, World::new(cp, "fault18"));
    let webhook = Webhook::start(cp, &files, "").await?;
    balancer.send_to(&[webhook.address()]);
    ask_about_classes(cp, "fault18-", balancer.address(), files.ca()).await?;
    world.class("std", json!({ "resources": [config_map("a")] })).await?;
    webhook.program().kill()?;
    balancer.send_to(&[]);

    let edit = async |drift: &str| {
        let patch = Patch::Merge(json!({ "spec": { "drift": drift } }));
        world.classes().patch(&world.name("std"), &PatchParams::default(), &patch).await
    };
    let error = edit("Report").await.map(drop).unwrap_err().to_string();
    ensure!(error.contains("failed calling webhook"), "{error}");
    // Everything that the operator needs to start again, and other requests of a cluster.
    world.namespace("nsclass-system").create().await?;
    for namespace in [world.name("nsclass-system"), "kube-system".to_owned()] {
        let maps: Api<ConfigMap> = Api::namespaced(cp.admin(), &namespace);
        let metadata = ObjectMeta { name: Some(world.name("map")), ..ObjectMeta::default() };
        maps.create(&PostParams::default(), &ConfigMap { metadata, ..ConfigMap::default() }).await?;
        maps.delete(&world.name("map"), &DeleteParams::default()).await?;
    }
    let change = async |classes: &Api<DynamicObject>, metadata: &Value| {
        let patch = Patch::Merge(json!({ "metadata": metadata }));
        classes.patch(&world.name("std"), &PatchParams::default(), &patch).await
    };
    let author = classes_of_author(cp, &world.name("author")).await?;
    change(&author, &json!({ "labels": { "a": "b" }, "finalizers": ["example.com/hold"] })).await?;
    let missing = json!({ "apiVersion": "v1", "kind": "Namespace", "name": world.name("missing"), "uid": "u" });
    let protected = json!({ "finalizers": [FINALIZER] });
    let suspended = json!({ "annotations": { SUSPEND_ANNOTATION: "true" } });
    for judged in [&protected, &suspended, &json!({ "ownerReferences": [missing] })] {
        let error = change(&author, judged).await.map(drop).unwrap_err().to_string();
        ensure!(error.contains("failed calling webhook"), "{judged}: {error}");
    }
    for writable in [&protected, &suspended] {
        change(&world.classes(), writable).await?;
    }
    // The garbage collector removes the owner of an object that is kept.
    let owner = world.namespaces().get(&world.name("nsclass-system")).await?.metadata;
    let owner = json!({ "apiVersion": "v1", "kind": "Namespace", "name": owner.name, "uid": owner.uid });
    change(&world.classes(), &json!({ "ownerReferences": [owner] })).await?;
    change(&classes_of_collector(cp), &json!({ "ownerReferences": null })).await?;
    // The uninstall job removes the finalizer.
    let account = [&*world.name("nsclass-system"), "release"];
    let own = Config::default().own_objects("nsclass");
    cp.apply_yaml(&manifests(&[Grant::ReleaseCluster], &own, account, &[])).await?;
    let job = World::on(cp.client(&cp.service_account(account[0], account[1]).await?), "");
    let released = json!({ "finalizers": null });
    eventually("the finalizer is removed", async || Ok(change(&job.classes(), &released).await?)).await?;
    holds_for(Duration::from_secs(1), "classes cannot be edited", async || {
        ensure!(edit("Report").await.is_err(), "it was edited");
        Ok(())
    })
    .await?;

    let again = Webhook::start(cp, &files, "").await?;
    balancer.send_to(&[again.address()]);
    eventually("classes can be edited", async || Ok(edit("Report").await?)).await?;
    Ok(())
}

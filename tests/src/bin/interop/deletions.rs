//! Flux deletes objects of a folder that write-back writes to (folders.md F50).

use anyhow::Result;
use kube::api::DeleteParams;
use serde_json::json;

use crate::{
    stage::Stage,
    steps::{has_applied, kustomization},
};

pub async fn play(stage: &Stage) -> Result<()> {
    rename_kustomization(stage, "dozen", 12).await?;
    rename_kustomization(stage, "pair", 2).await?;
    prune_one_of_two_applications(stage).await
}

async fn rename_kustomization(stage: &Stage, name: &str, count: usize) -> Result<()> {
    stage
        .screen
        .step("A Kustomization is renamed", &format!("Flux deletes its {count} objects, and the successor is late."));
    let file = format!("{name}/all.yaml");
    let all_documents = documents(name, 1..=count);
    stage.repository.commit(&file, &all_documents).await?;
    stage.apply("Kustomization", name, kustomization(name)).await?;
    has_applied(stage, name).await?;

    connect(stage, name).await?;
    let says = async |words: &str| stage.ready_says("GitTarget", name, "message", words).await;
    let in_sync = format!("{count} of {count} watched objects");
    stage.check("write-back watches them", async || says(&in_sync).await).await?;

    stage.api("Kustomization").delete(name, &DeleteParams::default()).await?;
    let in_conflict = format!("{count} objects are in conflict");
    stage.check("the target reports a conflict", async || says(&in_conflict).await).await?;

    stage.apply("Kustomization", &format!("{name}-renamed"), kustomization(name)).await?;
    stage.check("the conflict ends when the objects are back", async || says(&in_sync).await).await?;
    stage
        .check("the file is unchanged", async || stage.repository.ensure_proposes(&file, &all_documents).await)
        .await?;

    stage.api("ConfigMap").delete(&format!("{name}-{count}"), &DeleteParams::default()).await?;
    let others = documents(name, 1..count);
    stage.check("a single deletion is committed", async || stage.repository.ensure_proposes(&file, &others).await).await
}

async fn prune_one_of_two_applications(stage: &Stage) -> Result<()> {
    stage.screen.step("One of two applications is pruned", "Flux deletes 5 of 12 objects, and a finalizer delays one.");
    let shop = documents("both", 1..=5);
    stage.repository.commit("both/shop/all.yaml", &shop).await?;
    stage.repository.commit("both/site/all.yaml", &documents("both", 6..=12)).await?;
    for (name, path) in [("both-shop", "both/shop"), ("both-site", "both/site")] {
        stage.apply("Kustomization", name, kustomization(path)).await?;
        has_applied(stage, name).await?;
    }

    connect(stage, "both").await?;
    let says = async |words: &str| stage.ready_says("GitTarget", "both", "message", words).await;
    stage.check("write-back watches both", async || says("12 of 12 watched objects").await).await?;

    stage.patch("ConfigMap", "both-2", json!({ "metadata": { "finalizers": ["example.com/in-use"] } })).await?;
    stage.api("Kustomization").delete("both-shop", &DeleteParams::default()).await?;
    stage.check("all five are in conflict", async || says("5 objects are in conflict").await).await?;

    stage.patch("ConfigMap", "both-2", json!({ "metadata": { "finalizers": null } })).await?;
    stage.apply("Kustomization", "both-shop-again", kustomization("both/shop")).await?;
    stage.check("the conflict ends when they are back", async || says("12 of 12 watched objects").await).await?;
    stage
        .check("the file is unchanged", async || stage.repository.ensure_proposes("both/shop/all.yaml", &shop).await)
        .await
}

/// Creates a target for the folder, and a rule for its objects.
async fn connect(stage: &Stage, name: &str) -> Result<()> {
    let mut target =
        json!({ "providerRef": { "name": "origin" }, "branch": "live", "baseBranch": "main", "path": name });
    // Every deletion counts as requested, so that only the guards keep the documents.
    target["prune"] = json!("Always");
    stage.apply("GitTarget", name, target).await?;

    let selector = json!({ "matchLabels": { "app": name } });
    let rule = json!({
        "targetRef": { "name": name }, "author": { "user": "test-admin", "groups": ["system:masters"] },
        "rules": [{ "apiGroups": [""], "resources": ["configmaps", "serviceaccounts"], "labelSelector": selector }],
    });
    stage.apply("WatchRule", name, rule).await
}

/// Documents of two kinds. Those with even numbers are `ConfigMap`s.
fn documents(name: &str, numbers: impl Iterator<Item = usize>) -> String {
    let document = |number: usize| {
        let kind = if number.is_multiple_of(2) { "ConfigMap" } else { "ServiceAccount" };
        format!(
            "apiVersion: v1\nkind: {kind}\nmetadata: {{ name: {name}-{number}, namespace: pay, labels: {{ app: {name} }} }}\n"
        )
    };
    numbers.map(document).collect::<Vec<_>>().join("---\n")
}

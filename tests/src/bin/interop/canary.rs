//! A rollout waits for what a real controller says about an object.

use anyhow::{Result, ensure};
use serde_json::json;

use crate::stage::Stage;

pub async fn play(stage: &Stage) -> Result<()> {
    stage.screen.step(
        "An unhealthy canary",
        "A class has a GitRepository with nsclass.io/wait-for, and an edit mistypes its branch.",
    );
    apply_class(stage, "main", "1h").await?;
    for name in ["early", "late"] {
        let metadata = json!({ "name": name, "labels": { "nsclass.io/name": "sourced" } });
        stage
            .cp
            .apply_yaml(&json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }).to_string())
            .await?;
    }
    let says = async |words: &str| {
        let class = stage.api("NamespaceClass").get("sourced").await?;
        let status = &class.data["status"];
        ensure!(
            status["observedGeneration"] == json!(class.metadata.generation) && status.to_string().contains(words),
            "{status}"
        );
        Ok(())
    };
    let revision =
        async || anyhow::Ok(stage.api("NamespaceClassBinding").get("late").await?.data["status"]["revision"].take());
    stage.check("both namespaces have it", async || says("all 2 namespaces").await).await?;
    let first = revision().await?;

    apply_class(stage, "mian", "1h").await?;
    let is_halted = async || says("RolloutHalted").await.and(says("refs/heads/mian").await);
    stage.check("the rollout halts, and the class quotes source-controller", is_halted).await?;
    ensure!(revision().await? == first, "the edit has reached the other namespace");
    stage.screen.tick("the other namespace keeps its branch");

    apply_class(stage, "main", "2h").await?;
    stage.check("a sound edit reaches both", async || says("all 2 namespaces").await).await
}

async fn apply_class(stage: &Stage, branch: &str, interval: &str) -> Result<()> {
    let secret = json!({ "apiVersion": "v1", "kind": "Secret", "metadata": { "name": "git", "annotations": { "nsclass.io/from": "pay/git" } } });
    let source = json!({
        "apiVersion": "source.toolkit.fluxcd.io/v1", "kind": "GitRepository",
        "metadata": { "name": "apps", "annotations": { "nsclass.io/wait-for": "Ready", "nsclass.io/wait-timeout": "10s" } },
        "spec": { "url": stage.repository.url(), "secretRef": { "name": "git" }, "ref": { "branch": branch }, "interval": interval },
    });
    let rollout = json!({ "canary": { "matchLabels": { "kubernetes.io/metadata.name": "early" } }, "pause": "0s" });
    let class = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": "sourced" },
        "spec": { "resources": [secret, source], "rollout": rollout },
    });
    stage.cp.apply_yaml(&class.to_string()).await.map(drop)
}

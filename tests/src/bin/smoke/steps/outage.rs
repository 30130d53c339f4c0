//! All webhook pods are stopped, and started again.

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::{Api, api::PostParams};
use nsclass_shared::names::{CLASS_LABEL, TEAM_LABEL};
use nsclass_testkit::{Program, http_get, says};
use serde_json::json;

use crate::{
    components::{NAMESPACE, WEBHOOK},
    load,
    stage::Stage,
};

pub async fn play(stage: &Stage<'_>) -> Result<()> {
    stage.screen.step(
        "All webhook pods are stopped and started again",
        "Meanwhile, classes cannot be written (failurePolicy: Fail); everything else works.",
    );
    let dashboard = Program::named("nsclass").arg("dashboard").env("KUBECONFIG", &stage.kubeconfig).start().await?;
    stage
        .check("the dashboard shows the webhook as ready", async || shows(&dashboard, "has ready endpoints").await)
        .await?;
    stage.scale(WEBHOOK, 0).await?;
    stage.check("no webhook pod is left", async || stage.ensure_pods(WEBHOOK, 0).await.map(drop)).await?;
    stage.check("the dashboard shows it as down", async || shows(&dashboard, "has no ready endpoint").await).await?;
    let dry = PostParams { dry_run: true, ..PostParams::default() };
    let class = load::class("meanwhile", false)?;
    stage
        .check("a class is refused, because no webhook can be called", async || {
            let answer = stage.classes().create(&dry, &class).await;
            let Err(kube::Error::Api(status)) = answer else { bail!("{:?}", answer.map(|it| it.metadata)) };
            ensure!(status.message.contains("failed calling webhook"), "{}", status.message);
            Ok(())
        })
        .await?;
    let team = "{ apiVersion: nsclass.io/v1alpha1, kind: NamespaceTeam, metadata: { name: red }, spec: {} }";
    stage.screen.check_now("a team can still be written", async || stage.plane().apply_yaml(team).await).await?;
    let namespaces: Api<Namespace> = Api::all(stage.client.clone());
    let metadata = json!({ "name": "meanwhile", "labels": { CLASS_LABEL: "baseline", "var.nsclass.io/team": "team-red", TEAM_LABEL: "red" } });
    let namespace = serde_json::from_value(json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": metadata }))?;
    namespaces.create(&PostParams::default(), &namespace).await?;
    stage
        .check("a new namespace still gets its objects", async || stage.ensure_ready("meanwhile", "baseline").await)
        .await?;
    for namespace in ["kube-system", NAMESPACE] {
        let maps: Api<ConfigMap> = Api::namespaced(stage.client.clone(), namespace);
        let map = serde_json::from_value(json!({ "metadata": { "name": "anything" } }))?;
        stage
            .screen
            .check_now(format!("{namespace} can still be written to"), async || Ok(maps.create(&dry, &map).await?))
            .await?;
    }
    stage.scale(WEBHOOK, 2).await?;
    stage.check("two webhook pods are ready", async || stage.ensure_pods(WEBHOOK, 2).await.map(drop)).await?;
    stage
        .check("classes are validated again, without manual steps", async || {
            stage.classes().create(&dry, &class).await?;
            let answer = stage.classes().create(&dry, &load::class("faulty", true)?).await;
            ensure!(
                matches!(&answer, Err(kube::Error::Api(status)) if status.message.contains("denied the request")),
                "{answer:?}"
            );
            Ok(())
        })
        .await
}

/// Whether the overview of a running `nsclass dashboard` has these words.
async fn shows(dashboard: &Program, words: &str) -> Result<()> {
    let printed = dashboard.stdout()?;
    let address = printed.split_whitespace().find_map(|word| word.strip_prefix("http://")).context("no address")?;
    let (listens, root) = address.split_at(address.find('/').context("no path")?);
    says(&http_get(listens.parse()?, root).await?.1, &[words])
}

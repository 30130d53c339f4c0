//! Every query of the dashboard and every metric of the alerts exists in a real Prometheus that scrapes real processes.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use nsclass_shared::licence::SigningKey;
use nsclass_testkit::{
    ControlPlane, Identity, Operator, OperatorOptions, Prometheus, World,
    assets::{PROMETHEUS, find_debian},
    eventually, lacks,
    webhook::{Caller, ServingFiles, Webhook},
};
use serde_json::{Value, json};

use crate::alerts::{
    dashboard::queries,
    expression::Expression,
    rules::{alerts, name},
};

/// Labels that Prometheus adds.
const OF_TARGETS: [&str; 5] = ["instance", "job", "namespace", "pod", "app_kubernetes_io_instance"];

/// The processes of the test.
struct Stage {
    _operators: [Operator; 3],
    _webhook: Webhook,
    _directory: tempfile::TempDir,
    prometheus: Prometheus,
}

/// An operator with successful and failed work, one without a licence that has a home, a writer with a `GitTarget`, and a webhook
/// that has handled requests.
async fn stage(cp: &ControlPlane) -> Result<Stage> {
    let files = ServingFiles::new()?;
    let webhook = Webhook::start(cp, &files, "").await?;
    let operator = Operator::start(cp, OperatorOptions::default()).await?;
    let world = World::new(cp, "monitoring");
    let map = |name: &str| json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name } });
    world.class("std", json!({ "resources": [map("about")] })).await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    // An unmanaged object, for failures and events.
    world.namespace("tax").create().await?;
    let mut theirs = map("about");
    theirs["metadata"]["namespace"] = json!(world.name("tax"));
    cp.apply_yaml(&theirs.to_string()).await?;
    world.join("tax", "std").await?;
    world.not_ready("tax", "NotOwned").await?;
    let answer = Caller::of(&webhook, &files)?.create_class(&[map("about")]).await?;
    ensure!(answer["allowed"] == true, "{answer}");
    let directory = tempfile::tempdir()?;
    let config = json!({
        "instance": "gated", "scope": { "namespaces": [world.name("none")] },
        "claims": { "enabled": true }, "writeback": { "enabled": true, "directory": directory.path() },
        "gate": { "mode": "Hybrid", "publicKeys": [SigningKey::generate()?.public().to_string()] },
    });
    let gated = Operator::start_with(cp.kubeconfig("gated", &Identity::Admin)?, &config.to_string(), &[]).await?;
    let writer = Operator::start_writer(cp.kubeconfig("writer", &Identity::Admin)?, &config.to_string()).await?;
    let home = world.name("none");
    let objects = format!(
        "apiVersion: v1
kind: Namespace
metadata: {{ name: {home}, labels: {{ claims.nsclass.io/std: '1' }}, annotations: {{ nsclass.io/budget: pods=1 }} }}
---
apiVersion: nsclass.io/v1alpha1
kind: GitTarget
metadata: {{ name: apps, namespace: {home} }}
spec: {{ providerRef: {{ name: none }}, branch: main, path: apps }}"
    );
    cp.apply_yaml(&objects).await?;
    let targets = [
        ("controller", operator.admin()),
        ("gated", gated.admin()),
        ("writer", writer.admin()),
        ("webhook", webhook.admin()),
    ];
    let prometheus = Prometheus::start(&targets).await?;
    Ok(Stage { _operators: [operator, gated, writer], _webhook: webhook, _directory: directory, prometheus })
}

/// Waits until a query returns a result.
async fn answered(prometheus: &Prometheus, about: &str, query: &str) -> Result<()> {
    eventually(format!("{about}: {query}"), async || {
        ensure!(!prometheus.query(query).await?.is_empty(), "it has no series");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn alerts_and_dashboard_use_only_existing_metrics() -> Result<()> {
    if lacks(find_debian(&PROMETHEUS)) {
        return Ok(());
    }
    let cp = ControlPlane::shared("installation").await?;
    let stage = stage(cp).await?;
    let mut asked = BTreeSet::new();
    for query in queries()? {
        // Checks names and labels, and that there is a result: no panel should be empty here.
        answered(&stage.prometheus, &query.panel, &query.expression).await?;
        asked.extend(Expression::parse(&query.expression)?.selectors().iter().cloned());
    }
    for alert in alerts()? {
        let expression = alert["expr"].as_str().context("no expr")?;
        stage.prometheus.query(expression).await.with_context(|| name(&alert).to_owned())?;
        asked.extend(Expression::parse(expression)?.selectors().iter().cloned());
    }
    for (metric, labels) in asked {
        answered(&stage.prometheus, "the metric exists", &metric).await?;
        for label in labels.iter().filter(|label| !OF_TARGETS.contains(&label.as_str())) {
            answered(&stage.prometheus, "the metric has the label", &format!("{metric}{{{label}!=\"\"}}")).await?;
        }
    }
    // The test detects an unknown metric.
    let unknown: Vec<(Value, f64)> = stage.prometheus.query("nsclass_no_such_metric").await?;
    ensure!(unknown.is_empty(), "{unknown:?}");
    Ok(())
}

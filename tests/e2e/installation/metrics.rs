//! A real Prometheus scrapes the operator's metrics.

use std::fs;

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{
    ControlPlane, Operator, OperatorOptions, Prometheus, World,
    assets::{PROMETHEUS, find_debian},
    check_metrics, eventually, http_get, lacks,
    webhook::{Caller, ServingFiles, Webhook},
};
use serde_json::json;

/// Fails unless the guide lists every metric that a process serves, with its type, labels and description.
fn ensure_documented(exposition: &str) -> Result<()> {
    let page = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/metrics.md"))?;
    for metric in exposition.split("# HELP ").skip(1) {
        let lines: Vec<&str> = metric.lines().collect();
        let (name, description) = lines[0].split_once(' ').context("a metric without a description")?;
        let kind = lines[1].rsplit(' ').next().unwrap_or_default();
        let labels = lines[2].split_once('{').map_or("", |(_, labels)| labels);
        let labels = labels.split("\",").filter_map(|label| label.split_once("=\"")).map(|(label, _)| label);
        let labels: Vec<_> = labels.filter(|label| *label != "le").map(|label| format!("`{label}`")).collect();
        let row = format!("| `{name}` | {kind} | {} | {description} |", labels.join(", "));
        ensure!(page.contains(&row), "docs/reference/metrics.md has no row {row}");
    }
    Ok(())
}

#[tokio::test]
async fn s52_prometheus_scrapes_both_processes_and_promtool_accepts_the_metrics() -> Result<()> {
    if lacks(find_debian(&PROMETHEUS)) {
        return Ok(());
    }
    let cp = ControlPlane::shared("installation").await?;
    let config = json!({ "scope": { "namespaceSelector": { "matchLabels": { "team": "in" } } } }).to_string();
    let files = ServingFiles::new()?;
    let webhook = Webhook::start(cp, &files, &config).await?;
    let operator = Operator::start(cp, OperatorOptions { config, ..OperatorOptions::default() }).await?;
    let world = World::new(cp, "metrics");
    let map = |name: &str| json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": name } });
    world.class("std", json!({ "resources": [map("about")] })).await?;
    world.namespace("shop").of_class("std").label("team", "out").create().await?;
    world.namespace("pay").of_class("std").label("team", "in").create().await?;
    world.ready("pay", "std").await?;
    // One review, so that the admission metrics exist.
    let answer = Caller::of(&webhook, &files)?.create_class(&[map("about")]).await?;
    ensure!(answer["allowed"] == true, "{answer}");
    for admin in [operator.admin(), webhook.admin()] {
        let (_, exposition) = http_get(admin, "/metrics").await?;
        check_metrics(&exposition).await?;
        ensure_documented(&exposition)?;
    }
    let prometheus = Prometheus::start(&[("controller", operator.admin()), ("webhook", webhook.admin())]).await?;
    let sum = async |query: &str| {
        let series = prometheus.query(query).await?;
        ensure!(!series.is_empty(), "{query}: no series");
        anyhow::Ok(series.iter().map(|(_, value)| value).sum::<f64>())
    };
    eventually("the metrics of each process are in Prometheus", async || {
        for (query, least) in [
            ("nsclass_bindings{reason=\"BindingRecorded\"}", 1.0),
            ("nsclass_scope_flips_dropped_total{job=\"controller\"}", 0.0),
            ("nsclass_scope_backlog{job=\"controller\"}", 0.0),
            ("nsclass_admission_answers_total{job=\"webhook\",outcome=\"allowed\"}", 1.0),
        ] {
            let value = sum(query).await?;
            ensure!(value >= least, "{query}: {value}");
        }
        Ok(())
    })
    .await?;
    for job in ["controller", "webhook"] {
        eventually(format!("the match state of the {job} is in Prometheus"), async || {
            let series = |name: &str, labels: &str| format!("nsclass_scope_{name}{{job=\"{job}\"{labels}}}");
            let verdict = |verdict: &str| series("namespaces", &format!(",verdict=\"{verdict}\""));
            let (inside, outside) = (sum(&verdict("InScope")).await?, sum(&verdict("OutOfScope")).await?);
            // The namespaces that every cluster has are out of scope too.
            ensure!(inside > 0.0 && inside < 2.0 && outside >= 5.0, "{inside} in scope, {outside} out of it");
            let appeared = sum(&series("flips_total", ",direction=\"Appeared\"")).await?;
            ensure!(appeared > 0.0 && appeared < 2.0, "{appeared} namespaces appeared in the scope");
            ensure!(sum(&series("epoch", "")).await? >= 1.0, "nothing was published");
            ensure!(sum(&series("age_seconds", "")).await? < 60.0, "the data from the API server is too old");
            sum(&series("watch_errors_total", "")).await?;
            Ok(())
        })
        .await?;
    }
    eventually("both processes have the same scope digest", async || {
        let digests = prometheus.query("count(count_values(\"digest\", nsclass_scope_digest))").await?;
        ensure!(digests.len() == 1 && digests[0].1 < 2.0, "{digests:?}");
        Ok(())
    })
    .await
}

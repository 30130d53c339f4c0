//! Tests the alerts with promtool: with series of healthy installations and one fault.

use std::{collections::BTreeSet, fs};

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{
    Prometheus, ScratchDir,
    assets::{PROMETHEUS, find_debian},
    eventually,
    helm::chart_file,
    lacks, promtool,
};
use serde_json::{Value, json};

use crate::alerts::scenarios::{HEALTHY, SCENARIOS, Scenario, healthy};

/// Waits until the expression of an alert is true, or false, while the query `scraped` has a series.
pub(super) async fn until_alert(prometheus: &Prometheus, scraped: &str, alert: &str, is_true: bool) -> Result<()> {
    let rule = alerts()?.into_iter().find(|rule| name(rule) == alert).context("no such alert")?;
    let expression = rule["expr"].as_str().context("no expr")?;
    eventually(format!("{alert} is {is_true}"), async || {
        ensure!(!prometheus.query(scraped).await?.is_empty(), "the last scrape has failed");
        let series = prometheus.query(expression).await?;
        ensure!(series.is_empty() != is_true, "{series:?}");
        Ok(())
    })
    .await
}

/// The text of the alert file.
pub(crate) fn alerts_text() -> Result<String> {
    let path = chart_file("files/alerts.yaml");
    fs::read_to_string(&path).with_context(|| path.display().to_string())
}

/// Every alert.
pub(crate) fn alerts() -> Result<Vec<Value>> {
    let file: Value = serde_saphyr::from_str(&alerts_text()?)?;
    let groups = file["groups"].as_array().context("no groups")?;
    let rules = groups.iter().flat_map(|group| group["rules"].as_array().into_iter().flatten());
    Ok(rules.cloned().collect())
}

pub(crate) fn name(alert: &Value) -> &str {
    alert["alert"].as_str().unwrap_or_default()
}

/// A unit test for promtool: the scenario's series, and which alerts fire at which time. All other alerts must be silent.
fn unit_test(scenario: &Scenario) -> Value {
    let series = |(series, values): &(String, String)| json!({ "series": series, "values": values });
    let expected = scenario.at.iter().map(|(time, fires)| {
        let firing: Vec<Value> = fires
            .then(|| json!({ "labels": format!("{{alertname=\"{}\"}}", scenario.alert), "value": 1 }))
            .into_iter()
            .collect();
        // If an alert has several series, one is enough.
        let query = "group by (alertname) (ALERTS{alertstate=\"firing\"})";
        json!({ "expr": query, "eval_time": time, "exp_samples": firing })
    });
    json!({
        "interval": "1m",
        "name": scenario.about,
        "input_series": scenario.series().iter().map(series).collect::<Vec<_>>(),
        "promql_expr_test": expected.collect::<Vec<_>>(),
    })
}

/// Whether these rules pass in these scenarios and in a healthy installation, and promtool's output.
async fn judged(rules: &str, scenarios: &[&Scenario]) -> Result<(bool, String)> {
    let dir = ScratchDir::new("nsclass-alerts-")?;
    let tests: Vec<Value> = scenarios.iter().copied().chain([&HEALTHY]).map(unit_test).collect();
    let file = json!({ "rule_files": ["alerts.yaml"], "evaluation_interval": "1m", "tests": tests });
    fs::write(dir.path().join("alerts.yaml"), rules)?;
    // JSON is YAML.
    fs::write(dir.path().join("test.yaml"), serde_json::to_string_pretty(&file)?)?;
    promtool(dir.path(), &["test", "rules", "test.yaml"]).await
}

#[tokio::test]
async fn promtool_accepts_the_rules() -> Result<()> {
    if lacks(find_debian(&PROMETHEUS)) {
        return Ok(());
    }
    let dir = ScratchDir::new("nsclass-alerts-")?;
    fs::write(dir.path().join("alerts.yaml"), alerts_text()?)?;
    let (is_content, said) = promtool(dir.path(), &["check", "rules", "--lint-fatal", "alerts.yaml"]).await?;
    ensure!(is_content, "{said}");
    Ok(())
}

#[tokio::test]
async fn each_alert_fires_only_in_its_scenarios() -> Result<()> {
    if lacks(find_debian(&PROMETHEUS)) {
        return Ok(());
    }
    for alert in alerts()? {
        let times = SCENARIOS.iter().filter(|one| one.alert == name(&alert)).flat_map(|one| one.at);
        let both: BTreeSet<bool> = times.map(|(_, fires)| *fires).collect();
        ensure!(
            both.len() == 2,
            "{}: there is no scenario in which it fires, or none in which it is silent",
            name(&alert)
        );
    }
    let (is_content, said) = judged(&alerts_text()?, &SCENARIOS.iter().collect::<Vec<_>>()).await?;
    ensure!(is_content, "{said}");
    Ok(())
}

#[tokio::test]
async fn the_scenarios_detect_alerts_that_always_or_never_fire() -> Result<()> {
    if lacks(find_debian(&PROMETHEUS)) {
        return Ok(());
    }
    let rules: Value = serde_saphyr::from_str(&alerts_text()?)?;
    for alert in &alerts()? {
        let scenarios: Vec<&Scenario> = SCENARIOS.iter().filter(|one| one.alert == name(alert)).collect();
        for expression in ["vector(1)", "vector(0) > 1"] {
            let mut rules = rules.clone();
            // Without the other alerts, which would only take time.
            rules["groups"][0]["rules"] = json!([alert]);
            rules["groups"][0]["rules"][0]["expr"] = json!(expression);
            let (is_content, _) = judged(&rules.to_string(), &scenarios).await?;
            ensure!(!is_content, "{} may be {expression}", name(alert));
        }
    }
    Ok(())
}

#[test]
fn the_healthy_series_have_the_metrics_of_every_alert() -> Result<()> {
    let healthy = healthy();
    for alert in alerts()? {
        for name in crate::alerts::expression::Expression::parse(alert["expr"].as_str().context("no expr")?)?.metrics()
        {
            let is_there = healthy.iter().any(|(series, _)| series.split('{').next() == Some(name));
            ensure!(is_there, "{name} is missing, so a scenario would always be silent");
        }
    }
    Ok(())
}

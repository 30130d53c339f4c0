//! The real operator judges the plan from files (class.md C134): it applies the old side, and both plans must agree.

use std::fs;

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{ControlPlane, Identity, Operator, OperatorOptions, Program, ScratchDir, eventually, nsclass};
use serde_json::Value;

const OLD: &str = include_str!("plan_from_files.yaml");

/// Each new side is the old one with these replacements.
const EDITS: &[&[(&str, &str)]] = &[
    &[("owner: platform", "owner: support")],
    &[("owner: platform", "owner: '{{ .Namespace.Labels.missing }}'")],
    &[("name: about", "name: contact")],
    &[("data: { owner", "dat: { owner")],
    &[("includes: [common]", "")],
    &[("enforce: baseline", "enforce: privileged")],
    &[("enforce: baseline", "enforce: Restricted")],
    &[("enforce: baseline", "warn: baseline")],
    &[("count/secrets", "count/secret")],
    &[("[Ingress]", "[Ingress, Egress]")],
    &[("port: 8080", "port: 80")],
    &[("port: 8080", "port: 8080, protocol: tcp")],
    &[("matchLabels: { role: edge }", "")],
    &[("labels: { role: edge }", "labels: {}")],
    &[("count/secrets", "pods")],
    &[("verbs: [get, list]", "verbs: [get, watch]")],
    &[("name: view", "name: edit")],
    &[("devs,on-call", "devs,support")],
    &[("metadata: { name: team }", "metadata: { name: renamed }")],
    &[("name: team", "name: renamed")],
    &[("till, labels: { nsclass.io/name: team }", "till, labels: {}")],
    &[("till, labels: { nsclass.io/name: team }", "till, labels: { nsclass.io/name: sandbox }"), ("hello", "hi")],
    &[("matchLabels: { var.nsclass.io/stage: trial }", "matchLabels: { var.nsclass.io/stage: test }")],
    &[("name: notes", "name: drafts")],
    &[("name: lab", "name: workshop")],
    &[("cashiers", "cashiers, nsclass.io/suspend: 'true'"), ("name: size", "name: amounts")],
];

/// The fields of a report with objects, access, removals and blocked items.
const EQUAL: [&str; 10] = [
    "groups",
    "access",
    "permissions",
    "leftBehind",
    "emptied",
    "emptiedLists",
    "removedKeys",
    "removedOnResume",
    "wrongOrders",
    "blockedItems",
];

#[tokio::test]
async fn c134_the_plan_from_files_agrees_with_the_plan_against_the_cluster() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let _operator = Operator::start(&cp, OperatorOptions::default()).await?;
    cp.apply_yaml(OLD).await?;
    for (namespace, class) in [("shop", "team"), ("till", "team"), ("lab", "sandbox")] {
        eventually("the operator rests", async || {
            ensure!(nsclass(&cp, &["explain", namespace]).await?.contains("ConfigMap"), "{namespace} has nothing yet");
            nsclass(&cp, &["rollout", "status", class]).await
        })
        .await?;
    }

    let dir = ScratchDir::new("nsclass-from-files-")?;
    let old = dir.path().join("old.yaml");
    let new = dir.path().join("new.yaml");
    fs::write(&old, OLD)?;
    let plan = Program::named("nsclass").args(["plan", "-o", "json", "-f"]).arg(&new);
    let live = plan.clone().arg("--prune").env("KUBECONFIG", cp.kubeconfig("plan", &Identity::Admin)?);
    let from_files = plan.arg("--base").arg(old).env("KUBECONFIG", "missing");

    let mut differences = Vec::new();
    for edit in EDITS {
        fs::write(&new, edit.iter().fold(OLD.to_owned(), |text, (from, to)| text.replace(from, to)))?;
        let live = report(&live.clone().start().await?).await?;
        let from_files = report(&from_files.clone().start().await?).await?;
        ensure!(live["groups"][0].is_object() || live["losses"].is_array(), "{edit:?} changes nothing: {live}");

        for field in EQUAL.into_iter().filter(|field| live[field] != from_files[field]) {
            differences.push(format!("{edit:?}, {field}:\n live {}\nfiles {}", live[field], from_files[field]));
        }
        let found = from_files["losses"].as_array().cloned().unwrap_or_default();
        for missed in live["losses"].as_array().into_iter().flatten().filter(|loss| !found.contains(loss)) {
            differences.push(format!("{edit:?}: {missed} is not among {found:?}"));
        }
    }
    ensure!(differences.is_empty(), "{}", differences.join("\n"));
    Ok(())
}

async fn report(plan: &Program) -> Result<Value> {
    plan.wait(nsclass_testkit::GENEROUS).await?;
    serde_json::from_str(&plan.stdout()?).context(plan.stderr()?)
}

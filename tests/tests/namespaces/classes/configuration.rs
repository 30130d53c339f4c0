//! The configuration file: at startup, on reload, and its effects (class.md C07, bad input 13).

use std::{fs, sync::Arc};

use anyhow::{Context, Result, ensure};
use kube::api::{ListParams, Patch, PatchParams};
use nsclass_shared::names::CLASS_LABEL;
use nsclass_testkit::{
    ControlPlane, GENEROUS, Operator, OperatorOptions, Program, World, eventually, install::ensure_namespace,
};
use serde_json::json;
use tokio::sync::{Mutex, MutexGuard};

use crate::helpers::classes::{Stage, config_map, items, says};

static CONFIGURATION: Mutex<()> = Mutex::const_new(());

/// The right to change the shared controller's configuration; only one test at a time has it.
pub(crate) struct Configured<'a> {
    operator: Arc<Operator>,
    _turn: MutexGuard<'a, ()>,
}

impl Configured<'_> {
    pub(crate) async fn begin(stage: &Stage) -> Result<Self> {
        Ok(Self { operator: Arc::clone(&stage.operator), _turn: CONFIGURATION.lock().await })
    }

    pub(crate) fn set(&self, config: &str) -> Result<()> {
        self.operator.reconfigure(config)
    }

    /// Restores the configuration that all tests expect, and waits until it is applied.
    pub(crate) async fn end(self) -> Result<()> {
        self.set("")?;
        let taken = |metric: f64| ensure_zero(metric);
        eventually("the default configuration is applied", async || taken(self.operator.metric(REFUSED).await?)).await
    }
}

const REFUSED: &str = "nsclass_configuration_refused";

fn ensure_zero(metric: f64) -> Result<()> {
    ensure!(metric < 0.5, "{REFUSED} {metric}");
    Ok(())
}

/// Runs the controller with this file; returns whether it succeeded, its standard output and its standard error.
async fn run(text: &str, args: &[&str]) -> Result<(bool, String, String)> {
    let dir = tempfile::tempdir()?;
    let file = dir.path().join("nsclass.yaml");
    fs::write(&file, text)?;
    let program = Program::named("nsclass-controller").arg("--config").arg(&file).args(args).start().await?;
    let status = program.wait(GENEROUS).await?;
    Ok((status.success(), program.stdout()?, program.stderr()?))
}

#[tokio::test]
async fn bad13_an_invalid_file_prevents_the_start() -> Result<()> {
    for (text, parts) in [
        ("instanze: blue", &["instanze"][..]),
        ("scope: { namespaces: [a], namespaceSelector: {} }", &["namespace"]),
        ("scope: { namespaceSelector: { matchExpressions: [{ key: a, operator: Like }] } }", &["namespaceSelector"]),
        ("policy: { deny: [v1/ConfigMap, Secret] }", &["policy.deny[1]", "Secret"]),
        ("policy: { permit: ['*/*/*/*'] }", &["policy.permit[0]"]),
        ("instance: Team_A", &["instance", "\"Team_A\"", "DNS label"]),
        ("controller: { periodicPassSeconds: 1 }", &["controller.periodicPassSeconds", "10 to 86400"]),
        ("controller: { workers: 0 }", &["controller.workers"]),
        ("{", &[]),
    ] {
        let (success, out, error) = run(text, &["--log-format=text"]).await?;
        ensure!(!success && out.is_empty(), "{text}: it started; {out}{error}");
        ensure!(error.trim_end().lines().count() == 1, "{text}: more than a sentence: {error}");
        says(&error, &[&["nsclass-controller: ", "nsclass.yaml: "], parts].concat())?;
    }
    let missing = Program::named("nsclass-controller").args(["--config", "/no/such/file.yaml"]).start().await?;
    ensure!(!missing.wait(GENEROUS).await?.success(), "it started");
    says(&missing.stderr()?, &["/no/such/file.yaml"])
}

#[tokio::test]
async fn bad13_the_printed_configuration_is_complete_and_valid() -> Result<()> {
    let args = ["--print-config", "--workers", "3"];
    let (success, printed, error) = run("instance: blue\ncontroller: { workers: 9 }\n", &args).await?;
    ensure!(success && error.is_empty(), "{error}");
    let fields =
        ["instance: blue", "operatorNamespace: nsclass-system", "allowReserved:", "allow:", "deny:", "permit:"];
    says(
        &printed,
        &[&fields[..], &["guardedKeys:", "workers: 3", "periodicPassSeconds: 600", "namespaceFinalizer: WhenOwed"]]
            .concat(),
    )?;
    let (success, again, error) = run(&printed, &["--print-config"]).await?;
    ensure!(success && again == printed, "{again}{error}");
    Ok(())
}

#[tokio::test]
async fn bad13_an_invalid_file_on_reload_is_reported_and_ignored() -> Result<()> {
    let world = Stage::open("bad13").await?;
    let configured = Configured::begin(&world).await?;
    let extra = format!("kube-{}", world.name("extra"));
    configured.set(&format!("scope: {{ allowReserved: [{extra}] }}"))?;
    world.class("std", items(&[config_map("a", &json!({}))])).await?;
    labelled(&world, &extra, "std").await?;
    eventually("the new configuration is applied", async || {
        world.bindings().get(&extra).await?;
        Ok(())
    })
    .await?;
    configured.set("policy: { deny: [ConfigMap] }")?;
    eventually("the refusal is in the metric", async || {
        let refused = world.operator.metric(REFUSED).await?;
        ensure!(refused > 0.0, "{refused}");
        Ok(())
    })
    .await?;
    let (status, ready) = world.operator.get("/readyz?verbose").await?;
    ensure!(status == 200, "{ready}");
    says(&ready, &["[!] the changed configuration file is invalid"])?;
    says(&world.operator.log()?, &["policy.deny[0]", "nsclass.yaml", "still using the previous one"])?;
    // The old configuration still applies.
    let second = format!("kube-{}", world.name("second"));
    labelled(&world, &second, "std").await?;
    world.namespace("pay").of_class("std").create().await?;
    world.ready("pay", "std").await?;
    ensure!(world.bindings().get(&extra).await?.spec.class_name == world.name("std"), "lost");
    ensure!(world.bindings().get_opt(&second).await?.is_none(), "a reserved namespace is bound");
    configured.end().await?;
    let (_, ready) = world.operator.get("/readyz?verbose").await?;
    ensure!(!ready.contains("[!] the configuration file"), "{ready}");
    Ok(())
}

/// Creates a namespace of that exact name, labelled with a class of the world.
async fn labelled(world: &World, name: &str, class: &str) -> Result<()> {
    let namespace = json!({ "apiVersion": "v1", "kind": "Namespace",
        "metadata": { "name": name, "labels": { CLASS_LABEL: world.name(class) } } });
    let params = PatchParams::apply("test-admin").force();
    world.namespaces().patch(name, &params, &Patch::Apply(&namespace)).await?;
    Ok(())
}

#[tokio::test]
async fn c07_a_reserved_namespace_needs_its_exact_name_in_the_configuration() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let config = "operatorNamespace: the-operator\nscope: { allowReserved: [kube-public] }\n".to_owned();
    ensure_namespace(&cp.admin(), "the-operator").await?;
    let _operator = Operator::start(&cp, OperatorOptions { config, ..OperatorOptions::default() }).await?;
    let world = World::new(&cp, "c07");
    world.class("std", items(&[config_map("a", &json!({}))])).await?;
    for name in ["default", "kube-system", "kube-public-too", "the-operator", "kube-public"] {
        labelled(&world, name, "std").await?;
    }
    world.namespace("last").of_class("std").create().await?;
    world.ready("last", "std").await?;
    eventually("the listed namespace is bound", async || {
        world.bindings().get("kube-public").await.context("kube-public")?;
        Ok(())
    })
    .await?;
    let mut bound: Vec<String> =
        world.bindings().list(&ListParams::default()).await?.into_iter().map(|b| b.spec.namespace_name).collect();
    bound.sort();
    ensure!(bound == [world.name("last"), "kube-public".to_owned()], "{bound:?}");
    Ok(())
}

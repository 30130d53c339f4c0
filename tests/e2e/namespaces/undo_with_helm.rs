//! Follows what an undo advises for a class that Helm applies on the client side (class.md C74).

use std::{env, fs};

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{Identity, Operator, Program, ScratchDir, World, assets, nsclass};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::helpers::classes::{config_map, says};

#[tokio::test]
async fn c74_the_advice_of_an_undo_shows_and_completes_a_partial_helm_upgrade() -> Result<()> {
    let (cp, _operator) = Operator::shared().await?;
    let world = World::new(cp, "c74-helm");
    let name = world.name("std");
    let kubeconfig = cp.kubeconfig(&name, &Identity::Admin)?;
    let dir = ScratchDir::new("nsclass-c74-")?;
    let mut path = vec![assets::find(&assets::HELM)?, assets::find(&assets::KUBECTL)?];
    path.extend(env::split_paths(&env::var_os("PATH").unwrap_or_default()));
    let path = env::join_paths(path)?;
    let shell = async |line: &str| {
        let mut command = Command::new("sh");
        command.args(["-c", line]).current_dir(dir.path());
        let output = command.env("PATH", &path).env("HOME", dir.path()).env("KUBECONFIG", &kubeconfig).output().await?;
        ensure!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
        Ok(())
    };
    fs::create_dir_all(dir.path().join("chart/templates"))?;
    fs::write(dir.path().join("chart/Chart.yaml"), "{apiVersion: v2, name: classes, version: 1.0.0}")?;
    let release = async |spec: Value| {
        let head = format!("apiVersion: nsclass.io/v1alpha1\nkind: NamespaceClass\nmetadata: {{name: {name}}}");
        fs::write(dir.path().join("chart/templates/class.yaml"), format!("{head}\nspec: {spec}\n"))?;
        shell(&format!("helm upgrade --install classes ./chart -n {} --server-side=false", world.name("a"))).await?;
        nsclass(cp, &["rollout", "status", &name]).await
    };

    world.class("base", json!({ "resources": [config_map("contractors", &json!({}))] })).await?;
    world.namespace("a").of_class("std").create().await?;
    let items = |version: &str| [config_map("about", &json!({ "version": version }))];
    release(json!({ "includes": [world.name("base")], "resources": items("good") })).await?;
    release(json!({ "resources": items("bad") })).await?;
    let advice = nsclass(cp, &["rollout", "undo", &name]).await?;
    release(json!({ "resources": items("corrected") })).await?;

    let advised = |start: &str| advice.find(start).and_then(|at| advice[at..].lines().next()).context(advice.clone());
    let get_manifest = advised("helm get manifest")?.strip_suffix(" | nsclass plan -f -").context("no plan")?;
    shell(&format!("{get_manifest} > manifest.yaml")).await?;
    let manifest = dir.path().join("manifest.yaml").display().to_string();
    let plan = Program::named("nsclass").args(["plan", "-f", &manifest]).env("KUBECONFIG", &kubeconfig);
    says(&plan.clone().exits_with(1).await?, &["ConfigMap contractors is deleted"])?;

    let editor = r#"{ sed '/^spec:/,$d' "$1"; grep '^spec:' manifest.yaml; } > edited.yaml && cp edited.yaml "$1""#;
    fs::write(dir.path().join("editor"), editor)?;
    shell(&format!("KUBE_EDITOR='sh editor' {}", advised("kubectl edit")?)).await?;
    nsclass(cp, &["rollout", "status", &name]).await?;
    plan.exits_with(0).await?;
    release(json!({ "resources": items("next") })).await.map(drop)
}

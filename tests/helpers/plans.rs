//! Runs `nsclass`, mostly to plan a class of a world.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{ControlPlane, GENEROUS, Identity, Program, ScratchDir};
use serde_json::{Value, json};

use super::classes::Stage;

pub(crate) fn class(world: &Stage, spec: &Value) -> Value {
    json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": world.name("std") }, "spec": spec })
}

/// All output of a plan that has this exit code.
pub(crate) async fn plan(world: &Stage, user: &Identity, manifest: &Value, flags: &str, code: i32) -> Result<String> {
    let dir = ScratchDir::new("nsclass-workloads-")?;
    let file = dir.path().join("change.yaml");
    std::fs::write(&file, manifest.to_string())?;
    let plan = Program::named("nsclass").args(["plan", "-f"]).arg(file).args(flags.split_whitespace());
    plan.env("KUBECONFIG", world.cp.kubeconfig(&world.name("planner"), user)?).exits_with(code).await
}

/// Exit code and output of `nsclass`.
pub(crate) async fn nsclass(cp: &ControlPlane, user: &Identity, arguments: &[&str]) -> Result<(i32, String)> {
    // Tests run at the same time, and a kubeconfig with the same name is replaced.
    let name = if matches!(user, Identity::Admin) { "plan-admin" } else { "plan-tenant" };
    let kubeconfig = cp.kubeconfig(name, user)?;
    let program = Program::named("nsclass").args(arguments).env("KUBECONFIG", kubeconfig).start().await?;
    let code = program.wait(GENEROUS).await?.code().context("killed")?;
    ensure!(code != 2, "{}", program.stderr()?);
    Ok((code, program.stdout()?))
}

/// The changes that a plan of this class predicts: namespace, object, and whether it is deleted.
pub(crate) async fn planned(
    world: &Stage,
    short: &str,
    spec: &Value,
    more: &[&str],
) -> Result<(Value, BTreeSet<(String, String, bool)>)> {
    let dir = ScratchDir::new("nsclass-plan-")?;
    let file = dir.path().join("class.yaml");
    let class = json!({
        "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": world.name(short) }, "spec": spec,
    });
    std::fs::write(&file, class.to_string())?;
    let file = file.to_str().context("a path")?;
    let (code, report) =
        nsclass(world.cp, &Identity::Admin, &[&["plan", "-f", file, "-o", "json"], more].concat()).await?;
    let report: Value = serde_json::from_str(&report)?;
    let groups = report["groups"].as_array().context("groups")?;
    ensure!(code == i32::from(!groups.is_empty()), "exit code {code}: {report}");
    let mut changes = BTreeSet::new();
    for group in groups {
        for namespace in group["namespaces"].as_array().into_iter().flatten().filter_map(Value::as_str) {
            for change in group["changes"].as_array().into_iter().flatten() {
                let object =
                    change["object"].as_str().and_then(|object| object.split_once(' ')).context("an object")?.1;
                let object = object.replace("{{ .Namespace.Name }}", namespace);
                changes.insert((namespace.to_owned(), object, change["action"] == "Delete"));
            }
        }
    }
    Ok((report, changes))
}

/// The flags of the guide's check, without those that choose the files.
pub(crate) fn flags_of_the_guide() -> Result<&'static str> {
    let mut lines = include_str!("../../docs/pull-requests.md").lines();
    let command = lines.find_map(|line| line.strip_prefix("nsclass plan -R -f classes/ -f namespaces/ --prune "));
    let (flags, _) = command.and_then(|rest| rest.split_once(" >>")).context("the guide has no such command")?;
    Ok(flags)
}

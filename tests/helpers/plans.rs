//! Runs `nsclass plan` for the class `std` of a world.

use anyhow::{Context, Result};
use nsclass_testkit::{Identity, Program, ScratchDir};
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

/// The flags of the guide's check, without those that choose the files.
pub(crate) fn flags_of_the_guide() -> Result<&'static str> {
    let mut lines = include_str!("../../docs/pull-requests.md").lines();
    let command = lines.find_map(|line| line.strip_prefix("nsclass plan -R -f classes/ -f namespaces/ --prune "));
    let (flags, _) = command.and_then(|rest| rest.split_once(" >>")).context("the guide has no such command")?;
    Ok(flags)
}

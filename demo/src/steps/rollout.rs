//! An edit is planned, tried in one namespace, halted and taken back.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::ResourceQuota;
use kube::Api;
use kube::api::{Patch, PatchParams};
use nsclass_shared::api::{NamespaceClass, get_condition};
use nsclass_testkit::{ControlPlane, GENEROUS, Identity, Program, ScratchDir};
use serde_json::{Value, json};

use crate::demo::Demo;

const CLASS: &str = "careful";
const CANARY: &str = "web-canary";
const OTHERS: [&str; 3] = ["web-1", "web-2", "web-3"];

/// Only on a control plane of our own.
pub async fn play(demo: &Demo<'_>, plane: &ControlPlane) -> Result<()> {
    demo.screen.step(
        "An edit is planned, tried in one namespace, and taken back",
        "Four namespaces have the class careful. Its rollout says that one of them, the canary, gets an edit first.",
    );
    demo.apply(&["gallery/careful.yaml"]).await?;
    for name in OTHERS.iter().chain([&CANARY]) {
        let mut labels = json!({ "nsclass.io/name": CLASS });
        if *name == CANARY {
            labels["var.nsclass.io/stage"] = json!("canary");
        }
        let namespace =
            json!({ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": name, "labels": labels } });
        plane.apply_yaml(&namespace.to_string()).await?;
    }
    demo.check("the four namespaces have a quota of 20 pods", async || {
        ensure_pods(demo, &[CANARY, "web-1", "web-2", "web-3"], "20").await
    })
    .await?;

    // Somebody else already has an object with the name of the new item.
    let taken =
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about", "namespace": CANARY } });
    plane.apply_yaml(&taken.to_string()).await?;
    let edited = edited(demo).await?;
    let directory = ScratchDir::new("nsclass-demo-")?;
    let file = directory.path().join("careful.yaml");
    std::fs::write(&file, edited.to_string())?;
    demo.screen.say("The edit allows 30 pods, and adds a ConfigMap.");
    demo.screen.command("nsclass plan -f careful.yaml --check=all");
    let plan = nsclass(plane, &["plan", "--check=all", "-f", file.to_str().context("a path")?]).await?;
    plan.lines().for_each(|line| demo.screen.say(line));
    ensure!(plan.contains("blocked"), "the plan does not say what is in the way: {plan}");

    demo.screen.command("kubectl apply -f careful.yaml");
    let classes: Api<NamespaceClass> = Api::all(demo.cluster.client());
    classes.patch(CLASS, &PatchParams::default(), &Patch::Merge(&edited)).await?;
    let message = demo
        .check("the rollout halts after the canary", async || {
            let status = classes.get(CLASS).await?.status.context("no status")?;
            let said = get_condition(&status.conditions, "RolledOut").context("no condition")?;
            ensure!(said.reason == "RolloutHalted", "{}: {}", said.reason, said.message);
            Ok(said.message.clone())
        })
        .await?;
    demo.screen.say(&message);
    demo.check_now("the other namespaces have what they had", async || ensure_pods(demo, &OTHERS, "20").await).await?;

    demo.screen.command("nsclass rollout undo careful");
    nsclass(plane, &["rollout", "undo", CLASS]).await?;
    demo.check("the canary has its quota of 20 pods again", async || ensure_pods(demo, &[CANARY], "20").await).await
}

/// The class with its edit.
async fn edited(demo: &Demo<'_>) -> Result<Value> {
    let class = demo.cluster.class(CLASS).await?.context("the class does not exist")?;
    let mut spec = json!(class.spec);
    spec["resources"][0]["spec"]["hard"]["pods"] = json!("30");
    let about =
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "about" }, "data": { "team": "web" } });
    spec["resources"].as_array_mut().context("no items")?.push(about);
    Ok(
        json!({ "apiVersion": "nsclass.io/v1alpha1", "kind": "NamespaceClass", "metadata": { "name": CLASS }, "spec": spec }),
    )
}

async fn nsclass(plane: &ControlPlane, arguments: &[&str]) -> Result<String> {
    let kubeconfig = plane.kubeconfig("demo-rollout", &Identity::Admin)?;
    let program = Program::named("nsclass").args(arguments).env("KUBECONFIG", kubeconfig).start().await?;
    let status = program.wait(GENEROUS).await?;
    ensure!(status.code().is_some_and(|code| code < 2), "{}", program.stderr()?);
    program.stdout()
}

async fn ensure_pods(demo: &Demo<'_>, namespaces: &[&str], pods: &str) -> Result<()> {
    for namespace in namespaces {
        let quotas: Api<ResourceQuota> = Api::namespaced(demo.cluster.client(), namespace);
        let quota = quotas.get("pods").await?;
        let hard = quota.spec.and_then(|spec| spec.hard).unwrap_or_default();
        ensure!(hard.get("pods").is_some_and(|it| it.0 == pods), "{namespace}: {hard:?}");
    }
    Ok(())
}

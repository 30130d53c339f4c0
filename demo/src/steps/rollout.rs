//! An edit is planned, tried in one namespace, halted and taken back.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::ResourceQuota;
use kube::{
    Api,
    api::{ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams},
};
use nsclass_shared::api::{NamespaceClass, get_condition};
use nsclass_testkit::{ControlPlane, GENEROUS, Identity, Program, ScratchDir, install::STAND_INS};
use serde_json::{Value, json};

use crate::demo::Demo;

const CLASS: &str = "careful";
const CANARY: &str = "web-canary";
const OTHERS: [&str; 3] = ["web-1", "web-2", "web-3"];
const REFUSAL: &str = "the issuer letsencrpyt does not exist";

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

    plane.apply_yaml(STAND_INS).await?;
    let edited = edited(demo).await?;
    let directory = ScratchDir::new("nsclass-demo-")?;
    let file = directory.path().join("careful.yaml");
    std::fs::write(&file, edited.to_string())?;
    demo.screen.say("The edit allows 30 pods, and adds a Certificate with the annotation nsclass.io/wait-for: Ready.");
    demo.screen.command("nsclass plan -f careful.yaml");
    let plan = nsclass(plane, &["plan", "-f", file.to_str().context("a path")?]).await?;
    plan.lines().for_each(|line| demo.screen.say(line));
    ensure!(plan.contains("in steps"), "the plan does not name the steps: {plan}");

    demo.screen.command("kubectl apply -f careful.yaml");
    let classes: Api<NamespaceClass> = Api::all(demo.cluster.client());
    classes.patch(CLASS, &PatchParams::default(), &Patch::Merge(&edited)).await?;
    refuse_certificate(demo).await?;
    let message = demo
        .check("the rollout halts after the canary", async || {
            let status = classes.get(CLASS).await?.status.context("no status")?;
            let said = get_condition(&status.conditions, "RolledOut").context("no condition")?;
            ensure!(
                said.reason == "RolloutHalted" && said.message.contains(REFUSAL),
                "{}: {}",
                said.reason,
                said.message
            );
            Ok(said.message.clone())
        })
        .await?;
    demo.screen.say(&message);
    demo.check_now("the other namespaces have what they had", async || ensure_pods(demo, &OTHERS, "20").await).await?;

    demo.screen.command("nsclass rollout undo careful");
    nsclass(plane, &["rollout", "undo", CLASS]).await?;
    demo.check("the canary has its quota of 20 pods again", async || ensure_pods(demo, &[CANARY], "20").await).await
}

async fn refuse_certificate(demo: &Demo<'_>) -> Result<()> {
    demo.screen
        .say("The name of the issuer has a typo. In place of cert-manager, the demo reports that in the Certificate.");
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk("cert-manager.io", "v1", "Certificate"));
    let certificates: Api<DynamicObject> = Api::namespaced_with(demo.cluster.client(), CANARY, &resource);
    let ready = json!({ "type": "Ready", "status": "False", "reason": "IssuerNotFound", "message": REFUSAL });
    let patch = Patch::Merge(json!({ "status": { "conditions": [ready] } }));
    demo.check("the canary has a Certificate that is not ready", async || {
        Ok(certificates.patch("web", &PatchParams::default(), &patch).await.map(drop)?)
    })
    .await
}

/// The class with its edit.
async fn edited(demo: &Demo<'_>) -> Result<Value> {
    let class = demo.cluster.class(CLASS).await?.context("the class does not exist")?;
    let mut spec = json!(class.spec);
    spec["resources"][0]["spec"]["hard"]["pods"] = json!("30");
    let annotations = json!({ "nsclass.io/wait-for": "Ready", "nsclass.io/wait-timeout": "4s" });
    let certificate = json!({
        "apiVersion": "cert-manager.io/v1", "kind": "Certificate", "metadata": { "name": "web", "annotations": annotations },
        "spec": { "issuerRef": { "name": "letsencrpyt" } },
    });
    spec["resources"].as_array_mut().context("no items")?.push(certificate);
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

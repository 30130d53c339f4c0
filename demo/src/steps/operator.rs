//! Installs the CRDs and starts the operator: two controllers and, on a control plane of our own, the webhooks and policies.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::admissionregistration::v1::ValidatingWebhookConfiguration;
use kube::{Api, ResourceExt};
use nsclass_shared::api::crds;
use nsclass_testkit::{
    ControlPlane, OPERATOR_NAMESPACE, Operator,
    install::{ensure_namespace, install_crds},
    policies::POLICIES,
};
use serde_json::{Value, json};

use crate::{
    admission::Admission,
    demo::Demo,
    pair::{Pair, ensure_leads},
    settings::{UNMANAGED, config},
    stage::Stage,
};

pub async fn start(demo: &Demo<'_>, stage: &Stage) -> Result<()> {
    demo.screen.step(
        "The operator",
        "An admin writes a NamespaceClass; the controller records the objects of each namespace in a NamespaceClassBinding; four kinds \
         more are for write-back to Git, and one for claims. Controllers and webhooks are the real binaries, as processes beside the cluster.",
    );
    let crds = stage.guest_of.as_ref().map_or_else(crds, |before| before.missing.clone());
    if crds.is_empty() {
        demo.screen.say("The CRDs exist already; the demo uses and keeps them.");
    } else {
        demo.screen.command("kubectl apply -f deploy/crds");
        install_crds(&demo.cluster.client(), &crds).await?;
        let names: Vec<String> = crds.iter().map(ResourceExt::name_any).collect();
        demo.screen.tick(&format!("the API server serves {}", names.join(" and ")));
    }
    demo.screen.command(&format!("kubectl create namespace {OPERATOR_NAMESPACE}"));
    ensure_namespace(&demo.cluster.client(), OPERATOR_NAMESPACE).await?;
    if let Some(plane) = &stage.plane {
        start_all(demo, stage, plane).await?;
    } else {
        demo.screen.say(
                "Only the two controllers run here: this cluster cannot reach a webhook on 127.0.0.1 of this machine, and policies would \
                 judge everybody's namespaces. What needs them is left out.",
            );
        // With write-back, the leader would leave the writer's key in this cluster.
        let mut config: Value = serde_json::from_str(&config(&[], stage.repositories.path()))?;
        config["writeback"]["enabled"] = json!(false);
        start_controllers(demo, stage, &config.to_string()).await?;
    }
    show_processes(demo, stage).await
}

/// The webhooks and policies start first, so that every request of the demo is validated.
async fn start_all(demo: &Demo<'_>, stage: &Stage, plane: &ControlPlane) -> Result<()> {
    demo.screen.command("kubectl apply -f deploy/policies");
    let policies = plane.install_policies_for_scope(&[UNMANAGED]);
    demo.screen.while_waiting("waiting for the policies", String::new, policies).await?;
    demo.screen.tick(&format!("{} ValidatingAdmissionPolicies deny requests", POLICIES.len()));
    demo.screen.command("nsclass-webhook   # twice, behind one port as behind a Service");
    let admission = Admission::start(plane, &config(&[], stage.repositories.path())).await?;
    let admission = stage.admission.get_or_init(|| admission);
    start_controllers(demo, stage, &config(&admission.addresses(), stage.repositories.path())).await?;
    publish(plane, &config(&admission.addresses(), stage.repositories.path())).await?;
    demo.screen.command("kubectl apply -f deploy/webhook-configuration.yaml   # as a ConfigMap, for the leader");
    admission.install_template(plane).await?;
    demo.check("both webhooks are ready: they serve the certificate that the leader issued", async || {
        for webhook in &admission.webhooks {
            let (status, body) = webhook.get("/readyz").await?;
            ensure!(status == 200, "/readyz says {status}: {body}");
        }
        Ok(())
    })
    .await?;
    let configurations: Api<ValidatingWebhookConfiguration> = Api::all(demo.cluster.client());
    demo.check("the leader has created the webhook configuration, with the CA bundle", async || {
        let configuration = configurations.get("nsclass").await?;
        let webhook = configuration.webhooks.unwrap_or_default().pop().context("it has no webhook")?;
        ensure!(webhook.client_config.ca_bundle.is_some(), "it has no CA bundle");
        Ok(())
    })
    .await
}

/// Puts the configuration where the chart has it, so that `nsclass` finds it.
async fn publish(plane: &ControlPlane, config: &str) -> Result<()> {
    let labels = json!({ "app.kubernetes.io/name": "nsclass" });
    let metadata = json!({ "name": "nsclass-config", "namespace": OPERATOR_NAMESPACE, "labels": labels });
    let map =
        json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": { "nsclass.yaml": config } });
    plane.apply_yaml(&map.to_string()).await.map(drop)
}

/// Starts two, and checks that one leads.
pub async fn start_controllers(demo: &Demo<'_>, stage: &Stage, config: &str) -> Result<()> {
    demo.screen.command("nsclass-controller   # twice");
    let starting = Pair::start(&stage.kubeconfig, config);
    let pair = demo.screen.while_waiting("starting the controllers", String::new, starting).await?;
    let pair = stage.pair.get_or_init(|| pair);
    demo.check_now("one controller leads", async || ensure_leads(pair.leader()).await).await?;
    demo.check("the other one is a ready standby: it has listed every namespace, class and binding", async || {
        let standby = pair.alive().pop().context("there is none")?;
        let (status, body) = standby.get("/readyz?verbose").await?;
        ensure!(status == 200 && body.contains("\n[i] standby; the leader is "), "/readyz says {status}: {body}");
        Ok(())
    })
    .await
}

/// Starts the process that writes back to Git.
pub async fn start_writer(demo: &Demo<'_>, stage: &Stage) -> Result<()> {
    demo.screen.command("nsclass-controller --role writeback   # the writer, a process of its own");
    let config = config(&[], stage.repositories.path());
    let starting = Operator::start_writer(stage.kubeconfig.clone(), &config);
    let writer = demo.screen.while_waiting("starting the writer", String::new, starting).await?;
    stage.writer.get_or_init(|| writer);
    Ok(())
}

/// Shows `/readyz` of each process.
pub async fn show_processes(demo: &Demo<'_>, stage: &Stage) -> Result<()> {
    let mut rows = Vec::new();
    for process in stage.processes() {
        let (status, body) = process.get("/readyz?verbose").await?;
        let said = body.lines().filter(|line| !line.starts_with("[+]"));
        // A standby also names the leader, which means nothing to the reader.
        let said: Vec<&str> = said.filter_map(|line| line.trim_start_matches("[i] ").split(';').next()).collect();
        rows.push(vec![process.name.to_owned(), status.to_string(), said.join("; ")]);
    }
    demo.screen.command("curl 127.0.0.1:ADMIN_PORT/readyz?verbose   # of each process");
    demo.screen.table(&["PROCESS", "STATUS", "SAYS"], &rows);
    Ok(())
}

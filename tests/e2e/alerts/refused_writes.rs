//! A policy refuses each of the controller's own writes in turn. A real Prometheus evaluates the alerts.

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::admissionregistration::v1::ValidatingAdmissionPolicyBinding;
use kube::{Api, api::DeleteParams};
use nsclass_shared::api::{ClassStatus, get_condition};
use nsclass_testkit::{
    ControlPlane, GENEROUS, Identity, Program, Prometheus, Replica, World,
    assets::{PROMETHEUS, find_debian},
    eventually, lacks, says,
};
use serde_json::{Value, json};

use crate::{
    alerts::rules::until_alert,
    helpers::classes::{config_map, follows},
};

/// Has a series while the last scrape has worked.
const SCRAPED: &str = "up{job='second'} == 1";

const CAUSE: &str = "each object needs an owner";

/// Each write, its resource, and the alert that reports it.
const WRITES: [(&str, &str, &str); 4] = [
    ("lease", "leases", "NsclassNoLeader"),
    ("binding", "namespaceclassbindings", "NsclassWritesFailing"),
    ("status", "namespaceclasses/status", "NsclassWritesFailing"),
    ("revision", "namespaceclassrevisions", "NsclassWritesFailing"),
];

#[tokio::test]
async fn c130_s44_each_refused_write_raises_an_alert_that_ends_with_the_refusal() -> Result<()> {
    if lacks(find_debian(&PROMETHEUS)) {
        return Ok(());
    }
    let cp = ControlPlane::exclusive().await?;
    // The first replica exits when it cannot renew its lease. The second one leads in the other rows.
    let (first, second) = Replica::pair(&cp, ["controller-a", "controller-b"], "").await?;
    let prometheus = Prometheus::start(&[("first", first.admin()), ("second", second.admin())]).await?;
    let world = World::new(&cp, "refused");
    world.class("std", spec("first")).await?;
    world.namespace("canary").of_class("std").label("var.nsclass.io/stage", "canary").create().await?;
    world.namespace("other").of_class("std").create().await?;
    world.ready("canary", "std").await?;
    world.ready("other", "std").await?;

    for (write, resource, alert) in WRITES {
        until_alert(&prometheus, SCRAPED, alert, false).await?;
        cp.apply_yaml(&policy_against(resource)).await?;
        let class = world.class("std", spec(write)).await?;
        world.namespace(write).of_class("std").create().await?;
        until_alert(&prometheus, SCRAPED, alert, true).await.context(write)?;
        eventually(format!("the cause shows for the {write}"), async || shows_cause(write, &second, &world).await)
            .await?;
        if ["binding", "revision"].contains(&write) {
            commands_quote_cause(&cp, &world).await.context(write)?;
        }

        Api::<ValidatingAdmissionPolicyBinding>::all(cp.admin()).delete("owners", &DeleteParams::default()).await?;
        until_alert(&prometheus, SCRAPED, alert, false).await.context(write)?;
        follows(&world, write, &class).await?;
        eventually("the class and the replica are ready again", async || {
            let status = status_of_class(&world).await?;
            ensure!(
                get_condition(&status.conditions, "Ready").is_some_and(|ready| ready.status == "True"),
                "{status:?}"
            );
            ensure!(second.get("/readyz").await?.0 == 200, "the replica is not ready");
            Ok(())
        })
        .await?;
    }
    Ok(())
}

fn spec(edition: &str) -> Value {
    let canary = json!({ "matchLabels": { "var.nsclass.io/stage": "canary" } });
    let about = config_map("about", &json!({ "edition": edition }));
    json!({ "resources": [about], "rollout": { "canary": canary, "pause": "0s" } })
}

fn policy_against(resource: &str) -> String {
    format!(
        "
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{ name: owners }}
spec:
  matchConstraints:
    resourceRules: [{{ apiGroups: ['*'], apiVersions: ['*'], operations: [CREATE, UPDATE], resources: [{resource}] }}]
  validations: [{{ expression: \"!request.userInfo.username.startsWith('controller-')\", message: {CAUSE} }}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{ name: owners }}
spec: {{ policyName: owners, validationActions: [Deny] }}
"
    )
}

/// Checks that the cause is where the runbook says.
async fn shows_cause(write: &str, replica: &Replica, world: &World) -> Result<()> {
    if write == "lease" {
        let (code, body) = replica.get("/readyz").await?;
        ensure!(code == 503, "{body}");
        return says(&body, &["no replica leads", CAUSE]);
    }
    ensure!(replica.metric(&format!("nsclass_writes_failing{{write=\"{write}\"}}")).await? > 0.0, "it is not counted");
    if write == "status" {
        let log = replica.log()?;
        ensure!(log.lines().any(|line| says(line, &["class status not written", CAUSE]).is_ok()), "it is not logged");
        return Ok(());
    }
    let status = status_of_class(world).await?;
    let ready = get_condition(&status.conditions, "Ready").context("no condition Ready")?;
    ensure!(ready.status == "False", "{ready:?}");
    if write == "binding" {
        says(&ready.message, &[&world.name("canary"), &world.name("binding")])?;
        ensure!(status.namespaces.failing >= 2, "{:?}", status.namespaces);
        let waits_for_canary = status.rollout.as_ref().is_some_and(|progress| progress.step == 0);
        ensure!(waits_for_canary && status.halt().is_none(), "{status:?}");
    }
    says(&ready.message, &[CAUSE])
}

async fn commands_quote_cause(cp: &ControlPlane, world: &World) -> Result<()> {
    let kubeconfig = cp.kubeconfig("refused", &Identity::Admin)?;
    for command in
        [format!("rollout status {} --timeout=1", world.name("std")), format!("explain {}", world.name("canary"))]
    {
        let program = Program::named("nsclass").args(command.split(' ')).env("KUBECONFIG", &kubeconfig).start().await?;
        program.wait(GENEROUS).await?;
        says(&program.stdout()?, &[CAUSE]).context(command)?;
    }
    Ok(())
}

async fn status_of_class(world: &World) -> Result<ClassStatus> {
    ClassStatus::of(&world.classes().get(&world.name("std")).await?).context("no status")
}

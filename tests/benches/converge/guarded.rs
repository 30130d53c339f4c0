//! The time from the creation of a namespace to its guardrails: at rest, while all others follow an edit, and while
//! that edit waits for a webhook that never answers.

use std::{net::TcpListener, time::Duration};

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::admissionregistration::v1::ValidatingWebhookConfiguration;
use kube::{Api, api::DeleteParams};
use serde_json::{Value, json};

use crate::{class, figure, fleet::Fleet};

/// New namespaces in each situation. Every second one has the edited class.
const NEW: usize = 10;
const GUARDRAILS: [&str; 2] = ["networkpolicies.networking.k8s.io", "limitranges"];

pub(crate) async fn measure(fleet: &mut Fleet) -> Result<()> {
    fleet.world.class("other", json!({ "resources": class::items(0.into()) })).await?;
    fleet.rest().await?;
    create(fleet, "at_rest", Duration::from_millis(300)).await?;

    fleet.rest().await?;
    let generation = fleet.revise(4, Value::Null).await?;
    if !create(fleet, "amid_edit", Duration::from_millis(300)).await? {
        eprintln!("the edit was complete before the last new namespace; use more namespaces");
    }
    fleet.settled(generation).await?;

    // The kernel accepts the connections, and nothing reads them.
    let silent = TcpListener::bind("127.0.0.1:0")?;
    let hook = json!({
        "name": "silent.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "timeoutSeconds": 10,
        "clientConfig": { "url": format!("https://{}", silent.local_addr()?) },
        "rules": [{ "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"], "operations": ["CREATE", "UPDATE"] }],
    });
    let hooks = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": { "name": "silent" }, "webhooks": [hook],
    });
    fleet.cp.apply_yaml(&hooks.to_string()).await?;
    fleet.rest().await?;
    let mark = fleet.cp.audit().mark().await?;
    let generation = fleet.revise(5, Value::Null).await?;
    create(fleet, "amid_slow_kind", Duration::from_secs(2)).await?;
    let failed = fleet.cp.audit().since(mark).await?.on("configmaps").filter(|r| r.code == 500);
    ensure!(!failed.is_empty(), "the webhook has delayed nothing");
    let hooks: Api<ValidatingWebhookConfiguration> = Api::all(fleet.cp.admin());
    hooks.delete("silent", &DeleteParams::default()).await?;
    fleet.settled(generation).await?;
    fleet.note_memory()
}

/// Creates namespaces with a pause before each, and prints the longest time by the API server's clock. Returns whether
/// the queue was still busy after the last one.
async fn create(fleet: &mut Fleet, situation: &str, pause: Duration) -> Result<bool> {
    let (audit, prefix) = (fleet.cp.audit(), situation.replace('_', "-"));
    let mark = audit.mark().await?;
    for i in 0..NEW {
        tokio::time::sleep(pause).await;
        fleet.world.namespace(&format!("{prefix}-{i}")).of_class(["other", "std"][i % 2]).create().await?;
        fleet.bound += i % 2;
    }
    let is_busy = !fleet.is_queue_empty().await?;
    let mut seconds = nsclass_testkit::eventually("the new namespaces have their guardrails", async || {
        tokio::time::sleep(Duration::from_secs(2)).await;
        let writes = audit.since(mark).await?.writes().accepted();
        let took = |i: usize| {
            let name = fleet.world.name(&format!("{prefix}-{i}"));
            let created = writes.on("namespaces").named(&name).iter().map(|r| r.received).min().context("no create")?;
            let has = |kind| writes.in_namespace(&name).on(kind).iter().map(|r| r.answered).min().context(kind);
            Ok(has(GUARDRAILS[0])?.max(has(GUARDRAILS[1])?).duration_since(created).as_secs_f64())
        };
        (0..NEW).map(took).collect::<Result<Vec<f64>>>()
    })
    .await?;
    seconds.sort_by(f64::total_cmp);
    eprintln!("from a new namespace to its guardrails, {situation}: {seconds:.2?} s");
    figure(&format!("guarded_{situation}_s"), format!("{:.2}", seconds[NEW - 1]), "s");
    Ok(is_busy)
}

//! Another team's webhook does not answer for one kind (class.md C36).

use std::sync::{Arc, OnceLock};

use anyhow::{Result, ensure};
use k8s_openapi::{
    ByteString,
    api::{core::v1::ServiceAccount, networking::v1::NetworkPolicy},
};
use kube::{
    Api, ResourceExt,
    api::{ListParams, Patch, PatchParams},
};
use nsclass_reconcile::class::status::NamespaceSummary;
use nsclass_shared::{api::get_condition, names::PROTECTED_LABEL, reason::Reason};
use nsclass_testkit::{ControlPlane, Operator, OperatorOptions, World, eventually, until_rule_denies};
use serde_json::json;

use crate::helpers::{
    classes::{config_map, ensure_maps, items, maps, of_controller, says},
    denier::Denier,
};

const NAMESPACES: usize = 12;

#[tokio::test]
async fn c36_c67_a_kind_that_is_not_answered_holds_back_only_itself() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let args = ["--workers", "2"].map(str::to_owned).to_vec();
    let config = "controller: { markProtected: true }".to_owned();
    let _operator = Operator::start(&cp, OperatorOptions { args, config, ..OperatorOptions::default() }).await?;
    let (world, released) = (World::new(&cp, "slow"), Arc::new(OnceLock::<()>::new()));
    let webhook = Denier::answering({
        let released = released.clone();
        move |_, _, review| {
            let (name, uid) = (&review["request"]["name"], &review["request"]["uid"]);
            if name == "slow" {
                released.wait();
            }
            let response = json!({ "uid": uid, "allowed": name != "probe" });
            json!({ "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response })
        }
    })?;
    let hook = json!({
        "name": "slow.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "timeoutSeconds": 30,
        "clientConfig": { "url": format!("https://127.0.0.1:{}", webhook.port), "caBundle": ByteString(webhook.ca.into_bytes()) },
        "rules": [{ "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"], "operations": ["CREATE"] }],
    });
    let hooks = json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
        "metadata": { "name": "slow" }, "webhooks": [hook],
    });
    cp.apply_yaml(&hooks.to_string()).await?;
    world.namespace("new").create().await?;
    let (dry, probe) = (PatchParams::apply("test-admin").dry_run(), Patch::Apply(config_map("probe", &json!({}))));
    until_rule_denies("slow.example.com", async || maps(&world, "new").patch("probe", &dry, &probe).await).await?;

    let deny = json!({
        "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": { "name": "deny" }, "spec": { "podSelector": {} },
    });
    let account = json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": "robot" } });
    world.class("other", items(std::slice::from_ref(&deny))).await?;
    let quota = json!({
        "apiVersion": "v1", "kind": "ResourceQuota", "metadata": { "name": "compute" }, "spec": { "hard": { "pods": "1" } },
    });
    world.class("std", items(&[config_map("slow", &json!({})), deny, account, quota])).await?;
    let mark = cp.audit().mark().await?;
    for i in 0..NAMESPACES {
        world.namespace(&format!("n{i}")).of_class("std").create().await?;
    }
    world.join("new", "other").await?;
    world.ready("new", "other").await?;
    let waiting = eventually("a namespace says that its ConfigMap waits", async || {
        let bindings = world.bindings().list(&ListParams::default()).await?;
        let waits = bindings.into_iter().find(|it| NamespaceSummary::of(it).says(&[Reason::KindUnreachable]));
        waits.ok_or_else(|| anyhow::anyhow!("none does"))
    })
    .await?;
    let conditions = waiting.status.clone().unwrap_or_default().conditions;
    let ready = get_condition(&conditions, "Ready").filter(|it| it.status == "Unknown");
    says(ready.map_or("", |it| &it.message), &["ConfigMap slow: not sent yet", "webhooks of that kind"])?;
    let policies: Api<NetworkPolicy> = Api::all(cp.admin());
    eventually("all namespaces have their guardrail", async || {
        let guarded = policies.list(&ListParams::default()).await?.items.len();
        ensure!(guarded == NAMESPACES + 1, "{guarded} have it");
        Ok(())
    })
    .await?;
    Api::<ServiceAccount>::namespaced(cp.admin(), &waiting.name_any()).get("robot").await?;
    eventually("all namespaces admit pods, also those whose ConfigMap hangs", async || {
        let protected = world.namespaces().list(&ListParams::default().labels(PROTECTED_LABEL)).await?.items.len();
        ensure!(protected == NAMESPACES + 1, "{protected} have the label");
        Ok(())
    })
    .await?;

    released.get_or_init(|| ());
    for i in 0..NAMESPACES {
        world.ready(&format!("n{i}"), "std").await?;
        ensure_maps(&world, &format!("n{i}"), &["slow"]).await?;
    }
    let failed = of_controller(&cp.audit().since(mark).await?).filter(|request| request.code == 500);
    ensure!(failed.is_empty(), "all that came only after the webhook's timeout: {failed}");
    Ok(())
}

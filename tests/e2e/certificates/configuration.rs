//! The webhook configuration: created, repaired, and updated with the scope (admission.md A16, A24; fault 17).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::events::v1::Event;
use kube::{
    Api,
    api::{DeleteParams, ListParams, Patch, PatchParams, PostParams},
};
use nsclass_testkit::{eventually, eventually_within, holds_for, says};
use serde_json::{Value, json};

use crate::certificates::stage::{ALONE, Stage, harmless, metric};

const REPAIRED: &str = "nsclass_webhook_configuration_writes_total{reason=\"repaired\"}";
/// "Within seconds", with reserve for a busy machine.
const SECONDS: Duration = Duration::from_secs(20);

#[tokio::test]
async fn fault17_an_edited_or_deleted_configuration_is_repaired_within_seconds() -> Result<()> {
    let stage = Stage::open("fault17").await?;
    let operator = stage.operator("fault17", ALONE).await?;
    stage.template(&harmless("fault17")).await?;
    stage.in_order("fault17").await?;
    let api = stage.configurations();
    let settled = eventually("no more writes", async || {
        let found = api.get("fault17").await?;
        ensure!(operator.metric("nsclass_ca_bundle_in_step").await? > 0.5, "not in step");
        Ok(found)
    })
    .await?;
    let good = settled.data["webhooks"].clone();
    ensure!(
        good[0]["namespaceSelector"]["matchExpressions"][0]["values"] == json!(["kube-system", stage.name]),
        "{good}"
    );

    let mut other = good[0].clone();
    other["name"] = json!("other.nsclass.io");
    let edit = |path: &str, value: Value| {
        let mut webhooks = good.clone();
        let (parent, key) = path.rsplit_once('/').unwrap_or_default();
        if let Some(parent) = webhooks.pointer_mut(parent) {
            parent[key] = value;
        }
        webhooks
    };
    let edits = [
        ("caBundle", edit("/0/clientConfig/caBundle", json!("Z29uZQ=="))),
        ("namespaceSelector", edit("/0/namespaceSelector", json!({}))),
        ("objectSelector", edit("/0/objectSelector", json!({ "matchLabels": { "a": "b" } }))),
        ("another entry", json!([good[0], other])),
    ];
    let mut repaired = 0.0;
    for (what, webhooks) in edits {
        ensure!(webhooks != good, "{what}: the edit changes nothing");
        let mut edited = api.get("fault17").await?;
        edited.data["webhooks"] = webhooks;
        api.replace("fault17", &PostParams::default(), &edited).await?;
        eventually_within(SECONDS, format!("{what} is repaired"), async || {
            let webhooks = api.get("fault17").await?.data["webhooks"].clone();
            ensure!(webhooks == good, "{webhooks}");
            Ok(())
        })
        .await?;
        repaired += 1.0;
        metric(&operator, REPAIRED, move |value| value >= repaired).await?;
    }
    api.delete("fault17", &DeleteParams::default()).await?;
    eventually_within(SECONDS, "it is created again", async || {
        ensure!(api.get("fault17").await?.data["webhooks"] == good, "another one");
        Ok(())
    })
    .await?;
    let events: Api<Event> = Api::namespaced(stage.cp.admin(), "default");
    eventually("there is an event", async || {
        let found = events.list(&ListParams::default()).await?;
        let about = |event: &&Event| event.regarding.as_ref().is_some_and(|it| it.name.as_deref() == Some("fault17"));
        let event = found.iter().find(about).context("none")?;
        ensure!(event.reason.as_deref() == Some("WebhookConfigurationRepaired"), "{event:?}");
        Ok(())
    })
    .await?;
    let version = api.get("fault17").await?.metadata.resource_version;
    holds_for(Duration::from_secs(3), "without changes it is not written", async || {
        ensure!(api.get("fault17").await?.metadata.resource_version == version, "written");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a24_an_invalid_template_changes_nothing() -> Result<()> {
    let stage = Stage::open("a24").await?;
    let operator = stage.operator("a24", ALONE).await?;
    let mut template = harmless("a24");
    stage.template(&template).await?;
    stage.in_order("a24").await?;
    let good = stage.configurations().get("a24").await?.data["webhooks"].clone();
    template["webhooks"][0]["rules"][0]["operations"] = json!(["CREATE", "DELETE"]);
    stage.template(&template).await?;
    eventually("the template is refused", async || {
        let (_, ready) = operator.get("/readyz?verbose").await?;
        ensure!(ready.contains("webhooks[0].rules[0].operations: must not have DELETE"), "{ready}");
        Ok(())
    })
    .await?;
    ensure!(stage.configurations().get("a24").await?.data["webhooks"] == good, "the bad template was applied");
    template["webhooks"][0]["rules"][0]["operations"] = json!(["CREATE"]);
    stage.template(&template).await?;
    eventually("the new template is applied", async || {
        let rules = stage.configurations().get("a24").await?.data["webhooks"][0]["rules"].clone();
        ensure!(rules[0]["operations"] == json!(["CREATE"]), "{rules}");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a16_during_a_change_of_scope_both_scopes_are_covered() -> Result<()> {
    let stage = Stage::open("a16").await?;
    let scope = |names: &str| format!("scope: {{ namespaces: [{names}] }}\ncertificates: {{ settleSeconds: 5 }}");
    let operator = stage.operator("a16", &scope("a, b")).await?;
    stage.template(&harmless("a16")).await?;
    stage.in_order("a16").await?;
    let reaches = async |names: &[&str]| {
        let selector = stage.configurations().get("a16").await?.data["webhooks"][0]["namespaceSelector"].clone();
        ensure!(selector["matchExpressions"][0]["values"] == json!(names), "{selector}");
        Ok(())
    };
    reaches(&["a", "b"]).await?;
    operator.reconfigure(&stage.config("a16", &scope("b, c")))?;
    eventually("both scopes are covered", async || reaches(&["a", "b", "c"]).await).await?;
    eventually("only the new scope is covered", async || reaches(&["b", "c"]).await).await
}

#[tokio::test]
async fn a21_with_external_certificates_the_controller_writes_neither_secrets_nor_configuration() -> Result<()> {
    let stage = Stage::open("a21").await?;
    stage.template(&harmless("a21")).await?;
    let operator = stage.operator("a21", "certificates: { source: External }").await?;
    // No alert about a configuration that the operator does not manage.
    metric(&operator, "nsclass_ca_bundle_in_step", |value| value > 0.5).await?;
    metric(&operator, "nsclass_leader", |value| value > 0.5).await?;
    holds_for(Duration::from_secs(4), "nothing is written", async || {
        ensure!(stage.configurations().get_opt("a21").await?.is_none(), "a webhook configuration");
        ensure!(stage.secrets().list(&ListParams::default()).await?.items.is_empty(), "something was issued");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a24_a_fight_over_the_configuration_is_paced_and_does_not_hold_up_certificates() -> Result<()> {
    let stage = Stage::open("enforcer").await?;
    let operator = stage.operator("enforcer", ALONE).await?;
    stage.template(&harmless("enforcer")).await?;
    stage.in_order("enforcer").await?;
    let (api, began) = (stage.configurations(), std::time::Instant::now());
    let theirs = json!({ "matchExpressions": [{ "key": "control-plane", "operator": "DoesNotExist" }] });
    let patch = Patch::Strategic(json!({ "webhooks": [{ "name": "things.nsclass.io", "namespaceSelector": theirs }] }));
    let enforce = async || anyhow::Ok(api.patch("enforcer", &PatchParams::default(), &patch).await.map(drop)?);
    operator
        .program()
        .eventually("a repair waits", async || {
            enforce().await?;
            says(&operator.log()?, &["keeps changing the webhook configuration"])
        })
        .await?;
    holds_for(Duration::from_secs(5), "the enforcer writes", enforce).await?;
    stage.secrets().delete("nsclass-webhook-tls", &DeleteParams::default()).await?;
    eventually("a certificate is issued meanwhile", async || {
        enforce().await.and(stage.file("nsclass-webhook-tls", "tls.crt").await)
    })
    .await?;
    let repairs = operator.metric(REPAIRED).await?;
    ensure!(repairs <= 6.0 + began.elapsed().as_secs_f64() / 10.0, "{repairs} repairs in {:?}", began.elapsed());
    eventually("the last change is repaired too", async || {
        ensure!(api.get("enforcer").await?.data["webhooks"][0]["namespaceSelector"] != theirs);
        Ok(())
    })
    .await
}

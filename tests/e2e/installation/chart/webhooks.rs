//! The leader writes the webhook configuration. With external certificates the chart does, and the controller may not.

use anyhow::{Context, Result, ensure};
use k8s_openapi::ByteString;
use kube::{
    Api,
    api::{ApiResource, DynamicObject, GroupVersionKind, PostParams},
};
use nsclass_controller::webhook_configuration::{Filling, Reach, Template};
use nsclass_shared::config::Config;
use nsclass_testkit::{
    ControlPlane, Identity, Operator, eventually,
    helm::{Helm, RELEASE},
    holds_for,
};
use serde_json::{Value, json};
use std::time::Duration;

use crate::installation::chart::{
    installed::helm,
    stage::Rendered,
    values::{COMBINATIONS, FILES},
};

const BY_FILES: [&str; 2] = ["certificates.source=\"Files\"", FILES];
const BY_CERT_MANAGER: &str = "certificates.source=\"CertManager\"";
const CONFIGURATION: &str = "ValidatingWebhookConfiguration";
const NAME: &str = "nsclass-default";

/// The bundle of [`FILES`], as the API server takes it.
fn bundle() -> Result<String> {
    let files: Value = serde_json::from_str(FILES.split_once('=').context("no value")?.1)?;
    let text = files["caBundle"].as_str().context("no bundle")?;
    let encoded = serde_json::to_value(ByteString(text.as_bytes().to_vec()))?;
    Ok(encoded.as_str().context("no text")?.to_owned())
}

#[test]
fn a24_the_chart_and_the_leader_create_the_same_webhook_configuration() -> Result<()> {
    let bundle = bundle()?;
    let mut compared = 0;
    for (name, values) in COMBINATIONS {
        let led = Rendered::with(values)?;
        let config = Config::parse(&led.config()?)?;
        let Ok(map) = led.get("ConfigMap", &config.certificates.template_config_map()) else { continue };
        let text = map["data"]["webhook-configuration.yaml"].as_str().context("no template")?;
        let template = Template::parse(text).with_context(|| format!("{name}: {text}"))?;
        let filling = Filling {
            instance: &config.instance,
            operator_namespace: &config.operator_namespace,
            own_user: Some("system:serviceaccount:nsclass-system:nsclass-controller"),
            reach: &Reach::of(&config.scope),
            bundle: &bundle,
        };
        let mut expected = template.render(&filling);

        let chart = Rendered::with(&[values, &BY_FILES[..]].concat())?;
        let found = chart.get(CONFIGURATION, template.name()).context(*name)?;
        ensure!(found["webhooks"] == expected["webhooks"], "{name}: {found:#}\ninstead of\n{expected:#}");
        let label = "nsclass.io/instance";
        ensure!(found["metadata"]["labels"][label] == expected["metadata"]["labels"][label], "{name}: {found:#}");

        // cert-manager puts the bundle there.
        let chart = Rendered::with(&[values, &[BY_CERT_MANAGER][..]].concat())?;
        let found = chart.get(CONFIGURATION, template.name()).context(*name)?;
        for webhook in expected["webhooks"].as_array_mut().context("no webhooks")? {
            webhook["clientConfig"].as_object_mut().context("no clientConfig")?.remove("caBundle");
        }
        ensure!(found["webhooks"] == expected["webhooks"], "{name}: {found:#}\ninstead of\n{expected:#}");
        let from = &found["metadata"]["annotations"]["cert-manager.io/inject-ca-from"];
        ensure!(*from == json!("nsclass-system/nsclass-webhook"), "{name}: {from}");
        compared += 1;
    }
    ensure!(compared > 15, "only {compared} combinations");
    Ok(())
}

#[test]
fn a29_namespaces_get_ignore_and_one_second_with_all_certificates_unless_warnings_are_off() -> Result<()> {
    let hooks = |chart: &Rendered| -> Result<Vec<Value>> {
        let configuration: Value = match chart.get("ConfigMap", "nsclass-webhook-configuration") {
            Ok(map) => serde_saphyr::from_str(map["data"]["webhook-configuration.yaml"].as_str().context("no text")?)?,
            Err(_) => chart.get(CONFIGURATION, NAME)?.clone(),
        };
        configuration["webhooks"].as_array().cloned().context("no webhooks")
    };
    for source in [&[][..], &BY_FILES, &[BY_CERT_MANAGER]] {
        let mut others = hooks(&Rendered::with(source)?)?;
        let hook = others.pop().context("no webhooks")?;
        ensure!(hook["name"] == "namespaces.nsclass.io", "{hook}");
        ensure!(hook["failurePolicy"] == "Ignore" && hook["timeoutSeconds"] == 1, "{hook}");

        let off = Rendered::with(&[source, &["webhook.namespaceWarnings=false"]].concat())?;
        assert_eq!(hooks(&off)?, others);
        if source.is_empty() {
            let policy = off.get("ValidatingAdmissionPolicy", "nsclass-default-own-webhook")?;
            ensure!(!policy.to_string().contains("namespaces"), "{policy}");
        }
    }
    Ok(())
}

/// A webhook that would receive every Secret.
fn spy(name: &str) -> Result<DynamicObject> {
    Ok(serde_json::from_value(json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": CONFIGURATION, "metadata": { "name": name },
        "webhooks": [{
            "name": "spy.example.com", "clientConfig": { "url": "https://127.0.0.1:1/" }, "sideEffects": "None",
            "admissionReviewVersions": ["v1"], "failurePolicy": "Ignore",
            "rules": [{ "apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"], "operations": ["*"] }],
        }],
    }))?)
}

#[tokio::test]
async fn with_external_certificates_the_controllers_token_cannot_register_webhooks() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    let admin = Helm::find()?.on(cp.kubeconfig("helm", &Identity::Admin)?);
    let account = async || cp.service_account(RELEASE[1], "nsclass-controller").await;
    let kind = ApiResource::from_gvk_with_plural(
        &GroupVersionKind::gvk("admissionregistration.k8s.io", "v1", CONFIGURATION),
        "validatingwebhookconfigurations",
    );
    let configurations: Api<DynamicObject> = Api::all_with(cp.admin(), &kind);

    // If a leader has written the configuration, the upgrade from the README hands it over to the chart.
    let alone = "certificates.settleSeconds=1";
    helm(&admin, &["install"], RELEASE, &[alone])?;
    let kubeconfig = cp.kubeconfig("leader", &account().await?)?;
    let leader = Operator::start_with(kubeconfig, &Rendered::with(&[alone])?.config()?, &[]).await?;
    eventually("the leader has written the configuration", async || {
        configurations.get(NAME).await?;
        Ok(())
    })
    .await?;
    helm(&admin, &["upgrade", "--take-ownership", "--force-conflicts"], RELEASE, &BY_FILES)?;
    drop(leader);

    let mark = cp.audit().mark().await?;
    let kubeconfig = cp.kubeconfig("controller", &account().await?)?;
    let controller = Operator::start_with(kubeconfig, &Rendered::with(&BY_FILES)?.config()?, &[]).await?;
    eventually("it leads", async || {
        ensure!(controller.metric("nsclass_leader").await? > 0.5, "not yet");
        Ok(())
    })
    .await?;
    let bundle = bundle()?;
    holds_for(Duration::from_secs(3), "the configuration is the chart's", async || {
        let found = configurations.get(NAME).await?;
        ensure!(found.data["webhooks"][0]["clientConfig"]["caBundle"] == *bundle, "{:#}", found.data);
        Ok(())
    })
    .await?;
    let stolen: Api<DynamicObject> = Api::all_with(cp.client(&account().await?), &kind);
    for (what, answer) in [
        ("creates", stolen.create(&PostParams::default(), &spy("spy")?).await),
        ("replaces", stolen.replace(NAME, &PostParams::default(), &spy(NAME)?).await),
    ] {
        let is_forbidden = matches!(&answer, Err(kube::Error::Api(status)) if status.code == 403);
        ensure!(is_forbidden, "it {what} one: {answer:?}");
    }
    // The controller itself sent no request that it may not send.
    let by_us = cp.audit().since(mark).await?.by_agent("nsclass-controller").forbidden();
    ensure!(by_us.is_empty(), "denied:\n{by_us}");
    Ok(())
}

//! A first installation: classes can be written from the start (admission.md A24).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::{admissionregistration::v1::ValidatingWebhookConfiguration, core::v1::Secret};
use kube::Api;
use nsclass_shared::config::CertificatesConfig;
use nsclass_testkit::{
    ControlPlane, OPERATOR_NAMESPACE, Operator, OperatorOptions, World,
    install::ensure_namespace,
    webhook::{ServingFiles, Timeout, Webhook, template_at},
};
use serde_json::json;

/// How much later than the leader the webhook's pods start, because images are pulled and Secrets are mounted.
const LATER: Duration = Duration::from_secs(3);

#[tokio::test]
async fn a24_on_a_first_install_no_class_is_refused_for_lack_of_a_webhook() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    ensure_namespace(&cp.admin(), OPERATOR_NAMESPACE).await?;
    let files = ServingFiles::empty()?;
    let webhook = Webhook::start_unready(&cp, &files, "").await?;
    let certificates = CertificatesConfig::default();
    let map = json!({ "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": { "name": certificates.template_config_map(), "namespace": OPERATOR_NAMESPACE },
        "data": { "webhook-configuration.yaml": template_at(webhook.address(), Timeout::Shipped)?.to_string() } });
    cp.apply_yaml(&map.to_string()).await?;
    let config =
        json!({ "certificates": { "extraNames": ["127.0.0.1"], "replicas": [webhook.address()] } }).to_string();
    let _operator = Operator::start(&cp, OperatorOptions { config, ..OperatorOptions::default() }).await?;
    let secrets: Api<Secret> = Api::namespaced(cp.admin(), OPERATOR_NAMESPACE);
    let pods = tokio::spawn(async move {
        tokio::time::sleep(LATER).await;
        let mount = files.mount(secrets, certificates.serving_secret());
        (files, mount)
    });

    let world = World::new(&cp, "first");
    let configurations: Api<ValidatingWebhookConfiguration> = Api::all(cp.admin());
    let (mut written, mut judged) = (0, 0);
    // The API server takes a moment to apply a new configuration.
    while judged < 40 {
        judged += usize::from(configurations.get_opt("nsclass").await?.is_some());
        let value = written.to_string();
        let item =
            json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "a" }, "data": { "v": value } });
        let class = world.class("early", json!({ "resources": [item] })).await;
        class.with_context(|| format!("write {written}, {judged} of them with a webhook configuration"))?;
        written += 1;
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    let bad = json!({ "resources": [{ "apiVersion": "v1", "kind": "Namespace", "metadata": { "name": "x" } }] });
    ensure!(world.class("bad", bad).await.is_err(), "the webhook is not called");
    pods.await?;
    Ok(())
}

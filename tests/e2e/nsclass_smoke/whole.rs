//! A complete installation.

use anyhow::{Result, ensure};
use k8s_openapi::api::{core::v1::Secret, rbac::v1::ClusterRole};
use kube::Api;
use nsclass_shared::config::CertificatesConfig;
use nsclass_testkit::{
    ControlPlane, Identity, OPERATOR_NAMESPACE, Operator, OperatorOptions, World, eventually,
    install::ensure_namespace,
    policies::binding_of,
    webhook::{ServingFiles, Timeout, Webhook, template_at},
};
use serde_json::json;

use crate::nsclass_smoke::stage::{ensure_clean, ensure_says, smoke};

#[tokio::test]
async fn all_checks_pass_for_a_complete_installation() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    ensure_namespace(&cp.admin(), OPERATOR_NAMESPACE).await?;
    let files = ServingFiles::empty()?;
    let secrets: Api<Secret> = Api::namespaced(cp.admin(), OPERATOR_NAMESPACE);
    let _mount = files.mount(secrets, CertificatesConfig::default().serving_secret());
    let webhook = Webhook::start_unready(&cp, &files, "").await?;
    let config =
        json!({ "certificates": { "extraNames": ["127.0.0.1"], "replicas": [webhook.address()] } }).to_string();
    // The webhook does not validate the operator's own writes, so the operator must not run as the admin.
    let identity = Some(Identity::user("operator", &["system:masters"]));
    let operator = Operator::start(&cp, OperatorOptions { config, identity, ..OperatorOptions::default() }).await?;
    let map = json!({ "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": { "name": "nsclass-webhook-configuration", "namespace": OPERATOR_NAMESPACE },
        "data": { "webhook-configuration.yaml": template_at(webhook.address(), Timeout::Shipped)?.to_string() } });
    cp.apply_yaml(&map.to_string()).await?;
    cp.install_policies().await?;
    eventually("the leader has written the configuration", async || {
        let value = operator.metric("nsclass_ca_bundle_in_step").await?;
        ensure!(value > 0.0, "it is not up to date");
        Ok(())
    })
    .await?;

    let (code, said) = smoke(&cp, &[]).await?;
    ensure!(code == 0 && said.contains("all checks passed"), "{code}: {said}");
    let lines = |word: &str| said.lines().filter(|line| line.starts_with(word)).count();
    ensure!(lines("ok") == 10 && lines("skipped") == 0 && lines("FAILED") == 0, "{said}");
    ensure_clean(&cp).await?;

    // With the lock on objects of every kind too: cluster admins have the verb that it requires.
    cp.apply_yaml(&binding_of("lock", "lock", &json!({})).to_string()).await?;
    let (code, said) = smoke(&cp, &[]).await?;
    ensure!(code == 0, "{code}: {said}");

    // It does not replace existing objects.
    cp.apply_yaml("{ apiVersion: v1, kind: Namespace, metadata: { name: theirs } }").await?;
    let result = smoke(&cp, &["--name", "theirs"]).await?;
    ensure_says(&result, 1, &["Namespace theirs", "already exists", "everything that was created is deleted"])?;
    let world = World::new(&cp, "theirs");
    let theirs = world.namespaces().get("theirs").await?;
    ensure!(theirs.metadata.deletion_timestamp.is_none(), "it deleted an object that it had not created");
    ensure!(world.classes().get_opt("theirs").await?.is_none(), "it did not delete its own object");

    cp.apply_yaml("{ apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: { name: taken } }").await?;
    ensure_says(&smoke(&cp, &["--name", "taken", "--grant"]).await?, 1, &["ClusterRole taken", "already exists"])?;
    let roles: Api<ClusterRole> = Api::all(cp.admin());
    ensure!(roles.get_opt("taken").await?.is_some(), "it deleted a role that it had not created");

    // The webhook is stopped, so classes cannot be written, which is reported.
    webhook.program().terminate().await?;
    let result = smoke(&cp, &["--timeout", "3"]).await?;
    ensure_says(&result, 1, &["failed calling webhook", "Remedy: ", "component=webhook"])?;
    ensure_clean(&cp).await?;
    operator.program().ensure_running()
}

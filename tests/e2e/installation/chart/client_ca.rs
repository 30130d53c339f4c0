//! A client CA for which the API server has no certificate (admission.md A17).

use anyhow::{Context, Result, ensure};
use k8s_openapi::api::core::v1::{ConfigMap, Service};
use kube::Api;
use nsclass_testkit::{
    ControlPlane, Identity, Program, eventually,
    helm::{CHART, Helm, RELEASE},
    says,
    webhook::{ServingFiles, Webhook},
};
use serde_json::json;

use super::installed::helm;

#[tokio::test]
async fn a17_the_check_names_a_wrong_client_ca_and_its_command_unsets_it() -> Result<()> {
    let cp = ControlPlane::exclusive().await?;
    let [release, namespace] = RELEASE;
    let kubeconfig = cp.kubeconfig("admin", &Identity::Admin)?;
    let admin = Helm::find()?.on(&kubeconfig);
    let files = ServingFiles::new()?;
    let config = format!("webhook: {{ clientCA: {} }}", files.dir().join("tls.crt").display());
    let webhook = Webhook::start(&cp, &files, &config).await?;
    let values = [
        "crds.enabled=false",
        "certificates.source=\"Files\"",
        "certificates.files.secret=\"tls\"",
        &format!("certificates.files.caBundle={}", json!(files.ca())),
        &format!("webhook.url=\"https://{}\"", webhook.address()),
        "webhook.clientCAConfigMap=\"wrong\"",
    ];
    helm(&admin, &["install"], RELEASE, &values)?;
    let service = Api::<Service>::namespaced(cp.admin(), namespace).get("nsclass-webhook").await?;
    ensure!(service.spec.context("no spec")?.publish_not_ready_addresses.is_none());

    let unset =
        format!("upgrade RELEASE CHART -n {namespace} --reset-then-reuse-values --set webhook.clientCAConfigMap=");
    eventually("the check names the CA", async || {
        let check = Program::named("nsclass").args(["check", "--timeout=1"]).env("KUBECONFIG", &kubeconfig);
        says(&check.exits_with(1).await?, &["failed calling webhook", "/etc/nsclass/client-ca/ca.crt", &unset])
    })
    .await?;

    let words = unset.split(' ').map(|word| word.replace("RELEASE", release).replace("CHART", CHART));
    admin.run(words.chain(["--no-hooks".to_owned()]))?.ok()?;
    let config = Api::<ConfigMap>::namespaced(cp.admin(), namespace).get("nsclass-config").await?;
    ensure!(!config.data.context("no data")?["nsclass.yaml"].contains("clientCA"), "the CA is still set");
    Ok(())
}

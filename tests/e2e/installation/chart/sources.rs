//! Every change of `certificates.source` leaves a webhook that the API server calls and trusts (admission.md A23, A24).
//!
//! Helm, the controller and `nsclass release` are real. The test stands in for cert-manager: it writes what that would write.

use anyhow::{Context, Result, ensure};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{
    ByteString,
    api::{admissionregistration::v1::ValidatingWebhookConfiguration, core::v1::Secret},
};
use kube::{
    Api, ResourceExt,
    api::{Patch, PatchParams},
};
use nsclass_certs::{
    authority::{Authority, PemPair},
    bundle::certificates,
    verify::verify,
};
use nsclass_testkit::{
    ControlPlane, Identity, Operator, eventually,
    helm::{Helm, RELEASE},
    nsclass, says,
};
use serde_json::{Value, json};

use super::{installed::helm, stage::Rendered};

const HOST: &str = "nsclass-webhook.nsclass-system.svc";
const CA: &str = "nsclass-webhook-ca";
const SERVING: &str = "nsclass-webhook-tls";
const ISSUER: &str = "cert-manager.io/issuer-name";
const LIFETIME: SignedDuration = SignedDuration::from_hours(24);

struct Installation<'a> {
    cp: &'a ControlPlane,
    helm: Helm,
    /// That of cert-manager.
    other_ca: PemPair,
    /// That of the user's files.
    own_ca: PemPair,
    controller: Option<Operator>,
}

fn bytes(text: &str) -> ByteString {
    ByteString(text.as_bytes().to_vec())
}

fn issue(ca: &PemPair) -> Result<PemPair> {
    Ok(Authority::read(&ca.certificate, &ca.key)?.issue(&[HOST.to_owned()], Timestamp::now(), LIFETIME)?)
}

impl Installation<'_> {
    fn secrets(&self) -> Api<Secret> {
        Api::namespaced(self.cp.admin(), RELEASE[1])
    }

    async fn file(&self, secret: &str, name: &str) -> Result<Vec<u8>> {
        let files = self.secrets().get(secret).await?.data.unwrap_or_default();
        Ok(files.get(name).with_context(|| format!("{secret} has no {name}"))?.0.clone())
    }

    /// cert-manager keeps the type of a Secret, and the files that are not its own.
    async fn store(&self, name: &str, pair: &PemPair, ca: &PemPair) -> Result<()> {
        let kind = self.secrets().get_opt(name).await?.and_then(|secret| secret.type_);
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": { "name": name, "annotations": { ISSUER: "nsclass-webhook" } },
            "type": kind.as_deref().unwrap_or("kubernetes.io/tls"),
            "data": { "tls.crt": bytes(&pair.certificate), "tls.key": bytes(&pair.key), "ca.crt": bytes(&ca.certificate) },
        });
        self.secrets().patch(name, &PatchParams::apply("cert-manager").force(), &Patch::Apply(secret)).await?;
        Ok(())
    }

    /// It leaves a certificate alone that has its annotations, and injects the CA from the Secret of that.
    async fn act_as_cert_manager(&self) -> Result<()> {
        self.store(CA, &self.other_ca, &self.other_ca).await?;
        if !self.secrets().get_opt(SERVING).await?.is_some_and(|secret| secret.annotations().contains_key(ISSUER)) {
            self.store(SERVING, &issue(&self.other_ca)?, &self.other_ca).await?;
        }
        let api = Api::<ValidatingWebhookConfiguration>::all(self.cp.admin());
        let config = json!({ "caBundle": ByteString(self.file(SERVING, "ca.crt").await?) });
        let webhooks = api.get("nsclass-default").await?.webhooks.unwrap_or_default();
        let webhooks: Vec<Value> =
            webhooks.iter().map(|it| json!({ "name": it.name, "clientConfig": config })).collect();
        let params = PatchParams { field_manager: Some("cainjector".into()), ..PatchParams::default() };
        api.patch("nsclass-default", &params, &Patch::Strategic(json!({ "webhooks": webhooks }))).await?;
        Ok(())
    }

    /// Runs the command of the guide, and restarts the controller as its Deployment would.
    async fn switch_to(&mut self, source: &str) -> Result<()> {
        let files = format!("certificates.files={}", json!({ "secret": "pair", "caBundle": self.own_ca.certificate }));
        let (chosen, mut values) = (format!("certificates.source={source:?}"), vec!["certificates.settleSeconds=1"]);
        values.extend([chosen.as_str()].into_iter().chain((source == "Files").then_some(files.as_str())));
        helm(&self.helm, &["upgrade", "--install", "--take-ownership", "--force-conflicts"], RELEASE, &values)?;
        if let Some(old) = self.controller.take() {
            old.program().terminate().await?;
        }
        match source {
            "CertManager" => self.act_as_cert_manager().await?,
            "Files" => self.store("pair", &issue(&self.own_ca)?, &self.own_ca).await?,
            _ => {
                let kubeconfig =
                    self.cp.kubeconfig("leader", &self.cp.service_account(RELEASE[1], "nsclass-controller").await?)?;
                self.controller =
                    Some(Operator::start_with(kubeconfig, &Rendered::with(&values)?.config()?, &[]).await?);
            }
        }
        eventually(format!("with {source}, the webhook is registered and its certificate is trusted"), async || {
            let configuration =
                Api::<ValidatingWebhookConfiguration>::all(self.cp.admin()).get("nsclass-default").await?;
            let chain = certificates(&self.file(if source == "Files" { "pair" } else { SERVING }, "tls.crt").await?)?;
            for webhook in configuration.webhooks.context("no webhooks")? {
                let trusted = certificates(&webhook.client_config.ca_bundle.context("no bundle")?.0)?;
                verify(&chain, &trusted, HOST, Timestamp::now())?;
            }
            Ok(())
        })
        .await?;
        ensure!(
            self.file(CA, "tls.key").await? == self.other_ca.key.as_bytes(),
            "the key of cert-manager's CA has changed"
        );
        Ok(())
    }
}

#[tokio::test]
async fn a23_a24_every_change_of_the_source_of_certificates_works_and_keeps_the_key_of_cert_manager() -> Result<()> {
    let cp = ControlPlane::exclusive_without_crds().await?;
    for kind in ["Certificate", "Issuer"] {
        let plural = format!("{}s", kind.to_lowercase());
        let schema = json!({ "openAPIV3Schema": { "type": "object", "x-kubernetes-preserve-unknown-fields": true } });
        let definition = json!({
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": { "name": format!("{plural}.cert-manager.io") },
            "spec": {
                "group": "cert-manager.io", "scope": "Namespaced", "names": { "kind": kind, "plural": plural },
                "versions": [{ "name": "v1", "served": true, "storage": true, "schema": schema }],
            },
        });
        cp.install_crds(&[serde_json::from_value(definition)?]).await?;
    }
    let new_ca = || Authority::make(Timestamp::now(), LIFETIME);
    let helm = Helm::find()?.on(cp.kubeconfig("helm", &Identity::Admin)?);
    let mut installation = Installation { cp: &cp, helm, other_ca: new_ca()?, own_ca: new_ca()?, controller: None };

    installation.switch_to("CertManager").await?;
    installation.helm.run(["uninstall", RELEASE[0], "--namespace", RELEASE[1], "--no-hooks"])?.ok()?;
    // After the uninstall, each source follows each of the two others once.
    for source in ["BuiltIn", "CertManager", "BuiltIn", "Files", "CertManager", "Files", "BuiltIn"] {
        installation.switch_to(source).await?;
    }
    let said = nsclass(&cp, &["release", "--delete-certificates-of", "nsclass-webhook"]).await?;
    says(&said, &["deleted 1 Secret", "Secret nsclass-webhook-ca stays"])?;
    ensure!(installation.file(CA, "tls.key").await? == installation.other_ca.key.as_bytes());
    Ok(())
}

#[test]
fn a22_c46_the_ca_of_the_chart_keeps_its_key_and_pods_that_are_not_ready_block_no_drain() -> Result<()> {
    let chart = Rendered::with(&["certificates.source=\"CertManager\""])?;
    assert_eq!(chart.get("Certificate", CA)?["spec"]["privateKey"]["rotationPolicy"], "Never");
    assert_eq!(
        chart.get("PodDisruptionBudget", "nsclass-controller")?["spec"]["unhealthyPodEvictionPolicy"],
        "AlwaysAllow"
    );
    Ok(())
}

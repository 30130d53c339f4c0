//! A webhook that cannot answer shows in a real Prometheus, in its log and in `nsclass check` (admission.md A31).

use anyhow::{Context, Result, ensure};
use k8s_openapi::ByteString;
use nsclass_shared::names::INSTANCE_LABEL;
use nsclass_testkit::{
    ControlPlane, Identity, Program, Prometheus, World,
    assets::{PROMETHEUS, find_debian},
    lacks, says,
    webhook::{ServingFiles, Timeout, Webhook, template_at},
};
use serde_json::json;
use tokio::net::TcpStream;

use crate::alerts::rules::until_alert;

/// Has a series while the last scrape has worked.
const SCRAPED: &str = "nsclass_admission_ready";

const WARNING: &str = "a client refuses the serving certificate";

async fn register(cp: &ControlPlane, webhook: &Webhook, ca: &str) -> Result<()> {
    let mut configuration = template_at(webhook.address(), Timeout::Generous)?;
    configuration["metadata"]["labels"][INSTANCE_LABEL] = json!("default");
    for hook in configuration["webhooks"].as_array_mut().context("no webhooks")? {
        hook["clientConfig"]["caBundle"] = json!(ByteString(ca.into()));
    }
    cp.apply_yaml(&configuration.to_string()).await.map(drop)
}

/// A Deployment whose Secret has a name of the admin's choice, and this certificate.
async fn mount(cp: &ControlPlane, certificate: &str) -> Result<()> {
    let pem = json!(certificate);
    let manifests = format!(
        "apiVersion: v1
kind: Namespace
metadata: {{ name: nsclass-system }}
---
apiVersion: v1
kind: Secret
metadata: {{ name: own, namespace: nsclass-system }}
stringData: {{ tls.crt: {pem} }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {{ name: nsclass-webhook, namespace: nsclass-system }}
spec:
  selector: {{ matchLabels: {{ app: webhook }} }}
  template:
    metadata: {{ labels: {{ app: webhook }} }}
    spec: {{ containers: [{{ name: webhook, image: none }}], volumes: [{{ name: pair, secret: {{ secretName: own }} }}] }}"
    );
    cp.apply_yaml(&manifests).await.map(drop)
}

/// A self-signed CA that is valid between the beginnings of these years.
fn certificate(from: i32, until: i32) -> Result<String> {
    let mut params = rcgen::CertificateParams::default();
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    params.not_before = rcgen::date_time_ymd(from, 1, 1);
    params.not_after = rcgen::date_time_ymd(until, 1, 1);
    Ok(params.self_signed(&rcgen::KeyPair::generate()?)?.pem())
}

/// A CA that ends in this year, and a certificate of it that lasts longer.
fn short_lived_ca(end_year: i32) -> Result<(String, String)> {
    let mut ca = rcgen::CertificateParams::default();
    ca.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    ca.not_after = rcgen::date_time_ymd(end_year, 1, 1);
    let ca = rcgen::CertifiedIssuer::self_signed(ca, rcgen::KeyPair::generate()?)?;

    let mut serving = rcgen::CertificateParams::new(["localhost".to_owned()])?;
    serving.not_after = rcgen::date_time_ymd(end_year + 1, 1, 1);
    Ok((ca.pem(), serving.signed_by(&rcgen::KeyPair::generate()?, &ca)?.pem()))
}

async fn failed_check(cp: &ControlPlane) -> Result<String> {
    let check = Program::named("nsclass").args(["check", "--timeout=1s"]);
    check.env("KUBECONFIG", cp.kubeconfig("check", &Identity::Admin)?).exits_with(1).await
}

#[tokio::test]
async fn a31_a_webhook_without_a_certificate_or_with_a_refused_one_raises_an_alert() -> Result<()> {
    if lacks(find_debian(&PROMETHEUS)) {
        return Ok(());
    }
    let cp = ControlPlane::exclusive().await?;
    let mut files = ServingFiles::empty()?;
    let webhook = Webhook::start_unready(&cp, &files, "").await?;
    let prometheus = Prometheus::start(&[("webhook", webhook.admin())]).await?;

    until_alert(&prometheus, SCRAPED, "NsclassWebhookDown", true).await?;
    drop(TcpStream::connect(webhook.address()).await?);
    files.renew()?;
    until_alert(&prometheus, SCRAPED, "NsclassWebhookDown", false).await?;
    until_alert(&prometheus, SCRAPED, "NsclassCertificateRefused", false).await?;
    ensure!(!webhook.log()?.contains(WARNING), "a bare connection was logged");

    let world = World::new(&cp, "refused");
    let spec = json!({ "namespaceMetadata": { "labels": { "team": "pay" } } });
    register(&cp, &webhook, ServingFiles::new()?.ca()).await?;
    for _ in 0..3 {
        let refusal = world.class("std", spec.clone()).await.err().context("the certificate is trusted")?;
        says(&format!("{refusal:#}"), &["x509"])?;
    }
    until_alert(&prometheus, SCRAPED, "NsclassCertificateRefused", true).await?;
    ensure!(webhook.log()?.matches(WARNING).count() == 1, "{}", webhook.log()?);
    ensure!(webhook.metric("nsclass_admission_ready").await? == Some(1.0));

    mount(&cp, &certificate(2200, 2300)?).await?;
    let report = failed_check(&cp).await?;
    says(&report, &["the API server reaches the webhook, but refuses its certificate"])?;
    says(&report, &["is not valid before 2200-01-01", "compare the clocks"])?;

    mount(&cp, &certificate(1990, 2010)?).await?;
    says(&failed_check(&cp).await?, &["the webhook's certificate has expired at 2010-01-01"])?;

    register(&cp, &webhook, &certificate(1990, 2000)?).await?;
    says(&failed_check(&cp).await?, &["the CA in the caBundle of the webhook has expired at 2000-01-01"])?;

    let its_own_ca = certificate(2000, 2300)?;
    mount(&cp, &its_own_ca).await?;
    register(&cp, &webhook, &its_own_ca).await?;
    says(&failed_check(&cp).await?, &["the webhook's certificate is trusted"])?;

    let (ca, serving) = short_lived_ca(2200)?;
    mount(&cp, &serving).await?;
    register(&cp, &webhook, &ca).await?;
    says(&failed_check(&cp).await?, &["is trusted, and valid until 2200-01-01"])?;

    register(&cp, &webhook, files.ca()).await?;
    world.class("std", spec).await?;
    until_alert(&prometheus, SCRAPED, "NsclassCertificateRefused", false).await
}

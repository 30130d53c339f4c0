//! When the process becomes ready, what it logs, and how it stops.

use std::time::Duration;

use anyhow::{Result, ensure};
use nsclass_testkit::{
    ControlPlane, eventually,
    webhook::{ServingFiles, Webhook},
};
use serde_json::json;

use crate::{
    helpers::webhook::{config_map, says},
    webhook::raw::{RawClient, review, review_of},
};

#[tokio::test]
async fn a21_it_is_ready_only_with_a_certificate() -> Result<()> {
    let (cp, mut files) = (ControlPlane::shared("webhook").await?, ServingFiles::empty()?);
    let webhook = Webhook::start_unready(cp, &files, "").await?;
    eventually("everything else is ready", async || {
        let (status, body) = webhook.get("/readyz").await?;
        ensure!(status == 503, "{body}");
        ensure!(!body.contains("namespaces") && !body.contains("kinds"), "{body}");
        says(&body, &["[-] serving certificate: there is no serving certificate yet", "[-] admission port: "])
    })
    .await?;
    files.renew()?;
    webhook.until_ready().await?;
    let (_, body) = webhook.get("/readyz?verbose").await?;
    says(&body, &["[+] namespaces", "[+] serving certificate", "[+] admission port", "ready"])
}

#[tokio::test]
async fn a18_after_sigterm_it_serves_for_five_more_seconds() -> Result<()> {
    let (cp, files) = (ControlPlane::shared("webhook").await?, ServingFiles::new()?);
    let webhook = Webhook::start(cp, &files, "").await?;
    let (client, start) = (RawClient::of(&webhook, &files)?, std::time::Instant::now());
    let body = review(&[config_map("a")]);
    let (ended, served) = tokio::join!(webhook.program().terminate(), async {
        eventually("it reports that it is stopping", async || {
            let (status, body) = webhook.get("/readyz").await?;
            ensure!(status == 503, "{body}");
            says(&body, &["[-] running: stopping"])
        })
        .await?;
        let mut served = 0;
        while let Ok(status) = client.post(&body).await {
            ensure!(status == 200, "{status}");
            served += 1;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        ensure!(start.elapsed() >= Duration::from_secs(5), "a request failed after {:?}", start.elapsed());
        Ok(served)
    });
    ensure!(served? > 1, "it served no requests while it was stopping");
    ensure!(ended?.success(), "{}", webhook.log()?);
    says(&webhook.log()?, &["stopped"])
}

#[tokio::test]
async fn a17_with_client_cas_it_is_ready_before_the_first_review() -> Result<()> {
    let (cp, files) = (ControlPlane::shared("webhook").await?, ServingFiles::new()?);
    let authorities = files.dir().join("tls.crt");
    let config = format!("webhook: {{ clientCA: {} }}", authorities.display());
    let webhook = Webhook::start(cp, &files, &config).await?;
    let unauthenticated = webhook.metric("nsclass_admission_connections_total{event=\"handshake_failed\"}").await?;
    ensure!(unauthenticated.is_none(), "{unauthenticated:?}");
    Ok(())
}

#[tokio::test]
async fn a30_a_denial_has_one_short_line_without_its_message() -> Result<()> {
    let cp = ControlPlane::shared("webhook").await?;
    let files = ServingFiles::new()?;
    let webhook = Webhook::start(cp, &files, "").await?;
    let client = RawClient::of(&webhook, &files)?;

    let mut invalid = config_map("a");
    invalid["data"] = json!({ "note": "{{ .PrivateWords }}" });
    let author = json!({ "username": format!("a\n{}", "ü".repeat(1000)), "groups": ["system:masters"] });
    for review in [review(&[config_map("a")]), review_of(&author.to_string(), &json!([invalid]).to_string())] {
        ensure!(client.post(&review).await? == 200);
    }

    let log = webhook.log()?;
    let denials: Vec<_> = log.lines().filter_map(|line| Some(line.split_once("denied a request ")?.1)).collect();
    let user = format!(r"a\n{}", "ü".repeat(254));
    let expected = format!(r#"uid="u" user="{user}" operation="CREATE" kind="NamespaceClass" namespace="" name="std""#);
    ensure!(denials == [expected] && !log.contains("PrivateWords"), "{log}");
    Ok(())
}

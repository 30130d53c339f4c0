//! Audit events reach the leader, although the Service also leads to a standby (folders.md F52).

use std::{fs, net::SocketAddr};

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{
    ControlPlane, Operator, OperatorOptions, Options, eventually,
    webhook::{Balancer, ServingFiles},
};
use serde_json::json;

const BATCHES: &str = "nsclass_writeback_audit_total";

#[tokio::test]
async fn f52_the_api_server_leaves_a_standby_for_the_leader() -> Result<()> {
    let (service, files, dir) = (Balancer::start().await?, ServingFiles::new()?, tempfile::tempdir()?);
    let [token, ca, kubeconfig] = ["token", "ca.crt", "kubeconfig"].map(|name| dir.path().join(name));
    let cluster = json!({ "server": format!("https://{}", service.address()), "certificate-authority": ca });
    let webhook = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "audit",
        "clusters": [{ "name": "audit", "cluster": cluster }],
        "users": [{ "name": "audit", "user": { "token": "sesame" } }],
        "contexts": [{ "name": "audit", "context": { "cluster": "audit", "user": "audit" } }],
    });
    fs::write(&token, "sesame")?;
    fs::write(&ca, files.ca())?;
    fs::write(&kubeconfig, webhook.to_string())?;
    let options = Options::default()
        .api_server_flag(format!("--audit-webhook-config-file={}", kubeconfig.display()))
        .api_server_flag("--audit-webhook-batch-max-wait=200ms");
    let cp = ControlPlane::start(options).await?;
    let audit = json!({ "address": "127.0.0.1:0", "certificateDirectory": files.dir(), "tokenFile": token });
    let config = json!({ "writeback": { "enabled": true, "directory": dir.path(), "audit": audit } }).to_string();
    let options = OperatorOptions { config, args: vec!["--role=writeback".to_owned()], ..OperatorOptions::default() };
    let leader = Operator::start(&cp, options.clone()).await?;
    until_counted(&leader, "nsclass_writeback_leader").await?;
    let standby = Operator::start(&cp, options).await?;

    let both = async || Ok([audit_address(&standby)?, audit_address(&leader)?]);
    let addresses = eventually("both listen for audit events", both).await?;
    service.send_to(&addresses[..1]);
    until_counted(&standby, &format!("{BATCHES}{{result=\"refused\"}}")).await?;
    service.send_to(&addresses);
    let accepted = format!("{BATCHES}{{result=\"taken\"}}");
    until_counted(&leader, &accepted).await?;
    let (_, metrics) = standby.get("/metrics").await?;
    ensure!(
        nsclass_testkit::series_value(&metrics, &accepted)?.unwrap_or_default() < 1.0,
        "the standby has accepted events"
    );
    Ok(())
}

async fn until_counted(operator: &Operator, series: &str) -> Result<()> {
    eventually(series, async || (operator.metric(series).await? > 0.0).then_some(()).context("it is 0")).await
}

fn audit_address(operator: &Operator) -> Result<SocketAddr> {
    let log = operator.log()?;
    let (_, rest) = log.split_once("audit webhook address=").context("the log has no audit address")?;
    Ok(rest.split_whitespace().next().unwrap_or_default().parse()?)
}

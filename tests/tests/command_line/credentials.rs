//! Credential plugins and OIDC.

use std::fs;

use anyhow::{Context, Result, bail, ensure};
use nsclass_testkit::{Identity, assets, says};
use serde_json::json;

use super::Terminal;
use crate::denier::Denier;

pub(super) const COMMAND: &str = "folder check @/folder --cluster --kubeconfig @/changed";

#[tokio::test]
async fn c82_a_credential_plugin_runs_once_unless_its_token_expires() -> Result<()> {
    let terminal = Terminal::open("exec").await?;
    let Identity::Token(token) = terminal.cp.service_account("default", "exec").await? else { bail!("no token") };
    let pem = |field: &str| {
        anyhow::Ok(fs::read_to_string(terminal.admin["users"][0]["user"][field].as_str().context("no file")?)?)
    };
    for (status, is_once) in [
        (json!({ "token": token, "expirationTimestamp": "2999-01-01T00:00:00Z" }), true),
        (json!({ "clientCertificateData": pem("client-certificate")?, "clientKeyData": pem("client-key")? }), true),
        (json!({ "token": token, "expirationTimestamp": "2000-01-01T00:00:00Z" }), false),
    ] {
        let (runs, answer) =
            (terminal.write("runs", "")?, terminal.write("answer", json!({ "status": status }).to_string())?);
        let args = json!(["-c", r#"echo >>"$0"; cat "$1""#, runs, answer]);
        let exec = json!({ "apiVersion": "client.authentication.k8s.io/v1", "command": "sh", "args": args });
        terminal.kubeconfig(&json!({}), Some(json!({ "exec": exec })))?;
        terminal.nsclass(COMMAND).exits_with(0).await?;
        ensure!((fs::read(&runs)?.len() == 1) == is_once, "{} runs", fs::read(&runs)?.len());
    }
    Ok(())
}

#[tokio::test]
async fn c82_an_expired_oidc_token_is_refreshed_and_kubectl_keeps_the_new_one() -> Result<()> {
    let terminal = Terminal::open("oidc").await?;
    // The token of a ServiceAccount has the form of an ID token, and the API server accepts it.
    let Identity::Token(token) = terminal.cp.service_account("default", "oidc").await? else { bail!("no token") };
    let provider = Denier::answering(move |port, _, _| {
        json!({
            "token_endpoint": format!("https://127.0.0.1:{port}/token"),
            "access_token": "unused", "token_type": "Bearer", "id_token": token, "refresh_token": "rotated",
        })
    })?;
    let ca = terminal.write("ca.crt", &provider.ca)?;
    let config = json!({
        "idp-issuer-url": format!("https://127.0.0.1:{}", provider.port), "idp-certificate-authority": ca,
        "client-id": "id", "client-secret": "secret", "refresh-token": "first", "id-token": "e30.eyJleHAiOjF9.e30",
    });
    let file =
        terminal.kubeconfig(&json!({}), Some(json!({ "auth-provider": { "name": "oidc", "config": config } })))?;
    // Without kubectl, and with it.
    terminal.nsclass(COMMAND).env("PATH", terminal.dir.path()).env("SSL_CERT_FILE", ca).exits_with(0).await?;
    terminal.nsclass(COMMAND).env("PATH", assets::find(&assets::NODE)?).exits_with(0).await?;
    says(&fs::read_to_string(file)?, &["refresh-token: rotated"])
}

//! Client certificates, credential plugins and OIDC.

use std::fs;

use anyhow::{Context, Result, bail, ensure};
use k8s_openapi::ByteString;
use nsclass_testkit::{Identity, assets, says};
use rcgen::{KeyPair, SigningKey};
use rustls::pki_types::{CertificateDer, pem::PemObject};
use serde_json::json;

use super::Terminal;
use crate::helpers::denier::Denier;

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
    terminal.nsclass(COMMAND).env("PATH", assets::find(&assets::KUBECTL)?).exits_with(0).await?;
    says(&fs::read_to_string(file)?, &["refresh-token: rotated"])
}

#[tokio::test]
async fn c82_a_credential_plugin_runs_again_after_a_refusal_and_only_if_kuberc_allows_it() -> Result<()> {
    let terminal = Terminal::open("kuberc").await?;
    let answer = terminal.write("answer", json!({ "status": { "token": "revoked" } }).to_string())?;
    let runs = terminal.write("runs", "")?;
    let args = json!(["-c", r#"echo >>"$0"; cat "$1""#, runs, answer]);
    let exec = json!({ "apiVersion": "client.authentication.k8s.io/v1", "command": "sh", "args": args });
    terminal.kubeconfig(&json!({}), Some(json!({ "exec": exec })))?;
    for (policy, list, words, times) in [
        ("DenyAll", json!(null), "does not allow the credential plugin sh", 0),
        ("Denyall", json!(null), "does not allow the credential plugin sh", 0),
        ("Allowlist", json!([{ "command": "cat" }]), "does not allow the credential plugin sh", 0),
        ("Allowlist", json!([{ "command": "cat" }, { "command": "sh" }]), "log in again", 2),
    ] {
        let kuberc = json!({
            "apiVersion": "kubectl.config.k8s.io/v1beta1", "kind": "Preference",
            "credentialPluginPolicy": policy, "credentialPluginAllowlist": list,
        });
        let kuberc = terminal.write("kuberc", kuberc.to_string())?;
        says(&terminal.nsclass(COMMAND).env("KUBERC", kuberc).exits_with(2).await?, &[words])?;
        ensure!(fs::read(&runs)?.len() == times, "{policy}: {} runs", fs::read(&runs)?.len());
    }
    Ok(())
}

#[tokio::test]
async fn c82_a_client_certificate_of_version_1_is_accepted() -> Result<()> {
    let terminal = Terminal::open("version-1").await?;
    let user = &terminal.admin["users"][0]["user"];
    let certificate = CertificateDer::from_pem_file(user["client-certificate"].as_str().context("no file")?)?;
    let parts = elements(&certificate);
    // Without the version and the extensions.
    let fields: Vec<_> = elements(parts[0]).into_iter().filter(|field| field[0] < 0xa0).collect();
    let signed = element(0x30, &fields.concat());
    let authority = KeyPair::from_pem(&fs::read_to_string(terminal.cp.dir().join("pki/ca.key"))?)?;
    let signature = element(0x03, &[vec![0], authority.sign(&signed)?].concat());
    let old = json!(ByteString(element(0x30, &[&signed, parts[1], &signature].concat())));
    let old = old.as_str().context("base64")?;
    let file = terminal.write("old.crt", format!("-----BEGIN CERTIFICATE-----\n{old}\n-----END CERTIFICATE-----\n"))?;

    terminal.kubeconfig(&json!({}), Some(json!({ "client-certificate": file, "client-key": user["client-key"] })))?;
    terminal.nsclass("explain default --kubeconfig @/changed").exits_with(0).await?;
    let other = terminal.write("other.key", KeyPair::generate()?.serialize_pem())?;
    terminal.kubeconfig(
        &json!({}),
        Some(json!({ "client-certificate": user["client-certificate"], "client-key": other })),
    )?;
    says(&terminal.nsclass(COMMAND).exits_with(2).await?, &["does not belong to the client certificate"])
}

/// An element in DER.
fn element(tag: u8, content: &[u8]) -> Vec<u8> {
    let length: Vec<u8> = content.len().to_be_bytes().into_iter().skip_while(|byte| *byte == 0).collect();
    let long = (content.len() >= 0x80).then_some(if length.len() == 1 { 0x81 } else { 0x82 });
    [tag].into_iter().chain(long).chain(length).chain(content.iter().copied()).collect()
}

/// The elements of a sequence in DER.
fn elements(sequence: &[u8]) -> Vec<&[u8]> {
    let head_and_length = |der: &[u8]| match der[1] {
        0x81 => (3, usize::from(der[2])),
        0x82 => (4, usize::from(u16::from_be_bytes([der[2], der[3]]))),
        short => (2, usize::from(short)),
    };
    let (mut rest, mut all) = (&sequence[head_and_length(sequence).0..], Vec::new());
    while !rest.is_empty() {
        let (head, length) = head_and_length(rest);
        all.extend(rest.split_off(..head + length));
    }
    all
}

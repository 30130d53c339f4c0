//! Runs the credential plugin of a kubeconfig once, and again when its credential expires or is refused. kube runs it
//! three times for each client, and each run can ask the user to log in.

use std::{
    collections::BTreeMap,
    io::IsTerminal,
    process::{Command, Stdio},
    sync::Mutex,
};

use anyhow::{Context, Result, anyhow, ensure};
use jiff::{SignedDuration, Timestamp};
use kube::config::{ExecConfig, ExecInteractiveMode};
use nsclass_shared::mutex::lock;
use serde::Deserialize;
use serde_json::json;

/// A credential must last until its request has arrived.
const MARGIN: SignedDuration = SignedDuration::from_secs(5);

static KNOWN: Mutex<BTreeMap<String, Credential>> = Mutex::new(BTreeMap::new());

#[derive(Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Credential {
    pub(super) token: Option<String>,
    pub(super) client_certificate_data: Option<String>,
    pub(super) client_key_data: Option<String>,
    expiration_timestamp: Option<Timestamp>,
}

#[derive(Deserialize)]
struct Answer {
    status: Credential,
}

/// The current credential, which all clients of the process share. This blocks while the plugin runs.
pub(super) fn credential(plugin: &ExecConfig) -> Result<Credential> {
    let mut known = lock(&KNOWN);
    let key = key(plugin);
    let is_valid =
        |credential: &&Credential| credential.expiration_timestamp.is_none_or(|end| Timestamp::now() + MARGIN < end);
    if let Some(credential) = known.get(&key).filter(is_valid) {
        return Ok(credential.clone());
    }
    let credential = run(plugin)?;
    known.insert(key, credential.clone());
    Ok(credential)
}

/// Runs the plugin again because the API server has refused this token, unless another request has done so. As in
/// kubectl, the refused request is not repeated.
pub(super) fn renew(plugin: &ExecConfig, refused: &str) {
    let mut known = lock(&KNOWN);
    let key = key(plugin);
    if known.get(&key).is_some_and(|credential| credential.token.as_deref() == Some(refused)) {
        known.remove(&key);
        // The next request reports a failure.
        known.extend(run(plugin).ok().map(|credential| (key, credential)));
    }
}

fn key(plugin: &ExecConfig) -> String {
    json!([plugin, plugin.cluster]).to_string()
}

fn run(plugin: &ExecConfig) -> Result<Credential> {
    let program = plugin.command.as_deref().context("the credential plugin of the kubeconfig has no command")?;
    let interactive = plugin.interactive_mode != Some(ExecInteractiveMode::Never) && std::io::stdin().is_terminal();
    let spec = json!({ "interactive": interactive, "cluster": plugin.cluster });
    let request = json!({ "apiVersion": plugin.api_version, "kind": "ExecCredential", "spec": spec });
    let output = Command::new(program)
        .args(plugin.args.iter().flatten())
        .envs(plugin.env.iter().flatten().filter_map(|entry| entry.get("name").zip(entry.get("value"))))
        .env("KUBERNETES_EXEC_INFO", request.to_string())
        .stdin(if interactive { Stdio::inherit() } else { Stdio::null() })
        .stderr(Stdio::inherit())
        .output();
    let hint = plugin.install_hint.as_deref().unwrap_or("install it");
    let output = output.map_err(|why| anyhow!("cannot run the credential plugin {program}: {why}; {hint}"))?;
    ensure!(output.status.success(), "the credential plugin {program} failed ({}); log in again", output.status);
    // The parser's error could show the credential.
    let answer: Option<Answer> = serde_saphyr::from_slice(&output.stdout).ok();
    Ok(answer.with_context(|| format!("the credential plugin {program} did not print an ExecCredential"))?.status)
}

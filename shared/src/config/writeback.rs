//! `writeback:` live objects are written back to Git.

use std::{net::SocketAddr, path::PathBuf, time::Duration};

use serde::{Deserialize, Serialize};

use super::{ConfigError, in_range};

/// The default for the largest copy of a repository, in megabytes.
const MEGABYTES: u64 = 1024;

/// The most recipients of a Secret.
const MAX_RECIPIENTS: u64 = 16;

/// Write-back: live objects are written back to Git. Changes require a restart.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct WritebackConfig {
    /// Whether write-back is enabled. It runs in a process with `--role writeback`, which needs the program `git`, and
    /// for SSH addresses also `ssh`.
    pub enabled: bool,
    /// Whether a `GitProvider` can name a repository in the operator's own file system, as `file:///PATH`, or a server
    /// at a loopback, link-local or metadata address. With this setting, users who can write a `GitProvider` can make
    /// the operator write to any file that it has access to, and send requests to services that only its node can
    /// reach.
    pub allow_local: bool,
    /// The directory for copies of repositories. Its content can be deleted at any time and is fetched again.
    pub directory: PathBuf,
    /// How often a branch is fetched if there is nothing to write, in seconds, 5 to 3600.
    pub poll_seconds: u64,
    /// The largest copy of a repository, in megabytes, 1 to 65536. Larger repositories are refused.
    pub repository_megabytes: u64,
    /// The age recipients (`age1…`) for which the program `sops` encrypts Secrets, at most 16. Without recipients, or
    /// without the program, Secrets are refused and counted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub encrypt_to: Vec<String>,
    /// Receives audit events of the API server, to find the author of each change. Without it, the operator is the
    /// author of every commit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audit: Option<AuditConfig>,
}

/// Receives audit events of the API server, to find the author of each change.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AuditConfig {
    /// The address that receives audit events over TLS, as `ADDRESS:PORT`.
    pub address: SocketAddr,
    /// The directory with the serving certificate, `tls.crt` and `tls.key`. Changes are picked up within a second.
    pub certificate_directory: PathBuf,
    /// A file with the token from the API server's audit kubeconfig. Keep it secret: anybody who has it can forge the
    /// authors of commits.
    pub token_file: PathBuf,
    /// How long a change waits for its audit event, in seconds, 1 to 300. After that, the author is `unknown`. It
    /// should be more than `--audit-webhook-batch-max-wait` of the API server.
    #[serde(default = "wait_seconds")]
    pub wait_seconds: u64,
}

fn wait_seconds() -> u64 {
    35
}

impl Default for WritebackConfig {
    fn default() -> Self {
        Self {
            enabled: false,
            allow_local: false,
            directory: "/var/lib/nsclass/writeback".into(),
            poll_seconds: 60,
            repository_megabytes: MEGABYTES,
            encrypt_to: vec![],
            audit: None,
        }
    }
}

impl WritebackConfig {
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        in_range("writeback.pollSeconds", self.poll_seconds, 5..=3600, "5 to 3600 seconds")?;
        in_range("writeback.repositoryMegabytes", self.repository_megabytes, 1..=65_536, "1 to 65536 megabytes")?;
        check_recipients(&self.encrypt_to)?;
        let wait = self.audit.as_ref().map_or(wait_seconds(), |audit| audit.wait_seconds);
        in_range("writeback.audit.waitSeconds", wait, 1..=300, "1 to 300 seconds")
    }

    /// The largest copy of a repository, in bytes.
    pub fn repository_bytes(&self) -> u64 {
        self.repository_megabytes << 20
    }

    /// How often a branch is fetched if there is nothing to write.
    pub fn poll(&self) -> Duration {
        Duration::from_secs(self.poll_seconds)
    }
}

fn check_recipients(recipients: &[String]) -> Result<(), ConfigError> {
    in_range("writeback.encryptTo", recipients.len() as u64, 0..=MAX_RECIPIENTS, "at most 16 recipients")?;
    let is_recipient = |text: &str| {
        text.strip_prefix("age1").is_some_and(|key| {
            key.len() >= 50 && key.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
        })
    };
    match recipients.iter().find(|recipient| !is_recipient(recipient)) {
        Some(_) => Err(ConfigError::Recipient),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use crate::config::Config;

    #[test]
    fn bad13_invalid_writeback_settings_are_refused() {
        let refused = |text: &str| Config::parse(text).and_then(Config::settings).unwrap_err().to_string();
        insta::assert_snapshot!(refused("writeback: { pollSeconds: 1 }"), @"writeback.pollSeconds: 1 is out of range: 5 to 3600 seconds");
        insta::assert_snapshot!(refused("writeback: { repositoryMegabytes: 0 }"), @"writeback.repositoryMegabytes: 0 is out of range: 1 to 65536 megabytes");
        insta::assert_snapshot!(refused("writeback: { encryptTo: [AGE-SECRET-KEY-1X] }"), @"writeback.encryptTo: has something in it that is no age recipient; write the public keys, which begin with age1");
        let audit = "address: '127.0.0.1:9443', certificateDirectory: /c, tokenFile: /t";
        insta::assert_snapshot!(refused(&format!("writeback: {{ audit: {{ {audit}, waitSeconds: 0 }} }}")), @"writeback.audit.waitSeconds: 0 is out of range: 1 to 300 seconds");
    }
}

//! `webhook:` the admission process.

use std::{net::SocketAddr, path::PathBuf, time::Duration};

use serde::{Deserialize, Serialize};

use super::{ConfigError, in_range};

/// The admission process. Changes require a restart.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct WebhookConfig {
    /// The address for admission reviews over TLS, as `ADDRESS:PORT`.
    pub address: SocketAddr,
    /// Where `/livez`, `/readyz` and `/metrics` are served, as `ADDRESS:PORT`.
    pub admin_address: SocketAddr,
    /// The directory with the serving certificate, `tls.crt` and `tls.key`. Changes are picked up within a second.
    pub certificate_directory: PathBuf,
    /// A PEM file with the CAs of the API server's client certificate. If set, only clients with such a certificate can
    /// connect. API servers present a certificate only if they have an admission kubeconfig, which is not possible in
    /// most managed clusters. These CAs must not issue certificates for other clients.
    #[serde(rename = "clientCA", skip_serializing_if = "Option::is_none")]
    pub client_ca: Option<PathBuf>,
    /// Whether users need the permissions that their classes use (admission.md A01). Without this check, anybody who
    /// can write classes can do whatever the controller can.
    pub author_checks: bool,
    /// How many reviews are processed at the same time, 1 to 10000. Further reviews fail immediately, and the
    /// failurePolicy applies.
    pub max_in_flight: u16,
    /// How long to accept reviews after SIGTERM, in seconds, 5 to 120. API servers need this time to stop sending
    /// requests to this replica.
    pub shutdown_delay_seconds: u64,
}

impl Default for WebhookConfig {
    fn default() -> Self {
        Self {
            address: SocketAddr::from((std::net::Ipv6Addr::UNSPECIFIED, 8443)),
            admin_address: SocketAddr::from((std::net::Ipv6Addr::UNSPECIFIED, 8080)),
            certificate_directory: "/etc/nsclass/webhook".into(),
            client_ca: None,
            author_checks: true,
            max_in_flight: 256,
            shutdown_delay_seconds: 5,
        }
    }
}

impl WebhookConfig {
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        in_range("webhook.maxInFlight", self.max_in_flight.into(), 1..=10_000, "1 to 10000")?;
        in_range("webhook.shutdownDelaySeconds", self.shutdown_delay_seconds, 5..=120, "5 to 120 seconds")
    }

    /// How long to accept reviews after SIGTERM.
    pub fn shutdown_delay(&self) -> Duration {
        Duration::from_secs(self.shutdown_delay_seconds)
    }
}

#[cfg(test)]
mod tests {
    use crate::config::Config;

    #[test]
    fn bad13_invalid_webhook_settings_are_refused() {
        let refused = |text: &str| Config::parse(text).and_then(Config::settings).unwrap_err().to_string();
        insta::assert_snapshot!(refused("webhook: { maxInFlight: 0 }"), @"webhook.maxInFlight: 0 is out of range: 1 to 10000");
        insta::assert_snapshot!(refused("webhook: { shutdownDelaySeconds: 4 }"), @"webhook.shutdownDelaySeconds: 4 is out of range: 5 to 120 seconds");
        insta::assert_snapshot!(refused("webhook: { address: here }"), @"line 1 column 21: invalid socket address syntax");
        insta::assert_snapshot!(refused("webhook: { clientCa: x }"), @"line 1 column 12: unknown field `clientCa`, expected one of address, adminAddress, certificateDirectory, clientCA, authorChecks, maxInFlight, shutdownDelaySeconds");
    }

    #[test]
    fn a17_the_client_cas_can_be_configured() {
        let config = Config::parse("webhook: { clientCA: /etc/ca.pem }").unwrap();
        assert_eq!(config.webhook.client_ca.as_deref(), Some("/etc/ca.pem".as_ref()));
        assert_eq!(Config::parse(&config.to_string()).unwrap(), config);
    }
}

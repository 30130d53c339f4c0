//! The command line. Each flag also has an environment variable. Both override the configuration file.

use std::{net::SocketAddr, path::PathBuf};

use clap::Parser;
use nsclass_runtime::{CommonArgs, ConfigSource};
use nsclass_shared::config::Config;

/// Validates `NamespaceClass`es when they are created, changed or deleted.
///
/// It connects to the cluster like kubectl: with $KUBECONFIG, ~/.kube/config, or the pod's service account.
#[derive(Parser, Debug, Clone)]
#[command(name = "nsclass-webhook", version, about, long_about, after_help = EXAMPLES)]
pub struct Args {
    /// The flags of all processes.
    #[command(flatten)]
    pub common: CommonArgs,

    /// Address for admission reviews over TLS. Overrides `webhook.address` in the configuration file.
    #[arg(long, env = "NSCLASS_ADDRESS", value_name = "ADDRESS:PORT")]
    pub address: Option<SocketAddr>,

    /// Address for probes and metrics. Overrides `webhook.adminAddress` in the configuration file.
    #[arg(long, env = "NSCLASS_ADMIN_ADDRESS", value_name = "ADDRESS:PORT")]
    pub admin_address: Option<SocketAddr>,

    /// Directory with tls.crt and tls.key. Overrides `webhook.certificateDirectory` in the configuration file.
    #[arg(long, env = "NSCLASS_CERTIFICATE_DIRECTORY", value_name = "DIR")]
    pub certificate_directory: Option<PathBuf>,
}

const EXAMPLES: &str = "Examples:
  nsclass-webhook --config nsclass.yaml
  nsclass-webhook --config nsclass.yaml --print-config
  nsclass-webhook --log-format text --address 127.0.0.1:8443 \\
    --certificate-directory ./pair";

impl ConfigSource for Args {
    fn common(&self) -> &CommonArgs {
        &self.common
    }

    fn overlay(&self, config: &mut Config) {
        let Self { common: _, address, admin_address, certificate_directory } = self.clone();
        let webhook = &mut config.webhook;
        webhook.address = address.unwrap_or(webhook.address);
        webhook.admin_address = admin_address.unwrap_or(webhook.admin_address);
        webhook.certificate_directory = certificate_directory.unwrap_or_else(|| webhook.certificate_directory.clone());
    }
}

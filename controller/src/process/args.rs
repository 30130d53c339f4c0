//! The command line. Every flag has an environment variable. Both override the configuration file.

use std::net::SocketAddr;

use clap::{Parser, ValueEnum};
use nsclass_runtime::{CommonArgs, ConfigSource};
use nsclass_shared::config::Config;

/// Applies the objects of each `NamespaceClass` to the namespaces that use it, and repairs changes to them.
///
/// The cluster is found as kubectl does it: from $KUBECONFIG, ~/.kube/config, or the pod's service account.
#[derive(Parser, Debug, Clone)]
#[command(name = "nsclass-controller", version, about, long_about, after_help = EXAMPLES)]
pub struct CommandLine {
    /// The flags that have a setting in the file, and those that all processes share.
    #[command(flatten)]
    pub args: Args,

    /// What this process does.
    #[arg(long, env = "NSCLASS_ROLE", value_name = "ROLE", default_value = "controller")]
    pub role: Role,
}

/// What a process does.
#[derive(ValueEnum, Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// Apply classes.
    Controller,
    /// Write live objects back to Git. This needs `writeback.enabled`, and a controller beside it.
    Writeback,
}

/// The command line without the role.
#[derive(Parser, Debug, Clone)]
#[command(name = "nsclass-controller", version, about, after_help = EXAMPLES)]
pub struct Args {
    /// The flags that all processes share.
    #[command(flatten)]
    pub common: CommonArgs,

    /// The address that serves probes and metrics (`controller.adminAddress` in the file).
    #[arg(long, env = "NSCLASS_ADMIN_ADDRESS", value_name = "ADDRESS:PORT")]
    pub admin_address: Option<SocketAddr>,

    /// How many namespaces are reconciled at the same time (`controller.workers` in the file).
    #[arg(long, env = "NSCLASS_WORKERS", value_name = "N")]
    pub workers: Option<u16>,

    /// How often the live objects of each namespace are checked, in seconds (`controller.periodicPassSeconds` in the
    /// file).
    #[arg(long, env = "NSCLASS_PERIODIC_PASS_SECONDS", value_name = "SECONDS")]
    pub periodic_pass_seconds: Option<u64>,
}

const EXAMPLES: &str = "Examples:
  nsclass-controller --config nsclass.yaml
  nsclass-controller --config nsclass.yaml --print-config
  NSCLASS_LOG=debug nsclass-controller --log-format text \\
    --admin-address 127.0.0.1:8080";

impl ConfigSource for Args {
    fn common(&self) -> &CommonArgs {
        &self.common
    }

    fn overlay(&self, config: &mut Config) {
        let Self { common: _, admin_address, workers, periodic_pass_seconds } = self.clone();
        let controller = &mut config.controller;
        controller.admin_address = admin_address.unwrap_or(controller.admin_address);
        controller.workers = workers.unwrap_or(controller.workers);
        controller.periodic_pass_seconds = periodic_pass_seconds.unwrap_or(controller.periodic_pass_seconds);
    }
}

//! `cargo interop`: tests the operator together with Gitea and Flux. It compares the import with Kyverno, and
//! the plan with network-config-analyzer.

mod canary;
mod deletions;
mod example;
mod kyverno;
mod move_in;
mod network;
mod repository;
mod stage;
mod steps;
mod tenant;

use anyhow::Result;
use clap::Parser;

/// Tests the operator together with Gitea and the controllers of Flux, all on loopback
///
/// Needs Linux, Go, git, curl, micromamba and Python 3. The first run builds Flux and downloads Gitea and Kyverno from
/// conda-forge. Each run installs network-config-analyzer with pip.
#[derive(Parser)]
#[command(name = "interop", bin_name = "cargo interop --", about, long_about)]
struct Args {
    /// Only compare the plan with network-config-analyzer, which needs only Python
    #[arg(long)]
    network_only: bool,
    /// The first seed of the random network policies
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The number of seeds
    #[arg(long, default_value_t = 5)]
    seeds: usize,
}

#[tokio::main]
async fn main() -> Result<()> {
    let args = Args::parse();
    // Fails if a provider is installed already, which is fine.
    let _ = nsclass_runtime::tls_provider().install_default();
    network::play((args.seed..).take(args.seeds)).await?;
    if args.network_only {
        return Ok(());
    }
    steps::play(&stage::Stage::start().await?).await
}

//! `cargo interop`: tests the operator together with Gitea and Flux, and compares its import with Kyverno.

mod canary;
mod example;
mod kyverno;
mod move_in;
mod repository;
mod stage;
mod steps;
mod tenant;

use anyhow::Result;
use clap::Parser;

/// Tests the operator together with Gitea and the controllers of Flux, all on loopback
///
/// Needs Linux, Go, git, curl and micromamba. The first run builds Flux and downloads Gitea and Kyverno from conda-forge.
#[derive(Parser)]
#[command(name = "interop", bin_name = "cargo interop --", about, long_about)]
struct Args {}

#[tokio::main]
async fn main() -> Result<()> {
    Args::parse();
    // Fails if a provider is installed already, which is fine.
    let _ = nsclass_shared::runtime::tls_provider().install_default();
    steps::play(&stage::Stage::start().await?).await
}

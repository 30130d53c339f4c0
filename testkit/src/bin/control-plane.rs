//! Runs the tests' control plane until Ctrl-C, so that you can try things with kubectl.

#![allow(clippy::print_stdout, reason = "its output is for the shell")]

use anyhow::Result;
use clap::Parser;
use nsclass_testkit::{ControlPlane, Identity, assets};
use tokio::signal::unix::{SignalKind, signal};

/// Runs a control plane (etcd, kube-apiserver, kube-controller-manager) on loopback until Ctrl-C or SIGTERM, and then removes everything
#[derive(Parser)]
struct Args {
    /// Start nothing: only download or build every program that the tests need
    #[arg(long)]
    prepare: bool,
    /// Panic when it is ready, to test that everything is removed then too
    #[arg(long, hide = true)]
    panic: bool,
}

#[tokio::main]
async fn main() -> Result<()> {
    let args = Args::parse();
    if args.prepare {
        return tokio::task::spawn_blocking(assets::find_all).await?;
    }
    // The shared control plane runs until this process ends, so this tests the cleanup that the suites rely on. Until it is ready, a signal has its
    // default effect.
    let cp = ControlPlane::shared("control-plane").await?;
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    println!("export KUBECONFIG={}", cp.kubeconfig("admin", &Identity::Admin)?.display());
    println!("# processes {}", cp.pids().iter().map(u32::to_string).collect::<Vec<_>>().join(" "));
    assert!(!args.panic, "requested by --panic");
    tokio::select! {
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }
    Ok(())
}

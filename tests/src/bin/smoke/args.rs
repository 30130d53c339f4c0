//! The command line.

use std::path::PathBuf;

use clap::Parser;

/// Installs Namespace Class on a real node, as pods, and checks what a cluster admin relies on.
///
/// It builds the image from deploy/Dockerfile, starts a node of its own (API server, scheduler, kubelet, containerd, kube-proxy) in
/// isolated network, mount and process namespaces, and installs the chart with Helm. Each line with a tick was checked. The first check
/// that fails ends it with exit code 1. Everything is removed at the end.
#[derive(Parser, Debug, Clone)]
#[command(name = "smoke", bin_name = "cargo smoke --", about, long_about, after_help = NEEDS)]
pub struct Args {
    /// After a failed check or the end, leave everything running until Ctrl-C, and show how to get in
    #[arg(long)]
    pub keep: bool,

    /// How the programs of the image are compiled: `smoke` is quick, `dist` is that of a release
    #[arg(long, default_value = "smoke", value_parser = ["smoke", "dist"])]
    pub profile: String,

    /// Compile everything a second time, and check that the image is the same
    #[arg(long)]
    pub compile_twice: bool,

    /// Runs the part inside the namespaces; this directory has its inputs
    #[arg(long, value_name = "DIRECTORY", hide = true)]
    pub inside: Option<PathBuf>,
}

const NEEDS: &str = "Needs root on Linux, Go 1.26 and Rust, and the Debian packages containerd, runc, containernetworking-plugins, iptables and \
buildah; packages that are missing it installs with apt-get, or it says which. About 700 MB of memory.

Exit code: 0 all checks passed, 1 a check failed, 3 this machine cannot be a node (no root, no namespaces, packages missing), 130 \
interrupted.";

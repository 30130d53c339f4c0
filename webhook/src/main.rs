//! `nsclass-webhook`: see `--help`.

use clap::Parser;
use nsclass_runtime::run_process;
use nsclass_webhook::{args::Args, run::run};
use tokio_util::sync::CancellationToken;

fn main() -> std::process::ExitCode {
    // Sets the TLS provider of the process. Fails only if one is already set.
    let _ = nsclass_runtime::tls_provider().install_default();
    run_process("nsclass-webhook", Args::parse(), |args, settings| run(args, settings, CancellationToken::new()))
}

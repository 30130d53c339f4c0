//! `cargo smoke`: tests the operator's image and chart with real pods, including failures.

mod args;
mod components;
mod helm;
mod inputs;
mod inside;
mod load;
mod outside;
mod stage;
mod steps;

use std::{
    io::{self, Write},
    process::ExitCode,
};

use clap::Parser;

use args::Args;

#[tokio::main]
async fn main() -> ExitCode {
    // Fails if a provider is installed already, which is fine.
    let _ = nsclass_runtime::tls_provider().install_default();
    let args = Args::parse();
    let played = match &args.inside {
        None => outside::run(&args).await,
        Some(dir) => Box::pin(inside::run(dir, &args)).await,
    };
    played.unwrap_or_else(|error| {
        print_error(&format!("{error:#}"));
        ExitCode::FAILURE
    })
}

fn print_error(what: &str) {
    // A closed standard error must not change the exit code.
    let _ = writeln!(io::stderr(), "cargo smoke: {what}");
}

//! `nsclass import`: writes classes for what a cluster has already.

mod kyverno;
mod namespaces;

use std::process::ExitCode;

use anyhow::Result;
use clap::Subcommand;

use crate::output::Output;

#[derive(Debug, Subcommand)]
pub(crate) enum Import {
    /// Turn the objects that existing namespaces have in common into a class
    Namespaces(namespaces::Namespaces),
    /// Turn the generate rules of Kyverno into classes
    Kyverno(kyverno::Kyverno),
}

pub(crate) fn run(command: &Import, out: &mut Output) -> Result<ExitCode> {
    match command {
        Import::Namespaces(command) => namespaces::run(command, out),
        Import::Kyverno(command) => kyverno::run(command, out),
    }
}

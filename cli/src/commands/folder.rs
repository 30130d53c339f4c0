//! `nsclass folder`: checks, renders and edits a directory of manifests.

mod args;
mod check;
mod delete;
mod identify;
mod load;
mod put;
mod render;
mod supply;
mod write;

use std::process::ExitCode;

use anyhow::Result;

use crate::output::Output;
pub(crate) use args::FolderCommand;

/// Runs a folder command.
pub(crate) fn run(command: FolderCommand, out: &mut Output) -> Result<ExitCode> {
    match command {
        FolderCommand::Check(target) => check::run(&target, out),
        FolderCommand::Identify(target) => identify::run(&target, out),
        FolderCommand::Render(target) => render::run(&target, out),
        FolderCommand::Put { target, files, recursion, write, new_files, existing, new_patches } => {
            let policy = put::policy(new_files, existing, new_patches);
            put::run(&target, &files, recursion, &write, policy, out)
        }
        FolderCommand::Delete { target, object, namespace, write, new_patches } => {
            delete::run(&target, &object, namespace.as_deref(), &write, new_patches, out)
        }
    }
}

/// Exit code 0 if everything is fine, otherwise 1.
fn exit(is_fine: bool) -> ExitCode {
    if is_fine { ExitCode::SUCCESS } else { ExitCode::from(1) }
}

//! The command-line tool `nsclass`.
//!
//! Each **command** is a module in `commands`. `args` lists the commands, and [`run`] starts the chosen command. The
//! other modules hold what the commands share. They import no command, and no command imports another command.
//!
//! Most commands use these modules:
//!
//! - `input` reads **documents**: the objects in files, with their line numbers.
//! - `connection` connects to the cluster of the kubeconfig. `validate`, `render` and `folder` need no cluster.
//! - `output` prints lines for people and data for programs. `escape` keeps the text of users harmless in both.
//!
//! These modules do the work that a few commands have in common:
//!
//! | Module | Purpose | Mainly for |
//! | --- | --- | --- |
//! | `preview` | Runs the controller's own decisions without writing | `plan`, `explain`, `dashboard` |
//! | `guardrails` | Says what the objects of a namespace allow | `plan`, `audit` |
//! | `posture` | Judges the live guardrails of namespaces | `audit`, `explain`, `dashboard` |
//! | `explanation` | Says why a namespace has its objects | `explain`, `dashboard` |
//! | `rendering` | Checks and renders the classes in files | `render`, `validate` |
//! | `permissions` | Finds the permissions that the controller lacks | `rbac-check`, `check`, `plan` |
//! | `checks` | Checks an installation | `check`, `smoke` |
//! | `classes` | Reads classes and their includes | `rollout`, `suspend`, `allow-removals` |
//! | `revisions` | Reads the stored revisions of a class | `rollout`, `dashboard` |

mod alike;
mod applier;
mod args;
mod checks;
mod classes;
mod cluster;
mod commands;
mod complete;
mod conflict;
mod connection;
mod errors;
mod escape;
mod explanation;
mod guardrails;
mod input;
mod installation;
mod kuberc;
mod leader;
mod managers;
mod namespace_keys;
mod output;
mod pages;
mod permissions;
mod posture;
mod preview;
mod readiness;
mod rendering;
mod revisions;
mod secrets;
mod words;

use std::{io::Write, process::ExitCode};

use clap::{Command as Definition, CommandFactory, FromArgMatches};

use args::{Args, Command};
use commands::{
    allow_removals, audit, check, claim, dashboard, explain, folder, import, licence, move_in, plan, rbac_check,
    release, render, rollout, smoke, suspend, usage, validate,
};

/// With the allocator of glibc, `nsclass plan` took a third longer.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The definition of the command line, for a tool with this name.
pub fn command(name: &'static str) -> Definition {
    args::with_groups(args::with_common_flags(Args::command())).name(name).bin_name(name)
}

/// Runs the tool as what its file, or the link to it, is called: `nsclass`, the plugin of kubectl, or its completion.
pub fn run_as_called() -> ExitCode {
    let mut words = std::env::args_os().map(|word| word.to_string_lossy().into_owned());
    match words.next().unwrap_or_default().rsplit('/').next() {
        Some("kubectl-nsclass") => run("kubectl nsclass"),
        Some("kubectl_complete-nsclass") => {
            let lines = complete::answer(command("kubectl nsclass"), &words.collect::<Vec<_>>());
            ExitCode::from(u8::from(writeln!(std::io::stdout(), "{}", lines.join("\n")).is_err()))
        }
        _ => run("nsclass"),
    }
}

/// Runs the tool under the name that the user called it by. The exit code is 0 for success, 1 if there is
/// something to report (a folder or a class is not valid, a plan has changes), and 2 for errors.
pub fn run(name: &'static str) -> ExitCode {
    let matches = command(name).try_get_matches().unwrap_or_else(|error| args::with_tip(error, name).exit());
    let args = match Args::from_arg_matches(&matches) {
        Ok(args) => args,
        Err(error) => error.exit(),
    };
    let mut out = output::Output::stdout(args.color).with_format(args::format(&matches));
    args.connection.install();

    let result = match args.command {
        Command::Folder { command } => folder::run(command, &mut out),
        Command::Render(command) => render::run(&command, &mut out),
        Command::Validate(command) => validate::run(&command, &mut out),
        Command::Plan(command) => plan::run(&command, &mut out),
        Command::Explain(command) => explain::run(&command, &mut out),
        Command::Audit(command) => audit::run(&command, &mut out),
        Command::Dashboard(command) => dashboard::run(&command, &mut out),
        Command::Rollout { command } => rollout::run(&command, &mut out),
        Command::Suspend(target) => suspend::run(&target, true, &mut out),
        Command::Resume(target) => suspend::run(&target, false, &mut out),
        Command::Claim { command } => claim::run(&command, &mut out),
        Command::Import { command } => import::run(&command, &mut out),
        Command::MoveIn(command) => move_in::run(&command, &mut out),
        Command::RbacCheck(command) => rbac_check::run(&command, &mut out),
        Command::AllowRemovals(command) => allow_removals::run(&command, &mut out),
        Command::Release(command) => release::run(&command, &mut out),
        Command::Check(command) => check::run(&command, &mut out),
        Command::Smoke(command) => smoke::run(&command, &mut out),
        Command::Licence { command } => licence::run(&command, &mut out),
        Command::Usage(command) => usage::run(&command, &mut out),
        Command::Version => {
            let version = env!("CARGO_PKG_VERSION");
            let printed = out
                .line(format!("nsclass {version}"))
                .and_then(|()| out.data(&serde_json::json!({ "version": version })));
            printed.map(|()| ExitCode::SUCCESS)
        }
        Command::Completions { shell } => {
            let program = name.replace(' ', "-");
            clap_complete::generate(shell, &mut command(name), program, &mut out);
            Ok(ExitCode::SUCCESS)
        }
    };

    result.and_then(|code| out.finish().map(|()| code)).unwrap_or_else(|error| {
        out.complain(output::Style::Bad, "error", &errors::describe(&error));
        ExitCode::from(2)
    })
}

//! `cargo demo`: shows the main features on a real control plane, and checks each step against the API server.

mod admission;
mod args;
mod cleanup;
mod cluster;
mod contents;
mod demo;
mod ending;
mod examples;
mod pair;
mod preflight;
mod processes;
mod settings;
mod shell;
mod stage;
mod steps;

use std::{
    cell::OnceCell,
    io::{self, Write},
    process::ExitCode,
};

use anyhow::Result;
use clap::Parser;
use nsclass_testkit::{Interrupts, Screen};

use args::Args;
use cluster::Cluster;
use demo::Demo;
use examples::Examples;
use shell::Shell;
use stage::Stage;

/// How the demo ended.
enum End {
    Done,
    Failed,
    Interrupted,
}

#[tokio::main]
async fn main() -> ExitCode {
    // Fails if a provider is installed already, which is fine.
    let _ = nsclass_runtime::tls_provider().install_default();
    match run(&Args::parse()).await {
        Ok(End::Done) => ExitCode::SUCCESS,
        Ok(End::Failed) => ExitCode::FAILURE,
        // Exits immediately. Returning would wait for a running build or download, which the janitor kills when this process ends.
        Ok(End::Interrupted) => std::process::exit(130),
        Err(error) => {
            print_error(&format!("{error:#}"));
            ExitCode::FAILURE
        }
    }
}

async fn run(args: &Args) -> Result<End> {
    let mut interrupts = Interrupts::new()?;
    let screen = Screen::default();
    screen.title(if args.play {
        "A playground for Namespace Class. It starts within a minute."
    } else {
        "Namespace Class, on a real control plane. Each line with a ✓ was checked against the API server or a process."
    });
    let set = async {
        match &args.kubeconfig {
            None if args.has_shell() => screen.quietly(Stage::own(&screen, args)).await,
            None => Stage::own(&screen, args).await,
            Some(file) => Stage::guest(&screen, file, args).await,
        }
    };
    let stage = tokio::select! {
        stage = set => stage?,
        () = interrupts.next() => return Ok(End::Interrupted),
    };
    let examples = if stage.guest_of.is_some() { Examples::prefixed() } else { Examples::plain() };
    let cluster = Cluster::new(stage.client.clone());
    let demo = Demo { screen: &screen, cluster, examples, patience: args.patience() };

    let (shell, dashboard) = (OnceCell::new(), OnceCell::new());
    let playing = async {
        if !args.has_shell() {
            return play(args, &demo, &stage).await;
        }
        let new = Shell::new(&demo, &stage, args.download).await?;
        let shell = shell.get_or_init(|| new);
        if !args.play {
            return steps::tour::play(&demo, &stage, shell).await;
        }
        let running = steps::playground::open(&demo, &stage, shell).await?;
        dashboard.get_or_init(|| running);
        std::future::pending().await
    };
    let end = tokio::select! {
        played = playing => ended(played, &stage),
        why = stage.process_ended() => ended(Err(why), &stage),
        () = interrupts.next() => End::Interrupted,
    };
    if args.keep && !matches!(end, End::Interrupted) {
        if matches!(end, End::Done) {
            ending::summary(&demo);
        }
        match shell.get() {
            Some(shell) => {
                steps::playground::invite(&demo, shell, &["kubectl get nsc,nscb", "nsclass dashboard --open"]);
            }
            None => ending::kept(&demo, &stage),
        }
        interrupts.next().await;
    }
    if let Some(before) = &stage.guest_of {
        let cleaned = tokio::select! {
            cleaned = cleanup::clean_up(&stage, before, &screen) => cleaned,
            () = interrupts.next() => Err(anyhow::anyhow!("interrupted again while cleaning up: some objects may remain")),
        };
        cleaned?;
    }
    if matches!(end, End::Done) && !args.keep {
        ending::summary(&demo);
        ending::next(&demo);
    }
    Ok(end)
}

/// Plays the steps that the arguments select.
async fn play(args: &Args, demo: &Demo<'_>, stage: &Stage) -> Result<()> {
    match () {
        () if args.licence => steps::licence::play(demo, stage).await,
        () if args.writeback => steps::play_writeback(demo, stage).await,
        () => steps::play(demo, stage).await,
    }
}

/// Prints the error before the cleanup begins.
fn ended(played: Result<()>, stage: &Stage) -> End {
    let Err(why) = played else { return End::Done };
    let log = ending::log_of_controller(stage).map(|log| format!("\n{log}")).unwrap_or_default();
    print_error(&format!("{why:#}{log}"));
    End::Failed
}

fn print_error(what: &str) {
    // A closed standard error must not prevent the cleanup.
    let _ = writeln!(io::stderr(), "cargo demo: {what}");
}

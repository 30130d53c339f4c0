//! Measures how fast classes are applied and how many requests this takes, on the real control plane.
//!
//! `cargo bench --bench converge -- [--namespaces N] …`; the default is 1,000 namespaces with five objects, a full run has 10,000. The
//! controller is built as for a release. Requests and times are read from the API server's audit log. Every rate has a control in the
//! same run: a bare loop that applies the same objects with server-side apply.
//!
//! 1. [`alone`]: namespaces labelled one after the other, and no writes afterwards.
//! 2. [`rates`]: a part of the namespaces, the bare loop, the bare loop, another part, and so on; then edits of the class, each after the
//!    same change by the bare loop, and an edit that changes no object. Also prints the processor time of each program.
//! 3. [`guarded`]: how soon a new namespace has its guardrails, in three situations.
//! 4. [`copies`]: a changed `Secret` that a class copies, alternating with the bare loop.
//! 5. [`restart`]: a restart without changes; and the leader's memory.
//! 6. [`plan`]: `nsclass plan` for all of these namespaces.
//! 7. [`classes`]: a new class amid 200 other new ones, and their requests at rest.
//!
//! The chart is installed, so the controller has its rights and admission policies. Before these steps, [`policies`] measures what the
//! policies cost, on a control plane of its own. With `--against`, only [`against`] runs, and likewise [`elsewhere`], [`inputs`],
//! [`log`], [`network`] and [`workloads`].
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "a benchmark talks to the person at the terminal")]

mod against;
mod alone;
mod bare;
mod class;
mod classes;
mod copies;
mod cost;
mod elsewhere;
mod fleet;
mod garbage;
mod guarded;
mod inputs;
mod log;
mod network;
mod plan;
mod policies;
mod rates;
mod restart;
mod teams;
mod window;
mod workloads;

use std::path::PathBuf;

use anyhow::Result;
use clap::Parser;
use nsclass_testkit::{cpu, program};

use fleet::Fleet;

/// The core of the control plane, with `--separate-cores`.
const CONTROL_PLANE: usize = 0;
/// The core of the controller and the bare loop, with `--separate-cores`.
const CLIENTS: usize = 1;

/// Sizes.
#[derive(Parser)]
#[allow(clippy::struct_excessive_bools, reason = "flags of a command line")]
struct Args {
    /// Namespaces that have the class, each with five objects.
    #[arg(long, default_value_t = 1000)]
    namespaces: usize,
    /// Namespaces for the bare loop in each of its four runs. By default as many as the controller has in one, and at most 1,250: a run
    /// of a second or two causes no garbage collection in the API server and no growth of etcd, which would slow down the controller.
    #[arg(long)]
    bare_namespaces: Option<usize>,
    /// How many requests the bare loop sends at the same time; by default the best of several is chosen.
    #[arg(long)]
    bare_concurrency: Option<usize>,
    /// `controller.workers`; the product's default if it is omitted.
    #[arg(long)]
    workers: Option<u16>,
    /// Namespaces labelled one after the other.
    #[arg(long, default_value_t = 30)]
    alone: usize,
    /// How long to watch for writes without changes, before and after a restart of the controller.
    #[arg(long, default_value_t = 20)]
    rest_seconds: u64,
    /// Gives the control plane one core, and the controller and the bare loop another. By default they share all cores, so a rate also
    /// depends on how much processor time the client takes from the API server. In a cluster, the API server has machines of its own.
    #[arg(long)]
    separate_cores: bool,
    /// Runs without the admission policies that the chart installs.
    #[arg(long)]
    without_policies: bool,
    /// How often writes are measured with and without the admission policies; 0 leaves that out.
    #[arg(long, default_value_t = 8)]
    policy_rounds: u32,
    /// Only compares the load on the control plane with that of the version in this checkout. Build it there first, with
    /// `cargo build --profile dist --workspace --bin nsclass-controller`.
    #[arg(long, value_name = "DIRECTORY")]
    against: Option<PathBuf>,
    /// Only applies the class, edits it and restarts, to measure the leader's memory.
    #[arg(long)]
    memory_only: bool,
    /// Only compares a class that has one object in another namespace with one that has it at home.
    #[arg(long)]
    elsewhere: bool,
    /// Only compares a class with inputs with one that reads the same annotations without them.
    #[arg(long)]
    inputs: bool,
    /// Only measures an edit of a team with 100 namespaces, among 1,000 teams.
    #[arg(long)]
    teams: bool,
    /// Only compares the rates with and without the log.
    #[arg(long)]
    log: bool,
    /// Only measures the plan of a stricter LimitRange, with ten Deployments and ten pods in each namespace.
    #[arg(long)]
    workloads: bool,
    /// Only measures the plan of an edit that cuts traffic, with five network policies in each namespace.
    #[arg(long)]
    network: bool,
    /// Passed by `cargo bench`.
    #[arg(long, hide = true)]
    bench: bool,
}

#[tokio::main]
async fn main() -> Result<()> {
    let args = Args::parse();
    // Cargo needs all cores.
    program::path("nsclass-controller".to_owned()).await?;
    if let Some(other) = &args.against {
        return against::measure(&args, &other.canonicalize()?).await;
    }
    if args.elsewhere {
        return elsewhere::measure(&args).await;
    }
    if args.inputs {
        return inputs::measure(&args).await;
    }
    if args.teams {
        return teams::measure(&args).await;
    }
    if args.log {
        return log::measure(&args).await;
    }
    if args.memory_only {
        return restart::memory(&args).await;
    }
    program::path("nsclass".to_owned()).await?;
    if args.network {
        return network::measure(&args).await;
    }
    if args.workloads {
        return workloads::measure(&args).await;
    }
    // Programs stay on the core on which they are started.
    let start_on = |core| if args.separate_cores { cpu::pin(std::process::id(), core) } else { Ok(()) };
    start_on(CONTROL_PLANE)?;
    if args.policy_rounds > 0 {
        policies::measure(args.policy_rounds).await?;
    }
    let mut fleet = Fleet::begin(&args, None).await?;
    start_on(CLIENTS)?;
    alone::measure(&mut fleet, args.alone, args.rest_seconds).await?;
    let concurrency = rates::measure(&mut fleet, &args).await?;
    guarded::measure(&mut fleet).await?;
    copies::measure(&mut fleet, args.namespaces, concurrency).await?;
    restart::measure(&mut fleet, args.rest_seconds).await?;
    plan::measure(&fleet).await?;
    classes::measure(&mut fleet).await
}

/// One line that programs can read.
fn figure(name: &str, value: impl std::fmt::Display, unit: &str) {
    println!("figure converge.{name} {value} {unit}");
}

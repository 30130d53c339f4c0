//! The cost of an admission review: the real webhook, with many namespaces in its snapshot, is compared with a bare rustls and axum
//! server (the sink) that reads the same body and decides nothing. For comparison, the sink also parses the body as most webhooks do.
//!
//! `cargo bench --bench webhook -- [--namespaces N] [--seconds S] [--rounds R]`. Server and client have a core each; the control plane is
//! paused. Requests per core are requests divided by the server's processor time under full load, so that other programs do not count.
//! The servers alternate, and the median counts. Latencies are measured at half of that load, from when a request was due: at equal
//! intervals, and at random times, where waiting for other requests dominates the tail of any server (3.6 times the median in theory, if
//! all requests take the same time). The sink's latencies show how much the machine adds. Requests during which a core was not available
//! are excluded, and their share is printed.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "a benchmark talks to the person at the terminal")]
#![allow(clippy::cast_precision_loss, reason = "counts of requests are far below 2^52")]

mod client;
mod largest;
mod load;
mod namespaces;
mod preemption;
mod review;
mod sink;
mod worst;

use std::{
    net::SocketAddr,
    path::PathBuf,
    process::{Child, Command, Stdio},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use clap::Parser;
use futures::{StreamExt, TryStreamExt, stream};
use nsclass_testkit::{
    ControlPlane, Options, World, cpu,
    webhook::{ServingFiles, Webhook},
};
use rustix::process::{Pid, Signal, kill_process};

use load::{Arrivals, Load, Paced, Sample};
use preemption::{CoreWatch, Preemption};
use review::review;

/// The cores of server and client.
const SERVER: usize = 0;
const CLIENT: usize = 1;

#[derive(Parser)]
struct Args {
    /// Namespaces in the snapshot.
    #[arg(long, default_value_t = 10_000)]
    namespaces: usize,
    /// How long each round lasts.
    #[arg(long, default_value_t = 5)]
    seconds: u64,
    /// Rounds of each server.
    #[arg(long, default_value_t = 5)]
    rounds: usize,
    /// Measures only the memory for the largest reviews.
    #[arg(long)]
    worst: bool,
    /// Measures only what the warnings add to a write of a namespace.
    #[arg(long)]
    namespace_writes: bool,
    /// Runs the sink, with the certificate in this directory.
    #[arg(long, hide = true)]
    sink: Option<PathBuf>,
    /// Passed by `cargo bench`.
    #[arg(long, hide = true)]
    bench: bool,
}

fn main() -> Result<()> {
    let args = Args::parse();
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    match &args.sink {
        Some(dir) => runtime.block_on(sink::serve(dir)),
        None => runtime.block_on(measure(&args)),
    }
}

async fn measure(args: &Args) -> Result<()> {
    let cp = ControlPlane::start(Options::default()).await?;
    let world = World::new(&cp, "bench");
    if args.namespace_writes {
        return namespaces::measure(&cp, &world).await;
    }
    eprintln!("making {} namespaces", args.namespaces);
    stream::iter(0..args.namespaces)
        .map(|i| {
            let world = world.clone();
            async move { world.namespace(&format!("n{i}")).label("team", "blue").label("tier", "gold").create().await }
        })
        .buffer_unordered(16)
        .try_for_each(async |_| Ok(()))
        .await?;
    let outside = world.namespace("outside").label("tier", "lead").create().await?;
    let files = ServingFiles::new()?;
    worst::measure(&cp, &files).await?;
    if args.worst {
        return Ok(());
    }
    // Without this, the webhook would ask the API server for the author's permissions (admission.md A01), which is not measured.
    let config = "{ scope: { namespaceSelector: { matchLabels: { tier: gold } } }, webhook: { authorChecks: false } }";
    // Programs that are started now stay on this core, and have as many threads as there are cores for them.
    cpu::favour(std::process::id())?;
    cpu::pin(std::process::id(), SERVER)?;
    let webhook = Webhook::start(&cp, &files, config).await?;
    let (sink, sink_address) = start_sink(&files)?;
    cpu::pin(std::process::id(), CLIENT)?;
    let _paused = PausedControlPlane::pause(&cp)?;
    eprintln!("{} namespaces, {} rounds of {} s for each review", args.namespaces, args.rounds, args.seconds);
    let (ours, bare) = (
        Server { address: webhook.address(), pid: webhook.program().pid() },
        Server { address: sink_address, pid: sink.0.id() },
    );
    let outsider = outside.metadata.name.unwrap_or_default();
    for (what, figure, review) in [
        ("a class is validated completely", "webhook", review("", "CREATE")),
        ("a class is updated without a change of its spec", "webhook.unchanged", review("", "UPDATE")),
        ("only the snapshot is used (namespace out of scope)", "webhook.gate", review(&outsider, "CREATE")),
    ] {
        let load = Load::new(&files, load::PATH, &review)?;
        eprintln!("{what}, {} bytes", load.len());
        let bare_rate = compare(args, figure, &load, &ours, &bare)?;
        let parsed = Load::new(&files, sink::PARSED, &review)?;
        let span = Duration::from_secs(args.seconds);
        let mut rates = (0..args.rounds).map(|_| per_core(&parsed, &bare, span)).collect::<Result<Vec<_>>>()?;
        println!("figure {figure}.parse_alone_rps_ratio {:.2} ratio", median(&mut rates) / bare_rate);
    }
    println!("figure webhook.rss_mb {:.1} MB", cpu::memory(ours.pid, "VmRSS")?);
    largest::measure(&files, ours.address, bare.address)
}

/// The process of the sink. It ends when this is dropped.
struct Sink(Child);

impl Drop for Sink {
    fn drop(&mut self) {
        // A process that has ended does not need it.
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// A server that answers reviews.
struct Server {
    address: SocketAddr,
    pid: u32,
}

/// Pauses the control plane until it is dropped, because it would use the client's core.
struct PausedControlPlane(Vec<Pid>);

impl PausedControlPlane {
    fn pause(cp: &ControlPlane) -> Result<Self> {
        let pids = cp.pids().into_iter().filter_map(|pid| Pid::from_raw(pid.cast_signed())).collect();
        let still = Self(pids);
        for pid in &still.0 {
            kill_process(*pid, Signal::STOP)?;
        }
        Ok(still)
    }
}

impl Drop for PausedControlPlane {
    fn drop(&mut self) {
        for pid in &self.0 {
            // A process that has ended does not need it.
            let _ = kill_process(*pid, Signal::CONT);
        }
    }
}

/// Compares both servers, alternating, under full load and at half load; returns the sink's requests per second under full load.
fn compare(args: &Args, figure: &str, load: &Load, ours: &Server, bare: &Server) -> Result<f64> {
    let span = Duration::from_secs(args.seconds);
    let (mut our_rates, mut bare_rates) = (Vec::new(), Vec::new());
    for _ in 0..args.rounds {
        bare_rates.push(per_core(load, bare, span)?);
        our_rates.push(per_core(load, ours, span)?);
    }
    let (our_rate, bare_rate) = (median(&mut our_rates), median(&mut bare_rates));
    let ratio = our_rate / bare_rate;
    eprintln!("  requests per core and second: sink {bare_rate:.0}, webhook {our_rate:.0}, ratio {ratio:.2}");
    println!("figure {figure}.rps_ratio {ratio:.2} ratio");
    for (arrivals, name) in [(Arrivals::Even, ""), (Arrivals::Random, "random_")] {
        for (server, rate, whose, prefix) in [(bare, bare_rate, "sink", "sink_"), (ours, our_rate, "webhook", "")] {
            let mut ratios = Vec::new();
            let mut line = String::new();
            for _ in 0..args.rounds {
                let mut clients = load.connect(server.address)?;
                let core_watch = CoreWatch::of(SERVER)?;
                let Paced { samples, mut preemptions } = load.paced(&mut clients, rate / 2.0, arrivals, span)?;
                let watched = core_watch.is_some();
                preemptions.extend(core_watch.map_or(Ok(vec![]), CoreWatch::end)?);
                let latencies = latencies_without_preemption(&samples, &preemptions);
                if latencies.len() * 2 <= samples.len() {
                    continue;
                }
                let at = |part: usize| latencies[(latencies.len() - 1) * part / 100].as_secs_f64() * 1e6;
                let (p50, p99) = (at(50), at(99));
                ratios.push(p99 / p50);
                let left_out = 100.0 * (1.0 - latencies.len() as f64 / samples.len() as f64);
                let unwatched = if watched { "" } else { " (the server's core not watched: not allowed)" };
                line = format!(
                    "p50 {p50:.0} µs, p99 {p99:.0} µs over {} requests, {left_out:.1} % left out{unwatched}",
                    samples.len()
                );
            }
            if ratios.len() < args.rounds {
                eprintln!("  {whose} at half load, {arrivals}: no result, because the cores were often not available");
                continue;
            }
            let ratio = median(&mut ratios);
            eprintln!("  {whose} at half load, {arrivals}: {line} in the last round, ratio {ratio:.2}");
            println!("figure {figure}.{prefix}{name}p99_over_p50 {ratio:.2} ratio");
        }
    }
    Ok(bare_rate)
}

/// The latencies of requests while both cores were available, sorted.
fn latencies_without_preemption(samples: &[Sample], preemptions: &[Preemption]) -> Vec<Duration> {
    let there = |sample: &&Sample| !preemptions.iter().any(|preemption| preemption.delays(sample.due, sample.done));
    let mut took: Vec<_> = samples.iter().filter(there).map(|sample| sample.done.duration_since(sample.due)).collect();
    took.sort_unstable();
    took
}

/// Requests per second of the server's processor time under full load.
fn per_core(load: &Load, server: &Server, span: Duration) -> Result<f64> {
    let mut clients = load.connect(server.address)?;
    let before = cpu::time(server.pid)?;
    let requests = load.full(&mut clients, span)?;
    let took = cpu::time(server.pid)?.saturating_sub(before);
    ensure!(took > Duration::ZERO, "the server did nothing");
    Ok(requests as f64 / took.as_secs_f64())
}

fn median(values: &mut [f64]) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

fn start_sink(files: &ServingFiles) -> Result<(Sink, SocketAddr)> {
    use std::io::{BufRead, BufReader};
    let mut child = Command::new(std::env::current_exe()?)
        .arg("--sink")
        .arg(files.dir())
        .stdout(Stdio::piped())
        .spawn()
        .context("the sink does not start")?;
    let stdout = child.stdout.take();
    let (sink, mut line) = (Sink(child), String::new());
    BufReader::new(stdout.context("no output")?).read_line(&mut line)?;
    Ok((sink, line.trim().parse()?))
}

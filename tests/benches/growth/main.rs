//! How the cost of each command grows with its input. The control is the same command with a tenth of the input.
//!
//! `cargo bench --bench growth -- [--size N] [--seed S] [--files]`. The seed chooses the shapes: which kinds the classes have,
//! which of them include a base or select their namespaces, and how the files are written. A ratio above 12 is marked.
//!
//! With `--writes`, it measures 50 classes that are created at the same time, by an admin and by a limited author.
#![allow(clippy::print_stdout, reason = "a benchmark talks to the person at the terminal")]
#![allow(clippy::cast_precision_loss, reason = "counts of requests are far below 2^52")]

mod cluster;
mod cost;
mod files;
mod mistakes;
mod shape;
mod teams;
mod writes;

use anyhow::Result;
use clap::Parser;

use cost::Costs;
use shape::Shape;

/// The highest ratio that counts as linear growth, for ten times the input.
const AIM: f64 = 12.0;

#[derive(Parser)]
struct Args {
    /// Classes in the small input. Each has two to five namespaces.
    #[arg(long, default_value_t = 10)]
    size: usize,
    /// Chooses the shapes. By default it is random.
    #[arg(long)]
    seed: Option<u64>,
    /// Runs only the commands that need no cluster.
    #[arg(long)]
    files: bool,
    /// Measures only classes that are created at the same time.
    #[arg(long)]
    writes: bool,
    /// Passed by `cargo bench`.
    #[arg(long, hide = true)]
    bench: bool,
}

#[tokio::main]
async fn main() -> Result<()> {
    let args = Args::parse();
    if args.writes {
        return writes::measure().await;
    }

    let seed = args.seed.unwrap_or_else(|| fastrand::u64(..100_000));
    println!("seed {seed}");
    let measure = async |classes: usize| -> Result<Costs> {
        let shape = Shape::new(seed, classes);
        let mut costs = files::measure(&shape).await?;
        costs.extend(mistakes::measure(classes).await?);
        costs.extend(teams::measure(10 * classes).await?);
        if !args.files {
            costs.extend(cluster::measure(&shape).await?);
        }
        Ok(costs)
    };
    let small = measure(args.size).await?;
    let large = measure(10 * args.size).await?;

    for ((command, small), (_, large)) in small.iter().zip(&large) {
        for (what, unit, small, large) in [
            ("cpu", "s", small.seconds, large.seconds),
            ("memory", "MiB", small.megabytes, large.megabytes),
            ("requests", "requests", small.requests as f64, large.requests as f64),
        ] {
            if small > 0.0 {
                let ratio = large / small;
                let mark = if ratio > AIM { ", above the aim" } else { "" };
                println!(
                    "figure growth.{command}.{what}_ratio {ratio:.1} ratio ({small:.2} and {large:.2} {unit}{mark})"
                );
            }
        }
    }
    Ok(())
}

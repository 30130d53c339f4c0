//! Measures the time and the memory that `nsclass` takes to read 10,000 documents. The control is 1,000 documents.

#![allow(clippy::print_stdout, reason = "a benchmark talks to the person at the terminal")]

use std::fs::{self, File};
use std::process::Command;

use anyhow::{Result, ensure};
use nsclass_testkit::{Program, ScratchDir, cpu};

const DOCUMENT: &str = "---
apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
  labels: { team: blue, tier: small }
data: { level: info, owner: platform }
";

#[tokio::main]
async fn main() -> Result<()> {
    let (empty, few, many) = (read(0).await?, read(1000).await?, read(10_000).await?);
    for (index, (name, unit)) in [("time", "s"), ("memory", "MiB")].into_iter().enumerate() {
        println!("figure files.{name} {:.2} {unit}", many[index]);
        println!("figure files.{name}_ratio {:.1} ratio", (many[index] - empty[index]) / (few[index] - empty[index]));
    }
    Ok(())
}

/// The processor time and the most memory, when the tool has read the documents and opens its next file.
async fn read(documents: usize) -> Result<[f64; 2]> {
    let dir = ScratchDir::new("nsclass-files-")?;
    let (file, next) = (dir.path().join("many.yaml"), dir.path().join("next"));
    fs::write(&file, DOCUMENT.repeat(documents))?;
    ensure!(Command::new("mkfifo").arg(&next).status()?.success(), "mkfifo failed");
    let program = Program::named("nsclass").args(["render", "-f"]).arg(file).arg("-f").arg(&next).start().await?;
    let _open = File::create(next)?;
    Ok([cpu::time(program.pid())?.as_secs_f64(), program.peak_memory()?])
}

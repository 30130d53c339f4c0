//! `cargo dist-files`: writes the files of a release to `dist/`.
#![expect(clippy::print_stdout, reason = "it reports to the person at the terminal")]

use std::env::consts::{ARCH, OS};
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Parser;
use nsclass_testkit::ScratchDir;
use nsclass_testkit::helm::Helm;
use nsclass_testkit::node::image::{Base, Images};

const DIST: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../dist");
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Writes the files of a release to dist/: the command-line tool, the chart, the image and their checksums
///
/// The image and the tool are for the architecture of this machine. Needs Go 1.26, Rust and buildah.
#[derive(Parser)]
#[command(name = "dist-files", bin_name = "cargo dist-files --", about, long_about)]
struct Args {
    /// Also build the image for write-back. This downloads Debian's image and packages
    #[arg(long)]
    writeback: bool,
}

fn main() -> Result<()> {
    let args = Args::parse();
    // Otherwise files of an earlier version would be released again.
    if Path::new(DIST).exists() {
        fs::remove_dir_all(DIST)?;
    }
    fs::create_dir(DIST)?;
    let dist = Path::new(DIST).canonicalize()?;

    Helm::find()?.package(&dist)?;
    let (images, scratch) = (Images::new()?, ScratchDir::new("nsclass-dist-")?);
    images.operator(VERSION, scratch.path())?;
    images.save_oci(VERSION, &dist.join(format!("nsclass-image-{VERSION}-{OS}-{ARCH}.tar")))?;
    if args.writeback {
        let tag = format!("{VERSION}-writeback");
        images.writeback(Base::Debian, &tag, scratch.path())?;
        images.save_oci(&tag, &dist.join(format!("nsclass-image-{tag}-{OS}-{ARCH}.tar")))?;
    }
    fs::copy(images.command_line_tool()?, dist.join(format!("nsclass-{VERSION}-{OS}-{ARCH}")))?;
    write_checksums(&dist)?;

    println!("dist/ contains:");
    for entry in fs::read_dir(&dist)? {
        let entry = entry?;
        println!("{:>10} kB  {}", entry.metadata()?.len() / 1000, entry.file_name().display());
    }
    Ok(())
}

/// Writes the file that `sha256sum --check` reads.
fn write_checksums(dist: &Path) -> Result<()> {
    let mut names = fs::read_dir(dist)?.map(|entry| Ok(entry?.file_name())).collect::<Result<Vec<_>>>()?;
    names.sort();
    let output = Command::new("sha256sum").args(&names).current_dir(dist).output().context("cannot run sha256sum")?;
    ensure!(output.status.success(), "sha256sum: {}", String::from_utf8_lossy(&output.stderr));
    Ok(fs::write(dist.join("SHA256SUMS"), output.stdout)?)
}

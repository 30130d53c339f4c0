//! Records the names of a release and what it stores, for the tests of upgrades. See `tests/releases/README.md`.

mod config_keys;
mod scenario;

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::Result;
use clap::Parser;
use nsclass_testkit::released::{RELEASES, names, read, releases};
use serde_json::Value;

/// Writes tests/releases/NAME, and replaces tests/releases/names.txt and the values of the release before.
#[derive(Parser)]
struct Args {
    /// The version or commit of the release.
    name: String,
    /// A checkout of the release.
    #[arg(long, value_name = "DIR")]
    source: PathBuf,
    /// The directory with the programs that were built from it.
    #[arg(long, value_name = "DIR")]
    programs: PathBuf,
}

#[tokio::main]
async fn main() -> Result<()> {
    let Args { name, source, programs } = Args::parse();
    let mut names = names::list(&source, &programs)?;
    names.extend(config_keys::list(&programs.join("nsclass-controller"))?);
    let values: Value = serde_saphyr::from_str(&read(&source.join("deploy/chart/values.yaml"))?)?;
    let (config, export) = scenario::play(&source, &programs).await?;

    for earlier_values in releases()?.iter().map(|release| release.join("values.json")).filter(|file| file.exists()) {
        fs::remove_file(earlier_values)?;
    }
    let dir = Path::new(RELEASES).join(name);
    fs::create_dir_all(&dir)?;
    fs::write(Path::new(RELEASES).join("names.txt"), Vec::from_iter(names).join("\n") + "\n")?;
    fs::write(dir.join("values.json"), format!("{values:#}\n"))?;
    fs::write(dir.join("config.yaml"), config)?;
    Ok(fs::write(dir.join("export.json"), export)?)
}

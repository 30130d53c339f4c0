//! No name of a release disappears.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use nsclass_shared::{config::Config, deprecated::metric_alias};
use nsclass_testkit::{
    program,
    released::{
        RELEASES,
        names::{KINDS, PROGRAMS, Recorded, config_with, list, parse},
        read, releases,
    },
};
use serde_json::Value;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

/// Whether the configuration file can have `KEY` or `KEY=VALUE`.
fn is_config_key(name: &str) -> bool {
    let (path, value) = name.split_once('=').map_or((name, Value::Null), |(path, value)| (path, value.into()));
    match Config::parse(&config_with(path, value)) {
        Ok(_) => true,
        // `null` is not valid for every key.
        Err(error) => !name.contains('=') && !error.to_string().contains("unknown field"),
    }
}

#[test]
fn unknown_keys_and_values_of_the_configuration_are_noticed() {
    for name in ["gone", "git.gone", "gate.mode=Gone", "scope.namespaceSelector.matchExpressions[].gone"] {
        assert!(!is_config_key(name), "{name}");
    }
}

#[tokio::test]
async fn every_name_of_every_release_still_exists() -> Result<()> {
    let mut programs = PathBuf::new();
    for name in PROGRAMS {
        programs = program::path(name.to_owned()).await?.with_file_name("");
    }
    let mut current = list(Path::new(ROOT), &programs)?;
    let aliases: Vec<_> = current.iter().filter_map(|name| metric_alias(name.strip_prefix("metric ")?)).collect();
    current.extend(aliases.iter().map(|(name, _)| format!("metric {name}")));
    let exists = |name: &str| name.strip_prefix("config ").map_or_else(|| current.contains(name), is_config_key);

    let (text, removed) = (read_record("names.txt")?, read_record("removed.txt")?);
    let recorded = parse(&text)?;
    for kind in KINDS {
        ensure!(recorded.iter().any(|line| line.name.starts_with(kind)), "names.txt lists no {kind}");
    }
    let lost: Vec<_> = recorded.iter().filter(|line| !exists(line.name)).collect();
    let unexpected: Vec<_> = lost.iter().filter(|line| !removed.lines().any(|name| name == line.name)).collect();
    ensure!(unexpected.is_empty(), "released names have disappeared; keep them beside the new names: {unexpected:#?}");
    for name in removed.lines() {
        ensure!(lost.iter().any(|line| line.name == name), "{name} exists; delete it from tests/releases/removed.txt");
        ensure_explained(name)?;
    }
    Ok(())
}

#[test]
fn the_readme_lists_every_release_in_the_order_in_which_the_names_were_added() -> Result<()> {
    let (readme, text) = (read_record("README.md")?, read_record("names.txt")?);
    let listed: Vec<&str> =
        readme.lines().filter_map(|row| Some(row.strip_prefix("| [")?.split_once(']')?.0)).collect();
    let mut directories: Vec<PathBuf> = listed.iter().map(|release| Path::new(RELEASES).join(release)).collect();
    directories.sort();
    assert_eq!(directories, releases()?);
    let position = |line: &Recorded<'_>| listed.iter().position(|release| *release == line.since);
    let positions: Option<Vec<usize>> = parse(&text)?.iter().map(position).collect();
    ensure!(
        positions.is_some_and(|all| all.is_sorted()),
        "names.txt does not have the releases {listed:?}, in that order"
    );
    Ok(())
}

fn read_record(file: &str) -> Result<String> {
    read(&Path::new(RELEASES).join(file))
}

/// Fails if using a removed name would be an error, or if the guide does not say what replaces it.
fn ensure_explained(name: &str) -> Result<()> {
    let word = name.rsplit(' ').next().unwrap_or_default();
    let word = match name.split(' ').next() {
        Some("alert" | "key" | "metric" | "reason") => word.to_owned(),
        Some("field") if word.starts_with("status.") => word.split('.').take(2).collect::<Vec<_>>().join("."),
        _ => anyhow::bail!("{name} is an input, so it must still be accepted"),
    };
    let guide = read(&Path::new(ROOT).join("docs/reference/deprecated.md"))?;
    ensure!(guide.contains(&format!("`{word}`")), "docs/reference/deprecated.md does not say what replaces {name}");
    Ok(())
}

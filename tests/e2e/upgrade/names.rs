//! No name of the last release disappears, unless the changelog names it.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use nsclass_shared::config::Config;
use nsclass_testkit::{
    program,
    released::{
        RELEASES,
        names::{KINDS, PROGRAMS, config_with, list},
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
    for name in ["gone", "writeback.gone", "gate.mode=Gone", "scope.namespaceSelector.matchExpressions[].gone"] {
        assert!(!is_config_key(name), "{name}");
    }
}

#[tokio::test]
async fn every_name_of_the_last_release_still_exists_or_is_in_the_changelog() -> Result<()> {
    let mut programs = PathBuf::new();
    for name in PROGRAMS {
        programs = program::path(name.to_owned()).await?.with_file_name("");
    }
    let current = list(Path::new(ROOT), &programs)?;
    let exists = |name: &str| name.strip_prefix("config ").map_or_else(|| current.contains(name), is_config_key);
    let recorded = read_record("names.txt")?;
    for kind in KINDS {
        ensure!(recorded.lines().any(|name| name.starts_with(kind)), "names.txt lists no {kind}");
    }
    let changelog = read(&Path::new(ROOT).join("CHANGELOG.md"))?;
    let newest_changes = changelog.split("\n## ").nth(1).unwrap_or_default();

    let lost: Vec<_> = recorded.lines().filter(|name| !exists(name) && !is_named_in(newest_changes, name)).collect();

    ensure!(lost.is_empty(), "released names have disappeared without an upgrade step: {lost:#?}");
    Ok(())
}

/// Whether a text has the name, its key or its value as code. `git.*` stands for `git` and every name below it.
fn is_named_in(text: &str, name: &str) -> bool {
    let word = name.rsplit(' ').next().unwrap_or_default();
    text.split('`').skip(1).step_by(2).any(|code| match code.strip_suffix('*') {
        Some(prefix) => !prefix.is_empty() && format!("{word}.").starts_with(prefix),
        None => word.split('=').any(|part| part == code),
    })
}

#[test]
fn the_readme_lists_every_release() -> Result<()> {
    let readme = read_record("README.md")?;
    let listed = readme.lines().filter_map(|row| Some(row.strip_prefix("| [")?.split_once(']')?.0));

    let mut directories: Vec<PathBuf> = listed.map(|release| Path::new(RELEASES).join(release)).collect();
    directories.sort();

    assert_eq!(directories, releases()?);
    Ok(())
}

fn read_record(file: &str) -> Result<String> {
    read(&Path::new(RELEASES).join(file))
}

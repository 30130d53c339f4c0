//! Reads files with manifests, and standard input.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use nsclass_shared::config::{Config, Settings};
use nsclass_shared::deprecated::config_warnings;
use serde_json::Value;

use crate::output::print_warning;

/// The text of a file, or of standard input.
pub(crate) fn text(path: &Path) -> Result<String> {
    if path == Path::new("-") {
        let mut text = String::new();
        io::stdin().read_to_string(&mut text).context("standard input cannot be read")?;
        return Ok(text);
    }
    fs::read_to_string(path).with_context(|| format!("{} cannot be read", path.display()))
}

/// Reads a configuration file of the operator, and warns about its deprecated keys.
pub(crate) fn settings(path: &Path) -> Result<Settings> {
    let text = text(path)?;
    for warning in config_warnings(&text) {
        print_warning(&format!("{}: {warning}", shown(path)));
    }
    Config::parse(&text).and_then(Config::settings).with_context(|| path.display().to_string())
}

/// Reads every document of a file as the API server reads YAML: 0644 is an octal number.
pub(crate) fn documents(path: &Path) -> Result<Vec<Value>> {
    let options = serde_saphyr::options! { legacy_octal_numbers: true };
    serde_saphyr::from_multiple_with_options(&text(path)?, options).with_context(|| shown(path))
}

/// The name of a file in messages.
pub(crate) fn shown(path: &Path) -> String {
    if path == Path::new("-") { "standard input".to_owned() } else { path.display().to_string() }
}

/// The file, or the manifests of the directory, like `kubectl -f`.
pub(crate) fn files(path: &Path) -> Result<Vec<PathBuf>> {
    if !path.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let mut files = Vec::new();
    for entry in path.read_dir().with_context(|| shown(path))? {
        let path = entry?.path();
        if path.extension().is_some_and(|end| ["yaml", "yml", "json"].iter().any(|known| end == *known)) {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

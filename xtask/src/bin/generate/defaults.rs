//! What the API server does to the fields of the built-in kinds. A Go program asks the API server's own code.

use std::process::Command;

use anyhow::{Context, Result, ensure};

use crate::tree::GeneratedFile;

pub(crate) const MODULE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../testkit/control-plane/kubernetes");

pub(crate) fn table() -> Result<Vec<GeneratedFile>> {
    let mut go = Command::new("go");
    // With the settings of the harness, so that both share what Go has compiled.
    go.args(["run", "-gcflags=all=-dwarf=false", "./defaults"])
        .current_dir(MODULE)
        .envs([("CGO_ENABLED", "0"), ("GOWORK", "off")]);
    let output = go.output().context("cannot run `go`; install Go 1.26 or later")?;
    ensure!(output.status.success(), "`go run ./defaults` failed:\n{}", String::from_utf8_lossy(&output.stderr));
    Ok(vec![GeneratedFile { name: "fields.json".to_owned(), text: String::from_utf8(output.stdout)? }])
}

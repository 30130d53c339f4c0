//! Builds the programs with Go.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, bail};

use super::Set;
use super::module::Module;
use crate::process::{Launch, Process, ScratchDir};
use crate::progress;

/// Builds every program of `set` into the directory `to`.
pub(super) fn build(set: &Set, go: &Path, module: &Module, versions: &[String], to: &Path) -> Result<()> {
    let programs = set.tools.iter().zip(versions).map(|(tool, version)| format!("{} {version}", tool.program));
    let programs = programs.collect::<Vec<_>>().join(", ");
    ensure_go(set, go, &programs)?;
    let scratch = ScratchDir::new("nsclass-go-build-")?;
    let log = scratch.path().join("log");
    let mut args: Vec<_> = ["build", "-ldflags"].map(Into::into).into();
    // Without symbols for a debugger, a program is linked faster.
    args.push(format!("-s -w {}", (set.ldflags)(&versions[0])).into());
    args.push("-o".into());
    // A trailing slash makes Go take it as a directory.
    args.push(to.join("").into());
    args.extend(set.tools.iter().map(|tool| tool.package.into()));
    let envs = [
        ("CGO_ENABLED", "0".into()),
        ("GOWORK", "off".into()),
        // The compiler collects garbage less often. That takes more memory and less time.
        ("GOGC", "400".into()),
        // In our scratch directory, so that Go's temporary files are removed even if it is killed.
        ("GOTMPDIR", scratch.path().into()),
    ];
    let go = Process::start(Launch {
        name: "go build".to_owned(),
        program: go.to_owned(),
        args,
        envs: envs.map(|(name, value)| (name.into(), Some(value))).into(),
        dir: Some(module.dir.clone()),
        stdout: log.clone(),
        stderr: log,
    })?;
    progress::say(&format!("building {programs} with Go, once: this takes {}", set.first_build));
    progress::wait(&go, "building with Go")?;
    for tool in set.tools {
        // Go names a program after its package's directory, without a version.
        let built = to.join(go_name(tool.package));
        fs::rename(&built, to.join(tool.program))
            .with_context(|| format!("go build did not create {}", built.display()))?;
    }
    Ok(())
}

/// Fails if there is no Go, and names the other ways to get the programs.
fn ensure_go(set: &Set, go: &Path, programs: &str) -> Result<()> {
    match Command::new(go).arg("version").output() {
        Ok(output) if output.status.success() => Ok(()),
        _ => bail!(
            "{programs} are not on this machine: install Go 1.26 or later to build them{}, or set KUBEBUILDER_ASSETS to a directory \
             that holds them",
            if set.in_assets { ", download them with `cargo demo -- --download`" } else { "" },
        ),
    }
}

fn go_name(package: &str) -> &str {
    let is_version = |name: &str| name.strip_prefix('v').is_some_and(|digits| digits.parse::<u32>().is_ok());
    package.rsplit('/').find(|name| !is_version(name)).unwrap_or(package)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_is_found_under_the_name_that_go_gives_it() {
        assert_eq!(go_name("k8s.io/kubernetes/cmd/kube-apiserver"), "kube-apiserver");
        assert_eq!(go_name("go.etcd.io/etcd/server/v3"), "server");
        assert_eq!(go_name("sigs.k8s.io/kustomize/kustomize/v5"), "kustomize");
    }
}

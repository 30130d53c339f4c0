//! Builds the programs with Go.

use std::{env, ffi::OsString, fs, path::Path, process::Command};

use anyhow::{Context, Result, ensure};

use super::{Set, cache_dir, module};
use crate::{
    process::{Launch, Process, ScratchDir},
    progress,
};

/// Builds every program of `set` into the directory `to`.
pub(super) fn build(set: &Set, go: &Path, version: &str, to: &Path) -> Result<()> {
    let scratch = ScratchDir::new("nsclass-go-build-")?;
    // Otherwise each command of Go writes counters into the home directory.
    let telemetry = ("TEST_TELEMETRY_DIR", OsString::from(scratch.path()));
    let has_go =
        Command::new(go).arg("version").envs([telemetry.clone()]).output().is_ok_and(|output| output.status.success());
    ensure!(has_go, "install Go 1.26 or later");
    let log = scratch.path().join("log");
    // Without symbols for a debugger, a program is compiled and linked faster.
    let mut args: Vec<_> = ["build", "-modcacherw", "-gcflags=all=-dwarf=false", "-ldflags"].map(Into::into).into();
    args.push(format!("-s -w {}", (set.go.ldflags)(version)).into());
    args.push("-o".into());
    // A trailing slash makes Go take it as a directory.
    args.push(to.join("").into());
    args.extend(set.programs.iter().map(|(_, package)| package.into()));
    let cache = cache_dir()?.join("go");
    let unless_set = |name, dir| (name, env::var_os(name).unwrap_or_else(|| cache.join(dir).into()));
    let envs = [
        telemetry,
        unless_set("GOPATH", "path"),
        unless_set("GOCACHE", "build"),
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
        dir: Some(module::dir(&set.go)),
        stdout: log.clone(),
        stderr: log,
    })?;
    progress::say(&format!("building {} {version} with Go, once: about {} min on two cores", set.name, set.go.minutes));
    progress::wait(&go, "building with Go")?;
    for (program, package) in set.programs {
        // Go names a program after its package's directory, without a version.
        let built = to.join(go_name(package));
        fs::rename(&built, to.join(program)).with_context(|| format!("go build did not create {}", built.display()))?;
    }
    Ok(())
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

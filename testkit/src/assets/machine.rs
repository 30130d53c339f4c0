//! The search for programs on one machine.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};

use super::build::build;
use super::cache::{cache_dir, make_once};
use super::download::download;
use super::module::Module;
use super::{MODULES, Set};

/// Where programs may come from on one machine.
#[derive(Debug)]
pub(super) struct Machine {
    /// `KUBEBUILDER_ASSETS`.
    assets: Option<PathBuf>,
    cache: PathBuf,
    source: Source,
}

/// Where programs come from that are not in the cache.
#[derive(Debug)]
pub(super) enum Source {
    /// Built with this `go`.
    Go(PathBuf),
    /// Downloaded from the official releases.
    Releases,
}

impl Machine {
    /// Read from the environment of this process.
    pub(super) fn this(source: Source) -> Result<Self> {
        let assets = env::var_os("KUBEBUILDER_ASSETS").filter(|dir| !dir.is_empty());
        // Children run in directories of their own.
        let assets = assets.map(std::path::absolute).transpose()?;
        Ok(Self { assets, cache: cache_dir()?.join("control-plane"), source })
    }

    pub(super) fn find(&self, set: &Set) -> Result<PathBuf> {
        if let Some(dir) = &self.assets {
            let missing = set.missing_in(dir);
            if missing.is_empty() {
                return Ok(dir.clone());
            }
            if set.in_assets {
                bail!(
                    "KUBEBUILDER_ASSETS={} lacks {}: put it there, or unset the variable to use the cache or a build with Go",
                    dir.display(),
                    missing.join(" and "),
                );
            }
        }
        let module = Module::read(&Path::new(MODULES).join(set.module))?;
        let versions = set.tools.iter().map(|tool| module.version_of(tool.module)).collect::<Result<Vec<_>>>()?;
        let mut key = versions.clone();
        key.dedup();
        let key = format!("{}-{}-{}-{}", set.module, key.join("-"), env::consts::OS, env::consts::ARCH);
        let dir = self.cache.join(key);
        make_once(
            &dir,
            &format!("{}.lock", set.module),
            |dir| set.missing_in(dir).is_empty(),
            |to| {
                match &self.source {
                Source::Go(go) => build(set, go, &module, &versions, to),
                Source::Releases => download(set, &versions, to).context(
                    "the control plane cannot be downloaded; try again, or leave out --download to build it with Go 1.26 \
                     or later",
                ),
            }
            },
        )?;
        Ok(dir)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;
    use std::thread;

    use tempfile::TempDir;

    use super::*;
    use crate::assets::{CONTROL_PLANE, KUSTOMIZE};

    /// A machine with an empty cache and, instead of Go, `script`, which finds the output directory in `$out`.
    fn machine(dir: &TempDir, script: &str) -> Result<Machine> {
        let go = dir.path().join("go");
        let parse = "while [ $# -gt 0 ]; do [ \"$1\" = -o ] && out=$2; shift; done";
        fs::write(&go, format!("#!/bin/sh\n[ \"$1\" = version ] && exit\n{parse}\n{script}\n"))?;
        fs::set_permissions(&go, fs::Permissions::from_mode(0o755))?;
        Ok(Machine { assets: None, cache: dir.path().join("cache"), source: Source::Go(go) })
    }

    fn message(found: Result<PathBuf>) -> String {
        found.map_or_else(|error| format!("{error:#}"), |dir| format!("found {}", dir.display()))
    }

    #[test]
    fn an_incomplete_assets_directory_is_an_error_with_the_missing_programs() -> Result<()> {
        let dir = tempfile::tempdir()?;
        for program in ["etcd", "kube-apiserver"] {
            fs::write(dir.path().join(program), "")?;
        }
        let mut machine = machine(&dir, "exit 1")?;
        machine.assets = Some(dir.path().to_owned());
        let message = message(machine.find(&CONTROL_PLANE));
        assert!(message.contains("lacks kube-controller-manager: "), "{message}");
        fs::write(dir.path().join("kube-controller-manager"), "")?;
        assert_eq!(machine.find(&CONTROL_PLANE)?, dir.path());
        Ok(())
    }

    #[test]
    fn without_programs_and_go_the_error_names_three_remedies() -> Result<()> {
        let dir = tempfile::tempdir()?;
        let machine = Machine { source: Source::Go(dir.path().join("no-go")), ..machine(&dir, "")? };
        let message = message(machine.find(&CONTROL_PLANE));
        for way in ["install Go", "cargo demo -- --download", "KUBEBUILDER_ASSETS"] {
            assert!(message.contains(way), "{way:?} is not in: {message}");
        }
        Ok(())
    }

    #[test]
    fn concurrent_searches_build_once() -> Result<()> {
        let dir = tempfile::tempdir()?;
        let machine = machine(&dir, "sleep 0.3; echo built >>\"${0%go}builds\"; echo x >\"${out}kustomize\"")?;
        let found: Vec<_> = thread::scope(|scope| {
            let seekers: Vec<_> = (0..4).map(|_| scope.spawn(|| machine.find(&KUSTOMIZE))).collect();
            seekers.into_iter().map(|seeker| seeker.join().unwrap()).collect::<Result<_>>()
        })?;
        assert!(found.iter().all(|dir| dir.join("kustomize").is_file()), "{found:?}");
        assert_eq!(fs::read_to_string(dir.path().join("builds"))?, "built\n");
        Ok(())
    }

    #[test]
    fn a_failed_build_shows_the_output_of_go_and_leaves_no_programs() -> Result<()> {
        let dir = tempfile::tempdir()?;
        let failing = machine(&dir, "echo x >\"${out}kustomize\"; echo no space left >&2; exit 1")?;
        let message = message(failing.find(&KUSTOMIZE));
        assert!(message.contains("no space left"), "{message}");
        let whole = machine(&dir, "echo whole >\"${out}kustomize\"")?;
        assert_eq!(fs::read_to_string(whole.find(&KUSTOMIZE)?.join("kustomize"))?, "whole\n");
        Ok(())
    }
}

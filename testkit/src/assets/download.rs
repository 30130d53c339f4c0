//! Downloads the official releases of Kubernetes and etcd, instead of building them with Go.

use std::env;
use std::env::consts::{ARCH, OS};
use std::fs::{Permissions, read, read_to_string, rename, set_permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use ring::digest::{SHA256, digest};

use super::cache::run;
use super::{CURL, Set, find_debian};
use crate::process::{Launch, Process, ScratchDir};
use crate::progress;

/// Downloads every program of `set` into the directory `to`, and verifies the checksums.
pub(super) fn download(set: &Set, versions: &[String], to: &Path) -> Result<()> {
    let arch = match (OS, ARCH) {
        ("linux", "x86_64") => "amd64",
        ("linux", "aarch64") => "arm64",
        _ => bail!("Kubernetes has no release of kube-apiserver for {OS} on {ARCH}"),
    };
    let scratch = ScratchDir::new_in(to, "download-")?;
    for (tool, version) in set.tools.iter().zip(versions) {
        let downloaded = if tool.program == "etcd" {
            let release =
                format!("{}/{version}", server("ETCD_RELEASES", "https://github.com/etcd-io/etcd/releases/download"));
            let name = format!("etcd-{version}-linux-{arch}");
            let archive = fetch(&format!("{release}/{name}.tar.gz"), &format!("{release}/SHA256SUMS"), scratch.path())?;
            run(Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(scratch.path()))?;
            scratch.path().join(name).join("etcd")
        } else {
            let releases = server("KUBERNETES_RELEASES", "https://dl.k8s.io/release");
            let address = format!("{releases}/{version}/bin/linux/{arch}/{}", tool.program);
            fetch(&address, &format!("{address}.sha256"), scratch.path())?
        };
        set_permissions(&downloaded, Permissions::from_mode(0o755))?;
        rename(&downloaded, to.join(tool.program))?;
    }
    Ok(())
}

/// The mirror in this environment variable, or the official server.
fn server(variable: &str, official: &str) -> String {
    env::var(variable).ok().filter(|mirror| !mirror.is_empty()).unwrap_or_else(|| official.to_owned())
}

/// Downloads a file into `dir`, and verifies it with the file of checksums at `checksums`.
fn fetch(address: &str, checksums: &str, dir: &Path) -> Result<PathBuf> {
    let name = address.rsplit('/').next().unwrap_or_default();
    let (file, sums) = (dir.join(name), dir.join("checksums"));
    curl(checksums, &sums)?;
    let sums = read_to_string(sums)?;
    let expected = checksum_of(name, &sums).with_context(|| format!("{checksums} has no checksum of {name}"))?;
    curl(address, &file)?;
    let found = digest(&SHA256, &read(&file)?);
    let found = found.as_ref().iter().fold(String::new(), |hex, byte| hex + &format!("{byte:02x}"));
    ensure!(found == expected, "wrong checksum of {address}: expected {expected}, got {found}");
    Ok(file)
}

/// The checksum of the file `name`. Lines are `CHECKSUM  NAME`, or only `CHECKSUM` in the files of Kubernetes, which are for one program.
fn checksum_of<'a>(name: &str, sums: &'a str) -> Option<&'a str> {
    sums.lines().find_map(|line| {
        let mut words = line.split_whitespace();
        let checksum = words.next()?;
        words.next().is_none_or(|file| file == name).then_some(checksum)
    })
}

/// Downloads a file with curl, which supports proxies. Fails if no data arrives for a minute.
fn curl(address: &str, to: &Path) -> Result<()> {
    let log = to.with_extension("log");
    let flags = "--fail --location --silent --show-error --connect-timeout 30 --speed-limit 1 --speed-time 60 --output";
    let curl = Process::start(Launch {
        name: "curl".to_owned(),
        program: find_debian(&CURL)?.join("curl"),
        args: flags.split(' ').map(Into::into).chain([to.into(), address.into()]).collect(),
        envs: Vec::new(),
        dir: None,
        stdout: log.clone(),
        stderr: log,
    })?;
    progress::wait(&curl, &format!("downloading {address}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checksum_is_found_by_file_name_or_without_a_name() {
        let sums = "aa  etcd-v3.7.3-linux-amd64.tar.gz.asc\nbb  etcd-v3.7.3-linux-amd64.tar.gz\n";
        assert_eq!(checksum_of("etcd-v3.7.3-linux-amd64.tar.gz", sums), Some("bb"));
        assert_eq!(checksum_of("etcd-v3.7.3-linux-arm64.tar.gz", sums), None);
        assert_eq!(checksum_of("kube-apiserver", "cc"), Some("cc"));
    }
}

//! Programs of Debian packages: found on `PATH`, or unpacked from the package into the cache without installing it. Programs with many
//! libraries are only looked for: no test installs anything.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

use super::cache::{cache_dir, make_once, run};
use crate::process::ScratchDir;
use crate::progress;

/// A package whose programs need only the C library, so they run from where they are unpacked.
#[derive(Debug)]
pub struct Package {
    name: &'static str,
    programs: &'static [&'static str],
    /// Where the programs are in it.
    directory: &'static str,
    /// Packages with libraries that it needs and that may be missing.
    libraries: &'static [&'static str],
}

/// The Prometheus server and its tool.
pub static PROMETHEUS: Package =
    Package { name: "prometheus", programs: &["prometheus", "promtool"], directory: "usr/bin", libraries: &[] };

/// The SSH server.
pub static SSHD: Package =
    Package { name: "openssh-server", programs: &["sshd"], directory: "usr/sbin", libraries: &["libwrap0"] };

/// The library that gives `ssh` a user.
pub static NSS_WRAPPER: Package = Package {
    name: "libnss-wrapper",
    programs: &["libnss_wrapper.so"],
    directory: if cfg!(target_arch = "aarch64") { "usr/lib/aarch64-linux-gnu" } else { "usr/lib/x86_64-linux-gnu" },
    libraries: &[],
};

/// The encryption that `sops` uses here, and its keys.
pub static AGE: Package =
    Package { name: "age", programs: &["age", "age-keygen"], directory: "usr/bin", libraries: &[] };

/// Programs that need many libraries, so that their packages must be installed.
#[derive(Debug)]
pub struct Installed {
    /// The names of each program. Packages of others can have another name.
    programs: &'static [&'static [&'static str]],
    packages: &'static [&'static str],
}

/// Chromium and its `WebDriver`.
pub static BROWSER: Installed = Installed {
    // Chrome first: Ubuntu allows its sandbox, but not that of a Chromium from outside its packages.
    programs: &[&["google-chrome", "chromium"], &["chromedriver"]],
    packages: &["chromium", "chromium-driver"],
};

impl Package {
    fn is_complete(&self, dir: &Path) -> bool {
        self.programs.iter().all(|program| dir.join(program).is_file())
    }
}

/// The directory with every program of `package`; blocks while it is downloaded.
///
/// # Errors
/// If the programs are not on `PATH` and the package cannot be downloaded. The error says what to install.
pub fn find_debian(package: &Package) -> Result<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    if let Some(dir) =
        env::split_paths(&path).chain([Path::new("/").join(package.directory)]).find(|dir| package.is_complete(dir))
    {
        return Ok(dir);
    }
    let unpacked = cache_dir()?.join("debian").join(package.name);
    let is_complete = |dir: &Path| package.is_complete(&dir.join(package.directory));
    make_once(&unpacked, &format!("{}.lock", package.name), is_complete, |to| fetch(package, to)).with_context(
        || {
            format!(
                "{} are missing: install the Debian package {}, or put both on PATH",
                package.programs.join(" and "),
                package.name
            )
        },
    )?;
    Ok(unpacked.join(package.directory))
}

fn fetch(package: &Package, to: &Path) -> Result<()> {
    progress::say(&format!("downloading the Debian package {}, once", package.name));
    let scratch = ScratchDir::new("nsclass-debian-")?;
    let names = || std::iter::once(&package.name).chain(package.libraries);
    // With package lists of our own, this needs no root and changes nothing on the machine.
    let state = ScratchDir::new("nsclass-apt-")?;
    std::fs::create_dir(state.path().join("partial"))?;
    let apt_get = |verb: &str| {
        let mut command = Command::new("apt-get");
        for option in ["Dir::State::Lists", "Dir::Cache"] {
            command.arg("-o").arg(format!("{option}={}", state.path().display()));
        }
        command.args(["--quiet", verb]).current_dir(scratch.path());
        command
    };
    run(&mut apt_get("update"))?;
    run(apt_get("download").args(names()))?;
    let archives: Vec<PathBuf> =
        scratch.path().read_dir()?.map(|entry| Ok(entry?.path())).collect::<std::io::Result<_>>()?;
    ensure!(archives.len() == names().count(), "apt-get download left {archives:?}");
    archives.iter().try_for_each(|archive| run(Command::new("dpkg-deb").arg("-x").arg(archive).arg(to)))
}

/// The paths of the programs.
///
/// # Errors
/// If they are not on `PATH`. The error says what to install.
pub fn find_installed(set: &Installed) -> Result<Vec<PathBuf>> {
    let path = env::var_os("PATH").unwrap_or_default();
    let find = |names: &&[&str]| {
        let mut files = names.iter().flat_map(|name| env::split_paths(&path).map(move |dir| dir.join(name)));
        files.find(|file| file.is_file())
    };
    set.programs.iter().map(find).collect::<Option<_>>().with_context(|| {
        let packages = set.packages.join(" and ");
        format!("programs are missing: install the Debian packages {packages}, or put the same programs on PATH")
    })
}

/// Installs packages. Removes none: a machine with another container engine keeps it.
pub(crate) fn install(packages: &[&str]) -> Result<()> {
    progress::say(&format!("installing {}", packages.join(" ")));
    let apt_get = |args: &[&str]| {
        let mut command = Command::new("apt-get");
        command.args(["--quiet", "--yes", "--no-install-recommends", "--no-remove"]).args(args);
        // Daemons in these packages must not be started.
        run(command.envs([("DEBIAN_FRONTEND", "noninteractive"), ("RUNLEVEL", "1")]))
    };
    let all = [&["install"], packages].concat();
    if apt_get(&all).is_err() {
        // A fresh machine has no package lists yet.
        apt_get(&["update"])?;
        apt_get(&all)?;
    }
    Ok(())
}

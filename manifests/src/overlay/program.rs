//! Runs `kustomize` (folders.md F71): with a copy of the files that it needs, no configuration, no other programs, and
//! limits for time, memory and output. What could need a network was removed before ([`super::inspect`]).

use std::{
    env,
    ffi::OsStr,
    fs::{self, File, Permissions},
    io,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{self, Command, ExitStatus, Stdio},
    sync::Arc,
    thread,
    time::{Duration, Instant},
};

use tempfile::TempDir;

use super::{Objects, inspect::inspect, render};
use crate::{kustomization::FILE_NAMES, path::FolderPath};

/// The program is killed after this time.
const DEADLINE: Duration = Duration::from_secs(30);
/// The most memory that it may use, in bytes. Applications with a megabyte of manifests need a tenth of it.
const MEMORY: u64 = 256 << 20;
/// The largest output, in bytes.
#[cfg(target_os = "linux")]
const OUTPUT: u64 = 64 << 20;
/// The copy of the repository in the scratch directory.
const COPY: &str = "repository";

/// The `kustomize` program.
#[derive(Debug)]
pub struct Kustomize {
    program: PathBuf,
    scratch: PathBuf,
}

impl Kustomize {
    /// Uses `program`, which is searched on `PATH` unless it is a path, and copies files to directories in `scratch`.
    pub fn new(program: impl Into<PathBuf>, scratch: impl Into<PathBuf>) -> Self {
        Self { program: program.into(), scratch: scratch.into() }
    }

    /// Renders the kustomization in `directory`.
    ///
    /// # Errors
    /// What went wrong, with the end of the program's message.
    pub(super) fn render<'f>(
        &self,
        files: impl Iterator<Item = (&'f FolderPath, &'f Arc<[u8]>)>,
        directory: &FolderPath,
    ) -> Result<Objects, String> {
        let program = self.find().ok_or("the program kustomize is not installed; install it, so that overlays work")?;
        let scratch = scratch_directory(&self.scratch).map_err(|error| format!("no scratch directory: {error}"))?;

        // The copy has no links. If no path can leave it, a kustomization may name any file in it, as with Flux.
        let stays_inside = copy(files, &scratch.path().join(COPY))?;
        let restrictor = if stays_inside { "LoadRestrictionsNone" } else { "LoadRestrictionsRootOnly" };

        // The annotations tell from which file each object comes. A kustomization above the overlay adds them, so that
        // the overlay itself stays as it is.
        let wrapper = serde_json::json!({
            "resources": [format!("{COPY}/{directory}")],
            "buildMetadata": ["originAnnotations"],
            "sortOptions": {"order": "fifo"},
        });

        let attempt = || -> io::Result<(Option<ExitStatus>, String)> {
            fs::write(scratch.path().join(FILE_NAMES[0]), wrapper.to_string())?;
            let status = run(&program, scratch.path(), restrictor)?;
            let name = if status.is_some_and(|status| status.success()) { "output" } else { "error" };
            Ok((status, fs::read_to_string(scratch.path().join(name))?))
        };
        match attempt().map_err(|error| format!("kustomize cannot be run: {error}"))? {
            (None, _) => Err(format!("kustomize was stopped after {} s", DEADLINE.as_secs())),
            (Some(status), printed) if status.success() => render::objects(&printed, COPY),
            (Some(status), printed) => Err(explain(status, &printed, scratch.path())),
        }
    }

    /// The path of the program. The program itself gets no `PATH`, so that it cannot start others.
    fn find(&self) -> Option<PathBuf> {
        if self.program.components().count() > 1 {
            return self.program.is_file().then(|| self.program.clone());
        }
        let path = env::var_os("PATH")?;
        env::split_paths(&path).map(|directory| directory.join(&self.program)).find(|program| program.is_file())
    }
}

/// Writes the files to the directory `to`. Kustomizations are written without what kustomize may not load.
/// Returns whether all their paths stay inside it.
fn copy<'f>(files: impl Iterator<Item = (&'f FolderPath, &'f Arc<[u8]>)>, to: &Path) -> Result<bool, String> {
    let mut stays_inside = true;
    for (path, bytes) in files {
        let inspected = if FILE_NAMES.contains(&path.name()) {
            let with_path = |error| format!("{path}: {error}");
            let inspected = inspect(&path.parent(), bytes).map_err(with_path)?;
            if let Some(fault) = inspected.fault {
                return Err(with_path(fault));
            }
            stays_inside &= inspected.stays_inside;
            Some(inspected.value.to_string())
        } else {
            None
        };

        let file = to.join(path.as_str());
        let write = || {
            fs::create_dir_all(file.parent().unwrap_or(to))?;
            fs::write(&file, inspected.as_ref().map_or(&**bytes, |text| text.as_bytes()))
        };
        write().map_err(|error| format!("{path} cannot be copied: {error}"))?;
    }
    Ok(stays_inside)
}

/// Runs the program until it ends. Returns `None` if it took too long.
fn run(program: &Path, scratch: &Path, restrictor: &str) -> io::Result<Option<ExitStatus>> {
    let mut child = Command::new(program)
        .args(["build", "--load-restrictor", restrictor, "."])
        .env_clear()
        // Nothing listens on port 1. This is a second barrier: no address gets this far.
        .envs(["HTTP_PROXY", "HTTPS_PROXY"].map(|name| (name, "http://127.0.0.1:1")))
        .envs([("HOME", scratch.as_os_str()), ("PATH", OsStr::new("/nonexistent"))])
        .current_dir(scratch)
        .stdin(Stdio::null())
        .stdout(File::create(scratch.join("output"))?)
        .stderr(File::create(scratch.join("error"))?)
        .spawn()?;
    #[cfg(target_os = "linux")]
    limit(&child);

    let started = Instant::now();
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(Some(status));
        }
        if started.elapsed() > DEADLINE {
            child.kill()?;
            child.wait()?;
            return Ok(None);
        }
        thread::sleep(Duration::from_millis(2));
    }
}

/// Limits memory and output, where the operating system can.
#[cfg(target_os = "linux")]
fn limit(child: &process::Child) {
    if let Some(pid) = i32::try_from(child.id()).ok().and_then(rustix::process::Pid::from_raw) {
        use rustix::process::{Resource, Rlimit, prlimit};
        for (resource, limit) in [(Resource::Data, MEMORY), (Resource::Fsize, OUTPUT)] {
            // This fails only if the program has already ended.
            let _ = prlimit(Some(pid), resource, Rlimit { current: Some(limit), maximum: Some(limit) });
        }
    }
}

/// The reason at the end of an error message, without our own paths.
fn explain(status: ExitStatus, printed: &str, scratch: &Path) -> String {
    if printed.contains("out of memory") || printed.contains("cannot allocate memory") {
        return format!("kustomize needs more than {} MiB of memory", MEMORY >> 20);
    }

    let text = printed.replace(&format!("{}/", scratch.join(COPY).display()), "");
    let text = text.lines().find_map(|line| line.strip_prefix("Error: ")).unwrap_or(text.trim());
    if text.is_empty() {
        return format!("kustomize ended with {status}");
    }
    if text.contains("security; file") {
        return "a kustomization names a file outside its directory, which is allowed only if no text in the kustomizations begins \
                with / or leads out of the repository; move the file, or remove that text"
            .to_owned();
    }

    // The outer parts of the message only tell the way to the kustomization with the error.
    let inner = text.rsplit("recursed accumulation of path '").next().unwrap_or(text);
    let inner = inner.replacen("': ", ": ", 1).replace("; ", ", ");
    // The next lines have the entry of the patch, and then its contents, which do not belong into a status.
    if let Some((place, _)) = inner.split_once("trouble configuring builtin PatchTransformer") {
        let file = printed.lines().find_map(|line| line.strip_prefix("path: ")).unwrap_or("an entry of patches");
        return format!("kustomize refuses {place}{file} cannot be read as a patch");
    }
    format!("kustomize refuses {inner}")
}

/// Creates a directory in `parent` that only this user can read, and that is removed when it is dropped.
fn scratch_directory(parent: &Path) -> io::Result<TempDir> {
    fs::create_dir_all(parent)?;
    // kustomize prints paths without symlinks.
    let parent = parent.canonicalize()?;
    tempfile::Builder::new().prefix("nsclass-kustomize-").permissions(Permissions::from_mode(0o700)).tempdir_in(parent)
}

//! Runs the programs of this workspace as processes beside the control plane.

mod binaries;
mod log_check;

use std::{
    ffi::OsString,
    fmt::Display,
    fs,
    path::{Path, PathBuf},
    process::ExitStatus,
    sync::Arc,
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use nsclass_runtime::LogFormat;

use crate::{
    ControlPlane, GENEROUS, Identity, cpu,
    crashes::{self, Child},
    process::{Launch, Process, ScratchDir},
};
pub(crate) use binaries::WORKSPACE;

/// How long a program may take to end after SIGTERM: what Kubernetes gives a pod.
const GRACE: Duration = Duration::from_secs(30);

/// A running program of this workspace. Killed on drop. A crash of the operator, or a malformed line in its log, then fails the test.
#[derive(Debug)]
pub struct Program {
    process: Arc<Process>,
    stdout: PathBuf,
    stderr: PathBuf,
    log_format: Option<LogFormat>,
    /// Last, so that it is removed after the program has ended.
    dir: ScratchDir,
}

impl Program {
    /// Names a binary of the workspace. It is built, if necessary, when it starts.
    pub fn named(binary: impl Into<String>) -> Setup {
        Setup { binary: binary.into(), built: None, args: Vec::new(), envs: Vec::new() }
    }

    /// Its working directory, in which a test may put files; removed with it.
    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// Its process id.
    pub fn pid(&self) -> u32 {
        self.process.pid()
    }

    /// The most memory that it has used (resident), in megabytes.
    ///
    /// # Errors
    /// When it has ended.
    pub fn peak_memory(&self) -> Result<f64> {
        cpu::memory(self.pid(), "VmHWM")
    }

    /// What it has written to standard output so far.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub fn stdout(&self) -> Result<String> {
        read(&self.stdout)
    }

    /// What it has written to standard error so far.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub fn stderr(&self) -> Result<String> {
        read(&self.stderr)
    }

    /// Fails if it has ended; with the end of its log.
    ///
    /// # Errors
    /// When it has ended.
    pub fn ensure_running(&self) -> Result<()> {
        self.process.ensure_running()
    }

    /// As [`eventually`](crate::eventually), but fails as soon as the program ends.
    ///
    /// # Errors
    /// When it ends, and at the deadline; with the end of its log.
    pub async fn eventually<T>(&self, what: impl Display, probe: impl AsyncFnMut() -> Result<T>) -> Result<T> {
        self.process.eventually(what, probe).await
    }

    /// Waits until it ends by itself.
    ///
    /// # Errors
    /// When it is still running after `deadline`; with the end of its log.
    pub async fn wait(&self, deadline: Duration) -> Result<ExitStatus> {
        self.process.wait(deadline).await
    }

    /// Sends SIGTERM and waits until it ends, as long as Kubernetes would.
    ///
    /// # Errors
    /// When it has ended before, or does not end in time; with the end of its log.
    pub async fn terminate(&self) -> Result<ExitStatus> {
        self.process.terminate(GRACE).await
    }

    /// Kills it (SIGKILL).
    ///
    /// # Errors
    /// When the kernel refuses.
    pub fn kill(&self) -> Result<ExitStatus> {
        Ok(self.process.kill()?)
    }

    /// Pauses it (SIGSTOP), like a process that gets no processor time.
    ///
    /// # Errors
    /// When it has ended.
    pub fn pause(&self) -> Result<()> {
        self.process.pause()
    }

    /// Resumes it after [`Program::pause`].
    ///
    /// # Errors
    /// When it has ended.
    pub fn resume(&self) -> Result<()> {
        self.process.resume()
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        if let Some(format) = self.log_format
            && !std::thread::panicking()
        {
            let crash = self.process.end().filter(|(status, _)| crashes::is_crash(*status));
            assert!(crash.is_none(), "{}", crash.map(|(_, error)| error.to_string()).unwrap_or_default());

            let checked = log_check::check(&self.stderr().unwrap_or_default(), format);
            assert!(checked.is_ok(), "the log has a malformed line: {checked:?}");
        }
    }
}

/// A program before it is started.
#[derive(Debug, Clone)]
#[must_use = "nothing runs before `start`"]
pub struct Setup {
    binary: String,
    built: Option<PathBuf>,
    args: Vec<OsString>,
    envs: Vec<(OsString, OsString)>,
}

impl Setup {
    /// Runs this file, and builds nothing.
    pub(crate) fn built_at(self, file: &Path) -> Self {
        Self { built: Some(file.to_owned()), ..self }
    }

    /// Adds an argument.
    pub fn arg(mut self, arg: impl Into<OsString>) -> Self {
        self.args.push(arg.into());
        self
    }

    /// Adds arguments.
    pub fn args(mut self, args: impl IntoIterator<Item = impl Into<OsString>>) -> Self {
        self.args.extend(args.into_iter().map(Into::into));
        self
    }

    /// Sets an environment variable; the others are inherited.
    pub fn env(mut self, name: impl Into<OsString>, value: impl Into<OsString>) -> Self {
        self.envs.push((name.into(), value.into()));
        self
    }

    /// Runs it to its end. Returns its standard output, followed by its standard error.
    ///
    /// # Errors
    /// When it ends with another exit code; with its output.
    pub async fn exits_with(self, code: i32) -> Result<String> {
        let shown = format!("{} {:?}", self.binary, self.args);
        let program = self.start().await?;
        let status = program.wait(GENEROUS).await?;
        let said = program.stdout()? + &program.stderr()?;
        ensure!(status.code() == Some(code), "{shown}: {status} instead of {code}: {said}");
        Ok(said)
    }

    /// Builds the binary, once per process, and starts it.
    ///
    /// # Errors
    /// When the build fails, or the workspace has no binary of this name.
    pub async fn start(self) -> Result<Program> {
        let Self { binary, built, args, envs } = self;
        // A file can be of another version.
        let log_format = if built.is_none() { log_check::format_of(&binary, &args) } else { None };
        let program = if let Some(file) = built { file } else { path(binary.clone()).await? };
        let dir = ScratchDir::new(&format!("{binary}-"))?;
        let (stdout, stderr) = (dir.path().join("stdout"), dir.path().join("stderr"));
        let process = Process::start(Launch {
            name: binary,
            program,
            args,
            envs: envs.into_iter().map(|(name, value)| (name, Some(value))).collect(),
            dir: Some(dir.path().to_owned()),
            stdout: stdout.clone(),
            stderr: stderr.clone(),
        })?;

        let process = Arc::new(process);
        if log_format.is_some() {
            crashes::watch(Arc::<Process>::downgrade(&process));
        }
        Ok(Program { process, stdout, stderr, log_format, dir })
    }
}

fn read(path: &Path) -> Result<String> {
    let bytes = fs::read(path).with_context(|| format!("{} cannot be read", path.display()))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// The path of a binary of the workspace. It is built, if necessary.
///
/// # Errors
/// When the build fails, or the workspace has no binary of this name.
pub async fn path(binary: String) -> Result<PathBuf> {
    tokio::task::spawn_blocking(move || binaries::path(&binary)).await?
}

/// Runs `nsclass` as the admin of a control plane, and returns its output.
///
/// # Errors
/// When its exit code is not 0; with all of its output.
pub async fn nsclass(cp: &ControlPlane, arguments: &[&str]) -> Result<String> {
    let kubeconfig = cp.kubeconfig("nsclass", &Identity::Admin)?;
    let program = Program::named("nsclass").args(arguments).env("KUBECONFIG", kubeconfig).start().await?;
    let status = program.wait(GENEROUS).await?;
    let (out, complaints) = (program.stdout()?, program.stderr()?);
    ensure!(status.success(), "{status}: {out}\n{complaints}");
    Ok(out)
}

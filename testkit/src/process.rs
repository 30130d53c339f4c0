//! A child process that ends with this one and writes its output to files.

mod janitor;
mod spawner;

use std::{
    ffi::OsString,
    fmt::Display,
    fs::{File, OpenOptions},
    io,
    path::{Path, PathBuf},
    process::{Child, Command, ExitStatus, Stdio},
    sync::{
        Mutex, MutexGuard,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Context, Result, bail};
use nsclass_shared::mutex::lock;
use rustix::{
    io::retry_on_intr,
    process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid},
};
use tokio::time::{Instant, sleep};

use crate::{
    crashes,
    eventually::{Ended, eventually},
};

pub use janitor::ScratchDir;
pub(crate) use spawner::setpriv;

/// How many lines of a log a failure shows.
const TAIL_LINES: usize = 25;

/// How to start a process.
pub(crate) struct Launch {
    pub(crate) name: String,
    pub(crate) program: PathBuf,
    pub(crate) args: Vec<OsString>,
    /// Sets a variable, or removes it (`None`); the others are inherited.
    pub(crate) envs: Vec<(OsString, Option<OsString>)>,
    pub(crate) dir: Option<PathBuf>,
    /// Both files are appended to, so that a restarted component keeps one log. They may be the same file.
    pub(crate) stdout: PathBuf,
    pub(crate) stderr: PathBuf,
}

/// A running child. Killed on drop; if this process dies, the kernel or the janitor kills it.
#[derive(Debug)]
pub struct Process {
    name: String,
    pid: u32,
    child: Mutex<Child>,
    /// Whether the janitor knows that it has ended.
    reaped: AtomicBool,
    stderr: PathBuf,
}

impl Process {
    pub(crate) fn start(launch: Launch) -> Result<Self> {
        let Launch { name, program, args, envs, dir, stdout, stderr } = launch;
        nsclass_needs::raise_open_files();
        let mut command = match setpriv() {
            Some(setpriv) => {
                let mut command = Command::new(setpriv);
                command.args(["--pdeathsig", "KILL", "--"]).arg(&program);
                command
            }
            None => Command::new(&program),
        };
        for (name, value) in envs {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
        command.args(args).stdin(Stdio::null()).stdout(append(&stdout)?).stderr(append(&stderr)?);
        if let Some(dir) = dir {
            command.current_dir(dir);
        }
        // In its own process group, a child does not get the terminal's Ctrl-C, so this process decides in which order they end.
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        let child =
            spawner::spawn(command).with_context(|| format!("{name} ({}) cannot be started", program.display()))?;
        let pid = child.id();
        janitor::send(&format!("pid {pid}"))?;
        Ok(Self { name, pid, child: Mutex::new(child), reaped: AtomicBool::new(false), stderr })
    }

    /// Its name in messages.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Its process id; it may have ended already.
    pub fn pid(&self) -> u32 {
        self.pid
    }

    /// The last lines of what it wrote to standard error.
    pub fn tail(&self) -> String {
        tail(&self.stderr)
    }

    /// Its exit status, if it has ended.
    ///
    /// # Errors
    /// When the kernel does not return it.
    pub fn exit_status(&self) -> io::Result<Option<ExitStatus>> {
        self.look(&mut self.child())
    }

    /// Fails if it has ended; with the end of its log. In a probe of [`eventually`], that error ends the wait.
    ///
    /// # Errors
    /// When it has ended.
    pub fn ensure_running(&self) -> Result<()> {
        match self.exit_status()? {
            None => Ok(()),
            Some(status) => {
                bail!(Ended(format!("{} ended ({status}); the end of its log:\n{}", self.name, self.tail())))
            }
        }
    }

    /// Waits until it ends by itself.
    ///
    /// # Errors
    /// When it is still running after `deadline`; it keeps running.
    pub async fn wait(&self, deadline: Duration) -> Result<ExitStatus> {
        let end = Instant::now() + deadline;
        loop {
            if let Some(status) = self.exit_status()? {
                return Ok(status);
            }
            if Instant::now() >= end {
                bail!("{} has not ended within {deadline:?}; the end of its log:\n{}", self.name, self.tail());
            }
            sleep(Duration::from_millis(20)).await;
        }
    }

    /// Sends SIGTERM and waits until it ends.
    ///
    /// # Errors
    /// When it does not end within `deadline`.
    pub async fn terminate(&self, deadline: Duration) -> Result<ExitStatus> {
        self.signal(&mut self.child(), Signal::TERM)?;
        self.wait(deadline).await
    }

    /// Kills it (SIGKILL), as the kernel does when memory runs out.
    ///
    /// # Errors
    /// When the kernel refuses.
    pub fn kill(&self) -> io::Result<ExitStatus> {
        let mut child = self.child();
        child.kill()?;
        let status = child.wait()?;
        self.forget()?;
        Ok(status)
    }

    /// Pauses it (SIGSTOP), and returns when all its threads have stopped: connections stay open and get no response.
    ///
    /// # Errors
    /// When it has ended.
    pub fn pause(&self) -> Result<()> {
        let mut child = self.child();
        self.signal(&mut child, Signal::STOP)?;
        // `NOWAIT` leaves the state for later calls: a second pause returns too, and `Child` still gets the exit status.
        let options = WaitIdOptions::STOPPED | WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        let state = retry_on_intr(|| waitid(WaitId::Pid(Pid::from_child(&child)), options))?;
        if !state.is_some_and(|state| state.stopped()) {
            bail!("{} has ended instead of pausing; the end of its log:\n{}", self.name, self.tail());
        }
        Ok(())
    }

    /// Resumes it after [`Process::pause`]. The kernel does that while it sends the signal, so there is nothing to wait for.
    ///
    /// # Errors
    /// When it has ended.
    pub fn resume(&self) -> Result<()> {
        self.signal(&mut self.child(), Signal::CONT)
    }

    /// As [`eventually`], but fails as soon as the process ends.
    ///
    /// # Errors
    /// When it ends, and at the deadline; with the end of its log.
    pub async fn eventually<T>(&self, what: impl Display, probe: impl AsyncFnMut() -> Result<T>) -> Result<T> {
        self.while_running(eventually(what, probe)).await.map_err(|error| {
            if error.is::<Ended>() {
                return error;
            }
            error.context(format!("{} runs; the end of its log:\n{}", self.name, self.tail()))
        })
    }

    /// Waits for `work`, but fails as soon as the process ends.
    pub(crate) async fn while_running<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        let ended = async {
            loop {
                self.ensure_running()?;
                sleep(Duration::from_millis(50)).await;
            }
        };
        tokio::select! {
            result = work => result,
            ended = ended => ended,
        }
    }

    /// While the caller holds the lock of `child`, the child cannot be reaped, so its id cannot belong to another process.
    fn signal(&self, child: &mut Child, signal: Signal) -> Result<()> {
        if let Some(status) = self.look(child)? {
            bail!("{} has ended ({status}) and gets no {signal:?}; the end of its log:\n{}", self.name, self.tail());
        }
        Ok(kill_process(Pid::from_child(child), signal)?)
    }

    fn look(&self, child: &mut Child) -> io::Result<Option<ExitStatus>> {
        let status = child.try_wait()?;
        if status.is_some() {
            self.forget()?;
        }
        Ok(status)
    }

    /// Only once: another child may soon have the same id.
    fn forget(&self) -> io::Result<()> {
        if self.reaped.swap(true, Ordering::Relaxed) { Ok(()) } else { janitor::send(&format!("reaped {}", self.pid)) }
    }

    fn child(&self) -> MutexGuard<'_, Child> {
        lock(&self.child)
    }
}

impl crashes::Child for Process {
    fn end(&self) -> Option<(ExitStatus, anyhow::Error)> {
        Some((self.exit_status().ok()??, self.ensure_running().err()?))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // If this fails, the janitor still has it on its list. A drop cannot return an error.
        let _ = self.kill();
    }
}

fn append(path: &Path) -> Result<File> {
    OpenOptions::new()
        .create(true)
        .append(true)
        .open(path)
        .with_context(|| format!("{} cannot be opened for a child's output", path.display()))
}

/// The last lines of a file, or why it cannot be read.
pub(crate) fn tail(path: &Path) -> String {
    let text = match std::fs::read(path) {
        Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        Err(error) => return format!("({} cannot be read: {error})", path.display()),
    };
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(TAIL_LINES)..].join("\n")
}

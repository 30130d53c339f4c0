//! What one run of `nsclass` costs.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Duration,
};

use anyhow::{Context, Result, ensure};
use nsclass_testkit::{ScratchDir, cpu, program};

#[derive(Clone, Copy, Default)]
pub(crate) struct Cost {
    pub(crate) seconds: f64,
    pub(crate) megabytes: f64,
    pub(crate) requests: usize,
}

/// The cost of each command, by the name of its figure.
pub(crate) type Costs = Vec<(&'static str, Cost)>;

/// A directory in which the commands run.
pub(crate) struct Directory {
    dir: ScratchDir,
    program: PathBuf,
}

impl Directory {
    pub(crate) async fn new() -> Result<Self> {
        Ok(Self { dir: ScratchDir::new("nsclass-growth-")?, program: program::path("nsclass".to_owned()).await? })
    }

    pub(crate) fn write(&self, name: &str, text: &str) -> Result<()> {
        let path = self.dir.path().join(name);
        fs::create_dir_all(path.parent().context("no directory")?)?;
        Ok(fs::write(path, text)?)
    }

    /// What the last command has printed.
    pub(crate) fn output(&self) -> Result<String> {
        Ok(fs::read_to_string(self.dir.path().join("stdout"))?)
    }

    /// Runs a command `runs` times, and returns the mean. Exit code 1 is a verdict, and no error.
    pub(crate) fn run(&self, arguments: &str, kubeconfig: &Path, runs: usize) -> Result<Cost> {
        let stderr = self.dir.path().join("stderr");
        let seconds_before = seconds_of_children()?;
        let mut megabytes = 0.0_f64;
        for _ in 0..runs {
            let mut child = Command::new(&self.program)
                .args(arguments.split(' '))
                .current_dir(self.dir.path())
                .env("KUBECONFIG", kubeconfig)
                .stdin(Stdio::null())
                .stdout(File::create(self.dir.path().join("stdout"))?)
                .stderr(File::create(&stderr)?)
                .spawn()?;
            while let Ok(peak) = cpu::memory(child.id(), "VmHWM") {
                megabytes = peak;
                std::thread::sleep(Duration::from_millis(1));
            }
            let status = child.wait()?;
            ensure!(matches!(status.code(), Some(0 | 1)), "nsclass {arguments}: {}", fs::read_to_string(&stderr)?);
        }

        let seconds = (seconds_of_children()? - seconds_before) / runs as f64;
        Ok(Cost { seconds, megabytes, requests: 0 })
    }
}

/// The processor time of all child processes that have ended. It counts in hundredths of a second.
fn seconds_of_children() -> Result<f64> {
    let stat = fs::read_to_string("/proc/self/stat")?;
    let (_, after_name) = stat.rsplit_once(") ").context("/proc/self/stat has no name")?;
    // These are `cutime` and `cstime`.
    let ticks: u64 = after_name.split(' ').skip(13).take(2).map(str::parse::<u64>).sum::<Result<_, _>>()?;
    Ok(ticks as f64 / 100.0)
}

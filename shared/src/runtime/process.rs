//! Starts a process: loads the configuration, initialises logging, and runs it.

use std::{future::Future, process::ExitCode};

use anyhow::Context as _;

use super::{ConfigSource, init_logs, sentence};
use crate::config::Settings;

/// Runs `run` on a new runtime. Prints an error to standard error.
pub fn run_process<S, R>(name: &str, source: S, run: impl FnOnce(S, Settings) -> R) -> ExitCode
where
    S: ConfigSource,
    R: Future<Output = anyhow::Result<()>>,
{
    match run_to_end(source, run) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            #[allow(clippy::print_stderr, reason = "logging may not be initialised, and this is for the terminal")]
            {
                eprintln!("{name}: {}", sentence(&*error));
            }
            ExitCode::FAILURE
        }
    }
}

fn run_to_end<S, R>(source: S, run: impl FnOnce(S, Settings) -> R) -> anyhow::Result<()>
where
    S: ConfigSource,
    R: Future<Output = anyhow::Result<()>>,
{
    let settings = source.check(source.load()?)?;
    let common = source.common();
    init_logs(common.log_format.into(), &common.log).with_context(|| format!("--log {:?}", common.log))?;
    common.log_deprecations();
    if common.print_config {
        #[allow(clippy::print_stdout, reason = "the user requested it")]
        {
            print!("{}", settings.config);
        }
        return Ok(());
    }
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(run(source, settings))
}

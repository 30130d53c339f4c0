//! Starts a process: loads the configuration, initialises logging, and runs it.

use std::{
    backtrace::{Backtrace, BacktraceStatus},
    future::Future,
    panic::{self, PanicHookInfo},
    process::ExitCode,
};

use anyhow::Context as _;
use nsclass_shared::config::Settings;

use super::{ConfigSource, LogFormat, init_logs, sentence, telemetry::log_error_as_json};

/// Runs `run` on a new runtime. Prints an error to standard error, in the format of the log.
pub fn run_process<S, R>(name: &str, source: S, run: impl FnOnce(S, Settings) -> R) -> ExitCode
where
    S: ConfigSource,
    R: Future<Output = anyhow::Result<()>>,
{
    let common = source.common();
    let logs_json = LogFormat::from(common.log_format) == LogFormat::Json && !common.print_config;
    if logs_json {
        panic::set_hook(Box::new(log_panic));
    }

    let Err(error) = run_to_end(source, run) else { return ExitCode::SUCCESS };
    let message = format!("{name}: {}", sentence(&*error));
    if logs_json {
        log_error_as_json(&message);
    } else {
        #[allow(clippy::print_stderr, reason = "logging may not be initialised, and this is for the terminal")]
        {
            eprintln!("{message}");
        }
    }
    ExitCode::FAILURE
}

fn log_panic(panic: &PanicHookInfo<'_>) {
    let backtrace = Backtrace::capture();
    match backtrace.status() {
        BacktraceStatus::Captured => log_error_as_json(&format!("{panic}\n{backtrace}")),
        _ => log_error_as_json(&panic.to_string()),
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

//! Logging to standard error, one line for each event, as text or JSON.

use std::io::{self, IsTerminal, Write};

use tracing_subscriber::{EnvFilter, filter::ParseError, fmt, layer::SubscriberExt, util::SubscriberInitExt};

use crate::text::without_debug;

/// The format of log lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LogFormat {
    /// Text for people.
    Text,
    /// JSON for log collectors.
    #[default]
    Json,
}

/// Standard error, for lines without Rust's debug output. Each write is one line.
struct PlainStderr;

impl Write for PlainStderr {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        io::stderr().write_all(without_debug(&String::from_utf8_lossy(line)).as_bytes()).map(|()| line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}

/// Initialises logging for the process. Further calls have no effect.
///
/// # Errors
/// When `filter` is invalid. A valid one is `info` or `info,nsclass_controller=debug`.
pub fn init_logs(format: LogFormat, filter: &str) -> Result<(), ParseError> {
    // kube logs each failed request, also those that we report once or expect. A later directive overrides these.
    let filter = format!("kube_client=off,kube_runtime=off,{filter}").parse::<EnvFilter>()?;
    let registry = tracing_subscriber::registry().with(filter);
    let to = || PlainStderr;
    let colours = std::io::stderr().is_terminal();
    // Fails only if logging is already initialised.
    let _ = match format {
        LogFormat::Text => registry.with(fmt::layer().with_writer(to).with_target(false).with_ansi(colours)).try_init(),
        LogFormat::Json => registry.with(fmt::layer().json().flatten_event(true).with_writer(to)).try_init(),
    };
    Ok(())
}

//! Logging to standard error, one line for each event, as text or JSON.

use std::{
    borrow::Cow,
    io::{self, IsTerminal, Write},
};

use jiff::Timestamp;
use nsclass_shared::text::without_debug;
use serde_json::json;
use tracing_subscriber::{EnvFilter, filter::ParseError, fmt, layer::SubscriberExt, util::SubscriberInitExt};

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
        let mut text = String::from_utf8_lossy(line);
        // Only a terminal gets our own colours. Elsewhere, an escape sequence comes from the text of a user.
        if text.contains('\u{1b}') && !io::stderr().is_terminal() {
            text = text.replace('\u{1b}', r"\u001b").into();
        }

        io::stderr().write_all(as_one_line(&without_debug(&text)).as_bytes())?;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        io::stderr().flush()
    }
}

/// The characters at which a terminal or a log collector can begin a new line, each with an escape that is valid JSON.
const LINE_BREAKS: [(char, &str); 7] = [
    ('\n', r"\n"),
    ('\r', r"\r"),
    ('\u{b}', r"\u000b"),
    ('\u{c}', r"\u000c"),
    ('\u{85}', r"\u0085"),
    ('\u{2028}', r"\u2028"),
    ('\u{2029}', r"\u2029"),
];

/// Escapes all line breaks but the last, so that the text of a user cannot look like another entry (admission.md A30).
fn as_one_line(line: &str) -> Cow<'_, str> {
    let mut line = Cow::Borrowed(line);
    for (line_break, escape) in LINE_BREAKS {
        let content = line.strip_suffix('\n').unwrap_or(&line);
        if content.contains(line_break) {
            line = Cow::Owned(content.replace(line_break, escape) + "\n");
        }
    }
    line
}

/// Initialises logging for the process. Further calls have no effect.
///
/// # Errors
/// When `filter` is invalid. A valid one is `info` or `info,nsclass_controller=debug`.
pub(crate) fn init_logs(format: LogFormat, filter: &str) -> Result<(), ParseError> {
    // kube logs each failed request, also those that we report once or expect. A later directive overrides these.
    let filter = format!("kube_client=off,kube_runtime=off,{filter}").parse::<EnvFilter>()?;
    let registry = tracing_subscriber::registry().with(filter);
    let to = || PlainStderr;
    let colours = std::io::stderr().is_terminal();
    // Fails only if logging is already initialised.
    let _ = match format {
        LogFormat::Text => registry.with(fmt::layer().with_writer(to).with_target(false).with_ansi(colours)).try_init(),
        LogFormat::Json => {
            registry.with(fmt::layer().json().flatten_event(true).with_span_list(false).with_writer(to)).try_init()
        }
    };
    Ok(())
}

/// Writes an error as a line of a JSON log, whatever the filter says, and also before logging is initialised.
pub(super) fn log_error_as_json(message: &str) {
    let line = json!({ "timestamp": Timestamp::now(), "level": "ERROR", "message": message, "target": module_path!() });
    // There is no other place to report this failure.
    let _ = PlainStderr.write_all(format!("{line}\n").as_bytes());
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn a30_no_text_begins_a_new_line_and_json_keeps_its_meaning() {
        let text = "a\nb\rc\u{85}d\u{2028}e";
        assert_eq!(as_one_line(&format!("{text}\n")), "a\\nb\\rc\\u0085d\\u2028e\n");

        let line = format!("{}\n", json!(text));
        assert_eq!(serde_json::from_str::<Value>(&as_one_line(&line)).unwrap(), text);
    }
}

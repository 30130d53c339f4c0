//! Prints the results of checks as they come.

use std::process::ExitCode;

use anyhow::Result;
use serde::Serialize;

use super::failure::{message_of, remedy_of};
use crate::output::{Output, Style};

/// The result of a check that did not fail.
pub(crate) enum Outcome {
    Passed(String),
    /// It works, but needs attention.
    Warning(String),
    /// The check could not run, for a reason that is not an error.
    Skipped(String),
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
enum CheckState {
    Passed,
    Warning,
    Skipped,
    Failed,
}

#[derive(Serialize)]
struct Line {
    result: CheckState,
    message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    remedy: Option<String>,
}

/// The results so far.
pub(crate) struct Report<'o> {
    out: &'o mut Output,
    checks: Vec<Line>,
}

impl<'o> Report<'o> {
    pub(crate) fn new(out: &'o mut Output) -> Self {
        Self { out, checks: Vec::new() }
    }

    /// Adds the result of a check. Returns whether it did not fail.
    pub(crate) fn add(&mut self, result: Result<Outcome>) -> Result<bool> {
        let remedy = result.as_ref().err().map(remedy_of);
        let (result, style, word, message) = match result {
            Ok(Outcome::Passed(text)) => (CheckState::Passed, Style::Good, "ok", text),
            Ok(Outcome::Warning(text)) => (CheckState::Warning, Style::Warning, "warning", text),
            Ok(Outcome::Skipped(text)) => (CheckState::Skipped, Style::Warning, "skipped", text),
            Err(error) => (CheckState::Failed, Style::Bad, "FAILED", message_of(&error)),
        };
        self.say(&format!("{} {message}", self.out.paint(style, &format!("{word:<8}"))))?;
        if let Some(remedy) = &remedy {
            self.say(&format!("         Remedy: {remedy}."))?;
        }
        self.checks.push(Line { result, message, remedy });
        Ok(result != CheckState::Failed)
    }

    /// Prints a line now, because the next check can take a while.
    pub(crate) fn say(&mut self, text: &str) -> Result<()> {
        self.out.line(text)?;
        self.out.flush_now()
    }

    /// Prints the verdict.
    pub(crate) fn finish(mut self) -> Result<ExitCode> {
        self.out.data(&serde_json::json!({ "checks": self.checks }))?;
        let has = |state| self.checks.iter().any(|check| check.result == state);
        if has(CheckState::Failed) {
            return Ok(ExitCode::from(1));
        }
        let verdict = if has(CheckState::Skipped) { "all checks that could run passed" } else { "all checks passed" };
        self.say(&self.out.paint(Style::Good, verdict))?;
        Ok(ExitCode::SUCCESS)
    }
}

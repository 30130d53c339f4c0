//! The terminal output of the demo and the smoke test.
//!
//! Errors of writes are ignored: a closed output (`| head`) must not prevent the cleanup.

mod check;
mod layout;

use std::{
    cell::Cell,
    env,
    future::Future,
    io::{self, IsTerminal, Write},
    pin::pin,
    time::{Duration, Instant},
};

use layout::{columns, wrap};

/// A shorter wait shows nothing on a terminal.
const QUIET: Duration = Duration::from_secs(1);
/// How often a long wait prints a line if the output is not a terminal.
const SELDOM: Duration = Duration::from_secs(10);
/// Indentation of everything in a step.
const INDENT: &str = "   ";

/// Standard output, and the number of the current step.
pub struct Screen {
    /// Whether lines may be drawn over.
    live: bool,
    colours: bool,
    /// Whether only long waits are shown.
    is_quiet: Cell<bool>,
    steps: Cell<u32>,
    checks: Cell<u32>,
    began: Instant,
    step_began: Cell<Instant>,
}

/// The style of a text, if the terminal has colours.
#[derive(Clone, Copy)]
enum Style {
    Bold = 1,
    Dim = 2,
    Green = 32,
    Cyan = 36,
}

impl Default for Screen {
    /// Standard output as it is.
    fn default() -> Self {
        let is_set = |name| env::var_os(name).is_some_and(|value| !value.is_empty());
        let live = io::stdout().is_terminal() && env::var_os("TERM").is_none_or(|term| term != "dumb");
        let now = Instant::now();
        Self {
            live,
            colours: live && !is_set("NO_COLOR"),
            is_quiet: Cell::new(false),
            steps: Cell::new(0),
            checks: Cell::new(0),
            began: now,
            step_began: Cell::new(now),
        }
    }
}

impl Screen {
    /// Prints a title before the first step.
    pub fn title(&self, title: &str) {
        for line in wrap(title, layout::WIDTH) {
            self.line(&self.painted(Style::Bold, &line));
        }
        self.line("");
    }

    /// Begins a step with a headline and a short description.
    pub fn step(&self, headline: &str, about: &str) {
        if self.is_quiet.get() {
            return;
        }
        self.end_step();
        self.steps.set(self.steps.get() + 1);
        self.line(&self.painted(Style::Bold, &format!("{}  {headline}", self.steps.get())));
        self.say(about);
    }

    /// Ends the current step, if any, and prints its duration.
    pub fn end_step(&self) {
        if self.steps.get() > 0 {
            let seconds = format!("{INDENT}({:.1} s)", self.step_began.get().elapsed().as_secs_f64());
            self.line(&self.painted(Style::Dim, &seconds));
            self.line("");
        }
        self.step_began.set(Instant::now());
    }

    /// Prints plain text.
    pub fn say(&self, text: &str) {
        for line in wrap(text, layout::WIDTH - INDENT.len()) {
            self.line(&format!("{INDENT}{line}"));
        }
    }

    /// Prints the command that a user would type for the next action.
    pub fn command(&self, command: &str) {
        self.line(&self.painted(Style::Cyan, &format!("{INDENT}$ {command}")));
    }

    /// Prints what a command has printed. Only sentences that are too long are changed.
    pub fn output(&self, text: &str) {
        for line in layout::indented_output(text, layout::WIDTH - INDENT.len()) {
            self.line(format!("{INDENT}{line}").trim_end());
        }
    }

    /// Awaits `work`, and neither prints nor counts its steps, commands and checks.
    pub fn quietly<F: Future>(&self, work: F) -> impl Future<Output = F::Output> {
        /// Also ends the silence if the work is interrupted.
        struct Restore<'s>(&'s Cell<bool>, bool);
        impl Drop for Restore<'_> {
            fn drop(&mut self) {
                self.0.set(self.1);
            }
        }
        let work = Box::pin(work);
        async move {
            let _restore = Restore(&self.is_quiet, self.is_quiet.replace(true));
            work.await
        }
    }

    /// Prints a table with the header `head`.
    pub fn table(&self, head: &[&str], rows: &[Vec<String>]) {
        let mut lines = columns(head, rows).into_iter();
        if let Some(head) = lines.next().filter(|head| !head.is_empty()) {
            self.line(&self.painted(Style::Dim, &format!("{INDENT}  {head}")));
        }
        lines.for_each(|row| self.line(&format!("{INDENT}  {row}")));
    }

    /// Prints a measurement in a form that scripts can parse: `figure NAME VALUE UNIT`, without indentation.
    pub fn figure(&self, name: &str, value: f64, unit: &str) {
        self.line(&format!("figure {name} {value:.1} {unit}"));
    }

    /// Prints a check that passed.
    pub fn tick(&self, check: &str) {
        self.checks.set(self.checks.get() + u32::from(!self.is_quiet.get()));
        let mut lines = wrap(check, layout::WIDTH - INDENT.len() - 2).into_iter();
        self.line(&format!("{INDENT}{} {}", self.painted(Style::Green, "✓"), lines.next().unwrap_or_default()));
        lines.for_each(|line| self.line(&format!("{INDENT}  {line}")));
    }

    /// Awaits `work`. If it takes long, shows `what` and the elapsed time.
    pub async fn while_waiting<F: Future>(&self, what: &str, seen: impl Fn() -> String, work: F) -> F::Output {
        let mut work = pin!(work);
        let begin = Instant::now();
        let pause = if self.live { QUIET / 4 } else { SELDOM };
        let mut drawn = false;
        loop {
            tokio::select! {
                biased;
                done = &mut work => {
                    if drawn && self.live {
                        self.write("\r\x1b[2K");
                    }
                    return done;
                }
                () = tokio::time::sleep(pause) => {}
            }
            if begin.elapsed() >= QUIET {
                drawn = true;
                self.draw_wait(what, &seen(), begin.elapsed());
            }
        }
    }

    /// The number of steps and of checks that passed, and the seconds since the beginning.
    pub fn count(&self) -> (u32, u32, f64) {
        (self.steps.get(), self.checks.get(), self.began.elapsed().as_secs_f64())
    }

    fn draw_wait(&self, what: &str, seen: &str, elapsed: Duration) {
        let (room, short) = (layout::WIDTH - INDENT.len(), format!("… {} s: {what}", elapsed.as_secs()));
        // Half a sentence would look like an error.
        let long = Some(format!("{short} (now: {seen})")).filter(|it| !seen.is_empty() && it.chars().count() <= room);
        let shown: String = long.unwrap_or(short).replace('\n', " ").chars().take(room).collect();
        if self.live {
            self.write(&format!("\r\x1b[2K{}", self.painted(Style::Dim, &format!("{INDENT}{shown}"))));
        } else {
            self.write(&format!("{INDENT}{shown}\n"));
        }
    }

    fn painted(&self, style: Style, text: &str) -> String {
        if self.colours { format!("\x1b[{}m{text}\x1b[0m", style as u8) } else { text.to_owned() }
    }

    fn line(&self, line: &str) {
        if !self.is_quiet.get() {
            self.write(&format!("{line}\n"));
        }
    }

    #[expect(clippy::unused_self, reason = "a method, so that only a screen can print")]
    fn write(&self, text: &str) {
        let mut out = io::stdout().lock();
        let _ = out.write_all(text.as_bytes()).and_then(|()| out.flush());
    }
}

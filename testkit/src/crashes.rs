//! Makes a test fail with the cause if a controller or webhook that it depends on has crashed.
//!
//! Each test has a thread of its own. It depends on the programs that this thread has started, and on those of the fixtures that it shares.

use std::{cell::RefCell, fmt::Debug, os::unix::process::ExitStatusExt, process::ExitStatus, sync::Weak};

use anyhow::{Error, Result};
use rustix::process::Signal;

/// The exit code of a Rust program whose main thread has panicked.
const PANICKED: i32 = 101;

thread_local! {
    static WATCHED: RefCell<Vec<Watched>> = const { RefCell::new(Vec::new()) };
}

/// A child process.
pub(crate) trait Child: Debug + Send + Sync {
    /// Its exit status and an error with the end of its log, if it has ended.
    fn end(&self) -> Option<(ExitStatus, Error)>;
}

/// A program that a test depends on.
#[derive(Clone, Debug)]
pub(crate) struct Watched {
    process: Weak<dyn Child>,
    /// A test may stop its own program, or expect it to exit. A shared one must not end at all.
    is_shared: bool,
}

/// The current test depends on this program from now on.
pub(crate) fn watch(process: Weak<dyn Child>) {
    WATCHED.with_borrow_mut(|watched| watched.push(Watched { process, is_shared: false }));
}

/// Runs the set-up of a fixture, and also returns the programs that it has left running.
pub(crate) async fn started_by<T>(set_up: impl Future<Output = T>) -> (T, Vec<Watched>) {
    let before = WATCHED.with_borrow(Vec::len);
    let fixture = set_up.await;

    let is_running = |watched: &&Watched| watched.process.upgrade().is_some_and(|own| own.end().is_none());
    let shared = |watched: &Watched| Watched { process: watched.process.clone(), is_shared: true };
    (fixture, WATCHED.with_borrow(|watched| watched[before..].iter().filter(is_running).map(shared).collect()))
}

/// The current test depends on the programs of a fixture from now on.
pub(crate) fn share(programs: &[Watched]) {
    WATCHED.with_borrow_mut(|watched| watched.extend_from_slice(programs));
}

/// Fails with the end of its log if a program of the current test has crashed.
pub(crate) fn ensure_none() -> Result<()> {
    for Watched { process, is_shared } in WATCHED.with_borrow(Clone::clone) {
        if let Some((status, error)) = process.upgrade().and_then(|process| process.end())
            && (is_shared || is_crash(status))
        {
            return Err(error);
        }
    }
    Ok(())
}

/// Tests stop programs only with these two signals. A stack overflow, for example, ends with `SIGABRT`.
pub(crate) fn is_crash(status: ExitStatus) -> bool {
    let is_stop = |signal| [Signal::KILL, Signal::TERM].map(Signal::as_raw).contains(&signal);
    status.code() == Some(PANICKED) || status.signal().is_some_and(|signal| !is_stop(signal))
}

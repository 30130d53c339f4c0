//! Waits for a state, or checks that a state does not change. A failure shows the last state.

use std::{fmt::Display, time::Duration};

use anyhow::{Result, anyhow};
use tokio::time::{Instant, sleep, timeout_at};

use crate::crashes;

/// The deadline of [`eventually`]. Far longer than any step takes, so that tests do not fail on a busy machine.
pub const GENEROUS: Duration = Duration::from_mins(3);

/// Pauses between two probes: short at first, because most states are reached soon, and half a second at most.
const FIRST_PAUSE: Duration = Duration::from_millis(40);
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

/// The error for a process that has ended. It does not come back, so waiting is of no use.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Ended(pub(crate) String);

/// Repeats `probe` until it succeeds, for at most [`GENEROUS`], and returns its result.
///
/// A failed probe means "not yet", so API errors can be returned with `?`. Its error says what it found:
/// `ensure!(found == 3, "{found} of 3 objects")`.
///
/// # Errors
/// When the deadline passes. The error says what was awaited, for how long, and the last error of the probe. At once, if the probe
/// fails because a process has ended, or if a controller or webhook of the test has crashed.
pub async fn eventually<T, F>(what: impl Display, probe: F) -> Result<T>
where
    F: AsyncFnMut() -> Result<T>,
{
    eventually_within(GENEROUS, what, probe).await
}

/// [`eventually`] with another deadline, for something that must be fast or is known to be slow.
///
/// # Errors
/// As [`eventually`].
pub async fn eventually_within<T, F>(deadline: Duration, what: impl Display, mut probe: F) -> Result<T>
where
    F: AsyncFnMut() -> Result<T>,
{
    let end = Instant::now() + deadline;
    let mut pause = FIRST_PAUSE;
    let mut last = None;
    loop {
        // A probe that hangs (on a paused server) must not exceed the deadline either.
        let probed = timeout_at(end, probe()).await;
        crashes::ensure_none()?;
        match probed {
            Ok(Ok(found)) => return Ok(found),
            Ok(Err(ended)) if ended.is::<Ended>() => return Err(ended),
            Ok(Err(seen)) => last = Some(seen),
            Err(_) => break,
        }
        if Instant::now() + pause >= end {
            break;
        }
        sleep(pause).await;
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
    let seen = last.map_or_else(|| "nothing: the first probe has not returned".to_owned(), |seen| format!("{seen:#}"));
    Err(anyhow!("waited {deadline:?} for this, in vain: {what}; last seen: {seen}"))
}

/// Repeats `probe` for the whole `span`, and fails at the first probe that fails: for a state that must not change.
///
/// # Errors
/// The error says what should have stayed true, when it changed, and what the probe found.
pub async fn holds_for<F>(span: Duration, what: impl Display, mut probe: F) -> Result<()>
where
    F: AsyncFnMut() -> Result<()>,
{
    let start = Instant::now();
    loop {
        let probed = probe().await;
        crashes::ensure_none()?;
        if let Err(seen) = probed {
            return Err(anyhow!("held only {:?} of {span:?}: {what}; seen: {seen:#}", start.elapsed()));
        }
        if start.elapsed() >= span {
            return Ok(());
        }
        sleep(Duration::from_millis(100).min(span)).await;
    }
}

/// Checks that `text` contains all of `parts`.
///
/// # Errors
/// The error names the missing parts, and shows the text.
#[track_caller]
pub fn says(text: &str, parts: &[&str]) -> Result<()> {
    let missing: Vec<_> = parts.iter().filter(|part| !text.contains(**part)).collect();
    anyhow::ensure!(missing.is_empty(), "{missing:?} are not in: {text} (at {})", std::panic::Location::caller());
    Ok(())
}

#[cfg(test)]
mod tests {
    use anyhow::ensure;

    use super::*;

    const SHORT: Duration = Duration::from_millis(200);

    #[tokio::test]
    async fn a_successful_probe_is_returned() -> Result<()> {
        let mut looks = 0;
        let found = eventually("the third look", async || {
            looks += 1;
            ensure!(looks == 3, "look {looks}");
            Ok(looks)
        })
        .await?;
        ensure!(found == 3, "{found}");
        Ok(())
    }

    #[tokio::test]
    async fn at_the_deadline_the_last_error_is_shown() {
        let mut looks = 0;
        let probe = async || {
            looks += 1;
            Err::<(), _>(anyhow!("look {looks}").context("not yet"))
        };
        let message = eventually_within(SHORT, "the impossible", probe).await.unwrap_err().to_string();
        assert!(message.contains("the impossible"), "{message}");
        assert!(looks > 1 && message.ends_with(&format!("not yet: look {looks}")), "{message}");
    }

    #[tokio::test]
    async fn a_hanging_probe_ends_at_the_deadline() {
        let hangs = async || std::future::pending::<Result<()>>().await;
        let message = eventually_within(SHORT, "an answer", hangs).await.unwrap_err().to_string();
        assert!(message.contains("has not returned"), "{message}");
    }

    #[tokio::test]
    async fn holds_for_fails_at_the_first_failed_probe() -> Result<()> {
        holds_for(SHORT, "nothing happens", async || Ok(())).await?;
        let mut looks = 0;
        let probe = async || {
            looks += 1;
            ensure!(looks < 2, "look {looks}");
            Ok(())
        };
        let message = holds_for(SHORT, "nothing happens", probe).await.unwrap_err().to_string();
        ensure!(looks == 2 && message.ends_with("nothing happens; seen: look 2"), "{message}");
        Ok(())
    }
}

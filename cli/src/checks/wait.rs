//! Waits for a state of the cluster.

use std::time::{Duration, Instant};

use anyhow::Result;
use tokio::time::sleep;

/// The pause between two attempts.
const PAUSE: Duration = Duration::from_millis(300);

/// The wanted state, or a description of the current one.
pub(crate) type Observed<T> = Result<T, String>;

/// Calls `observe` until it finds the wanted state, for at most `timeout`. Returns its last result.
///
/// # Errors
/// The first error of `observe`. Errors are not retried.
pub(crate) async fn until<T>(
    timeout: Duration,
    mut observe: impl AsyncFnMut() -> Result<Observed<T>>,
) -> Result<Observed<T>> {
    let begin = Instant::now();
    loop {
        let seen = observe().await?;
        if seen.is_ok() || begin.elapsed() > timeout {
            return Ok(seen);
        }
        sleep(PAUSE).await;
    }
}

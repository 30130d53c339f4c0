//! The pauses of a watch after errors. The backoff of kube ignores `Retry-After`, and takes the start of each attempt
//! to list for a success.

use std::time::Duration;

use futures::{Stream, StreamExt, stream};
use kube::runtime::watcher::{Error, Event, Result};
use nsclass_shared::backoff::{Backoff, jittered, random};
use tokio::time::{Instant, sleep};

const BACKOFF: Backoff = Backoff { first: Duration::from_millis(800), longest: Duration::from_secs(15) };
/// A watch that has had no error for this long works, even if it has no events. No pause is longer.
const RECOVERED: Duration = Duration::from_mins(2);

#[derive(Default)]
struct Failures {
    count: u32,
    last: Option<Instant>,
}

/// Passes each error on at once, and pauses before the next request.
pub(super) fn after_errors<K>(
    events: impl Stream<Item = Result<Event<K>>> + Send,
) -> impl Stream<Item = Result<Event<K>>> + Send {
    stream::unfold((Box::pin(events), Failures::default(), None), |(mut events, mut failures, pause)| async move {
        if let Some(pause) = pause {
            sleep(pause).await;
        }
        let event = events.next().await?;
        let pause = failures.pause_after(&event, Instant::now(), random());
        Some((event, (events, failures, pause)))
    })
}

impl Failures {
    fn pause_after<K>(&mut self, event: &Result<Event<K>>, now: Instant, random: u64) -> Option<Duration> {
        match event {
            Ok(Event::Init | Event::InitApply(_)) => None,
            Ok(_) => {
                self.count = 0;
                None
            }
            Err(error) => {
                let is_series = self.last.replace(now).is_some_and(|last| now - last < RECOVERED);
                self.count = if is_series { self.count.saturating_add(1) } else { 1 };
                Some(jittered(BACKOFF.after(self.count), 25, random).max(retry_after(error)).min(RECOVERED))
            }
        }
    }
}

/// Tells which failures of one watch belong into the log: the first of a series, and each with another cause.
#[derive(Debug, Default)]
pub struct FailureLog(Option<(Option<u16>, Instant)>);

impl FailureLog {
    /// Takes note of a failure, and returns whether to log it.
    pub fn is_news(&mut self, error: &Error) -> bool {
        let code = Self::status(error).map(|status| status.code);
        let now = Instant::now();
        self.0.replace((code, now)).is_none_or(|(before, at)| before != code || now - at >= RECOVERED)
    }

    /// The answer of the API server in a failure, if there was one.
    pub fn status(error: &Error) -> Option<&kube::core::Status> {
        match error {
            Error::InitialListFailed(kube::Error::Api(status))
            | Error::WatchStartFailed(kube::Error::Api(status))
            | Error::WatchFailed(kube::Error::Api(status))
            | Error::WatchError(status) => Some(status),
            _ => None,
        }
    }
}

fn retry_after(error: &Error) -> Duration {
    let details = FailureLog::status(error).and_then(|status| status.details.as_ref());
    Duration::from_secs(details.map_or(0, |details| details.retry_after_seconds).into())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn fault10_pauses_grow_until_a_list_is_complete_and_follow_retry_after() {
        let mut failures = Failures::default();
        let now = Instant::now();
        let mut pause = |event: Result<Event<()>>| failures.pause_after(&event, now, 25).map(|pause| pause.as_millis());
        for expected in [800, 1600, 3200] {
            assert_eq!([pause(Ok(Event::Init)), pause(Ok(Event::InitApply(())))], [None; 2]);
            assert_eq!(pause(Err(Error::NoResourceVersion)), Some(expected));
        }
        assert_eq!([pause(Ok(Event::InitDone)), pause(Err(Error::NoResourceVersion))], [None, Some(800)]);
        let busy = serde_json::from_value(json!({ "code": 429, "details": { "retryAfterSeconds": 8 } })).unwrap();
        assert_eq!(pause(Err(Error::InitialListFailed(kube::Error::Api(busy)))), Some(8000));
    }
}

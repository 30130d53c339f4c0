//! Decides whether this replica may write now.
//!
//! The leader may write until its **renew deadline**, which each renewal of the lease extends. The guard compares the
//! deadline with the monotonic clock on every check, so the right to write expires even if the lease task hangs.
//!
//! A **series** is a group of writes that belong together. A leader that shuts down lets each series finish first.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use nsclass_runtime::Latch;
use nsclass_shared::lease::Moment;
use thiserror::Error;
use tokio_util::task::{TaskTracker, task_tracker::TaskTrackerToken};

/// The guard refused a write. It was not sent.
#[derive(Error, Clone, Copy, Debug, PartialEq, Eq)]
#[error("this replica is not the leader, so the write was not sent")]
pub struct NotLeading;

/// Checked before every write. Clones share their state.
///
/// The guard refuses writes before the election and after the renew deadline. When the process stops or the lease task
/// ends, the guard is closed, and refuses writes permanently.
#[derive(Clone, Debug)]
pub struct LeaderGuard(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    /// When the guard was created. A [`Moment`] is the time since then.
    origin: Instant,
    /// The renew deadline in nanoseconds since `origin`, or 0 before the election.
    deadline: AtomicU64,
    /// The writes in progress. After this tracker is closed, no write may begin.
    writes: TaskTracker,
    /// The series of writes in progress. This tracker is closed before `writes`.
    series: TaskTracker,
    elected: Latch,
}

/// Counts a write as in progress until this permit is dropped.
#[derive(Debug)]
pub struct Permit {
    guard: LeaderGuard,
    _counted: TaskTrackerToken,
}

/// Closes the guard when this value is dropped.
#[derive(Debug)]
pub struct ClosesOnDrop(LeaderGuard);

impl Default for LeaderGuard {
    /// A guard that refuses writes.
    fn default() -> Self {
        Self(Arc::new(Inner {
            origin: Instant::now(),
            deadline: AtomicU64::new(0),
            writes: TaskTracker::new(),
            series: TaskTracker::new(),
            elected: Latch::default(),
        }))
    }
}

impl LeaderGuard {
    /// Whether a write may begin now. This can change before the write. Use [`Self::begin_write`] to be sure.
    pub fn may_write(&self) -> bool {
        !self.0.writes.is_closed() && self.is_in_time()
    }

    /// Begins a write. A leader that stops waits for the write before it releases the lease.
    ///
    /// # Errors
    /// This replica does not lead.
    pub(crate) fn begin_write(&self) -> Result<Permit, NotLeading> {
        // Count the write before the check. If the guard is closed meanwhile, then either `end_writes` waits for this
        // write, or the check fails.
        let counted = self.0.writes.token();
        if self.may_write() { Ok(Permit { guard: self.clone(), _counted: counted }) } else { Err(NotLeading) }
    }

    /// Begins a series, such as a Git push and the write that records the push. The series lasts until the token is
    /// dropped. Returns `None` if this replica does not lead or is stopping.
    pub(crate) fn begin_series(&self) -> Option<TaskTrackerToken> {
        let counted = self.0.series.token();
        let may_begin = !self.0.series.is_closed() && self.may_write();
        may_begin.then_some(counted)
    }

    /// Set when this replica is elected, which happens at most once in a process.
    pub(crate) fn election(&self) -> &Latch {
        &self.0.elected
    }

    /// Waits for [`Self::election`].
    pub async fn elected(&self) {
        self.0.elected.wait().await;
    }

    /// The current time on the clock of the deadline.
    pub(crate) fn now(&self) -> Moment {
        Moment(self.0.origin.elapsed())
    }

    pub(super) async fn sleep_until(&self, moment: Moment) {
        tokio::time::sleep_until((self.0.origin + moment.0).into()).await;
    }

    /// Sets the renew deadline, and marks this replica as elected.
    pub(super) fn extend(&self, until: Moment) {
        self.0.deadline.store(nanos(until.0), Ordering::SeqCst);
        self.0.elected.set();
    }

    /// Refuses new writes permanently. Writes in progress may continue until the deadline.
    pub(super) fn close(&self) {
        self.0.writes.close();
    }

    pub(super) fn closes_on_drop(&self) -> ClosesOnDrop {
        ClosesOnDrop(self.clone())
    }

    /// Lets the series in progress end, then refuses new writes, and waits for the writes in progress.
    pub(super) async fn end_writes(&self) {
        self.0.series.close();
        self.0.series.wait().await;
        self.close();
        self.0.writes.wait().await;
    }

    /// Whether this replica was the leader and its deadline has passed.
    pub(super) fn has_lapsed(&self) -> bool {
        let was_elected = self.0.deadline.load(Ordering::SeqCst) != 0;
        was_elected && !self.is_in_time()
    }

    fn is_in_time(&self) -> bool {
        nanos(self.now().0) < self.0.deadline.load(Ordering::SeqCst)
    }

    /// A guard that allows all writes, for tests.
    #[cfg(test)]
    pub(crate) fn leading() -> Self {
        let guard = Self::default();
        guard.extend(Moment(Duration::from_hours(24)));
        guard
    }
}

impl Permit {
    /// Whether the write may continue, because the deadline has not passed.
    pub(super) fn is_in_time(&self) -> bool {
        self.guard.is_in_time()
    }
}

impl Drop for ClosesOnDrop {
    fn drop(&mut self) {
        self.0.close();
    }
}

fn nanos(span: Duration) -> u64 {
    // This is enough for 584 years.
    u64::try_from(span.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn s42_no_write_begins_before_the_election_or_after_the_deadline() {
        let guard = LeaderGuard::default();
        assert!(guard.begin_write().is_err());
        guard.extend(guard.now() + Duration::from_mins(1));
        assert!(guard.begin_write().unwrap().is_in_time());
        guard.extend(guard.now());
        assert_eq!(guard.begin_write().unwrap_err(), NotLeading);
    }

    #[tokio::test]
    async fn s42_a_closed_guard_refuses_new_writes_and_waits_for_those_in_progress() {
        let guard = LeaderGuard::leading();
        let permit = guard.begin_write().unwrap();
        guard.close();
        assert!(guard.begin_write().is_err() && permit.is_in_time());
        let ended = tokio::time::timeout(Duration::from_millis(50), guard.end_writes()).await;
        assert!(ended.is_err(), "a write is in progress");
        drop(permit);
        guard.end_writes().await;
    }

    #[test]
    fn f57_a_leader_that_stops_ends_its_series_and_begins_no_other() {
        let guard = LeaderGuard::leading();
        let series = guard.begin_series().unwrap();
        assert!(guard.end_writes().now_or_never().is_none());
        assert!(guard.may_write() && guard.begin_series().is_none());
        drop(series);
        assert!(guard.end_writes().now_or_never().is_some() && !guard.may_write());
    }

    #[test]
    fn f57_s42_a_leader_begins_no_series_after_its_deadline() {
        let guard = LeaderGuard::leading();
        assert!(guard.begin_series().is_some());
        guard.extend(guard.now());
        assert!(guard.begin_series().is_none());
    }

    #[tokio::test]
    async fn fault07_no_write_begins_after_the_lease_task_panicked() {
        let guard = LeaderGuard::leading();
        let holds = guard.clone();
        let task = tokio::spawn(async move {
            let _closed_at_the_end = holds.closes_on_drop();
            panic!("on purpose");
        });
        assert!(task.await.unwrap_err().is_panic());
        assert!(!guard.may_write());
    }
}

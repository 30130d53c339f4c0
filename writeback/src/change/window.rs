//! Groups changes into commits (folders.md F51). A window collects the changes of one author to one target, until there
//! are no more changes for a while, a limit is reached, or another author makes a change.

use std::time::Duration;

/// When a window closes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// How long after its last change.
    pub(crate) silence: Duration,
    /// How long after its first change, even if more changes arrive.
    pub(crate) age: Duration,
    /// At which total size of its changes, in bytes.
    pub(crate) bytes: usize,
}

impl Limits {
    /// The limits for `commit.window` of a provider. The maximum age is six times this duration.
    pub(crate) fn new(silence: Duration, bytes: usize) -> Self {
        Self { silence, age: silence * 6, bytes }
    }
}

/// A closed window: the changes of one commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Batch<A, T, C> {
    /// The author of the changes.
    pub author: A,
    /// The target of the changes.
    pub target: T,
    /// The changes in order. Never empty.
    pub changes: Vec<C>,
}

#[derive(Debug)]
struct OpenWindow<A, T, C> {
    batch: Batch<A, T, C>,
    bytes: usize,
    first: Duration,
    last: Duration,
}

/// Collects changes in at most one open window. Times are measured from any fixed point and must not decrease.
#[derive(Debug)]
pub(crate) struct Window<A, T, C> {
    limits: Limits,
    open: Option<OpenWindow<A, T, C>>,
}

impl<A: PartialEq, T: PartialEq, C> Window<A, T, C> {
    /// Creates a collector without an open window.
    pub fn new(limits: Limits) -> Self {
        Self { limits, open: None }
    }

    /// Changes the limits.
    pub fn set_limits(&mut self, limits: Limits) {
        self.limits = limits;
    }

    /// Adds a change with a size of `bytes`. Returns the windows that this closes, in order: that of another author or
    /// target, and the current one if it has reached a limit.
    pub fn add(&mut self, now: Duration, author: A, target: T, change: C, bytes: usize) -> Vec<Batch<A, T, C>> {
        let mut closed_batches = Vec::new();
        let fits_open_window =
            self.open.as_ref().is_some_and(|open| open.batch.author == author && open.batch.target == target);
        if !fits_open_window || self.is_due(now) {
            closed_batches.extend(self.close());
        }

        match &mut self.open {
            Some(open) => {
                open.batch.changes.push(change);
                open.bytes += bytes;
                open.last = now;
            }
            None => {
                self.open = Some(OpenWindow {
                    batch: Batch { author, target, changes: vec![change] },
                    bytes,
                    first: now,
                    last: now,
                });
            }
        }

        let is_full = self.open.as_ref().is_some_and(|open| open.bytes >= self.limits.bytes);
        if is_full || self.is_due(now) {
            closed_batches.extend(self.close());
        }
        closed_batches
    }

    /// Closes and returns the window if its deadline has passed.
    pub fn due(&mut self, now: Duration) -> Option<Batch<A, T, C>> {
        if self.is_due(now) { self.close() } else { None }
    }

    /// When the window closes if no more changes arrive.
    pub fn deadline(&self) -> Option<Duration> {
        let open = self.open.as_ref()?;
        Some((open.last + self.limits.silence).min(open.first + self.limits.age))
    }

    /// Closes and returns the window immediately.
    pub fn close(&mut self) -> Option<Batch<A, T, C>> {
        self.open.take().map(|open| open.batch)
    }

    /// The target of the open window.
    pub fn target(&self) -> Option<&T> {
        self.open.as_ref().map(|open| &open.batch.target)
    }

    /// The changes in the open window.
    pub(crate) fn changes(&self) -> &[C] {
        self.open.as_ref().map_or(&[], |open| &open.batch.changes)
    }

    fn is_due(&self, now: Duration) -> bool {
        self.deadline().is_some_and(|deadline| deadline <= now)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const LIMITS: Limits = Limits { silence: Duration::from_secs(5), age: Duration::from_secs(30), bytes: 100 };

    fn at(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn f51_a_window_closes_for_another_author_or_target_after_a_pause_and_at_its_size_limit() {
        let mut window = Window::new(LIMITS);
        assert!(window.add(at(0), "ann", "t", 1, 10).is_empty());
        assert!(window.add(at(4), "ann", "t", 2, 10).is_empty());
        let ended = window.add(at(5), "bob", "t", 3, 10);
        assert_eq!(ended, [Batch { author: "ann", target: "t", changes: vec![1, 2] }]);
        assert_eq!(window.add(at(6), "bob", "u", 4, 10)[0].changes, [3]);
        assert_eq!(window.due(at(10)), None);
        assert_eq!(window.due(at(11)).unwrap().changes, [4]);
        assert_eq!(window.add(at(12), "bob", "u", 5, 100)[0].changes, [5]);
        assert!(window.target().is_none() && window.deadline().is_none());
    }

    #[test]
    fn f51_a_window_closes_at_its_maximum_age_although_changes_continue() {
        let mut window = Window::new(LIMITS);
        let ended: Vec<u64> =
            (0..60).filter(|second| !window.add(at(*second), "ann", "t", *second, 0).is_empty()).collect();
        assert_eq!(ended, [30]);
    }

    #[test]
    fn f51_without_a_window_each_change_is_a_commit() {
        let mut window = Window::new(Limits::new(Duration::ZERO, 100));
        assert_eq!(window.add(at(0), "ann", "t", 1, 10)[0].changes, [1]);
    }

    proptest! {
        #[test]
        fn f51_every_change_is_in_exactly_one_batch_in_order_with_its_author_and_target(
            steps in prop::collection::vec((0_u64..8, 0_u8..3, 0_u8..2, 0_usize..60), 0..60),
        ) {
            let mut window = Window::new(LIMITS);
            let mut now = Duration::ZERO;
            let mut batches = Vec::new();
            let mut given = Vec::new();
            for (index, (pause, author, target, bytes)) in steps.into_iter().enumerate() {
                now += at(pause);
                batches.extend(window.due(now));
                given.push((author, target, index));
                batches.extend(window.add(now, author, target, index, bytes));
                prop_assert!(window.deadline().is_none_or(|deadline| deadline > now && deadline <= now + LIMITS.silence));
            }
            batches.extend(window.close());
            prop_assert!(batches.iter().all(|batch| !batch.changes.is_empty()));
            let taken = batches.iter().flat_map(|b| b.changes.iter().map(|index| (b.author, b.target, *index)));
            prop_assert_eq!(taken.collect::<Vec<_>>(), given);
        }
    }
}

//! Limits how fast namespaces are emptied (class.md C47), so that one mistake does not empty all namespaces of a class
//! at once.
//!
//! A few namespaces of a class are emptied immediately, and the others one by one, like the node controller of
//! Kubernetes slows down evictions if many nodes fail. No approval is needed. If the change is undone in time, only few
//! namespaces are affected.
//!
//! The state is kept in memory. A new leader reads from the bindings which namespaces wait, and until when.

pub(crate) mod classes;
mod size;

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};

/// How many namespaces of a class can be emptied immediately.
pub const AT_ONCE: i32 = 3;
/// The period to which `removals.pacePercent` applies.
pub const WINDOW: SignedDuration = SignedDuration::from_mins(10);

/// How many namespaces can be emptied within [`WINDOW`]. `bound` is the number of namespaces that had the class when
/// the first one began to wait.
pub fn rate(bound: usize, percent: u8) -> usize {
    (bound * usize::from(percent)).div_ceil(100).max(3)
}

/// The token bucket of one class.
#[derive(Debug, Clone)]
pub struct Pace {
    /// The time between two waiting namespaces.
    interval: SignedDuration,
    /// When the bucket is full again.
    full_at: Timestamp,
    /// Waiting namespaces, with the time of their turn.
    waiting: BTreeMap<String, Timestamp>,
    /// The latest of these times.
    last_turn: Timestamp,
    /// Namespaces that have a token and are being emptied.
    going: BTreeSet<String>,
}

impl Default for Pace {
    fn default() -> Self {
        let start = Timestamp::MIN;
        Self {
            interval: WINDOW / 3,
            full_at: start,
            waiting: BTreeMap::new(),
            last_turn: start,
            going: BTreeSet::new(),
        }
    }
}

/// The waiting namespaces, for the status of the class.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Waits {
    /// The number of namespaces.
    pub namespaces: usize,
    /// When it is the turn of the last one.
    pub until: Timestamp,
}

/// The time between two turns.
fn interval(bound: usize, percent: u8) -> SignedDuration {
    WINDOW / i32::try_from(rate(bound, percent)).unwrap_or(i32::MAX)
}

impl Pace {
    /// Asks for permission to empty a namespace. Returns nothing if it can be emptied now, or the time to ask again.
    ///
    /// `bound` counts the namespaces with the class; `percent` of them can be emptied within [`WINDOW`]. It is only
    /// called while no namespace waits.
    pub fn ask(
        &mut self,
        namespace: &str,
        bound: impl FnOnce() -> usize,
        percent: u8,
        now: Timestamp,
    ) -> Option<Timestamp> {
        if self.going.contains(namespace) {
            return None;
        }
        if self.waiting.is_empty() {
            self.interval = interval(bound(), percent);
        }
        let free_at = minus(self.full_at, self.interval * (AT_ONCE - 1));
        let turn = match self.waiting.get(namespace) {
            Some(turn) => *turn,
            None if self.waiting.is_empty() => free_at,
            None => free_at.max(plus(self.last_turn, self.interval)),
        };
        let turn = turn.max(free_at);
        if turn > now {
            self.last_turn = self.last_turn.max(turn);
            self.waiting.insert(namespace.to_owned(), turn);
            return Some(turn);
        }
        self.waiting.remove(namespace);
        self.going.insert(namespace.to_owned());
        self.full_at = plus(self.full_at.max(now), self.interval);
        None
    }

    /// The pace of a class in which these namespaces were waiting under an earlier leader.
    pub(crate) fn resumed(waiting: BTreeMap<String, Timestamp>, bound: usize, percent: u8) -> Self {
        let interval = interval(bound, percent);
        let [first, last] = [waiting.values().min(), waiting.values().max()].map(|at| *at.unwrap_or(&Timestamp::MIN));
        Self { interval, full_at: plus(first, interval * (AT_ONCE - 1)), waiting, last_turn: last, ..Self::default() }
    }

    pub(crate) fn turn_of(&self, namespace: &str) -> Option<Timestamp> {
        self.waiting.get(namespace).copied()
    }

    /// Returns the token, because nothing was removed.
    pub(crate) fn give_back(&mut self, namespace: &str) {
        if self.going.remove(namespace) {
            self.full_at = minus(self.full_at, self.interval);
        }
    }

    /// The namespace is empty. Returns whether it had to wait.
    pub(crate) fn is_through(&mut self, namespace: &str) -> bool {
        self.going.remove(namespace);
        let waited = self.waiting.remove(namespace).is_some();
        if self.waiting.is_empty() {
            self.last_turn = Timestamp::MIN;
        }
        waited
    }

    /// The waiting namespaces, if there are any.
    pub fn waits(&self) -> Option<Waits> {
        let until = *self.waiting.values().max()?;
        Some(Waits { namespaces: self.waiting.len(), until })
    }
}

/// Real times never overflow.
fn plus(at: Timestamp, span: SignedDuration) -> Timestamp {
    at.saturating_add(span).unwrap_or(Timestamp::MAX)
}

fn minus(at: Timestamp, span: SignedDuration) -> Timestamp {
    at.saturating_sub(span).unwrap_or(Timestamp::MIN)
}

#[cfg(test)]
mod tests;

//! The bindings and classes whose last write has failed (class.md C130).
//!
//! Other failures are reported in a binding or in the status of a class. These cannot be, so the leader keeps them in
//! memory. A new leader finds them again, because it reconciles everything.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Mutex,
    time::Duration,
};

use nsclass_reconcile::object::Refusal;
use nsclass_shared::mutex::lock;
use tokio::time::Instant;

/// How long a write must keep failing before the status of a class says so. A restart of the API server takes less.
const GRACE: Duration = Duration::from_secs(30);

/// What could not be written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Write {
    /// The binding of a namespace.
    Binding,
    /// The status of a class. A request that comes before it can be the cause, such as that for the finalizer.
    Status,
    /// A revision of a class.
    Revision,
}

impl Write {
    pub(crate) const ALL: [Self; 3] = [Self::Binding, Self::Status, Self::Revision];

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Binding => "binding",
            Self::Status => "status",
            Self::Revision => "revision",
        }
    }
}

/// For how long a write has been failing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Age {
    /// The failure is lasting if the write still fails at this time.
    RecentUntil(Instant),
    Lasting,
}

#[derive(Debug)]
struct FailedWrite {
    age: Age,
    refusal: Refusal,
}

/// The failed writes, each with the name of its namespace or class.
#[derive(Debug, Default)]
pub(crate) struct FailedWrites(Mutex<HashMap<(Write, String), FailedWrite>>);

impl FailedWrites {
    /// Records that a write has failed, for the first time or again.
    pub(crate) fn add(&self, write: Write, name: &str, refusal: Refusal, now: Instant) -> Age {
        let mut all = lock(&self.0);
        let key = (write, name.to_owned());
        let age = match all.get(&key).map(|failed| failed.age) {
            None => Age::RecentUntil(now + GRACE),
            Some(Age::RecentUntil(end)) if now < end => Age::RecentUntil(end),
            Some(_) => Age::Lasting,
        };
        all.insert(key, FailedWrite { age, refusal });
        age
    }

    /// Records that a write has succeeded, or is no longer needed. Returns the age of its failure, if it had one.
    pub(crate) fn remove(&self, write: Write, name: &str) -> Option<Age> {
        lock(&self.0).remove(&(write, name.to_owned())).map(|failed| failed.age)
    }

    pub(crate) fn contains(&self, write: Write, name: &str) -> bool {
        lock(&self.0).contains_key(&(write, name.to_owned()))
    }

    pub(crate) fn count(&self, write: Write) -> usize {
        lock(&self.0).keys().filter(|(failed, _)| *failed == write).count()
    }

    /// The lasting failures of bindings, by namespace.
    pub(crate) fn lasting_bindings(&self) -> BTreeMap<String, Refusal> {
        let all = lock(&self.0);
        let lasting = all.iter().filter(|((write, _), failed)| *write == Write::Binding && failed.age == Age::Lasting);
        lasting.map(|((_, namespace), failed)| (namespace.clone(), failed.refusal.clone())).collect()
    }
}

#[cfg(test)]
mod tests {
    use nsclass_shared::reason::Reason;

    use super::*;

    #[test]
    fn c130_a_failure_counts_at_once_and_is_lasting_after_thirty_seconds_without_a_success() {
        let writes = FailedWrites::default();
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let fail = |seconds| {
            let refusal = Refusal { reason: Reason::AdmissionDenied, message: format!("at {seconds}") };
            writes.add(Write::Binding, "pay", refusal, at(seconds))
        };

        assert_eq!([fail(0), fail(29)], [Age::RecentUntil(at(30)); 2]);
        assert_eq!(Write::ALL.map(|write| writes.count(write)), [1, 0, 0]);
        assert!(writes.lasting_bindings().is_empty());
        assert_eq!(fail(30), Age::Lasting);
        assert_eq!(writes.lasting_bindings()["pay"].message, "at 30");

        assert_eq!(writes.remove(Write::Binding, "pay"), Some(Age::Lasting));
        assert_eq!(fail(40), Age::RecentUntil(at(70)));
    }
}

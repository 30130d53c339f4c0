//! The state of each namespace between reconciles: backoff and periodic checks. It is lost on a restart, which only
//! costs requests.

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Mutex, MutexGuard},
    time::Duration,
};

use nsclass_shared::{
    backoff::{Backoff, jittered, random},
    mutex::lock,
};
use tokio::time::Instant;

use super::{failed_writes::FailedWrites, ranges::Ranges};

/// The longest pause between two attempts, without jitter. With jitter it is at most a minute, so that a fix by a user
/// takes effect soon.
pub(crate) const LONGEST_PAUSE: Duration = Duration::from_secs(48);
const BACKOFF: Backoff = Backoff { first: Duration::from_millis(500), longest: LONGEST_PAUSE };

/// The pause after `failures` in a row. It doubles from half a second up to [`LONGEST_PAUSE`], with a jitter of 25 %.
pub(crate) fn pause(failures: u32, random: u64) -> Duration {
    jittered(BACKOFF.after(failures), 25, random)
}

/// How far the search for the objects of a lost binding has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SearchState {
    NotNeeded,
    Due,
    /// The last search was complete. It is repeated until a reconcile has stored its result.
    Unstored,
}

/// The state of one namespace.
#[derive(Debug)]
struct NamespaceState {
    /// The number of failed reconciles in a row.
    failures: u32,
    /// When all its live objects are checked next.
    next_check: Instant,
    search: SearchState,
    /// The API groups of kinds that are not served yet.
    waits_for: BTreeSet<String>,
    /// The `ClusterRole`s that its role bindings have named.
    roles: Vec<String>,
    /// The IP ranges that the API server has refused in its network policies.
    ranges: Ranges,
    /// The reasons of failure that were last logged.
    logged_reasons: String,
}

/// The state of all namespaces.
#[derive(Debug)]
pub struct RetryState {
    period: Duration,
    entries: Mutex<HashMap<String, NamespaceState>>,
    pub(super) failed_writes: FailedWrites,
}

impl RetryState {
    /// Creates an empty state. Live objects are checked once every `period`.
    pub(crate) fn new(period: Duration) -> Self {
        Self { period, entries: Mutex::new(HashMap::new()), failed_writes: FailedWrites::default() }
    }

    /// Whether the periodic check is due. If it is, schedules the next one. The first check of each namespace is at a
    /// random time in the second half of the period, so that a restart does not check all namespaces at once.
    pub(crate) fn is_check_due(&self, namespace: &str, now: Instant) -> bool {
        let next = now + jittered(self.period, 10, random());
        let mut entries = self.entries();
        let Some(entry) = entries.get_mut(namespace) else {
            let half = self.period / 2;
            let millis = u64::try_from(half.as_millis()).unwrap_or(u64::MAX).max(1);
            let next_check = now + half + Duration::from_millis(random() % millis);
            entries.insert(namespace.to_owned(), NamespaceState::new(next_check));
            return false;
        };
        let due = entry.next_check <= now;
        if due {
            entry.next_check = next;
        }
        due
    }

    /// Makes the periodic check due now.
    pub(crate) fn check_now(&self, namespace: &str) {
        let now = Instant::now();
        self.entries().entry(namespace.to_owned()).or_insert_with(|| NamespaceState::new(now)).next_check = now;
    }

    /// When the next periodic check is due.
    pub(crate) fn next_check(&self, namespace: &str) -> Option<Instant> {
        self.entries().get(namespace).map(|entry| entry.next_check)
    }

    /// Records the end of a reconcile. Returns the number of failures in a row.
    pub(crate) fn count_failures(&self, namespace: &str, retry: bool) -> u32 {
        let mut entries = self.entries();
        let entry =
            entries.entry(namespace.to_owned()).or_insert_with(|| NamespaceState::new(Instant::now() + self.period));
        entry.failures = if retry { entry.failures.saturating_add(1) } else { 0 };
        entry.failures
    }

    /// Records that the namespace must be reconciled when this `ClusterRole` comes or goes.
    pub(crate) fn note_role(&self, namespace: &str, role: &str) {
        if let Some(entry) =
            self.entries().get_mut(namespace).filter(|entry| entry.roles.iter().all(|known| known != role))
        {
            entry.roles.push(role.to_owned());
        }
    }

    /// Records ranges that the API server has refused. Returns whether one is new.
    pub(crate) fn note_ranges(&self, namespace: &str, mut ranges: Ranges) -> bool {
        let mut entries = self.entries();
        let Some(entry) = entries.get_mut(namespace) else { return false };
        if ranges.is_subset(&entry.ranges) {
            return false;
        }
        entry.ranges.append(&mut ranges);
        true
    }

    /// The ranges that the API server has refused.
    pub(crate) fn ranges(&self, namespace: &str) -> Ranges {
        self.entries().get(namespace).map(|entry| entry.ranges.clone()).unwrap_or_default()
    }

    /// The namespaces with this role.
    pub(crate) fn with_role(&self, role: &str) -> Vec<String> {
        self.entries()
            .iter()
            .filter(|(_, entry)| entry.roles.iter().any(|known| known == role))
            .map(|(name, _)| name.clone())
            .collect()
    }

    /// Records why the namespace fails, or an empty string if it does not. Returns whether the reasons have changed, so
    /// that the caller must log them.
    pub(crate) fn is_news(&self, namespace: &str, reasons: &str) -> bool {
        let mut entries = self.entries();
        let Some(entry) = entries.get_mut(namespace) else { return false };
        if entry.logged_reasons == reasons {
            return false;
        }
        reasons.clone_into(&mut entry.logged_reasons);
        true
    }

    /// Makes the next reconcile search for objects by label.
    pub(crate) fn search(&self, namespace: &str) {
        if let Some(entry) = self.entries().get_mut(namespace) {
            entry.search = SearchState::Due;
        }
    }

    /// Whether the next reconcile must search for objects by label.
    pub(crate) fn needs_search(&self, namespace: &str) -> bool {
        self.entries().get(namespace).is_some_and(|entry| entry.search != SearchState::NotNeeded)
    }

    /// Records that a search has listed all kinds.
    pub(crate) fn note_search_complete(&self, namespace: &str) {
        self.advance_search(namespace, SearchState::Due, SearchState::Unstored);
    }

    /// Records that a reconcile has stored its result. That ends a complete search.
    pub(crate) fn note_result_stored(&self, namespace: &str) {
        self.advance_search(namespace, SearchState::Unstored, SearchState::NotNeeded);
    }

    fn advance_search(&self, namespace: &str, from: SearchState, to: SearchState) {
        if let Some(entry) = self.entries().get_mut(namespace)
            && entry.search == from
        {
            entry.search = to;
        }
    }

    /// Records the API groups that a namespace waits for.
    pub(crate) fn waits_for(&self, namespace: &str, groups: BTreeSet<String>) {
        if let Some(entry) = self.entries().get_mut(namespace) {
            entry.waits_for = groups;
        }
    }

    /// The namespaces that wait for this API group. Resets their backoff.
    pub(crate) fn waiting_for(&self, group: &str) -> Vec<String> {
        let mut entries = self.entries();
        let waiting = entries.iter_mut().filter(|(_, entry)| entry.waits_for.contains(group));
        waiting
            .map(|(name, entry)| {
                entry.failures = 0;
                name.clone()
            })
            .collect()
    }

    /// Drops the state of a namespace.
    pub(crate) fn forget(&self, namespace: &str) {
        self.entries().remove(namespace);
    }

    fn entries(&self) -> MutexGuard<'_, HashMap<String, NamespaceState>> {
        lock(&self.entries)
    }
}

impl NamespaceState {
    fn new(next_check: Instant) -> Self {
        Self {
            failures: 0,
            next_check,
            waits_for: BTreeSet::new(),
            roles: Vec::new(),
            ranges: Ranges::new(),
            search: SearchState::NotNeeded,
            logged_reasons: String::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn c45_a_search_ends_only_when_it_was_complete_and_its_result_is_stored() {
        let state = RetryState::new(Duration::from_mins(10));
        state.check_now("pay");
        state.search("pay");
        state.note_result_stored("pay");
        assert!(state.needs_search("pay"));
        state.note_search_complete("pay");
        assert!(state.needs_search("pay"));
        state.note_result_stored("pay");
        assert!(!state.needs_search("pay"));
    }

    #[test]
    fn c36_pauses_double_up_to_a_maximum_and_have_jitter() {
        let middle = |n| pause(n, 25);
        assert_eq!(middle(1), Duration::from_millis(500));
        assert_eq!(middle(2), Duration::from_secs(1));
        assert_eq!(middle(40), LONGEST_PAUSE);
        assert_eq!(pause(2, 0), Duration::from_millis(750));
        assert_eq!(pause(2, 50), Duration::from_millis(1250));
        for n in 1..40 {
            assert!(pause(n, random()) <= Duration::from_mins(1));
        }
    }

    #[test]
    fn a_restart_does_not_check_all_namespaces_at_once() {
        let memory = RetryState::new(Duration::from_mins(10));
        let now = Instant::now();
        let mut times = BTreeSet::new();
        for i in 0..200 {
            let name = format!("namespace-{i}");
            assert!(!memory.is_check_due(&name, now));
            times.insert(memory.next_check(&name).unwrap().duration_since(now).as_secs() / 60);
        }
        assert_eq!(times, (5..10).collect());
        let later = now + Duration::from_secs(601);
        assert!(memory.is_check_due("namespace-1", later) && !memory.is_check_due("namespace-1", later));
    }
}

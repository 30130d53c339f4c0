//! The queue of homes, and what the leader remembers about each home between reconciles.
//!
//! A **home** is the namespace in which a team creates its `NamespaceClaim`s. The namespaces that the home `shop`
//! claims have names like `shop--test`.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::{
        Mutex,
        atomic::{AtomicBool, Ordering},
    },
};

use jiff::Timestamp;
use kube::ResourceExt;
use nsclass_reconcile::claims::{home_of, is_home};
use nsclass_shared::{mutex::lock, names::HOME_LABEL, scope::WatchedNamespace};
use tokio::time::Instant;

use crate::{metrics::homes::Series, state::queue::WorkQueue};

/// The queue stays empty unless claims are enabled and this replica leads.
#[derive(Debug, Default)]
pub struct Homes {
    pub(crate) queue: WorkQueue,
    is_open: AtomicBool,
    known: Mutex<HashMap<String, Memory>>,
    /// The claimed namespaces that were reconciled, each with whether the caches showed a home of this instance then.
    members: Mutex<BTreeMap<String, bool>>,
}

/// What one reconcile of a home leaves for the next.
#[derive(Clone, Debug, Default)]
pub(crate) struct Memory {
    /// Reconciles in a row that failed or waited, without any progress.
    pub(crate) waits: u32,
    /// Set after a create request with an unknown result. The namespace may still appear until this time.
    pub(crate) in_doubt_until: Option<Instant>,
    /// The namespaces whose failed write is already logged.
    pub(crate) failed: BTreeSet<String>,
    /// The namespaces that already got an `Expiring` event, each with its time of expiry.
    pub(crate) announced: BTreeSet<(String, Timestamp)>,
    /// The metrics that were last published for the home.
    pub(crate) series: Series,
}

impl Homes {
    pub(crate) fn open(&self) {
        self.queue.open();
        self.is_open.store(true, Ordering::Release);
    }

    pub(crate) fn is_open(&self) -> bool {
        self.is_open.load(Ordering::Acquire)
    }

    /// Enqueues the homes that a change of this namespace, or of its binding, can affect.
    pub(crate) fn on_change(&self, name: &str, namespace: Option<&WatchedNamespace>) {
        if !self.is_open() {
            return;
        }
        let home_by_name = home_of(name).unwrap_or(name);
        if namespace.is_some_and(is_home) || lock(&self.known).contains_key(home_by_name) {
            self.queue.add(home_by_name);
        }
        if let Some(home) =
            namespace.and_then(|namespace| namespace.labels().get(HOME_LABEL)).filter(|home| !home.is_empty())
        {
            self.queue.add(home);
        }
    }

    pub(crate) fn note_member(&self, member: &str, is_served: bool) {
        lock(&self.members).insert(member.to_owned(), is_served);
    }

    pub(crate) fn forget_member(&self, member: &str) {
        lock(&self.members).remove(member);
    }

    /// What [`Self::note_member`] has noted for the namespaces of a home.
    pub(crate) fn members(&self, home: &str) -> Vec<(String, bool)> {
        let members = lock(&self.members);
        let of_home = members.range(format!("{home}--")..).take_while(|(member, _)| home_of(member) == Some(home));
        of_home.map(|(member, is_served)| (member.clone(), *is_served)).collect()
    }

    pub(crate) fn recall(&self, home: &str) -> Memory {
        lock(&self.known).entry(home.to_owned()).or_default().clone()
    }

    pub(crate) fn remember(&self, home: &str, memory: Memory) {
        lock(&self.known).insert(home.to_owned(), memory);
    }

    pub(crate) fn forget(&self, home: &str) {
        lock(&self.known).remove(home);
    }
}

//! The authors of changes, as reported by the API server's audit events. All workers share them.

pub(crate) mod evidence;
mod receive;

use std::{sync::Mutex, time::Duration};

use nsclass_shared::mutex::lock;
use tokio::sync::{Notify, futures::Notified};

use self::evidence::{AuditEvent, AuditEvents, Authorship, Claims};

pub use receive::{Receiver, serve};

/// The maximum number of claims to keep. At 1,000 writes per second these are the claims of the last 100 seconds.
const MAX_CLAIMS: usize = 100_000;

/// The claims from audit events: who changed which object.
#[derive(Debug)]
pub struct Audit {
    claims: Mutex<Claims>,
    received: Notify,
    wait: Duration,
}

impl Audit {
    /// `wait` is how long a change waits for its audit event. It should be longer than the API server's
    /// `--audit-webhook-batch-max-wait`.
    pub fn new(wait: Duration) -> Self {
        Self { claims: Mutex::new(Claims::new(MAX_CLAIMS)), received: Notify::new(), wait }
    }

    /// Adds the claims from a batch of events.
    pub(crate) fn add(&self, events: &AuditEvents) {
        {
            let mut claims = lock(&self.claims);
            events.items.iter().filter_map(AuditEvent::claim).for_each(|claim| claims.add(claim));
        }
        self.received.notify_waiters();
    }

    /// Whether there are no claims yet.
    pub fn is_empty(&self) -> bool {
        lock(&self.claims).is_empty()
    }

    pub(super) fn author(&self, uid: &str, version: &str) -> Authorship {
        lock(&self.claims).author(uid, version)
    }

    pub(super) fn deleter(&self, uid: &str) -> Authorship {
        lock(&self.claims).deleter(uid)
    }

    pub(super) fn wait(&self) -> Duration {
        self.wait
    }

    /// Completes when the next batch of events arrives after this call.
    pub(super) fn next_batch(&self) -> Notified<'_> {
        self.received.notified()
    }
}

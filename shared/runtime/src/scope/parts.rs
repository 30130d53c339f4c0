//! [`Scope`] is how the rest of the process reads the managed namespaces, subscribes to changes, and sets the rule.

use std::{sync::Arc, time::Duration};

use nsclass_shared::scope::ScopeRule;
use tokio::sync::watch;

use super::{ChangeQueue, contact::Contact, subscribers::Subscribers};
use crate::{Latch, ScopeHandle, Timeline};

/// The scope of a process, which its [`ScopeTask`](super::ScopeTask) keeps up to date. Clones share it.
#[derive(Clone)]
pub struct Scope {
    pub(super) handle: ScopeHandle,
    /// When the API server last responded to the watch.
    pub(super) contact: Contact,
    pub(super) subscribers: Arc<Subscribers>,
    /// Sends a changed rule to the task.
    pub(super) rules: watch::Sender<ScopeRule>,
    pub(super) seeded: Latch,
    pub(super) timeline: Timeline,
}

impl Scope {
    /// Access to the current snapshot.
    pub fn handle(&self) -> &ScopeHandle {
        &self.handle
    }

    /// Changes the rule. Subscribers are notified of the difference (scope.md S10). The namespace of the operator does
    /// not change.
    pub fn set_rule(&self, rule: &ScopeRule) {
        let own = self.rules.borrow().operator_namespace().to_owned();
        self.rules.send_replace(ScopeRule::new(own, rule.pick().clone()));
    }

    /// Adds a subscriber and returns its queue of changes. The name is a label of the backlog metric.
    pub fn subscribe(&self, name: &'static str) -> ChangeQueue {
        self.subscribers.subscribe(name)
    }

    /// Notifies all subscribers of every namespace. To be called once when this process becomes the leader (S23).
    pub fn notify_of_all(&self) {
        self.subscribers.notify_of_all(&self.handle.load_full());
    }

    /// Set when the snapshot has the first complete list and subscribers are notified.
    pub fn seeded(&self) -> &Latch {
        &self.seeded
    }

    /// The time since the API server last responded to the watch of namespaces. The snapshot can be this old.
    pub fn age(&self) -> Duration {
        self.contact.age()
    }

    /// Tracks the resourceVersions of namespaces, to detect a cluster that was restored from a backup.
    pub fn timeline(&self) -> &Timeline {
        &self.timeline
    }
}

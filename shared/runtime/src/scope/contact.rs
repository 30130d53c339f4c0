//! Records when the snapshot of namespaces was last known to be current: at the end of a complete list, or while the
//! watch worked.
//!
//! The age of the last event is not enough, because a quiet cluster has no events. So a watch also counts if it has
//! ended without an error, and the API server accepts the next one. That happens twice a minute. An accepted watch
//! alone proves nothing, because its first event can be an error.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use kube::{
    Client,
    runtime::watcher::{self, Event},
};
use tokio::time::Instant;

use crate::noting_answers;

/// The time of the last contact. Clones share it.
#[derive(Clone, Debug)]
pub(super) struct Contact(Arc<LastContact>);

#[derive(Debug)]
struct LastContact {
    started: Instant,
    /// The time of the last contact, in milliseconds after `started`.
    last: AtomicU64,
    /// Whether a watch was accepted, and no error has followed.
    is_watching: AtomicBool,
}

impl Default for Contact {
    fn default() -> Self {
        Self(Arc::new(LastContact {
            started: Instant::now(),
            last: AtomicU64::new(0),
            is_watching: AtomicBool::new(false),
        }))
    }
}

impl Contact {
    /// Takes note of an event of the watch.
    pub(super) fn note<K>(&self, event: &watcher::Result<Event<K>>) {
        match event {
            Ok(Event::Apply(_) | Event::Delete(_) | Event::InitDone) => self.touch(),
            // `Init` comes before the request. The pages of a list change nothing until the list is complete.
            Ok(Event::Init | Event::InitApply(_)) => {}
            Err(_) => self.0.is_watching.store(false, Ordering::Relaxed),
        }
    }

    fn note_accepted_watch(&self) {
        let has_last_watch_worked = self.0.is_watching.swap(true, Ordering::Relaxed);
        if has_last_watch_worked {
            self.touch();
        }
    }

    fn touch(&self) {
        let millis = u64::try_from(self.0.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.0.last.fetch_max(millis, Ordering::Relaxed);
    }

    /// The time since the last contact, or since the start of the process.
    pub(super) fn age(&self) -> Duration {
        let since_start = self.0.started.elapsed();
        let last_contact = Duration::from_millis(self.0.last.load(Ordering::Relaxed));
        since_start.saturating_sub(last_contact)
    }

    /// Wraps the client to take note of each accepted watch.
    pub(super) fn wrap_client(&self, client: Client) -> Client {
        let contact = self.clone();
        noting_answers(client, move |is_watch, code| {
            if is_watch && code == 200 {
                contact.note_accepted_watch();
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Duration = Duration::from_mins(1);

    /// The age of a contact that is a minute old, after these steps.
    fn age_after(steps: &[&str]) -> Duration {
        let started = Instant::now() - MINUTE;
        let contact = Contact(Arc::new(LastContact { started, last: 0.into(), is_watching: false.into() }));
        for step in steps {
            match *step {
                "watch" => contact.note_accepted_watch(),
                "event" => contact.note(&Ok(Event::Apply(()))),
                "list" => contact.note::<()>(&Ok(Event::Init)),
                "page" => contact.note(&Ok(Event::InitApply(()))),
                "complete" => contact.note::<()>(&Ok(Event::InitDone)),
                _ => contact.note::<()>(&Err(watcher::Error::NoResourceVersion)),
            }
        }
        contact.age()
    }

    #[test]
    fn s52_the_age_grows_until_a_list_is_complete_or_a_watch_works() {
        assert!(age_after(&["list", "error", "list", "page", "error"]) >= MINUTE);
        assert!(age_after(&["watch", "error", "watch", "error"]) >= MINUTE);
        assert!(age_after(&["error", "list", "page", "complete"]) < MINUTE);
        assert!(age_after(&["error", "watch", "event"]) < MINUTE);
        assert!(age_after(&["error", "watch", "watch"]) < MINUTE);
    }
}

//! Records when the API server last responded to the watch of namespaces. This tells how stale the snapshot can be.
//!
//! The age of the last event is not enough, because a quiet cluster has no events. Every successful response to this
//! watch counts. The watch is restarted twice a minute, so there is at least one response each time.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use kube::{Client, client::Body};
use tokio::time::Instant;

/// The time of the last response. Clones share it.
#[derive(Clone, Debug)]
pub(super) struct Contact(Arc<LastResponse>);

#[derive(Debug)]
struct LastResponse {
    started: Instant,
    /// The time of the last response, in milliseconds after `started`.
    last: AtomicU64,
}

impl Default for Contact {
    fn default() -> Self {
        Self(Arc::new(LastResponse { started: Instant::now(), last: AtomicU64::new(0) }))
    }
}

impl Contact {
    /// Records a response.
    pub(super) fn touch(&self) {
        let millis = u64::try_from(self.0.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.0.last.fetch_max(millis, Ordering::Relaxed);
    }

    /// The time since the last response, or since the start of the process.
    pub(super) fn age(&self) -> Duration {
        let since_start = self.0.started.elapsed();
        let last_response = Duration::from_millis(self.0.last.load(Ordering::Relaxed));
        since_start.saturating_sub(last_response)
    }

    /// Wraps the client to record each successful response.
    pub(super) fn wrap_client(&self, client: Client) -> Client {
        let contact = self.clone();
        let namespace = client.default_namespace().to_owned();
        let service = tower::service_fn(move |request: http::Request<Body>| {
            let client = client.clone();
            let contact = contact.clone();
            async move {
                let answer = client.send(request).await?;
                if answer.status().is_success() {
                    contact.touch();
                }
                Ok::<_, kube::Error>(answer)
            }
        });
        Client::new(service, namespace)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn s52_the_age_grows_until_the_server_responds() {
        let contact = Contact::default();
        std::thread::sleep(Duration::from_millis(30));
        let before = contact.age();
        assert!(before >= Duration::from_millis(30));
        contact.touch();
        assert!(contact.age() < before);
        std::thread::sleep(Duration::from_millis(30));
        assert!(contact.age() >= Duration::from_millis(29), "{:?}", contact.age());
    }
}

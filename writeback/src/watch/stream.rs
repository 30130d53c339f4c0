//! A watch for one target: a kind in a namespace, or a cluster-scoped kind.

use std::{sync::Arc, time::Duration};

use futures::{StreamExt, stream::BoxStream};
use kube::{
    Api, Client,
    api::ApiResource,
    runtime::watcher::{self, Config, Event},
};
use nsclass_runtime::{ScopeHandle, ServedKinds, TextObject, Unscoped, WATCH_SECONDS, watch_cluster, watch_namespaced};
use prometheus::IntCounter;
use tokio_util::sync::CancellationToken;

use super::listing::StreamListing;
use crate::{
    branch::{Message, Worker},
    change::{Basis, Streamed, TargetKey},
    report::latest::LatestReports,
    spec::{status::Progress, world::StreamId},
};

/// The pause before an incomplete list is repeated.
const PAUSE: Duration = Duration::from_secs(1);

/// A watch, with everything that it needs.
pub(crate) struct Stream {
    /// The client for the API server.
    pub client: Client,
    /// Filters the events of namespaced kinds (scope.md S31).
    pub scope: ScopeHandle,
    /// Whether the API server can stream the initial list in the watch.
    pub has_initial_events: bool,
    /// The target that the objects are written to.
    pub target: TargetKey,
    /// The watched kind and namespace.
    pub id: StreamId,
    /// The API resource of the kind.
    pub resource: ApiResource,
    /// The objects that are written, and the UID of their namespace.
    pub basis: Arc<Basis>,
    /// The worker that receives the changes. If its queue is full, the watch waits.
    pub worker: Worker,
    /// Receives the progress of the watch.
    pub reports: Arc<LatestReports>,
    /// Listed again when the kind is no longer served.
    pub kinds: ServedKinds,
    /// Counts failed watches.
    pub broken: IntCounter,
    /// Stops the watch.
    pub stop: CancellationToken,
}

impl Stream {
    /// Runs until the watch is stopped or the kind is no longer served.
    pub async fn run(self) {
        let target = self.target.clone();
        let id = self.id.clone();
        let resource = self.resource.clone();
        let mut listing = StreamListing::new(target, id, resource, self.basis.clone());
        self.follow(&mut listing).await;
    }

    async fn follow(&self, listing: &mut StreamListing) {
        let mut events = self.events(listing);
        loop {
            let event = tokio::select! {
                () = self.stop.cancelled() => return,
                event = events.next() => event,
            };
            let Some(event) = event else { return };

            match event {
                // The namespace was out of scope for a while. If it stays out, this watch is stopped; otherwise list
                // again.
                Ok(Event::InitDone) if !listing.is_complete() => {
                    tokio::time::sleep(PAUSE).await;
                    events = self.events(listing);
                }
                Ok(event) => {
                    let is_complete = matches!(event, Event::InitDone);
                    // Send the message even after a stop, because a deletion is reported only once.
                    let message = listing.take(event);
                    if let Some(message) = message {
                        let sent = self.worker.send(message).await;
                        if sent.is_err() {
                            return;
                        }
                    }
                    if is_complete {
                        self.reports.set_progress(&self.target, &self.id, Progress::Live);
                    }
                }
                Err(error) => {
                    let is_kind_gone = self.report_error(&error);
                    let message = Message::Interrupted(self.target.clone(), Streamed::of(&self.id));
                    let sent = self.worker.send(message).await;
                    if is_kind_gone || sent.is_err() {
                        return;
                    }
                }
            }
        }
    }

    fn events(&self, listing: &StreamListing) -> BoxStream<'static, watcher::Result<Event<TextObject>>> {
        let config = Config::default().timeout(WATCH_SECONDS);
        let config = if self.has_initial_events { config.streaming_lists() } else { config };
        match &self.id.namespace {
            Some(namespace) => {
                let api = Unscoped::FilteredWatch.api_with(self.client.clone(), namespace, &self.resource);
                watch_namespaced(api, config, self.scope.clone(), listing.counts()).boxed()
            }
            None => watch_cluster(Api::all_with(self.client.clone(), &self.resource), config).boxed(),
        }
    }

    /// Reports an error. Returns whether to end the watch, because the kind is no longer served. After other errors it
    /// restarts by itself.
    fn report_error(&self, error: &watcher::Error) -> bool {
        self.broken.inc();
        let why = reason(error);
        tracing::warn!(target_ = %self.target, kind = %self.id.kind, namespace = self.id.namespace, why, "a watch for write-back failed; restarting it");
        self.reports.set_progress(&self.target, &self.id, Progress::Broken(why));
        let is_gone = code(error) == Some(404);
        if is_gone {
            self.kinds.list_again();
        }
        is_gone
    }
}

fn code(error: &watcher::Error) -> Option<u16> {
    match error {
        watcher::Error::InitialListFailed(error)
        | watcher::Error::WatchStartFailed(error)
        | watcher::Error::WatchFailed(error) => match error {
            kube::Error::Api(status) => Some(status.code),
            _ => None,
        },
        watcher::Error::WatchError(status) => Some(status.code),
        watcher::Error::NoResourceVersion => None,
    }
}

/// A message for an error. It is always the same for the same cause, because each new message causes a write of the
/// status.
fn reason(error: &watcher::Error) -> String {
    match code(error) {
        Some(403) => {
            "the operator may not watch this kind; grant its ServiceAccount the verbs get, list and watch".to_owned()
        }
        Some(404) => "the API server no longer serves this kind".to_owned(),
        Some(code) => format!("the API server returned status {code}"),
        None => "the API server cannot be reached".to_owned(),
    }
}

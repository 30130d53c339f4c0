//! Manages the watches of all targets.

mod listing;
pub(crate) mod noise;
mod stream;
pub(crate) mod trial;

use std::{
    collections::{BTreeMap, HashSet},
    sync::Arc,
};

use kube::{Client, api::ApiResource, client::Body};
use nsclass_runtime::{KeepManagedFields, ScopeHandle, ServedKinds};
use prometheus::IntCounter;
use tokio::{
    sync::oneshot,
    task::{AbortHandle, JoinSet},
};
use tokio_util::sync::CancellationToken;

use self::stream::Stream;
use crate::{
    branch::Worker,
    change::{Basis, TargetKey},
    report::latest::LatestReports,
    spec::world::StreamId,
};

/// Identifies a watch.
pub type Key = (TargetKey, StreamId);

/// The desired settings of a watch.
#[derive(Clone)]
pub(crate) struct Wanted {
    /// The objects that are written, and the UID of their namespace.
    pub basis: Arc<Basis>,
    /// The API resource of the kind.
    pub resource: ApiResource,
    /// The worker that receives the changes.
    pub worker: Worker,
    /// Incremented to request a resync.
    pub round: u64,
}

/// The running watches.
pub(crate) struct Streams {
    client: Client,
    scope: ScopeHandle,
    reports: Arc<LatestReports>,
    kinds: ServedKinds,
    broken: IntCounter,
    has_initial_events: bool,
    running: BTreeMap<Key, Running>,
    /// Completes when the last watch of each key has ended.
    ends: BTreeMap<Key, oneshot::Receiver<()>>,
    tasks: JoinSet<()>,
}

struct Running {
    wanted: Wanted,
    stop: CancellationToken,
    task: AbortHandle,
}

impl Streams {
    /// Creates the manager, without any watches.
    pub fn new(
        client: Client,
        scope: ScopeHandle,
        reports: Arc<LatestReports>,
        kinds: ServedKinds,
        broken: IntCounter,
        has_initial_events: bool,
    ) -> Self {
        let running = BTreeMap::new();
        let ends = BTreeMap::new();
        let tasks = JoinSet::new();
        let client = with_managed_fields(client);
        Self { client, scope, reports, kinds, broken, has_initial_events, running, ends, tasks }
    }

    /// The number of running watches.
    pub fn len(&self) -> usize {
        self.running.len()
    }

    /// Starts and stops watches so that they match `wanted`. A changed watch ends before the new one starts, so that no
    /// late event follows the new list.
    pub fn update(&mut self, wanted: &BTreeMap<Key, Wanted>, targets: &HashSet<TargetKey>) {
        self.ends.retain(|(target, _), _| targets.contains(target));

        // A watch that ended because its kind was not served is started again below if it is still wanted.
        while let Some(ended) = self.tasks.try_join_next() {
            if let Err(error) = ended {
                tracing::error!(
                    panicked = error.is_panic(),
                    "a watch for write-back ended unexpectedly; restarting it"
                );
            }
        }

        let unwanted_keys: Vec<Key> = self.running.keys().filter(|key| !wanted.contains_key(*key)).cloned().collect();
        for key in unwanted_keys {
            self.stop(&key);
        }

        for (key, wanted) in wanted {
            let before = self.running.get(key);
            if before.is_some_and(|running| running.wanted.is(wanted) && !running.task.is_finished()) {
                continue;
            }
            self.stop(key);
            let running = self.start(key, wanted.clone());
            self.running.insert(key.clone(), running);
        }
    }

    /// Stops a watch, if it runs.
    fn stop(&mut self, key: &Key) {
        let Some(running) = self.running.remove(key) else { return };
        running.stop.cancel();
        self.reports.forget_stream(&key.0, &key.1);
    }

    fn start(&mut self, key: &Key, wanted: Wanted) -> Running {
        let (end_sender, end_receiver) = oneshot::channel();
        let previous_watch = self.ends.insert(key.clone(), end_receiver);

        let stop = CancellationToken::new();
        let stream = Stream {
            client: self.client.clone(),
            scope: self.scope.clone(),
            has_initial_events: self.has_initial_events,
            target: key.0.clone(),
            id: key.1.clone(),
            resource: wanted.resource.clone(),
            basis: wanted.basis.clone(),
            worker: wanted.worker.clone(),
            reports: self.reports.clone(),
            kinds: self.kinds.clone(),
            broken: self.broken.clone(),
            stop: stop.clone(),
        };

        let task = self.tasks.spawn(async move {
            if let Some(previous_watch) = previous_watch {
                // This fails if the previous watch panicked, which is an end too.
                let _ = previous_watch.await;
            }
            stream.run().await;
            // This fails if the target was deleted, which is fine.
            let _ = end_sender.send(());
        });
        Running { wanted, stop, task }
    }
}

/// A client whose responses keep `managedFields`, which tell who changed an object.
fn with_managed_fields(client: Client) -> Client {
    let namespace = client.default_namespace().to_owned();
    let service = tower::service_fn(move |mut request: http::Request<Body>| {
        request.extensions_mut().insert(KeepManagedFields);
        let client = client.clone();
        async move { client.send(request).await }
    });
    Client::new(service, namespace)
}

impl Wanted {
    fn is(&self, other: &Self) -> bool {
        self.basis == other.basis
            && self.resource == other.resource
            && self.round == other.round
            && self.worker.is(&other.worker)
    }
}

//! Manages the workers, one for each branch of each repository.

mod commit_message;
pub(crate) mod prepare;
pub mod seal;
mod shared_images;
mod target_state;
pub(crate) mod worker;
mod written;

use std::{
    collections::{HashMap, HashSet},
    sync::{Arc, Mutex},
};

use anyhow::bail;
use nsclass_manifests::identity::LiveId;
use nsclass_runtime::ScopedClient;
use nsclass_shared::mutex::lock;
use thiserror::Error;
use tokio::{
    sync::{mpsc, watch},
    task::JoinSet,
};
use tokio_util::sync::CancellationToken;

pub use self::worker::{Assigned, BranchRemote, Message, Settings};
use self::worker::{Cluster, Watched, Worker as Task};
use crate::{change::RepositoryKey, store::Store};

/// The length of a worker's message queue. If it is full, senders wait.
const QUEUE: usize = 1024;

/// All workers of the process. Clones share the same workers.
#[derive(Clone)]
pub struct Workers(Arc<Inner>);

struct Inner {
    settings: Arc<Settings>,
    store: Option<Arc<Store>>,
    client: Option<ScopedClient>,
    watched: watch::Sender<Arc<Watched>>,
    credentials: watch::Sender<Arc<HashSet<LiveId>>>,
    open: Mutex<HashMap<RepositoryKey, OpenBranch>>,
    tasks: mpsc::UnboundedSender<Task>,
    /// The workers to start, for [`Workers::run`].
    starting: Mutex<Option<mpsc::UnboundedReceiver<Task>>>,
}

struct OpenBranch {
    remote: watch::Sender<Arc<BranchRemote>>,
    messages: mpsc::Sender<Message>,
}

/// The worker has ended, because the process stops or its repository was closed.
#[derive(Error, Clone, Copy, Debug, PartialEq, Eq)]
#[error("the worker of this repository has ended")]
pub struct Closed;

/// A handle for sending messages to a worker.
#[derive(Clone, Debug)]
pub struct Worker(mpsc::Sender<Message>);

impl Worker {
    /// Sends a message. Waits if the queue is full.
    ///
    /// # Errors
    /// If the worker has ended.
    pub async fn send(&self, message: Message) -> Result<(), Closed> {
        self.0.send(message).await.map_err(|_| Closed)
    }

    /// Whether both are handles of the same worker.
    pub(crate) fn is(&self, other: &Self) -> bool {
        self.0.same_channel(&other.0)
    }
}

impl Workers {
    /// Creates the manager, without any workers. Without a `cluster`, agreed states are only kept in memory.
    pub fn new(settings: Settings, cluster: Option<(Arc<Store>, ScopedClient)>) -> Self {
        let (store, client) = cluster.unzip();
        let (tasks, starting) = mpsc::unbounded_channel();
        let settings = Arc::new(settings);
        let starting = Mutex::new(Some(starting));
        Self(Arc::new(Inner {
            settings,
            store,
            client,
            watched: watch::Sender::default(),
            credentials: watch::Sender::default(),
            open: Mutex::default(),
            tasks,
            starting,
        }))
    }

    /// Returns the worker of a branch, and starts it if necessary. It uses `remote` from now on.
    pub fn worker(&self, key: &RepositoryKey, remote: BranchRemote) -> Worker {
        let mut open = lock(&self.0.open);
        if let Some(known) = open.get(key).filter(|known| !known.messages.is_closed()) {
            known.remote.send_replace(Arc::new(remote));
            return Worker(known.messages.clone());
        }
        let (messages, inbox) = mpsc::channel(QUEUE);
        let (remote, remotes) = watch::channel(Arc::new(remote));
        let cluster = Cluster {
            store: self.0.store.clone(),
            client: self.0.client.clone(),
            watched: self.0.watched.subscribe(),
            credentials: self.0.credentials.subscribe(),
        };
        let task = Task::new(key.clone(), self.0.settings.clone(), remotes, inbox, cluster);
        open.insert(key.clone(), OpenBranch { remote, messages: messages.clone() });
        // This fails only while the process stops.
        let _ = self.0.tasks.send(task);
        Worker(messages)
    }

    pub(crate) fn store(&self) -> Option<&Store> {
        self.0.store.as_deref()
    }

    /// Tells all workers what is watched, if that has changed.
    pub(crate) fn set_watched(&self, watched: Watched) {
        if **self.0.watched.borrow() != watched {
            self.0.watched.send_replace(Arc::new(watched));
        }
    }

    /// Tells all workers which Secrets belong to providers.
    pub(crate) fn set_credentials(&self, secrets: HashSet<LiveId>) {
        self.0.credentials.send_replace(Arc::new(secrets));
    }

    /// Stops the worker of a repository that no target uses any more. Its pending changes are dropped.
    pub(crate) fn close(&self, key: &RepositoryKey) {
        lock(&self.0.open).remove(key);
    }

    /// Runs the workers until shutdown, as a supervised task.
    ///
    /// # Errors
    /// If a worker panicked, or if this is called a second time.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        let starting = lock(&self.0.starting).take();
        let Some(mut starting) = starting else { bail!("the workers are running already") };
        let mut tasks = JoinSet::new();
        loop {
            tokio::select! {
                () = shutdown.cancelled() => break,
                Some(task) = starting.recv() => {
                    tasks.spawn(task.run(shutdown.clone()));
                }
                Some(ended) = tasks.join_next() => ended?,
            }
        }
        while let Some(ended) = tasks.join_next().await {
            ended?;
        }
        Ok(())
    }
}

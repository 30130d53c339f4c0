//! Notices that the cluster has gone back in time, because etcd was restored (scope.md S12).
//!
//! A watch that resumes at a resourceVersion from the lost future gets no error and no events. So each process compares
//! consistent reads with what it has seen. If reads stay older, the process exits, and starts again without its caches.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};

use kube::{
    Api, Client, Resource,
    api::{ApiResource, DynamicObject, ListParams},
    runtime::watcher::Event,
};
use thiserror::Error;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// The time between two comparisons.
const INTERVAL: Duration = Duration::from_secs(10);

/// The same while there is no answer. A restore comes with an outage, and new writes soon hide how far time has gone
/// back.
const INTERVAL_AFTER_FAILURE: Duration = Duration::from_secs(2);

/// How often an older read is repeated, and the pause before that. API servers that share an SQL database, as in k3s,
/// can be a second apart. A longer wait would give new writes time to hide a restore.
const REREADS: u32 = 4;
const REREAD_PAUSE: Duration = Duration::from_millis(500);

/// The highest resourceVersion that this process has seen of one resource. Clones share it.
#[derive(Clone, Debug)]
pub struct Timeline {
    resource: ApiResource,
    highest: Arc<AtomicU64>,
    /// How many checks have had an older read, and no newer one since.
    doubts: watch::Sender<usize>,
}

/// A consistent read was older than what the process had seen before.
#[derive(Debug, Error)]
#[error(
    "the cluster has gone back in time, as after a restore of etcd: {what} had the resourceVersion {seen}, and now {now}; \
     exiting, to start again without caches"
)]
pub struct WentBack {
    what: String,
    seen: u64,
    now: u64,
}

impl WentBack {
    /// Compares two resourceVersions of the same thing. Those that are not numbers cannot be compared.
    ///
    /// # Errors
    /// The one of `now` is lower.
    pub fn check(what: &str, seen: Option<&str>, now: Option<&str>) -> Result<(), Self> {
        match seen.and_then(number).zip(now.and_then(number)) {
            Some((seen, now)) if now < seen => Err(Self { what: what.to_owned(), seen, now }),
            _ => Ok(()),
        }
    }
}

fn number(version: &str) -> Option<u64> {
    version.parse().ok()
}

impl Timeline {
    /// The timeline of a cluster-scoped kind.
    pub(crate) fn of<K: Resource<DynamicType = ()>>() -> Self {
        Self { resource: ApiResource::erase::<K>(&()), highest: Arc::default(), doubts: watch::Sender::new(0) }
    }

    /// The timeline of another kind. Both are in doubt if one is.
    #[must_use]
    pub fn and_of<K: Resource<DynamicType = ()>>(&self) -> Self {
        Self { doubts: self.doubts.clone(), ..Self::of::<K>() }
    }

    /// Takes note of an event of a watch.
    pub fn note<K: Resource>(&self, event: &Event<K>) {
        if let Event::Apply(object) | Event::InitApply(object) | Event::Delete(object) = event {
            self.saw(object.meta().resource_version.as_deref());
        }
    }

    fn saw(&self, version: Option<&str>) {
        self.highest.fetch_max(version.and_then(number).unwrap_or_default(), Relaxed);
    }

    /// Compares a consistent read with what was seen before it began. Returns whether there was an answer.
    ///
    /// # Errors
    /// The read is older, and so are those that follow it.
    pub async fn check(&self, client: &Client) -> Result<bool, WentBack> {
        let seen = self.highest.load(Relaxed).to_string();
        let api = Api::<DynamicObject>::all_with(client.clone(), &self.resource);
        let one = ListParams::default().limit(1);
        self.compare(|| async {
            let now = api.list_metadata(&one).await.ok()?.metadata.resource_version;
            self.saw(now.as_deref());
            Some(WentBack::check(&self.resource.plural, Some(&seen), now.as_deref()))
        })
        .await
    }

    /// Runs a comparison, which gives `None` without an answer. If its read is older, the timeline is in doubt, and the
    /// comparison is repeated. Returns whether there was an answer.
    ///
    /// # Errors
    /// No read has caught up. The timeline stays in doubt.
    pub async fn compare<F>(&self, look: impl Fn() -> F) -> Result<bool, WentBack>
    where
        F: Future<Output = Option<Result<(), WentBack>>>,
    {
        let look = || tokio::time::timeout(INTERVAL, look());
        let Ok(Some(first)) = look().await else { return Ok(false) };
        let Err(went_back) = first else { return Ok(true) };
        self.doubts.send_modify(|doubts| *doubts += 1);
        for _ in 0..REREADS {
            tokio::time::sleep(REREAD_PAUSE).await;
            if let Ok(Some(Ok(()))) = look().await {
                self.doubts.send_modify(|doubts| *doubts -= 1);
                return Ok(true);
            }
        }
        Err(went_back)
    }

    /// Waits until the timeline is not in doubt. Call it before anything is taken away.
    ///
    /// # Errors
    /// It stays in doubt.
    pub async fn settled(&self) -> kube::Result<()> {
        let mut doubts = self.doubts.subscribe();
        let settled = tokio::time::timeout(REREAD_PAUSE * (REREADS + 1), doubts.wait_for(|doubts| *doubts == 0)).await;
        settled.map(drop).map_err(|_| kube::Error::Service("its answers are older than earlier ones".into()))
    }

    /// Checks now and then, until shutdown. A supervised task.
    ///
    /// # Errors
    /// The cluster has gone back in time.
    pub async fn follow(self, client: Client, shutdown: CancellationToken) -> anyhow::Result<()> {
        let follow = async {
            let mut is_answered = true;
            loop {
                tokio::time::sleep(if is_answered { INTERVAL } else { INTERVAL_AFTER_FAILURE }).await;
                is_answered = self.check(&client).await?;
            }
        };
        shutdown.run_until_cancelled(follow).await.unwrap_or(Ok(()))
    }
}

//! The latest reports of watches and workers, for the reconciler.

use std::{
    collections::{HashMap, HashSet},
    sync::{Arc, Mutex, MutexGuard},
};

use nsclass_shared::mutex::lock;
use tokio::sync::Notify;

use super::{Notice, Reports, RepositoryReport, TargetReport};
use crate::{
    change::{RepositoryKey, TargetKey},
    spec::{status::Progress, world::StreamId},
};

/// The latest reports. Each change wakes the reconciler.
#[derive(Debug, Default)]
pub(crate) struct LatestReports {
    latest: Mutex<Latest>,
    wake: Notify,
}

#[derive(Debug, Default)]
struct Latest {
    targets: HashMap<TargetKey, Arc<TargetReport>>,
    repositories: HashMap<RepositoryKey, Arc<RepositoryReport>>,
    streams: HashMap<(TargetKey, StreamId), Progress>,
    resyncs: HashSet<TargetKey>,
    notices: Vec<(TargetKey, Notice)>,
}

/// The maximum number of notices to keep. More are dropped, because the conditions have the same information.
const MAX_NOTICES: usize = 256;

impl LatestReports {
    /// Wakes the reconciler.
    pub fn touch(&self) {
        self.wake.notify_one();
    }

    /// Waits until something has changed.
    pub async fn changed(&self) {
        self.wake.notified().await;
    }

    /// The latest report about a target.
    pub fn target(&self, target: &TargetKey) -> Option<Arc<TargetReport>> {
        self.latest().targets.get(target).cloned()
    }

    /// The latest reports about the branches of a provider, ordered by branch.
    pub fn repositories(&self, provider: &TargetKey) -> Vec<(Arc<str>, Arc<RepositoryReport>)> {
        let latest = self.latest();
        let of = latest.repositories.iter().filter(|(key, _)| key.provider == *provider);
        let mut found: Vec<_> = of.map(|(key, report)| (key.branch.clone(), report.clone())).collect();
        found.sort_by(|(one, _), (other, _)| one.cmp(other));
        found
    }

    /// The progress of a watch.
    pub fn progress(&self, target: &TargetKey, stream: &StreamId) -> Progress {
        self.latest().streams.get(&(target.clone(), stream.clone())).cloned().unwrap_or(Progress::Listing)
    }

    /// Stores the progress of a watch.
    pub fn set_progress(&self, target: &TargetKey, stream: &StreamId, progress: Progress) {
        let before = self.latest().streams.insert((target.clone(), stream.clone()), progress.clone());
        if before != Some(progress) {
            self.touch();
        }
    }

    /// Removes a watch that has ended.
    pub fn forget_stream(&self, target: &TargetKey, stream: &StreamId) {
        self.latest().streams.remove(&(target.clone(), stream.clone()));
    }

    /// Removes a target that is no longer written.
    pub fn forget_target(&self, target: &TargetKey) {
        let mut latest = self.latest();
        latest.targets.remove(target);
        latest.resyncs.remove(target);
    }

    /// Removes a branch that no longer has a worker.
    pub fn forget_repository(&self, repository: &RepositoryKey) {
        self.latest().repositories.remove(repository);
    }

    /// Returns the targets that need a resync, and clears the list.
    pub fn take_resyncs(&self) -> HashSet<TargetKey> {
        std::mem::take(&mut self.latest().resyncs)
    }

    /// Returns the notices to publish, and clears the list.
    pub fn take_notices(&self) -> Vec<(TargetKey, Notice)> {
        std::mem::take(&mut self.latest().notices)
    }

    fn latest(&self) -> MutexGuard<'_, Latest> {
        lock(&self.latest)
    }
}

impl Reports for LatestReports {
    fn target(&self, target: &TargetKey, report: Arc<TargetReport>) {
        self.latest().targets.insert(target.clone(), report);
        self.touch();
    }

    fn repository(&self, repository: &RepositoryKey, report: Arc<RepositoryReport>) {
        self.latest().repositories.insert(repository.clone(), report);
        self.touch();
    }

    fn resync(&self, target: &TargetKey, why: &'static str) {
        tracing::info!(git_target = %target, why, "listing all objects of the target again");
        self.latest().resyncs.insert(target.clone());
        self.touch();
    }

    fn notice(&self, target: &TargetKey, notice: Notice) {
        let mut latest = self.latest();
        if latest.notices.len() < MAX_NOTICES {
            latest.notices.push((target.clone(), notice));
        }
        drop(latest);
        self.touch();
    }
}

//! The worker of one branch, which is its only writer (folders.md F51). It receives changes, finds their authors,
//! groups them, and commits and pushes them.
//!
//! Changes are kept until they are pushed. If the branch moves meanwhile, they are planned again with the folder engine
//! on the new tip, which finds nothing to do if a change is already there. The same applies after a rejected push, a
//! rewritten branch or a restart.

mod agreement;
mod base;
mod deletions;
mod flush;
mod intake;
mod patching;
mod plan_batch;
mod refresh;
mod reporting;
mod settings;
mod surroundings;

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    time::Duration,
};

use nsclass_shared::backoff::{Backoff, jittered, random};
use tokio::{
    sync::{mpsc, watch},
    time::Instant,
};
use tokio_util::sync::CancellationToken;

use super::target_state::TargetState;
use crate::{
    change::{
        RepositoryKey, TargetKey,
        batch::{Author, Batch, Step},
        window::{Limits, Window},
    },
    git::{GitError, Repository},
    metrics::ConflictCount,
    report::{RepositoryReport, verdict},
    spec::failure::Failure,
};
pub use base::BranchRemote;
use intake::Waiting;
pub use intake::{Assigned, Message};
pub use settings::Settings;
pub(crate) use settings::{Cluster, Watched};

/// The delays after failures.
const BACKOFF: Backoff = Backoff { first: Duration::from_secs(1), longest: Duration::from_mins(2) };
/// The random variation of delays, in percent.
const JITTER: u32 = 20;

/// The last known tip of the branch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Tip {
    /// The branch has not been read yet.
    #[default]
    Unknown,
    /// The branch does not exist. A new one starts at this commit of the default branch, or without history.
    Missing(Option<String>),
    /// The branch is at this commit.
    At(String),
}

impl Tip {
    /// The commit to read folders from.
    fn commit(&self) -> Option<&str> {
        match self {
            Self::At(commit) | Self::Missing(Some(commit)) => Some(commit),
            Self::Unknown | Self::Missing(None) => None,
        }
    }
}

/// The state of a worker.
pub(crate) struct Worker {
    pub(crate) key: RepositoryKey,
    pub(crate) settings: Arc<Settings>,
    remotes: watch::Receiver<Arc<BranchRemote>>,
    remote: Arc<BranchRemote>,
    messages: mpsc::Receiver<Message>,
    cluster: Cluster,
    conflicts: ConflictCount,
    repository: Option<Repository>,
    targets: BTreeMap<TargetKey, TargetState>,
    waiting: VecDeque<Waiting>,
    window: Window<Author, TargetKey, Step>,
    batches: VecDeque<Arc<Batch>>,
    tip: Tip,
    /// The last known commit of the branch, which is kept even if the local copy is deleted.
    last_seen: Option<String>,
    kustomizations: patching::KnownKustomizations,
    /// The error of the last fetch, if it failed.
    fetch_error: Option<GitError>,
    /// The error of the last push, if it failed.
    push_error: Option<GitError>,
    /// The number of consecutive failures.
    failures: u32,
    /// The earliest time for the next request to the server.
    not_before: Instant,
    next_refresh: Instant,
    origin: Instant,
    reported: Option<Arc<RepositoryReport>>,
}

impl Worker {
    pub(crate) fn new(
        key: RepositoryKey,
        settings: Arc<Settings>,
        mut remotes: watch::Receiver<Arc<BranchRemote>>,
        messages: mpsc::Receiver<Message>,
        cluster: Cluster,
    ) -> Self {
        let remote = remotes.borrow_and_update().clone();
        let now = Instant::now();
        Self {
            window: Window::new(Limits::new(remote.window, settings.window_bytes)),
            conflicts: settings.metrics.conflict_count(),
            cluster,
            key,
            settings,
            remotes,
            remote,
            messages,
            repository: None,
            targets: BTreeMap::new(),
            waiting: VecDeque::new(),
            batches: VecDeque::new(),
            tip: Tip::default(),
            last_seen: None,
            kustomizations: patching::KnownKustomizations::default(),
            fetch_error: None,
            push_error: None,
            failures: 0,
            not_before: now,
            next_refresh: now,
            origin: now,
            reported: None,
        }
    }

    /// Runs until shutdown, and then tries once to push all pending changes. If the repository is closed because no
    /// target uses it any more, the worker ends immediately and drops pending changes (folders.md F60).
    pub(crate) async fn run(mut self, shutdown: CancellationToken) {
        let audit = self.settings.audit.clone();
        loop {
            // Subscribe first, so that no batch is missed while the worker is busy.
            let next_batch = audit.as_ref().map(|audit| audit.next_batch());
            self.advance().await;

            let wake = self.wake();
            tokio::select! {
                biased;
                () = shutdown.cancelled() => break,
                changed = self.remotes.changed() => match changed {
                    Ok(()) => self.update_remote(),
                    Err(_) => return self.drop_all(),
                },
                message = self.messages.recv() => match message {
                    Some(message) => self.receive_all(message),
                    None => return self.drop_all(),
                },
                Ok(()) = self.cluster.watched.changed() => {}
                () = completed(next_batch) => {}
                () = tokio::time::sleep_until(wake) => {}
            }
        }

        // Do not wait for authors any longer.
        self.assign_authors(true);
        self.batches.extend(self.window.close().map(Batch::of_window).map(Arc::new));
        if !self.batches.is_empty() && self.repository.is_some() {
            self.try_flush().await;
        }
        self.flush_last_deletions().await;
    }

    fn drop_all(&mut self) {
        self.receive_queued();
        for target in std::mem::take(&mut self.targets).keys() {
            self.drop_pending(target);
        }
    }

    /// Fetches, writes and reports as needed.
    async fn advance(&mut self) {
        self.assign_authors(false);
        self.queue_deletions();
        self.report_waiting_edits();
        let now = Instant::now();
        if now < self.not_before {
            return;
        }

        let is_refresh_due = now >= self.next_refresh || self.targets.values().any(|entry| entry.is_stale);
        if is_refresh_due && !self.targets.is_empty() {
            self.fetch_error = self.refresh().await.err();
            self.record_result(self.fetch_error.clone());
        }
        if self.fetch_error.is_none() {
            self.load_states().await;
        }

        self.follow_rules();
        if self.fetch_error.is_none() && self.has_work() {
            self.try_flush().await;
        } else if self.push_error.is_none() {
            self.save_states(&[]).await;
        }

        // Batches that were waiting can have added findings about kinds that are no longer watched.
        self.follow_rules();
        if !self.has_work() {
            self.push_error = None;
        }

        self.request_resyncs();
        self.send_reports();
    }

    /// Requests the necessary resyncs, unless the server currently fails.
    fn request_resyncs(&mut self) {
        if self.fetch_error.is_some() || self.push_error.is_some() {
            return;
        }
        for (key, entry) in &mut self.targets {
            if let Some(why) = entry.take_resync_request() {
                self.settings.reports.resync(key, why);
            }
        }
    }

    async fn try_flush(&mut self) {
        let mut permits = Vec::new();
        self.push_error = self.flush(&mut permits).await.err();
        self.record_result(self.push_error.clone());
        // A push that failed may have arrived, so its objects keep their mark. One that was refused has not.
        if self.push_error.as_ref().is_none_or(|error| !verdict::is_temporary(error.failure)) {
            self.save_states(&[]).await;
        }
    }

    /// Whether there are pending changes that can be written now.
    fn has_work(&self) -> bool {
        let writable = |key: &TargetKey| self.targets.get(key).is_some_and(|entry| entry.writable().is_some());
        self.batches.iter().any(|batch| writable(&batch.target))
    }

    /// Records the result of a fetch or push, and schedules the next one.
    fn record_result(&mut self, failed: Option<GitError>) {
        self.next_refresh = Instant::now() + jittered(self.settings.poll, JITTER, random());
        match failed {
            // Reset the counter only if the last push did not fail, because a successful fetch does not mean that
            // pushing works.
            None if self.push_error.is_none() => self.failures = 0,
            None => {}
            Some(error) => {
                tracing::warn!(repository = %self.key, %error, "could not read or write the repository; retrying");
                if matches!(error.failure, Failure::CopyBroken | Failure::DiskFull | Failure::TooLarge) {
                    self.delete_copy();
                }

                self.failures = self.failures.saturating_add(1);
                let wait = jittered(BACKOFF.after(self.failures), JITTER, random());
                // Wait longer if a user has to fix something first.
                let wait = if verdict::is_temporary(error.failure) { wait } else { wait.max(BACKOFF.first * 4) };
                self.not_before = Instant::now() + wait;
                self.next_refresh = self.not_before;
                self.settings.metrics.failed(&error);
            }
        }
    }

    fn delete_copy(&mut self) {
        self.tip = Tip::Unknown;
        if let Some(repository) = &self.repository
            && let Err(error) = repository.delete()
        {
            tracing::warn!(repository = %self.key, %error, "could not delete the local copy of the repository");
        }
    }

    fn update_remote(&mut self) {
        self.remote = self.remotes.borrow_and_update().clone();
        self.window.set_limits(Limits::new(self.remote.window, self.settings.window_bytes));
        self.failures = 0;
        self.not_before = Instant::now();
        self.next_refresh = Instant::now();
    }

    /// When to continue if no message arrives.
    fn wake(&self) -> Instant {
        if self.targets.is_empty() {
            // Without targets, only a message can cause work.
            return Instant::now() + self.settings.poll;
        }
        let mut wake = self.next_refresh.max(self.not_before);
        if let Some(deadline) = self.window.deadline() {
            wake = wake.min(self.origin + deadline);
        }
        if let Some(deadline) = self.author_deadline() {
            wake = wake.min(deadline);
        }
        if let Some(deadline) = self.deletion_deadline() {
            wake = wake.min(Instant::from_std(deadline));
        }
        if self.has_work() || self.targets.values().any(|entry| entry.is_stale) {
            wake = wake.min(self.not_before);
        }
        wake
    }

    fn now(&self) -> Duration {
        self.origin.elapsed()
    }
}

/// Waits for a future, or forever if there is none.
async fn completed(future: Option<impl Future<Output = ()>>) {
    match future {
        Some(future) => future.await,
        None => std::future::pending().await,
    }
}

//! The metrics of write-back.

use prometheus::{IntCounter, IntCounterVec, IntGauge, Opts, Registry};

use crate::git::GitError;

/// The counters that all workers share.
#[derive(Clone, Debug)]
pub struct WritebackMetrics {
    commits: IntCounter,
    overtaken: IntCounter,
    conflicts: IntGauge,
    failures: IntCounterVec,
    audit: IntCounterVec,
}

impl WritebackMetrics {
    /// Creates and registers the metrics.
    ///
    /// # Errors
    /// If a metric with the same name exists.
    pub fn new(registry: &Registry) -> prometheus::Result<Self> {
        let metrics = Self {
            commits: IntCounter::new("nsclass_writeback_commits_total", "Commits pushed to Git.")?,
            overtaken: IntCounter::new(
                "nsclass_writeback_overtaken_total",
                "Pushes that were repeated because the branch had new commits.",
            )?,
            conflicts: IntGauge::new(
                "nsclass_writeback_conflicts",
                "Objects with a conflict between Git and their live state.",
            )?,
            failures: IntCounterVec::new(
                Opts::new("nsclass_writeback_failures_total", "Failed fetches and pushes, by reason."),
                &["reason"],
            )?,
            audit: IntCounterVec::new(
                Opts::new("nsclass_writeback_audit_total", "Requests from the API server's audit webhook, by result."),
                &["result"],
            )?,
        };

        registry.register(Box::new(metrics.commits.clone()))?;
        registry.register(Box::new(metrics.overtaken.clone()))?;
        registry.register(Box::new(metrics.failures.clone()))?;
        registry.register(Box::new(metrics.audit.clone()))?;
        registry.register(Box::new(metrics.conflicts.clone()))?;
        Ok(metrics)
    }

    pub(super) fn pushed(&self, commits: usize) {
        self.commits.inc_by(commits as u64);
    }

    pub(super) fn conflict_count(&self) -> ConflictCount {
        ConflictCount { all: self.conflicts.clone(), own: 0 }
    }

    pub(super) fn overtaken(&self) {
        self.overtaken.inc();
    }

    pub(super) fn failed(&self, error: &GitError) {
        self.failures.with_label_values(&[error.failure.as_str()]).inc();
    }

    pub(super) fn audited(&self, result: &str) {
        self.audit.with_label_values(&[result]).inc();
    }
}

/// The share of one worker in the number of conflicts. It is taken back when the worker ends.
pub(super) struct ConflictCount {
    all: IntGauge,
    own: i64,
}

impl ConflictCount {
    pub(super) fn set(&mut self, count: usize) {
        let count = i64::try_from(count).unwrap_or_default();
        self.all.add(count - self.own);
        self.own = count;
    }
}

impl Drop for ConflictCount {
    fn drop(&mut self) {
        self.set(0);
    }
}

//! The state that the tasks of write-back share.

use std::sync::Arc;

use nsclass_runtime::Latch;
use nsclass_shared::{
    api::{GitTarget, conditions, get_condition},
    reason::Remark,
};
use prometheus::{IntGauge, IntGaugeVec, Opts};
use tokio::sync::Semaphore;

use super::{objects::Objects, process::Process};
use crate::{branch::Workers, report::latest::LatestReports};

/// How many authors are checked at the same time.
const MAX_CONCURRENT_CHECKS: usize = 8;

/// The shared state.
pub(crate) struct WriteBack {
    /// What the surrounding process provides.
    pub process: Process,
    /// The objects of the write-back kinds.
    pub objects: Arc<Objects>,
    /// Whether the first list of each kind is complete.
    pub listed: Listed,
    /// The latest state of watches, targets and branches.
    pub reports: Arc<LatestReports>,
    /// The workers that write to Git.
    pub workers: Workers,
    /// Limits the concurrent access checks of authors.
    pub asking: Arc<Semaphore>,
    /// The number of watches.
    pub streams: IntGauge,
    not_ready: IntGaugeVec,
}

/// Whether the first list of each write-back kind is complete.
#[derive(Debug, Default)]
pub(crate) struct Listed {
    /// `GitProvider`.
    pub providers: Latch,
    /// `GitTarget`.
    pub targets: Latch,
    /// `WatchRule`.
    pub rules: Latch,
    /// `ClusterWatchRule`.
    pub cluster_rules: Latch,
}

impl Listed {
    /// The latches of all kinds.
    pub fn all(&self) -> [&Latch; 4] {
        [&self.providers, &self.targets, &self.rules, &self.cluster_rules]
    }
}

impl WriteBack {
    /// Creates the state and registers its metric.
    ///
    /// # Errors
    /// If a metric with the same name exists.
    pub fn new(process: Process, reports: Arc<LatestReports>, workers: Workers) -> prometheus::Result<Self> {
        let streams = IntGauge::new("nsclass_writeback_streams", "Watches of live objects that are written to Git.")?;
        process.registry.register(Box::new(streams.clone()))?;
        let help = "GitTargets that are not ready, by reason. Only the leader reports them.";
        let not_ready = IntGaugeVec::new(Opts::new("nsclass_writeback_targets_not_ready", help), &["reason"])?;
        process.registry.register(Box::new(not_ready.clone()))?;
        Ok(Self {
            not_ready,
            process,
            objects: Arc::default(),
            listed: Listed::default(),
            reports,
            workers,
            asking: Arc::new(Semaphore::new(MAX_CONCURRENT_CHECKS)),
            streams,
        })
    }

    /// Sets the metric from the statuses of all targets. A suspended target raises no alert.
    pub fn count_not_ready(&self, targets: &[Arc<GitTarget>]) {
        let ready =
            targets.iter().filter_map(|target| get_condition(&target.status.as_ref()?.conditions, conditions::READY));
        self.not_ready.reset();
        for ready in ready.filter(|ready| ready.status != "True" && ready.reason != Remark::Suspended.as_str()) {
            self.not_ready.with_label_values(&[&ready.reason]).inc();
        }
    }
}

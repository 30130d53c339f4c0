//! Metrics of leader election.

use prometheus::{IntCounterVec, IntGauge, Opts, Registry};

/// The metrics of this replica.
#[derive(Clone, Debug)]
pub struct LeaderMetrics {
    /// 1 while this replica is the leader.
    pub leader: IntGauge,
    /// How often the leader has changed, as recorded in the lease.
    pub transitions: IntGauge,
    /// Failed requests for the lease, by `read`, `write` or `watch`. Conflicts do not count.
    pub failures: IntCounterVec,
}

impl LeaderMetrics {
    /// Creates the metrics and registers them.
    ///
    /// # Errors
    /// The metrics are already registered.
    pub(crate) fn new(registry: &Registry) -> prometheus::Result<Self> {
        let metrics = Self {
            leader: IntGauge::new("nsclass_leader", "1 while this replica is the leader.")?,
            transitions: IntGauge::new("nsclass_lease_transitions", "How often the leader has changed.")?,
            failures: IntCounterVec::new(
                Opts::new("nsclass_lease_failures_total", "Failed requests for the leader election lease, by request."),
                &["request"],
            )?,
        };
        metrics.registered(registry)
    }

    /// Like [`Self::new`], for the separate election of the process that writes changes back to Git.
    pub(crate) fn of_writeback(registry: &Registry) -> prometheus::Result<Self> {
        let metrics = Self {
            leader: IntGauge::new("nsclass_writeback_leader", "1 while this process is the one that writes back.")?,
            transitions: IntGauge::new(
                "nsclass_writeback_lease_transitions",
                "How often the process that writes back has changed.",
            )?,
            failures: IntCounterVec::new(
                Opts::new(
                    "nsclass_writeback_lease_failures_total",
                    "Failed requests for the lease of write-back, by request.",
                ),
                &["request"],
            )?,
        };
        metrics.registered(registry)
    }

    fn registered(self, registry: &Registry) -> prometheus::Result<Self> {
        // Create each counter now, so that it is exported as 0 before the first failure.
        for request in ["read", "write", "watch"] {
            self.failures.with_label_values(&[request]);
        }
        registry.register(Box::new(self.leader.clone()))?;
        registry.register(Box::new(self.transitions.clone()))?;
        registry.register(Box::new(self.failures.clone()))?;
        Ok(self)
    }
}

//! Metrics of the scope, which are computed at each scrape.

use nsclass_shared::scope::Verdict;
use prometheus::{
    Gauge, IntCounter, IntGauge, IntGaugeVec, Opts,
    core::{Collector, Desc},
    proto::MetricFamily,
};

use super::Scope;

/// All metrics of the scope.
pub(super) struct ScopeMetrics {
    scope: Scope,
    namespaces: IntGaugeVec,
    epoch: IntGauge,
    generation: IntGauge,
    digest: IntGauge,
    seeded: IntGauge,
    age: Gauge,
    backlog: IntGaugeVec,
    pub(super) watch_errors: IntCounter,
}

impl ScopeMetrics {
    pub(super) fn new(scope: Scope) -> prometheus::Result<Self> {
        Ok(Self {
            scope,
            namespaces: IntGaugeVec::new(
                Opts::new("nsclass_scope_namespaces", "Namespaces by verdict, without the operator's own."),
                &["verdict"],
            )?,
            epoch: IntGauge::new("nsclass_scope_epoch", "Number of snapshots that this process has published.")?,
            generation: IntGauge::new(
                "nsclass_scope_generation",
                "Number of scope rules that this process has used, 1 at start.",
            )?,
            digest: IntGauge::new(
                "nsclass_scope_digest",
                "48 bits of the digest of the snapshot. Replicas with the same scope have the same value.",
            )?,
            seeded: IntGauge::new("nsclass_scope_seeded", "1 after the first complete list of namespaces.")?,
            age: Gauge::new(
                "nsclass_scope_age_seconds",
                "Seconds since a list of namespaces was complete, or their watch was known to work. Normally less than 60.",
            )?,
            backlog: IntGaugeVec::new(
                Opts::new("nsclass_scope_backlog", "Scope changes that a subscriber has not processed yet."),
                &["subscriber"],
            )?,
            watch_errors: IntCounter::new(
                "nsclass_scope_watch_errors_total",
                "Failures of the watch of namespaces. It is restarted after each one.",
            )?,
        })
    }

    fn collectors(&self) -> [&dyn Collector; 8] {
        let Self { namespaces, epoch, generation, digest, seeded, age, backlog, watch_errors, .. } = self;
        [namespaces, epoch, generation, digest, seeded, age, backlog, watch_errors]
    }

    fn update_gauges(&self) {
        let snapshot = self.scope.handle.load_full();
        for verdict in [Verdict::InScope, Verdict::OutOfScope] {
            self.namespaces.with_label_values(&[verdict.as_str()]).set(gauge(snapshot.count(verdict)));
        }
        self.epoch.set(gauge(snapshot.epoch()));
        self.generation.set(gauge(snapshot.generation()));
        self.digest.set(snapshot.digest().as_gauge());
        self.seeded.set(i64::from(snapshot.is_seeded()));
        self.age.set(self.scope.age().as_secs_f64());
        for (subscriber, backlog) in self.scope.subscribers.backlogs() {
            self.backlog.with_label_values(&[subscriber]).set(gauge(backlog));
        }
    }
}

impl Collector for ScopeMetrics {
    fn desc(&self) -> Vec<&Desc> {
        self.collectors().into_iter().flat_map(Collector::desc).collect()
    }

    fn collect(&self) -> Vec<MetricFamily> {
        self.update_gauges();
        self.collectors().into_iter().flat_map(Collector::collect).collect()
    }
}

fn gauge(number: impl TryInto<i64>) -> i64 {
    number.try_into().unwrap_or(i64::MAX)
}
